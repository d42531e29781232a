package io.daybook.sim.ledger;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerWriter;
import io.daybook.sim.SimRandom;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Appends distinguishable entries to the watched ledger, and checks the results of the appends against the ledger's
 * final state.
 */
final class WritingActor {
    private final ClientNode node;
    private final LedgerChecker checker;
    private final LedgerWriter writer;
    private final LedgerPlan plan;
    private final SimRandom random;
    private final List<ExtraLedgerWriter> extraWriters;
    private final Map<Long, Outcome> failed = new LinkedHashMap<>();

    // The payloads by entry id. Only used with explicit entry ids.
    private final List<byte[]> payloads = new ArrayList<>();
    // The highest acknowledged entry id.
    private long lastAcknowledged = -1;

    // A payload that was rejected because the window was full, and must be appended again.
    private byte @Nullable [] rejectedPayload;
    private long appendedCount;
    private boolean ended;
    private boolean closing;
    private @Nullable LedgerMetadata closedMetadata;

    /**
     * Creates the actor.
     *
     * @param extraWriters the writers of other ledgers, which append whenever this one does
     */
    WritingActor(
            ClientNode node,
            LedgerWriter writer,
            LedgerPlan plan,
            SimRandom random,
            List<ExtraLedgerWriter> extraWriters) {
        this.node = node;
        this.checker = node.checker();
        this.writer = writer;
        this.plan = plan;
        this.random = random;
        this.extraWriters = List.copyOf(extraWriters);
    }

    void start() {
        writer.onWritable(this::appendBurst);
        Futures.whenDone(writer.ended(), writer.loop(), (reason, failure) -> {
            ended = true;
            if (reason != null) {
                node.checkExpected(reason);
            }
        });
        appendBurst();
    }

    private void appendBurst() {
        extraWriters.forEach(extraWriter -> extraWriter.burst(plan.burst()));
        int burst = 1 + random.below(plan.burst());
        while (burst-- > 0 && appendedCount < plan.entries() && writer.writable() && !ended) {
            if (!append()) {
                // The onWritable callback resumes the appends.
                return;
            }
        }
        if (ended) {
            return;
        }
        if (appendedCount < plan.entries()) {
            if (writer.writable()) {
                scheduleNextBurst();
            }
        } else if (plan.closes() && !closing) {
            close();
        }
        if (plan.deferredSync() && random.below(3) == 0) {
            force();
        }
        if (plan.sendsExplicitLac() && random.below(4) == 0) {
            writer.advanceLastAddConfirmed();
        }
    }

    private void scheduleNextBurst() {
        Loop loop = writer.loop();
        if (plan.paceNanos() == 0) {
            loop.execute(this::appendBurst);
        } else {
            loop.schedule(random.between(1, 2 * plan.paceNanos()), this::appendBurst);
        }
    }

    private boolean append() {
        long expected = nextId();
        byte[] bytes = rejectedPayload != null
                ? rejectedPayload
                : plan.explicitIds() ? payloadFor(expected) : payload(expected);
        ByteBuf payload = UnpooledByteBufAllocator.DEFAULT.buffer(bytes.length).writeBytes(bytes);
        CompletableFuture<Long> stored = plan.explicitIds() ? writer.append(expected, payload) : writer.append(payload);
        // A writer with a full window returns a future that has already failed.
        if (failureSoFar(stored) instanceof LedgerException.WindowFull) {
            rejectedPayload = bytes;
            return false;
        }
        // No bookie can have stored the entry yet.
        boolean completedEarly = stored.isDone();
        Futures.whenDone(stored, writer.loop(), (id, failure) -> {
            if (id != null) {
                if (completedEarly || id != expected) {
                    checker.failInvariant("I10", "the append of entry %d returned the id %d", expected, id);
                }
                acknowledged(id);
                if (!failed.isEmpty()) {
                    checker.failInvariant("I10", "entry %d was acknowledged after %s failed", id, failed);
                }
            } else if (failure instanceof LedgerException problem) {
                node.checkExpected(problem);
                failed.put(expected, problem.outcome());
            } else {
                node.checkExpected(failure);
            }
        });
        rejectedPayload = null;
        appendedCount++;
        if (!plan.explicitIds()) {
            checker.appended(bytes);
        }
        return true;
    }

    private static @Nullable Throwable failureSoFar(CompletableFuture<?> future) {
        return future.isCompletedExceptionally()
                ? future.handle((value, failure) -> Futures.cause(failure)).join()
                : null;
    }

