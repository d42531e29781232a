package io.daybook.stream.writer;

import io.daybook.base.exec.Loop;
import io.daybook.base.seam.Entropy;
import io.daybook.base.time.CheckedClock;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerClient;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.OwnerMutations;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;

/** What all parts of one writer share. */
record WriterEnvironment(
        String namespace,
        StreamId stream,
        String name,
        StreamConfig config,
        WriterConfig settings,
        LedgerClient ledgers,
        StreamMetadataHandle records,
        OwnerMutations mutations,
        ProducerTable producers,
        OwnerLease lease,
        Loop loop,
        CheckedClock clock,
        Entropy entropy,
        RollBudget rollBudget,
        QueueBudget queueBudget,
        ByteBufAllocator allocator,
        WriterMetrics metrics) {

    /** Largest batch that both the stream and its ledgers take now. */
    int batchBytesMax() {
        return (int) Math.min(config.batchSizeMax().bytes(), ledgers.payloadBytesMax());
    }

    Deadline deadline(Duration wait) {
        return Deadline.after(loop.clock(), wait);
    }

    /** Returns the time to store in metadata, where deletion delays start from it. It is not for timestamps. */
    long nowMillis() {
        return clock.latestMillis();
    }

    /** What callers of a closed writer are told. */
    StreamException closedFailure(Outcome outcome) {
        return new StreamException.Closed(outcome, "the writer of stream %s was closed; open another".formatted(name));
    }

    /** What callers of a writer that sealed its stream are told. */
    StreamException sealedFailure(Outcome outcome) {
        return new StreamException.SealedStream(
                outcome, "stream %s was sealed: nothing will ever be appended to it again".formatted(name));
    }

    /** What callers are told when the stream's record refused its owner with {@code refusal}. */
    static StreamException refused(StreamException refusal, Outcome outcome) {
        String message = String.valueOf(refusal.getMessage());
        if (refusal instanceof StreamException.OwnershipLost lost) {
            return new StreamException.OwnershipLost(outcome, lost.owner(), message);
        }
        return refusal instanceof StreamException.Deleted
                ? new StreamException.Deleted(outcome, message)
                : new StreamException.SealedStream(outcome, message);
    }
}
