package io.daybook.zookeeper;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.apache.zookeeper.server.quorum.FastLeaderElection;
import org.apache.zookeeper.server.quorum.QuorumCnxManager;
import org.apache.zookeeper.server.quorum.QuorumPeer;
import org.apache.zookeeper.server.quorum.SyncedLearnerTracker;
import org.apache.zookeeper.server.quorum.Vote;

/**
 * ZooKeeper's leader election, with stricter rules for a member that has never held the ensemble's data.
 *
 * <p>An election preserves committed data because any two majorities share a member, which remembers the data. An empty
 * member breaks that argument. Two new members could elect one of themselves and erase the old server's data, and a
 * member that has lost its disk could elect a member that lags behind. An empty member therefore leaves an election in
 * only two cases:
 *
 * <ul>
 *   <li>A majority of the ensemble, not counting this member, already has a leader.
 *   <li>All members vote for the same candidate, which therefore has the most recent data that exists. This is how a
 *       new ensemble starts, and how a standalone server grows.
 * </ul>
 *
 * <p>A leader commits nothing until a majority has left the election and connected to it, so these rules are sufficient
 * for safety. Two more rules keep other members from counting a vote that this member will not honour: it abstains
 * while it is not connected to all members, and it never votes for less recent data than it has seen.
 *
 * <p>Thread safety: the election runs on the peer's thread.
 */
final class GuardedElection extends FastLeaderElection {
    /** The zxid of a member that abstains. ZooKeeper ignores such a member's votes, but tells it the current leader. */
    static final long ABSTAINING = -1;

    private final QuorumPeer peer;
    private final BooleanSupplier empty;
    private volatile boolean abstaining;
    // The most recent data that a candidate has offered since this member last abstained.
    private long bestEpoch;
    private long bestZxid;

    /** Ends a round in which the member abstains. ZooKeeper offers no other way to change a member's own vote. */
    private static final class AllConnected extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    GuardedElection(QuorumPeer peer, QuorumCnxManager connections, BooleanSupplier empty) {
        super(peer, connections);
        this.peer = peer;
        this.empty = empty;
    }

    @Override
    public Vote lookForLeader() throws InterruptedException {
        abstaining = empty.getAsBoolean();
        bestEpoch = 0;
        bestZxid = 0;
        try {
            return super.lookForLeader();
        } catch (AllConnected connected) {
            abstaining = false;
            return super.lookForLeader();
        } finally {
            abstaining = false;
        }
    }

    /**
     * Returns whether the member abstains. ZooKeeper asks for the member's zxid, and thereby calls this method, when a
     * round starts and whenever another member that has no leader sends a vote.
     */
    boolean abstains() {
        if (abstaining && unreachable().isEmpty()) {
            throw new AllConnected();
        }
        return abstaining;
    }

    /** Returns the ids of the members to which there is no connection. May be called from any thread. */
    List<Long> unreachable() {
        return peer.getView().keySet().stream()
                .filter(id -> id != peer.getMyId() && !getCnxManager().connectedToPeer(id))
                .sorted()
                .toList();
    }

    @Override
    protected boolean totalOrderPredicate(long id, long zxid, long epoch, long oldId, long oldZxid, long oldEpoch) {
        if (empty.getAsBoolean()) {
            if (epoch < bestEpoch || (epoch == bestEpoch && zxid < bestZxid)) {
                return false;
            }
            bestEpoch = epoch;
            bestZxid = zxid;
        }
        return super.totalOrderPredicate(id, zxid, epoch, oldId, oldZxid, oldEpoch);
    }

    @Override
    protected SyncedLearnerTracker getVoteTracker(Map<Long, Vote> votes, Vote candidate) {
        boolean unanimous = peer.getView().keySet().stream().allMatch(id -> candidate.equals(votes.get(id)));
        if (unanimous || !empty.getAsBoolean()) {
            return super.getVoteTracker(votes, candidate);
        }
        Map<Long, Vote> established = new HashMap<>(votes);
        established.remove(peer.getMyId());
        established.values().removeIf(vote -> vote.getState() == QuorumPeer.ServerState.LOOKING);
        return super.getVoteTracker(established, candidate);
    }
}
