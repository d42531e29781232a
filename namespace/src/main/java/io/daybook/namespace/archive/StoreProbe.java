package io.daybook.namespace.archive;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.seam.ObjectStoreException;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.archive.ArchiveFormat;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/** Tests that a store accepts the four requests that an archive needs, and responds correctly. */
final class StoreProbe {
    /** An interrupted test leaves its object below this prefix. */
    static final String PREFIX = "probes/";

    private static final int RANGE_START = 3;
    private static final int RANGE_BYTES = 5;
    // The size of a copy's objects. A small heap makes them smaller, but another process may write the copies.
    private static final int LARGE_BYTES = 32 << 20;
    private static final int PART_BYTES = 64 << 10;

    private StoreProbe() {}

    /**
     * Completes on {@code loop} with warnings about the store's configuration, or fails with
     * {@link ObjectStoreException}.
     *
     * @param inUse whether the store already has the archive. Its copies may all be small, so the failure of a large
     *     put is only a warning, and prevents no recovery.
     */
    static Promise<List<String>> run(String uri, boolean inUse, ArchiveConfig config, Entropy entropy, Loop loop) {
        String prefix = PREFIX + ArchiveFormat.newId(entropy) + "/";
        String key = prefix + "object";
        byte[] content = key.getBytes(StandardCharsets.US_ASCII);
        ObjectStore store = config.stores().open(uri, config.credentials());
        List<String> warnings = new ArrayList<>();
        return store.put(key, List.of(content), loop)
                .thenCompose(done -> store.get(key, RANGE_START, RANGE_BYTES, loop))
                .thenAccept(range -> require(
                        Arrays.equals(range, Arrays.copyOfRange(content, RANGE_START, RANGE_START + RANGE_BYTES)),
                        uri,
                        "returns wrong bytes for a ranged get"))
                .thenCompose(done -> store.list(prefix, null, loop))
                .thenAccept(page -> require(
                        page.items().stream()
                                .anyMatch(item -> item.key().equals(key) && item.bytes() == content.length),
                        uri,
                        "does not list a new object"))
                .thenCompose(done -> store.mayLimitPuts()
                        ? putLarge(store, uri, key, loop).recover(ObjectStoreException.class, failure -> {
                            if (!inUse) {
                                throw failure;
                            }
                            warnings.add(failure.getMessage());
                            return null;
                        })
                        : loop.<Void>completed(null))
                .thenCompose(done -> store.delete(key, loop))
                .thenCompose(done -> store.get(key, 0, 1, loop)
                        .thenApply(present -> false)
                        .recover(ObjectStoreException.class, failure -> {
                            if (failure.kind() != ObjectStoreException.Kind.ABSENT) {
                                throw failure;
                            }
                            return true;
                        }))
                .thenAccept(absent -> require(absent, uri, "still returns a deleted object"))
                .thenApply(done -> Stream.concat(warnings.stream(), store.warnings().stream())
                        .toList())
                .whenComplete((result, failure) -> store.close());
    }

    /** The object repeats one part, so that it needs little memory. */
    private static Promise<Void> putLarge(ObjectStore store, String uri, String key, Loop loop) {
        byte[] part = new byte[PART_BYTES];
        for (int i = 0; i < part.length; i++) {
            part[i] = (byte) (i % 251);
        }
        return store.put(key, Collections.nCopies(LARGE_BYTES / PART_BYTES, part), loop)
                .recover(ObjectStoreException.class, failure -> {
                    throw new ObjectStoreException(
                            failure.kind(),
                            ("the store accepts a small object, but not one of %d MiB, as copies have; a gateway must"
                                            + " permit that size and respond to Expect: 100-continue (%s)")
                                    .formatted(LARGE_BYTES >> 20, failure.getMessage()),
                            failure);
                })
                .thenCompose(done -> store.get(key, LARGE_BYTES - PART_BYTES, PART_BYTES + 1, loop))
                .thenAccept(end -> require(Arrays.equals(end, part), uri, "returns wrong bytes of a large object"));
    }

    private static void require(boolean condition, String uri, String problem) {
        if (!condition) {
            throw new ObjectStoreException(
                    ObjectStoreException.Kind.UNSUPPORTED,
                    "%s %s; use a store with ranged gets and strong consistency".formatted(uri, problem),
                    null);
        }
    }
}
