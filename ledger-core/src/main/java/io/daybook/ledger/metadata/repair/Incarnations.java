package io.daybook.ledger.metadata.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.identity.BookieIdentity;
import java.util.Collection;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Reads the incarnations of bookies together with the versions of their identity nodes. As long as its incarnation is
 * unchanged, a bookie has not lost data (R2). BookKeeper bookies have no identity node and are omitted.
 */
final class Incarnations {
    private final MetaStore store;
    private final ClusterLayout layout;

    Incarnations(MetaStore store, ClusterLayout layout) {
        this.store = store;
        this.layout = layout;
    }

    Promise<SortedMap<BookieId, Versioned<Long>>> of(Collection<BookieId> bookies, Loop loop) {
        SortedMap<BookieId, Versioned<Long>> found = new TreeMap<>();
        Function<BookieId, Promise<Void>> read =
                bookie -> store.getLinearizable(path(bookie), loop).thenAccept(node -> {
                    if (node != null) {
                        found.put(
                                bookie,
                                new Versioned<>(
                                        BookieIdentity.decode(node.data()).incarnation(), node.version()));
                    }
                });
        return Async.forEach(loop, bookies, 1, read).thenApply(done -> found);
    }

    String path(BookieId bookie) {
        return BookieIdentity.path(layout, bookie);
    }
}
