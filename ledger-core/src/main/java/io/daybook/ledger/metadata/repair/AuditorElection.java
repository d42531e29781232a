package io.daybook.ledger.metadata.repair;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.LeaderElection;
import io.daybook.ledger.metadata.proto.RepairerRecord;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The {@link LeaderElection} of the cluster's auditor. It uses BookKeeper's paths and node format, so Daybook and
 * BookKeeper bookies take part in the same election.
 *
 * <p>Thread safety: all methods may be called from any thread.
 */
public final class AuditorElection {
    private static final String VOTE_PREFIX = "V_";

    private final LeaderElection election;

    /**
     * Enters {@code candidate} in the election.
     *
     * @param onChange called on {@code loop} with true when the candidate becomes the auditor, and with false when it
     *     steps down
     */
    public AuditorElection(
            MetaStore store, ClusterLayout layout, BookieId candidate, Loop loop, Consumer<Boolean> onChange) {
        byte[] vote = RepairPaths.encode(
                RepairerRecord.newBuilder().setBookieId(candidate.value()).build());
        election = LeaderElection.queued(store, new RepairPaths(layout).election(), VOTE_PREFIX, vote, loop, onChange);
        election.start();
    }

    /**
     * Reads the id of the current auditor. If this election has no candidate, that is the auditor that Pulsar's
     * metadata driver has elected. Completes with null if there is none.
     */
    public static Promise<@Nullable BookieId> auditor(MetaStore store, ClusterLayout layout, Loop loop) {
        RepairPaths paths = new RepairPaths(layout);
        return LeaderElection.readLeader(store, paths.election(), VOTE_PREFIX, loop)
                .thenCompose(vote -> vote == null
                        ? pulsarAuditor(store, paths, loop)
                        : loop.completed(RepairPaths.decode(paths.election(), vote.data(), RepairerRecord.newBuilder())
                                .getBookieId()))
                .thenApply(name -> BookieId.valid(name) ? new BookieId(name) : null);
    }

    /** Completes with the id, or with an empty string. The node holds a JSON string, and a valid id needs no escapes. */
    private static Promise<String> pulsarAuditor(MetaStore store, RepairPaths paths, Loop loop) {
        return store.get(paths.pulsarAuditor(), loop)
                .thenApply(
                        node -> node == null ? "" : new String(node.data(), StandardCharsets.UTF_8).replace("\"", ""));
    }

    /** Leaves the election, and completes when this candidate's node is deleted. */
    public Promise<Void> close() {
        return election.close();
    }
}
