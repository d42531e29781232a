package io.daybook.stream.writer;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.CheckedClock;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.OpenOptions;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import java.util.List;

/**
 * Checks that a writer could be opened for a stream, by reading the same entries of the last segment that a new writer
 * would read. It changes nothing.
 */
public final class TailCheck {
    private TailCheck() {}

    /**
     * Runs the check, and completes with a description of each problem. Only a writable stream whose last segment is
     * closed, and has no copy in the archive, is checked.
     */
    public static Promise<List<String>> run(
            StreamMetadata stream, LedgerClient ledgers, CheckedClock clock, Loop loop) {
        SegmentInfo last = stream.lastEnded();
        if (stream.state() != StreamMetadata.LifeState.ACTIVE
                || !stream.unended().isEmpty()
                || last == null
                || last.state() != SegmentInfo.State.CLOSED
                || last.lastEntry() < 0
                || last.copy() != null) {
            return loop.completed(List.of());
        }
        SegmentRecovery recovery =
                new SegmentRecovery(null, ledgers, OpenOptions.DEFAULT.withLoop(loop), loop, clock, stream);
        return Async.on(
                loop,
                () -> recovery.tailAfter(last)
                        .thenCompose(tail -> checkLastEntry(last, ledgers, loop))
                        .recover(StreamException.class, failure -> List.of("appends fail: " + failure.getMessage()))
                        .recover(
                                LedgerException.ReadFailed.class,
                                failure -> List.of(
                                        "appends fail: " + failure.getMessage() + recovery.advice(last, failure))));
    }

    private static Promise<List<String>> checkLastEntry(SegmentInfo segment, LedgerClient ledgers, Loop loop) {
        return loop.adopt(ledgers.open(segment.ledger(), OpenOptions.DEFAULT.withLoop(loop)))
                .thenCompose(reader -> loop.adopt(reader.readUnconfirmed(segment.lastEntry(), segment.lastEntry()))
                        .thenAccept(LedgerEntries::close)
                        .whenComplete((done, failure) -> reader.close()))
                .<List<String>>thenApply(done -> List.of())
                .recover(
                        LedgerException.class,
                        failure -> List.of(
                                "the last entry of segment %d is unreadable; it holds no records and appends work, so do not force-close the segment: %s"
                                        .formatted(segment.seq(), failure.getMessage())));
    }
}
