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
 * The incarnations of bookies as the metadata store has them, each with the version of its node: while that is the same, a bookie has what it had (R2). Stock bookies
 * have none and are left out.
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
