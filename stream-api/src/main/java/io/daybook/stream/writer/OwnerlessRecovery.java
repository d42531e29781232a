package io.daybook.stream.writer;

import io.daybook.base.error.Check;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.CheckedClock;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.OpenOptions;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.Outages;
import io.daybook.stream.metadata.StreamAccess;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.metadata.UpkeepMutations;

/**
 * Recovers the segments that were left open in a stream that has no owner, without claiming the stream. A writer that
 * opens the stream at the same time is not affected, because it recovers the same ledgers with the same result.
 *
 * <p>Thread safety: confined to one loop.
 */
public final class OwnerlessRecovery {
    private OwnerlessRecovery() {}

    /** Fences and closes the ledgers, and completes with the mutation that records how the segments ended. */
    public static Promise<Mutation> run(
            StreamMetadata stream, LedgerClient ledgers, UpkeepMutations mutations, CheckedClock clock, Loop loop) {
        Check.state(stream.owner() == null, "stream %s has an owner", stream.name());
        return new SegmentRecovery(null, ledgers, OpenOptions.DEFAULT.withLoop(loop), loop, clock, stream)
                .recoverUnended()
                .thenApply(ends -> mutations.endAbandoned(
                        stream.epoch(),
                        ends.endings(),
                        ends.last() == null
                                ? stream.tail().at(stream.endOfEnded())
                                : ends.last().state(),
                        ends.sealedOffset(),
                        clock.latestMillis()));
    }

    /** Reads a stream's metadata. If it has open segments and no owner, recovers them and stores the result. */
    static Promise<Void> runIfNeeded(
            StreamMetadataHandle handle, LedgerClient ledgers, WriterConfig settings, CheckedClock clock, Loop loop) {
        return handle.read(Deadline.after(clock, settings.recoveryTimeout())).thenCompose(stream -> {
            if (stream.owner() != null
                    || stream.unended().isEmpty()
                    || !StreamAccess.permits(stream, Operation.WRITE_SEGMENTS)) {
                return loop.completed(null);
            }
            return run(stream, ledgers, settings.upkeep(), clock, loop)
                    .thenCompose(ending ->
                            handle.change(ending, Deadline.after(clock, settings.recoveryTimeout()), () -> true))
                    .thenRun(() -> {})
                    .recover(
                            LedgerException.class,
                            Outages.unavailable(
                                    StreamException.Outcome.NOT_APPLIED,
                                    "the open segment of stream %s cannot be recovered; check the bookies"
                                            .formatted(stream.name())));
        });
    }
}
