package io.daybook.ledger.metadata.identity;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.ConditionalWrites;
import io.daybook.ledger.metadata.Steps;
import io.daybook.ledger.metadata.WriteOutcome;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * The {@linkplain OperatorCommands orders} of all bookies, a node each, which outlive restarts of the bookie.
 *
 * <p><b>Threads.</b> Safe from any thread; promises complete on the loop named, and fail with {@link MetaException} or {@link MalformedMetadataException}.
 */
public final class OperatorCommandStore {
    private static final int ATTEMPTS_MAX = 16; // each failure is somebody else's change

    private final MetaStore store;
    private final ConditionalWrites writes;
    private final String folder;

    public OperatorCommandStore(MetaStore store, ClusterLayout layout) {
        this.store = store;
        this.writes = new ConditionalWrites(store);
        this.folder = layout.ownRoot() + "/orders";
    }

    public Promise<OperatorCommands> read(BookieId bookie, Loop loop) {
        return Async.on(
                loop,
                () -> store.getLinearizable(path(bookie), loop)
                        .thenApply(
                                node -> node == null ? OperatorCommands.NONE : OperatorCommands.decode(node.data())));
    }

    /** The bookies that were ever told anything, in the order of their ids. */
    public Promise<List<BookieId>> bookies(Loop loop) {
        return Async.on(
                loop,
                () -> store.children(folder, loop)
                        .thenApply(names -> names == null
                                ? List.<BookieId>of()
                                : names.stream().sorted().map(BookieId::new).toList()));
    }

    /** Completes with the orders as changed. */
    public Promise<OperatorCommands> update(BookieId bookie, UnaryOperator<OperatorCommands> update, Loop loop) {
        return Async.on(loop, () -> update(bookie, update, ATTEMPTS_MAX, loop));
    }

    /** Calls {@code changed} soon after the orders changed; read them again then. */
    public MetaStore.Watch watch(BookieId bookie, Runnable changed, Loop loop) {
        return store.watch(path(bookie), changed, loop);
    }

    private Promise<OperatorCommands> update(
            BookieId bookie, UnaryOperator<OperatorCommands> update, int attempts, Loop loop) {
        String path = path(bookie);
        return store.getLinearizable(path, loop).thenCompose(node -> {
            OperatorCommands next =
                    update.apply(node == null ? OperatorCommands.NONE : OperatorCommands.decode(node.data()));
            byte[] data = next.encode();
            Promise<WriteOutcome> write = node == null
                    ? writes.ensure(folder, loop)
                            .thenCompose(there -> writes.create(
                                    path, data, Mode.PERSISTENT, ConditionalWrites.OwnWriteCheck.sameBytes(data), loop))
                    : writes.cas(path, data, node.version(), loop);
            return write.thenCompose(outcome -> {
                if (outcome instanceof WriteOutcome.Applied) {
                    return Steps.done(loop, next);
                }
                return attempts > 1
                        ? update(bookie, update, attempts - 1, loop)
                        : loop.failed(new MetaException(
                                Kind.BAD_VERSION,
                                "the orders of bookie %s changed %d times meanwhile".formatted(bookie, ATTEMPTS_MAX)));
            });
        });
    }

    private String path(BookieId bookie) {
        return folder + "/" + bookie;
    }
}
