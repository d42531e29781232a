package io.daybook.ledger.metadata.repair;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.Steps;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.identity.BookieIdentity;
import java.util.Collection;
import java.util.SortedMap;
import java.util.TreeMap;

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
        Promise<SortedMap<BookieId, Versioned<Long>>> all = Steps.done(loop, found);
        for (BookieId bookie : bookies) {
            all = all.thenCompose(before -> store.getLinearizable(path(bookie), loop))
                    .thenApply(node -> {
                        if (node != null) {
                            long incarnation =
                                    BookieIdentity.decode(node.data()).incarnation();
                            found.put(bookie, new Versioned<>(incarnation, node.version()));
                        }
                        return found;
                    });
        }
        return all;
    }

    String path(BookieId bookie) {
        return BookieIdentity.path(layout, bookie);
    }
}
