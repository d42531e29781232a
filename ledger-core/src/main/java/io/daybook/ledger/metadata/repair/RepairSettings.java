package io.daybook.ledger.metadata.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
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

/**
 * What operators tell all auto-recovery of a cluster, ours and stock: whether it is on, and how long a bookie may be away before its ledgers are repaired.
 * Writing the delay anew, also the same one, has the auditor look at once.
 *
 * <p><b>Threads.</b> Safe from any thread; promises complete on the loop named, and fail with {@link MetaException} or {@link
 * MalformedMetadataException}.
 */
public final class RepairSettings {
    private static final byte[] EMPTY = {};
    private static final int SECONDS_DIGITS_MAX = 9;

    private final MetaStore store;
    private final ConditionalWrites writes;
    private final RepairPaths tree;

    public RepairSettings(MetaStore store, ClusterLayout layout) {
        this.store = store;
        this.writes = new ConditionalWrites(store);
        this.tree = new RepairPaths(layout);
    }

    /** Whether repair is on. */
    public Promise<Boolean> isEnabled(Loop loop) {
        return Async.on(loop, () -> store.getLinearizable(tree.disabled(), loop).thenApply(node -> node == null));
    }

    /** Switches repair on or off, for all bookies. */
    public Promise<Void> setEnabled(boolean isEnabled, Loop loop) {
        String path = tree.disabled();
        return Async.on(
                loop,
                () -> tree.prepare(store, loop)
                        .thenCompose(ready -> store.getLinearizable(path, loop))
                        .thenCompose(node -> {
                            if ((node == null) == isEnabled) {
                                return loop.completed(null);
                            }
                            Promise<WriteOutcome> write = node == null
                                    ? writes.create(
                                            path, EMPTY, Mode.PERSISTENT, ConditionalWrites.OwnWriteCheck.NEVER, loop)
                                    : writes.delete(path, node.version(), loop);
                            return write.thenAccept(done -> {}); // of two who want the same, both are right
                        }));
    }

    /** How long a bookie may be away; the version grows with each write, whatever was written. {@code initial} is written if nothing was before. */
    public Promise<Versioned<Duration>> delay(Duration initial, Loop loop) {
        String path = tree.delay();
        byte[] data = text(initial);
        return Async.on(
                loop,
                () -> store.getLinearizable(path, loop)
                        .thenCompose(node -> node != null
                                ? loop.completed(decoded(node))
                                : writes.create(path, data, loop)
                                        .thenApply(made -> made instanceof WriteOutcome.Conflict first
                                                ? decoded(first.current())
                                                : new Versioned<>(initial, 0))));
    }

    /** Sets how long a bookie may be away, to the second, whatever was there, and has the auditor look at once, for all bookies that are away now. */
    public Promise<Void> setDelay(Duration delay, Loop loop) {
        String path = tree.delay();
        byte[] data = text(delay);
        return Async.on(
                loop,
                () -> store.getLinearizable(path, loop)
                        .thenCompose(node -> node == null
                                ? writes.create(path, data, loop)
                                : writes.cas(path, data, node.version(), loop))
                        .thenAccept(done -> {})); // if somebody else was first, the auditor looks too
    }

    /** Calls {@code changed} soon after either was written. */
    public MetaStore.Watch watch(Runnable changed, Loop loop) {
        MetaStore.Watch disabled = store.watch(tree.disabled(), changed, loop);
        MetaStore.Watch delay = store.watch(tree.delay(), changed, loop);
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
                    "the delay of repairs at %s is '%s', not a number of seconds".formatted(tree.delay(), text), null);
        }
        return new Versioned<>(Duration.ofSeconds(Long.parseLong(text)), node.version());
    }
}
