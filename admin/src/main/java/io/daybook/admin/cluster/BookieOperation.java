package io.daybook.admin.cluster;

import io.daybook.base.exec.Async;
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

/**
 * An operator command that is still in effect on a bookie, such as a maintenance window.
 *
 * @param bookie the affected bookie
 * @param kind the type of the operation
 * @param untilMillis when the operation expires, in epoch milliseconds; 0 if it does not expire
 */
public record BookieOperation(BookieId bookie, Kind kind, long untilMillis) {

    /** The types of operations. */
    public enum Kind {
        READ_ONLY("read-only", "bookie readonly %s --off"),
        MAINTENANCE("maintenance", "bookie maintenance %s --end"),
        NO_COLLECTION("no garbage collection", "bookie gc %s --resume"),
        REJOIN("rejoins without lost data", "bookie rejoin %s --off");

        private final String label;
        private final String undoCommand;

        Kind(String label, String undoCommand) {
            this.label = label;
            this.undoCommand = undoCommand;
        }

        /** Returns the name of this type in the output of the CLI and the admin API. */
        public String words() {
            return label;
        }
    }

    /** Returns the command that undoes this operation, without the leading {@code daybook}. */
    public String undoneBy() {
        return kind.undoCommand.formatted(bookie);
    }

    /** Reads the operations of all bookies from the metadata store, sorted by bookie. May be called from any thread. */
    public static Promise<List<BookieOperation>> read(MetaStore store, ClusterLayout cluster, Loop loop) {
        OperatorCommandStore commandStore = new OperatorCommandStore(store, cluster);
        return Async.on(loop, () -> commandStore.bookies(loop))
                .thenCompose(bookies -> Async.map(
                        loop,
                        bookies,
                        1,
                        bookie -> commandStore
                                .read(bookie, loop)
                                .thenCompose(commands -> inEffect(bookie, commands, store, cluster, loop))))
                .thenApply(perBookie -> perBookie.stream().flatMap(List::stream).toList());
    }

    private static Promise<List<BookieOperation>> inEffect(
            BookieId bookie, OperatorCommands commands, MetaStore store, ClusterLayout cluster, Loop loop) {
        List<BookieOperation> operations = new ArrayList<>();
        if (commands.readOnly()) {
            operations.add(new BookieOperation(bookie, Kind.READ_ONLY, 0));
        }
        if (commands.maintenanceUntilMillis() > loop.clock().millis()) {
            operations.add(new BookieOperation(bookie, Kind.MAINTENANCE, commands.maintenanceUntilMillis()));
        }
        if (!commands.collectsGarbage()) {
            operations.add(new BookieOperation(bookie, Kind.NO_COLLECTION, 0));
        }
        if (commands.rejoinRevision().isEmpty()) {
            return loop.completed(operations);
        }
        return store.getLinearizable(BookieIdentity.path(cluster, bookie), loop).thenApply(node -> {
            // The revision of the bookie's identity changes when the bookie starts. If it is unchanged, the rejoin is
            // still pending.
            if (node != null && BookieIdentity.decode(node.data()).revision().equals(commands.rejoinRevision())) {
                operations.add(new BookieOperation(bookie, Kind.REJOIN, 0));
            }
            return operations;
        });
    }
}
