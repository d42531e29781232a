package io.daybook.ledger.metadata.repair;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ConditionalWrites;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.NodeFields;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Stores one small value per bookie, as {@code key=value} lines in a separate node. A missing node is read as a node
 * without keys. The format is described in docs/internals/formats/metadata.md, section 10.
 *
 * <p>Thread safety: all methods may be called from any thread. Promises complete on the given loop, and fail with
 * {@link io.daybook.base.seam.MetaException} or {@link MalformedMetadataException}.
 *
 * @param <T> the type of the value
 */
public final class BookieStateStore<T> {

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
        return store.getLinearizable(path(bookie), loop).thenApply(node -> decode(path(bookie), node));
    }

    /**
     * Replaces the value by compare-and-set, and completes with the new one. An unchanged value is not written.
     *
     * @param change may be called several times
     */
    public Promise<T> update(BookieId bookie, UnaryOperator<T> change, Loop loop) {
        AtomicReference<T> result = new AtomicReference<>();
        Function<@Nullable Node, byte @Nullable []> rewrite = node -> {
            T current = decode(path(bookie), node);
            T next = change.apply(current);
            result.set(next);
            return next.equals(current) ? null : NodeFields.encode(encoder.apply(next));
        };
        return writes.update(path(bookie), rewrite, loop).thenApply(done -> Objects.requireNonNull(result.get()));
    }

    /** Calls {@code changed} soon after the value for {@code bookie} has changed. */
    public MetaStore.Watch watch(BookieId bookie, Runnable changed, Loop loop) {
        return store.watch(path(bookie), changed, loop);
    }

    private T decode(String path, @Nullable Node node) {
        SortedMap<String, String> values = node == null ? new TreeMap<>() : NodeFields.parse(node.data());
        if (values == null) {
            throw new MalformedMetadataException(
                    "cannot read %s: its format version is not 1; upgrade, or delete the node".formatted(path), null);
        }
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
