package io.daybook.ledger.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether a {@link Rollback} is pending. Only the bookies can detect one, so after each new connection the check first waits until
 * they have seen this metadata.
 *
 * <p>Thread safety: may be called from any thread.
 */
final class RollbackCheck {
    private final ClusterLayout cluster;
    private final Loop loop;
    private final List<MetaStore.Watch> watches;
    private final AtomicLong connectionChanges = new AtomicLong();

    // Confined to the loop.
    private @Nullable Confirmation last;

    /** One wait for the bookies, which all requests on a connection share. */
    private record Confirmation(long session, long connectionChanges, Promise<Boolean> done) {}

    /** @param outdated called when the result of an earlier check may no longer hold */
    RollbackCheck(MetaStore store, ClusterLayout cluster, Runnable outdated, Loop loop) {
        this.cluster = cluster;
        this.loop = loop;
        this.watches = List.of(
                new RestoreReports(store, cluster).watch(outdated, loop),
                // ZooKeeper's files include the sessions, so a session can survive a rollback.
                store.watchSession(
                        state -> {
                            connectionChanges.incrementAndGet();
                            outdated.run();
                        },
                        loop));
    }

    /** Completes on {@code caller} with whether a rollback is pending. {@code store} must use only the given session. */
    Promise<Boolean> isPending(MetaStore store, long session, Loop caller) {
        return caller.adopt(Async.on(loop, () -> confirmation(store, session).thenRun(() -> {})))
                .thenCompose(confirmed -> new RestoreReports(store, cluster).rollback(caller))
                .thenApply(rollback -> rollback != Rollback.NONE);
    }

    /** Completes on {@code caller} with whether any bookie has checked the metadata since the connection was established. */
    Promise<Boolean> isChecked(MetaStore store, long session, Loop caller) {
        return caller.adopt(Async.on(
                loop,
                () -> confirmation(store, session).thenCompose(checked -> {
                    if (checked) {
                        return loop.completed(true);
                    }
                    last = null;
                    return confirmation(store, session).thenApply(again -> again);
                })));
    }

    private Promise<Boolean> confirmation(MetaStore store, long session) {
        long changes = connectionChanges.get();
        if (last == null
                || last.session() != session
                || last.connectionChanges() != changes
                || last.done().isCompletedExceptionally()) {
            last = new Confirmation(session, changes, new Heartbeats(store, cluster).awaitRecent(loop));
        }
        return last.done();
    }

    void close() {
        watches.forEach(MetaStore.Watch::close);
    }
}
