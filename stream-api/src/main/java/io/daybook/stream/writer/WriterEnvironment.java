package io.daybook.stream.writer;

import io.daybook.base.exec.Loop;
import io.daybook.base.seam.Entropy;
import io.daybook.base.time.CheckedClock;
import io.daybook.base.time.Deadline;
import io.daybook.base.time.RateLimiter;
import io.daybook.ledger.LedgerClient;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.OwnerMutations;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;

/** The configuration and collaborators that all parts of one stream writer share. */
record WriterEnvironment(
        String namespace,
        StreamId stream,
        String name,
        NameBinding binding,
        AtomicReference<StreamConfig> latestConfig,
        WriterConfig settings,
        LedgerClient ledgers,
        StreamMetadataHandle metadataStore,
        OwnerMutations mutations,
        ProducerTable producers,
        OwnerLease lease,
        Loop loop,
        CheckedClock clock,
        Entropy entropy,
        RateLimiter rollBudget,
        QueueBudget queueBudget,
        ByteBufAllocator allocator,
        WriterMetrics metrics) {

    /** Returns the stream's configuration, which can change while the writer is open. May be called from any thread. */
    StreamConfig config() {
        return Objects.requireNonNull(latestConfig.get());
    }

    /** Returns the size of the largest batch that both the stream's configuration and the bookies currently accept. */
    int batchBytesMax() {
        return (int) Math.min(config().batchSizeMax().bytes(), ledgers.payloadBytesMax());
    }

    Deadline deadline(Duration wait) {
        return Deadline.after(loop.clock(), wait);
    }

    /**
     * Returns an upper bound for the current time, for use in metadata. Deletion delays start at this time, so it must
     * not be too early. Record timestamps use {@code clock.millis()} instead.
     */
    long nowMillis() {
        return clock.latestMillis();
    }

    StreamException closedFailure(Outcome outcome) {
        return new StreamException.Closed(outcome, "the writer of stream %s was closed; open another".formatted(name));
    }

    /** Returns the failure for requests to a writer that has sealed its stream. */
    StreamException sealedFailure(Outcome outcome) {
        return new StreamException.SealedStream(
                outcome, "stream %s is sealed and accepts no more appends".formatted(name));
    }
}
