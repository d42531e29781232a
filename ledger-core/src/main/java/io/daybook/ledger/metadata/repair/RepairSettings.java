package io.daybook.ledger.metadata.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.ConditionalWrites;
import io.daybook.ledger.metadata.LedgerTree;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.WriteOutcome;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The cluster-wide settings of auto-recovery, which Daybook and BookKeeper share: whether repair is enabled, and the
 * lost-after delay for which a bookie may be down before its ledgers are re-replicated. Every write of the delay, even
 * with the same value, triggers an immediate audit.
 *
 * <p>Thread safety: may be called from any thread. Promises complete on the given loop, and fail with
 * {@link io.daybook.base.seam.MetaException} or {@link MalformedMetadataException}.
 */
public final class RepairSettings {
    private static final byte[] EMPTY = {};
    private static final int SECONDS_DIGITS_MAX = 9;

    private final MetaStore store;
    private final ConditionalWrites writes;
    private final RepairPaths paths;

    public RepairSettings(MetaStore store, ClusterLayout layout) {
        this.store = store;
        this.writes = new ConditionalWrites(store);
        this.paths = new RepairPaths(layout);
    }

    /** Reads whether repair is enabled. */
    public Promise<Boolean> isEnabled(Loop loop) {
        return Async.on(
                loop, () -> store.getLinearizable(paths.disabled(), loop).thenApply(node -> node == null));
    }

    /** Enables or disables repair on all bookies. */
    public Promise<Void> setEnabled(boolean enabled, Loop loop) {
        String path = paths.disabled();
        return Async.on(
                loop,
                () -> paths.prepare(store, loop)
                        .thenCompose(ready -> store.getLinearizable(path, loop))
                        .thenCompose(node -> {
                            if ((node == null) == enabled) {
                                return loop.completed(null);
                            }
                            Promise<WriteOutcome> write = node == null
                                    ? writes.create(
                                            path, EMPTY, Mode.PERSISTENT, ConditionalWrites.OwnWriteCheck.NEVER, loop)
                                    : writes.delete(path, node.version(), loop);
                            return write.thenCompose(outcome -> outcome instanceof WriteOutcome.Conflict
                                    ? setEnabled(enabled, loop)
                                    : loop.completed(null));
                        }));
    }

    /**
     * Reads the lost-after delay, and stores {@code initial} if none is set. The version increases with every write,
     * even if the value stays the same.
     */
    public Promise<Versioned<Duration>> delay(Duration initial, Loop loop) {
        String path = paths.delay();
        byte[] data = text(initial);
        return Async.on(
                loop,
                () -> store.getLinearizable(path, loop)
                        .thenCompose(node -> node != null
                                ? loop.completed(decoded(node))
                                : writes.create(path, data, loop)
                                        .thenApply(outcome -> outcome instanceof WriteOutcome.Conflict first
                                                ? decoded(first.current())
                                                : new Versioned<>(initial, 0))));
    }

    /** Reads the lost-after delay without writing anything. Completes with null if none is set. */
    public Promise<@Nullable Duration> storedDelay(Loop loop) {
        return store.get(paths.delay(), loop)
                .thenApply(node -> node == null ? null : decoded(node).value());
    }

    /**
     * Sets the lost-after delay, in whole seconds. This also triggers an immediate audit of the bookies that are down.
     */
    public Promise<Void> setDelay(Duration delay, Loop loop) {
        String path = paths.delay();
        byte[] data = text(delay);
        return Async.on(
                loop,
                () -> store.getLinearizable(path, loop)
                        .thenCompose(node -> node == null
                                ? paths.prepare(store, loop).thenCompose(ready -> writes.create(path, data, loop))
                                : writes.cas(path, data, node.version(), loop))
                        .thenCompose(outcome -> outcome instanceof WriteOutcome.Applied
                                ? loop.completed(null)
                                : setDelay(delay, loop)));
    }

    /** Calls {@code changed} soon after either setting has been written. */
    public MetaStore.Watch watch(Runnable changed, Loop loop) {
        MetaStore.Watch disabled = store.watch(paths.disabled(), changed, loop);
        MetaStore.Watch delay = store.watch(paths.delay(), changed, loop);
        return () -> {
            disabled.close();
            delay.close();
        };
    }

    private static byte[] text(Duration delay) {
        return Long.toString(delay.toSeconds()).getBytes(StandardCharsets.US_ASCII);
    }

    private Versioned<Duration> decoded(Node node) {
        String text = new String(node.data(), StandardCharsets.UTF_8);
        if (text.isEmpty() || text.length() > SECONDS_DIGITS_MAX || !LedgerTree.digits(text, text.length())) {
            throw new MalformedMetadataException(
                    "the repair delay at %s is '%s', which is not a number of seconds".formatted(paths.delay(), text),
                    null);
        }
        return new Versioned<>(Duration.ofSeconds(Long.parseLong(text)), node.version());
    }
}
