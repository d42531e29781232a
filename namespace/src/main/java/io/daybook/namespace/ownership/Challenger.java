package io.daybook.namespace.ownership;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.Deadline;
import io.daybook.namespace.ProcessRegistry;
import io.daybook.namespace.ProcessRegistry.Verdict;
import io.daybook.stream.metadata.proto.InstanceRecord;
import io.daybook.stream.metadata.proto.Suspicion;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Challenges and evicts other processes. The metadata store is the witness: a process that can still write its registration is not evicted,
 * even if no peer can reach it. The protocol is described in docs/internals/architecture.md.
 *
 * <p>Thread safety: confined to the loop.
 */
final class Challenger {
    /** A process that no longer listens has almost certainly ended, so it gets only this part of its response timeout. */
    private static final int ABSENT_WAIT_PERCENT = 30;

    /** If the last read takes longer, the store has stalled, and may also have delayed the response of a silent process. */
    private static final Duration READ_TIME_MAX = Duration.ofMillis(500);

    private final MetaStore store;
    private final SettlingTime reconnection;
    private final Loop loop;

    Challenger(MetaStore store, SettlingTime reconnection, Loop loop) {
        this.store = store;
        this.reconnection = reconnection;
        this.loop = loop;
    }

    /** See {@link ProcessRegistry#challenge}. */
    Promise<Verdict> challenge(String path, boolean silent, BooleanSupplier stillSuspected) {
        return store.getLinearizable(path, loop).thenCompose(node -> {
            long connection = store.connectionId();
            reconnection.onResponse();
            if (node == null || !reconnection.remaining().isZero()) {
                return loop.completed(Verdict.SKIPPED);
            }
            InstanceRecord record = Instances.parse(node);
            long timeoutMillis = record.getResponseTimeoutMs();
            if (timeoutMillis <= 0) {
                return loop.completed(Verdict.SKIPPED);
            }
            Duration wait = Duration.ofMillis(silent ? timeoutMillis : timeoutMillis * ABSENT_WAIT_PERCENT / 100);
            BooleanSupplier permitted = () -> connection == store.connectionId() && stillSuspected.getAsBoolean();
            return flag(path, record, node.version(), silent)
                    .thenCompose(version -> Async.delay(loop, wait)
                            .thenCompose(waited -> evict(path, node.createdTransaction(), version, silent, permitted)))
                    .recoverWith(MetaException.class, failure -> switch (failure.kind()) {
                        // Another observer was faster.
                        case BAD_VERSION, NO_NODE -> loop.completed(Verdict.SKIPPED);
                        default -> loop.failed(failure);
                    });
        });
    }

    /** Sets the challenge or joins a pending one, and completes with the version that a response would change. */
    private Promise<Integer> flag(String path, InstanceRecord record, int version, boolean silent) {
        if (record.getChallenge() != Suspicion.NOT_SUSPECTED) {
            return loop.completed(version);
        }
        InstanceRecord challenged = record.toBuilder()
                .setChallenge(silent ? Suspicion.SILENT : Suspicion.ABSENT)
                .build();
        return store.cas(path, challenged.toByteArray(), version, loop);
    }

    /** The read shows that the store still commits writes, and that the node is not a later one, whose versions start at 0 again. */
    private Promise<Verdict> evict(
            String path, long createdTransaction, int version, boolean silent, BooleanSupplier permitted) {
        Deadline prompt = Deadline.after(loop.clock(), READ_TIME_MAX);
        return store.getLinearizable(path, loop).thenCompose(node -> {
            if (node == null || node.createdTransaction() != createdTransaction || !permitted.getAsBoolean()) {
                return loop.completed(Verdict.ABANDONED);
            }
            if (silent && prompt.expired(loop.clock())) {
                return loop.completed(node.version() == version ? Verdict.ABANDONED : Verdict.ALIVE);
            }
            return store.delete(path, version, loop)
                    .thenApply(deleted -> Verdict.EVICTED)
                    .recoverWith(MetaException.class, failure -> switch (failure.kind()) {
                        case BAD_VERSION -> loop.completed(Verdict.ALIVE);
                        case NO_NODE -> loop.completed(Verdict.ABANDONED);
                        default -> loop.failed(failure);
                    });
        });
    }
}
