package io.daybook.ledger.metadata;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import java.util.List;

/**
 * Finds out whether a {@link Rollback} is pending. Only the bookies can detect one, so after each new connection the check first waits until
 * they have seen this metadata.
 *
 * <p>Thread safety: may be called from any thread.
 */
final class RollbackCheck {
    private final MetaStore store;
    private final HeartbeatRequests requests;
    private final RestoreReports reports;
    private final ConnectionCheck mostBookies = new ConnectionCheck();
    private final ConnectionCheck currentBookies = new ConnectionCheck();
    private final ConnectionCheck allBookies = new ConnectionCheck();
    private final List<MetaStore.Watch> watches;

    /** The connection on which {@link #isPending} has left out a bookie. */
    private volatile long incompleteConnection = -1;

    /** @param outdated called when the result of an earlier check may no longer hold */
    RollbackCheck(MetaStore store, ClusterLayout cluster, Runnable outdated, Loop loop) {
        this.store = store;
        this.requests = new HeartbeatRequests(store, cluster);
        this.reports = new RestoreReports(store, cluster);
        // ZooKeeper's files include the sessions, so a session can survive a rollback.
        this.watches = List.of(reports.watch(outdated, loop), store.watchSession(state -> outdated.run(), loop));
    }

    /** Completes with whether a rollback is pending. Every request waits for this, so it does not wait for bookies of earlier releases. */
    Promise<Boolean> isPending(Loop loop) {
        long connection = store.connectionId();
        return mostBookies
                .result(
                        connection,
                        () -> requests.awaitCheckByMost(() -> incompleteConnection = store.connectionId(), loop),
                        loop)
                .thenCompose(checked -> reports.rollback(loop))
                .thenCompose(rollback -> store.connectionId() == connection
                        ? loop.completed(rollback != Rollback.NONE)
                        : isPending(loop));
    }

    boolean isIncomplete() {
        return incompleteConnection == store.connectionId();
    }

    /** Waits for the bookie that {@link #isPending} has left out, and completes with whether no rollback is pending. */
    Promise<Boolean> complete(Loop loop) {
        return currentBookies.result(
                store.connectionId(),
                () -> requests.awaitCheck(false, loop)
                        .thenCompose(checked -> reports.rollback(loop))
                        .thenApply(rollback -> rollback == Rollback.NONE),
                loop);
    }

    /** Completes with whether any bookie has checked the metadata since the connection was established. */
    Promise<Boolean> isChecked(Loop loop) {
        return allBookies.result(store.connectionId(), () -> requests.awaitCheck(loop), loop);
    }

    void close() {
        watches.forEach(MetaStore.Watch::close);
    }
}
