package io.daybook.ledger.metadata.zookeeper;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.zookeeper.KeeperException.Code;

/**
 * Makes reads linearizable. Before a read, it commits a transaction that changes nothing.
 *
 * <p>ZooKeeper's {@code sync} is not enough, because a deposed leader answers it without asking its followers. A
 * {@code multi} that contains only a version check is committed by a quorum like any write, and needs no write
 * permission. When its response arrives, the session's server has applied every earlier write.
 *
 * <p>At most one transaction is in flight. Callers that arrive meanwhile wait for the next transaction, which they
 * share. They cannot use the transaction in flight, because it may be ordered before a write that they have to see.
 *
 * <p>Thread safety: may be called from any thread. The lock guards the queue, and futures complete outside the lock.
 */
final class QuorumBarrier {
    private final ZooKeeperSession session;

    private List<CompletableFuture<Long>> waiting = new ArrayList<>();
    private boolean inFlight;

    QuorumBarrier(ZooKeeperSession session) {
        this.session = session;
    }

    /**
     * Completes once a transaction that started after this call is committed. The result is the id of the session in
     * which the caller must send its read. Fails as {@link ZooKeeperSession#send} does.
     */
    CompletableFuture<Long> await() {
        CompletableFuture<Long> committed = new CompletableFuture<>();
        synchronized (this) {
            waiting.add(committed);
            if (inFlight) {
                return committed;
            }
            inFlight = true;
        }
        startRound();
        return committed;
    }

    private void startRound() {
        List<CompletableFuture<Long>> round;
        synchronized (this) {
            if (waiting.isEmpty()) {
                inFlight = false;
                return;
            }
            round = waiting;
            waiting = new ArrayList<>();
        }
        long id = session.id();
        // A multi that the root's ACL rejects is still committed, as a failed transaction.
        session.send(
                        id,
                        Code.NOAUTH,
                        (curator, callback) -> curator.transaction()
                                .inBackground(callback)
                                .forOperations(curator.transactionOp().check().forPath("/")))
                .whenComplete((response, failure) -> {
                    if (failure == null) {
                        round.forEach(waiter -> waiter.complete(id));
                    } else {
                        round.forEach(waiter -> waiter.completeExceptionally(failure));
                    }
                    startRound();
                });
    }
}
