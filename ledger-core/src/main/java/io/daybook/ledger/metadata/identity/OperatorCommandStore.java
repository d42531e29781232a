package io.daybook.ledger.metadata.identity;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.ConditionalWrites;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Stores the {@link OperatorCommands} of each bookie in a node, so that they survive restarts of the bookie.
 *
 * <p>Thread safety: may be called from any thread. Promises complete on the given loop, and fail with
 * {@link io.daybook.base.seam.MetaException} or {@link io.daybook.ledger.metadata.MalformedMetadataException}.
 */
public final class OperatorCommandStore {

    private final MetaStore store;
    private final ConditionalWrites writes;
    private final String directory;

    public OperatorCommandStore(MetaStore store, ClusterLayout layout) {
        this.store = store;
        this.writes = new ConditionalWrites(store);
        this.directory = layout.ownRoot() + "/orders";
    }

    /** Reads the commands for {@code bookie} linearizably. */
    public Promise<OperatorCommands> read(BookieId bookie, Loop loop) {
        return store.getLinearizable(path(bookie), loop).thenApply(OperatorCommandStore::decode);
    }

    /** Lists the bookies that have ever received a command, ordered by id. */
    public Promise<List<BookieId>> bookies(Loop loop) {
        return store.children(directory, loop)
                .thenApply(names -> names == null
                        ? List.of()
                        : names.stream().sorted().map(BookieId::new).toList());
    }

    /**
     * Changes the commands by compare-and-set, and completes with the new value. May call {@code change} repeatedly.
     */
    public Promise<OperatorCommands> update(BookieId bookie, UnaryOperator<OperatorCommands> change, Loop loop) {
        OperatorCommands[] next = {OperatorCommands.NONE};
        return writes.update(path(bookie), node -> (next[0] = change.apply(decode(node))).encode(), loop)
                .thenApply(done -> next[0]);
    }

    /**
     * Calls {@code changed} soon after the commands for {@code bookie} have changed. The caller must then read them.
     */
    public MetaStore.Watch watch(BookieId bookie, Runnable changed, Loop loop) {
        return store.watch(path(bookie), changed, loop);
    }

    private static OperatorCommands decode(@Nullable Node node) {
        return node == null ? OperatorCommands.NONE : OperatorCommands.decode(node.data());
    }

    private String path(BookieId bookie) {
        return directory + "/" + bookie;
    }
}
