package io.daybook.ledger.metadata.identity;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.ConditionalWrites;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The {@linkplain OperatorCommands orders} of all bookies, a node each, which outlive restarts of the bookie.
 *
 * <p><b>Threads.</b> Safe from any thread; promises complete on the loop named, and fail with {@link MetaException} or {@link MalformedMetadataException}.
 */
public final class OperatorCommandStore {

    private final MetaStore store;
    private final ConditionalWrites writes;
    private final String folder;

    public OperatorCommandStore(MetaStore store, ClusterLayout layout) {
        this.store = store;
        this.writes = new ConditionalWrites(store);
        this.folder = layout.ownRoot() + "/orders";
    }

    public Promise<OperatorCommands> read(BookieId bookie, Loop loop) {
        return store.getLinearizable(path(bookie), loop).thenApply(OperatorCommandStore::decode);
    }

    /** The bookies that were ever told anything, in the order of their ids. */
    public Promise<List<BookieId>> bookies(Loop loop) {
        return store.children(folder, loop)
                .thenApply(names -> names == null
                        ? List.of()
                        : names.stream().sorted().map(BookieId::new).toList());
    }

    /** Completes with the orders as changed. */
    public Promise<OperatorCommands> update(BookieId bookie, UnaryOperator<OperatorCommands> change, Loop loop) {
        OperatorCommands[] next = {OperatorCommands.NONE};
        return writes.update(path(bookie), node -> (next[0] = change.apply(decode(node))).encode(), loop)
                .thenApply(done -> next[0]);
    }

    /** Calls {@code changed} soon after the orders changed; read them again then. */
    public MetaStore.Watch watch(BookieId bookie, Runnable changed, Loop loop) {
        return store.watch(path(bookie), changed, loop);
    }

    private static OperatorCommands decode(@Nullable Node node) {
        return node == null ? OperatorCommands.NONE : OperatorCommands.decode(node.data());
    }

    private String path(BookieId bookie) {
        return folder + "/" + bookie;
    }
}
