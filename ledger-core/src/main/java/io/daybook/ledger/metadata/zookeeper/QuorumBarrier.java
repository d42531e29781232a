package io.daybook.ledger.metadata.zookeeper;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.ZooKeeper;

/**
 * Makes reads linearizable by committing a transaction that changes nothing before them.
 *
 * <p>ZooKeeper's {@code sync} is not enough, because a deposed leader answers it without asking its followers. A
 * {@code multi} that contains only a version check is committed by a quorum like any write, and needs no write
 * permission. When its response arrives, the session's server has applied every earlier write.
 *
 * <p>At most one transaction is in flight. Callers that arrive meanwhile share the next one, because the one in flight
 * may be ordered before a write that they have to see.
 *
 * <p>Thread safety: may be called from any thread. The lock guards the queue, and callbacks run outside it.
 */
final class QuorumBarrier {
    private static final List<Op> NO_CHANGE = List.of(Op.check("/", -1));

    private List<Waiter> waiting = new ArrayList<>();
    private boolean inFlight;

    private record Waiter(ZooKeeper server, Consumer<Code> done) {}

    /** Calls {@code done} once a transaction that started after this call was committed through {@code server}. */
    void await(ZooKeeper server, Consumer<Code> done) {
        synchronized (this) {
            waiting.add(new Waiter(server, done));
            if (inFlight) {
                return;
            }
            inFlight = true;
        }
        startRound();
    }

    private void startRound() {
        List<Waiter> round;
        synchronized (this) {
            if (waiting.isEmpty()) {
                inFlight = false;
                return;
            }
            round = waiting;
            waiting = new ArrayList<>();
        }
        ZooKeeper server = round.get(round.size() - 1).server();
        server.multi(NO_CHANGE, (rc, path, context, results) -> finishRound(round, server, Replies.code(rc)), null);
    }

    private void finishRound(List<Waiter> round, ZooKeeper server, Code code) {
        // A multi that the root's ACL rejects is still committed, as a failed transaction.
        Code outcome = code == Code.NOAUTH ? Code.OK : code;
        for (Waiter waiter : round) {
            waiter.done().accept(waiter.server() == server ? outcome : Code.SESSIONEXPIRED);
        }
        startRound();
    }
}
