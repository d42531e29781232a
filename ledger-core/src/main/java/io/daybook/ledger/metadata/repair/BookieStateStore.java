package io.daybook.ledger.metadata.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ConditionalWrites;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.WriteOutcome;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Stores one small value per bookie, as {@code key=value} lines in a node of its own. A missing node is read as a node
 * without keys. Format: docs/formats/metadata.md, section 10.
 *
 * <p>Thread safety: all methods may be called from any thread. Promises complete on the given loop, and fail with
 * {@link MetaException} or {@link MalformedMetadataException}.
 *
 * @param <T> the type of the value
 */
public final class BookieStateStore<T> {
    private static final int ATTEMPTS_MAX = 16;
    private static final String VERSION = "1";

    private final MetaStore store;
    private final ConditionalWrites writes;
    private final String directory;
    private final Function<Fields, T> decoder;
    private final Function<T, Map<String, ?>> encoder;

    BookieStateStore(
            MetaStore store, String directory, Function<Fields, T> decoder, Function<T, Map<String, ?>> encoder) {
        this.store = store;
        this.writes = new ConditionalWrites(store);
        this.directory = directory;
        this.decoder = decoder;
        this.encoder = encoder;
    }

    /** The keys and values of one node. */
    record Fields(SortedMap<String, String> values) {
        String text(String key, String fallback) {
            return values.getOrDefault(key, fallback);
        }

        long number(String key, long fallback) {
            return Long.parseLong(text(key, Long.toString(fallback)));
        }
    }

    /** Reads the current value for {@code bookie}. */
    public Promise<T> read(BookieId bookie, Loop loop) {
        String path = path(bookie);
        return Async.on(
                loop,
                () -> store.getLinearizable(path, loop)
                        .thenApply(node -> node == null ? absent() : decode(path, node.data())));
    }

    /**
     * Replaces the value by compare-and-set, and completes with the new one. An unchanged value is not written.
     *
     * @param change may be called several times
     */
    public Promise<T> update(BookieId bookie, UnaryOperator<T> change, Loop loop) {
        return Async.on(loop, () -> update(path(bookie), change, ATTEMPTS_MAX, loop));
    }

    /** Calls {@code changed} soon after the value for {@code bookie} has changed. */
    public MetaStore.Watch watch(BookieId bookie, Runnable changed, Loop loop) {
        return store.watch(path(bookie), changed, loop);
    }

    private Promise<T> update(String path, UnaryOperator<T> change, int attempts, Loop loop) {
        return store.getLinearizable(path, loop).thenCompose(node -> {
            T current = node == null ? absent() : decode(path, node.data());
            T next = change.apply(current);
            if (next.equals(current)) {
                return loop.completed(current);
            }
            byte[] data = encode(next);
            Promise<WriteOutcome> write =
                    node == null ? create(path, data, loop) : writes.cas(path, data, node.version(), loop);
            return write.thenCompose(outcome -> {
                if (outcome instanceof WriteOutcome.Applied) {
                    return loop.completed(next);
                }
                return attempts > 1
                        ? update(path, change, attempts - 1, loop)
                        : loop.failed(new MetaException(
                                Kind.BAD_VERSION,
                                "cannot update %s: it was changed concurrently %d times; try again"
                                        .formatted(path, ATTEMPTS_MAX)));
            });
        });
    }

    private Promise<WriteOutcome> create(String path, byte[] data, Loop loop) {
        return writes.ensure(directory, loop)
                .thenCompose(done -> writes.create(
                        path, data, Mode.PERSISTENT, ConditionalWrites.OwnWriteCheck.sameBytes(data), loop));
    }

    private T absent() {
        return decoder.apply(new Fields(new TreeMap<>()));
    }

    private byte[] encode(T value) {
        StringBuilder text = new StringBuilder(VERSION).append('\n');
        new TreeMap<String, Object>(encoder.apply(value))
                .forEach((key, field) ->
                        text.append(key).append('=').append(field).append('\n'));
        return text.toString().getBytes(StandardCharsets.UTF_8);
    }

    private T decode(String path, byte[] data) {
        String text = new String(data, StandardCharsets.UTF_8);
        if (!text.startsWith(VERSION + "\n")) {
            throw new MalformedMetadataException(
                    "cannot read %s: its format version is not %s; upgrade, or delete the node"
                            .formatted(path, VERSION),
                    null);
        }
        SortedMap<String, String> values = new TreeMap<>();
        text.lines().forEach(line -> {
            int equals = line.indexOf('=');
            if (equals > 0) {
                values.put(line.substring(0, equals), line.substring(equals + 1));
            }
        });
        try {
            return decoder.apply(new Fields(values));
        } catch (IllegalArgumentException invalid) {
            throw new MalformedMetadataException(
                    "cannot read %s: %s; delete the node".formatted(path, invalid.getMessage()), invalid);
        }
    }

    private String path(BookieId bookie) {
        return directory + "/" + bookie;
    }
}
