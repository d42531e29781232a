package io.daybook.admin.cluster;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.identity.BookieIdentity;
import io.daybook.ledger.metadata.identity.OperatorCommandStore;
import io.daybook.ledger.metadata.identity.OperatorCommands;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * What a bookie was told to do and still does.
 *
 * @param bookie which one
 * @param kind what it is
 * @param untilMillis when it ends by itself, ms since the epoch; 0 if it does not
 */
public record BookieOperation(BookieId bookie, Kind kind, long untilMillis) {

    /** What bookies can be told. */
    public enum Kind {
        READ_ONLY("read-only", "bookie readonly %s --off"),
        MAINTENANCE("maintenance", "bookie maintenance %s --end"),
        NO_COLLECTION("no garbage collection", "bookie gc %s --resume"),
        REJOIN("rejoins without lost data", "bookie rejoin %s --off");

        private final String words;
        private final String undo;

        Kind(String words, String undo) {
            this.words = words;
            this.undo = undo;
        }

        /** For people. */
        public String words() {
            return words;
        }
    }

    /** The command that undoes it, without {@code daybook} before it. */
    public String undoneBy() {
        return kind.undo.formatted(bookie);
    }

    /** All of a cluster's, in the order of the bookies' ids; fails if they cannot be read. */
    public static Promise<List<BookieOperation>> read(MetaStore store, ClusterLayout cluster, Loop loop) {
        OperatorCommandStore orders = new OperatorCommandStore(store, cluster);
        Promise<List<BookieOperation>> read = loop.promise();
        loop.run(() -> read.follow(orders.bookies(loop).thenCompose(bookies -> {
            CompletionStage<List<BookieOperation>> all = loop.completed(new ArrayList<>());
            for (BookieId bookie : bookies) {
                all = all.thenCompose(before -> orders.read(bookie, loop)
                        .thenCompose(told -> of(bookie, told, store, cluster, loop))
                        .thenApply(more -> {
                            before.addAll(more);
                            return before;
                        }));
            }
            return all;
        })));
        return read;
    }

    private static CompletionStage<List<BookieOperation>> of(
            BookieId bookie, OperatorCommands told, MetaStore store, ClusterLayout cluster, Loop loop) {
        List<BookieOperation> found = new ArrayList<>();
        if (told.readOnly()) {
            found.add(new BookieOperation(bookie, Kind.READ_ONLY, 0));
        }
        if (told.maintenanceUntilMillis() > loop.clock().millis()) {
            found.add(new BookieOperation(bookie, Kind.MAINTENANCE, told.maintenanceUntilMillis()));
        }
        if (!told.collectsGarbage()) {
            found.add(new BookieOperation(bookie, Kind.NO_COLLECTION, 0));
        }
        if (told.rejoinRevision().isEmpty()) {
            return loop.completed(found);
        }
        return store.getLinearizable(BookieIdentity.path(cluster, bookie), loop).thenApply(node -> {
            if (node != null && BookieIdentity.decode(node.data()).revision().equals(told.rejoinRevision())) {
                found.add(new BookieOperation(bookie, Kind.REJOIN, 0)); // it has not started since
            }
            return found;
        });
    }
}