    /** Returns the id of the next append. With explicit ids, each pair of entries is appended in reverse order. */
    private long nextId() {
        long other = appendedCount ^ 1;
        return plan.explicitIds() && Math.max(appendedCount, other) < plan.entries() ? other : appendedCount;
    }

    private byte[] payloadFor(long id) {
        while (payloads.size() <= id) {
            byte[] bytes = payload(payloads.size());
            payloads.add(bytes);
            checker.appended(bytes);
        }
        return payloads.get((int) id);
    }

    private void acknowledged(long id) {
        if (id != lastAcknowledged + 1) {
            checker.failInvariant("I10", "entry %d was acknowledged after entry %d", id, lastAcknowledged);
        }
        lastAcknowledged = id;
        if (plan.deferredSync()) {
            checker.catchUp();
        } else {
            checker.acknowledged(id);
        }
    }

    private void force() {
        long wanted = lastAcknowledged;
        Futures.whenDone(writer.force(), writer.loop(), (confirmed, failure) -> {
            checker.catchUp();
            if (confirmed == null) {
                node.checkExpected(failure);
            } else if (confirmed < wanted || checker.acked() < wanted) {
                checker.failInvariant("R108", "a force of entry %d confirmed only %d", wanted, confirmed);
            }
        });
    }

    private void close() {
        closing = true;
        Futures.whenDone(writer.close(), writer.loop(), (metadata, failure) -> {
            if (metadata != null) {
                closedMetadata = metadata;
            } else {
                node.checkExpected(failure);
            }
        });
    }

    /** Appends one more entry long after the ledger was closed, and checks that it is not acknowledged. */
    void appendAfterTheEnd() {
        ByteBuf payload = UnpooledByteBufAllocator.DEFAULT.buffer(3).writeBytes(new byte[] {1, 2, 3});
        Futures.whenDone(
                plan.explicitIds() ? writer.append(plan.entries(), payload) : writer.append(payload),
                writer.loop(),
                (id, failure) -> {
                    if (id != null) {
                        checker.failInvariant("I12", "entry %d was acknowledged long after the ledger was closed", id);
                    }
                });
    }

    /** Checks the results that the writer received against the final metadata (R57, R58). */
    void check(LedgerMetadata end) {
        LedgerMetadata writerView = closedMetadata;
        if (writerView != null && (writerView.lastEntry() != end.lastEntry() || writerView.length() != end.length())) {
            checker.failInvariant(
                    "I11",
                    "the writer closed the ledger at %d, but the metadata says %d",
                    writerView.lastEntry(),
                    end.lastEntry());
        }
        if (writerView != null && writerView.lastEntry() < lastAcknowledged) {
            checker.failInvariant(
                    "R110",
                    "the writer closed the ledger at %d, below entry %d",
                    writerView.lastEntry(),
                    lastAcknowledged);
        }
        failed.forEach((id, outcome) -> {
            if (outcome == Outcome.NOT_APPLIED && id <= end.lastEntry()) {
                checker.failInvariant(
                        "R58", "entry %d was reported as not applied, but the ledger ends at %d", id, end.lastEntry());
            }
            if (outcome == Outcome.APPLIED && id > end.lastEntry()) {
                checker.failInvariant(
                        "R58", "entry %d was reported as applied, but the ledger ends at %d", id, end.lastEntry());
            }
        });
    }

    /** Under bulk load, the last third of the entries is small again, so that the journals recycle their files. */
    private int payloadSize(long id) {
        if (plan.bulk() && id < plan.entries() * 2L / 3 && random.below(8) != 0) {
            // The entry almost fills its journal blocks, because padding does not count as bulk data.
            return (int) (4_096 * random.between(1, 4) - random.between(200, 500));
        }
        return switch (random.below(16)) {
            case 0 -> 0;
            case 1 -> (int) random.between(4_000, 6_000);
            default -> (int) random.magnitude(8, 600);
        };
    }

    private byte[] payload(long id) {
        int size = payloadSize(id);
        byte[] bytes = new byte[size];
        Arrays.fill(bytes, (byte) random.nextLong());
        byte[] prefix = ("entry " + id).getBytes(StandardCharsets.US_ASCII);
        System.arraycopy(prefix, 0, bytes, 0, Math.min(prefix.length, size));
        return bytes;
    }
}
