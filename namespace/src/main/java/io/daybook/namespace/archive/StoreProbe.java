package io.daybook.namespace.archive;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.seam.ObjectStoreException;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.archive.ArchiveFormat;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/** Tests that a store accepts the four requests that an archive needs, and responds correctly. */
final class StoreProbe {
    /** An interrupted test leaves its object below this prefix. */
    static final String PREFIX = "probes/";

    private static final int RANGE_START = 3;
    private static final int RANGE_BYTES = 5;

    private StoreProbe() {}

    /** Completes on {@code loop}, and fails with {@link ObjectStoreException}. */
    static Promise<Void> run(String uri, ArchiveConfig config, Entropy entropy, Loop loop) {
        String prefix = PREFIX + ArchiveFormat.newId(entropy) + "/";
        String key = prefix + "object";
        byte[] content = key.getBytes(StandardCharsets.US_ASCII);
        ObjectStore store = config.stores().open(uri, config.credentials());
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
                .whenComplete((done, failure) -> store.close());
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
