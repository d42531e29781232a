package io.daybook.sim.ledger;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Replication;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.transport.ConnectionPool;
import io.daybook.ledger.transport.PoolConfig;
import io.daybook.ledger.transport.UnreachableException;
import io.daybook.sim.SimLoop;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.List;

/**
 * Reads each entry of a closed ledger directly from every bookie in its write set, and checks the content (I2) and the
 * number of copies (I5).
 */
final class ReplicaChecker {
    private static final int ATTEMPTS_MAX = 100;

    private final SimWorld world;
    private final LedgerChecker checker;
    private final SimLoop loop;
    private final ConnectionPool pool;
    private final EntryDigest digest;

    ReplicaChecker(SimWorld world, LedgerChecker checker, ClientNode reader, ClusterLayout layout, LedgerPlan plan) {
        this.world = world;
        this.checker = checker;
        SimNode node = world.node(reader.name());
        this.loop = node.loop("copies");
        this.pool = new ConnectionPool(
                node.transport(), loop, new BookieRegistry(node.metaStore(), layout)::resolve, PoolConfig.DEFAULT);
        this.digest = EntryDigest.of(plan.digest(), plan.password());
    }

    void check(LedgerMetadata end) {
        Replication replication = end.replication();
        for (long id = 0; id <= end.lastEntry(); id++) {
            List<BookieId> ensemble = end.fragmentOf(id).bookies();
            int found = 0;
            for (int i = 0; i < replication.writeQuorum(); i++) {
                if (holds(ensemble.get(replication.slot(id, i)), id)) {
                    found++;
                }
            }
            if (found < replication.ackQuorum()) {
                throw LedgerChecker.violation(
                        "I5",
                        "entry %d is on %d bookies of its write set after they lost power, replication %s, fragments %s",
                        id,
                        found,
                        replication,
                        end.fragments());
            }
        }
    }

    private boolean holds(BookieId bookie, long entryId) {
        Status status = Status.IO_ERROR;
        for (int i = 0; i < ATTEMPTS_MAX; i++) {
            try {
                Response.Read read = world.await(loop.call(() -> pool.call(
                        bookie,
                        Request.Read.plain(Tag.V2, checker.ledgerId(), entryId),
                        Response.Read.class,
                        Duration.ofSeconds(1))));
                status = read.status();
                if (read.body() != null) {
                    try (LedgerEntry entry = digest.unpack(checker.ledgerId(), entryId, read.body())) {
                        checker.checkContent(entryId, entry.bytes(), bookie.toString());
                        return entry.length() == checker.length(entryId);
                    }
                }
                if (status == Status.IO_ERROR && checker.bookie(bookie).lostData()) {
                    // The V2 protocol reports a suspect ledger as an I/O error. I5 does not apply to a bookie that lost
                    // its disk.
                    return true;
                }
                if (status.isDefinitelyAbsent()) {
                    return false;
                }
            } catch (UnreachableException unreachable) {
                status = Status.IO_ERROR;
            }
            world.runFor(Duration.ofMillis(200));
        }
        throw LedgerChecker.violation("I16", "%s keeps responding with %s for entry %d", bookie, status, entryId);
    }
}
