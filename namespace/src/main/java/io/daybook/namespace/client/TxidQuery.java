package io.daybook.namespace.client;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Backoff;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Retry;
import io.daybook.base.time.Deadline;
import io.daybook.stream.Gap;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import io.daybook.stream.TxidRange;
import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamAccess;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.reader.StreamReaders;
import io.daybook.stream.reader.TailQuery.Tail;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.Function;

/** Finds a stream's first and last transaction id (txid), and checks that a reader can start at a given txid. */
final class TxidQuery {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Backoff BACKOFF = Backoff.exponential(Duration.ofMillis(5), Duration.ofMillis(500));
    private static final ReaderOptions SKIPPING =
            ReaderOptions.skipping(Gap.Reason.TRUNCATED, Gap.Reason.LOST, Gap.Reason.REMOVED);

    private final StreamReaders readers;
    private final StreamId stream;
    private final Loop loop;

    TxidQuery(StreamReaders readers, StreamId stream, Loop loop) {
        this.readers = readers;
        this.stream = stream;
        this.loop = loop;
    }

    private record Ends(Tail tail, TxidRange txids) {}

    Promise<TxidRange> range() {
        return ends(this::first).thenApply(Ends::txids);
    }

    /**
     * Fails with OffsetBeyondTail if {@code txid} exceeds the last txid plus 1. Fails with OffsetTruncated if the
     * stream was truncated and {@code txid} is below its oldest remaining txid, unless {@code allowsTruncated}.
     */
    Promise<Void> requireExact(long txid, boolean allowsTruncated) {
        return ends(tail -> firstOrBound(tail, txid)).thenAccept(ends -> {
            StreamMetadata metadata = ends.tail().metadata();
            long last = ends.txids().last().orElse(0);
            if (txid - 1 > last) {
                // A restored stream may still lack records, or have a contested name. Then this throws Unavailable.
                StreamAccess.check(metadata, Operation.USE_BY_NAME);
                throw new StreamException.OffsetBeyondTail(
                        ends.tail().offset(),
                        "txid %d of stream %s does not exist yet: the last txid is %d"
                                .formatted(txid, metadata.name(), last));
            }
            long oldest = ends.txids().first().orElse(last + 1);
            if (!allowsTruncated && metadata.head() > metadata.config().initialOffset() && txid < oldest) {
                throw new StreamException.OffsetTruncated(
                        metadata.head(),
                        "txid %d of stream %s has been truncated; the oldest txid that can be read is %d"
                                .formatted(txid, metadata.name(), oldest));
            }
        });
    }

    private Promise<Ends> ends(Function<Tail, Promise<OptionalLong>> findFirst) {
        return Async.on(loop, this::tailWithTxid)
                .thenCompose(tail -> findFirst
                        .apply(tail)
                        .thenApply(first -> new Ends(tail, new TxidRange(first, tail.lastTxid()))));
    }

    /** Queries the tail from the bookies, and retries until it includes what this process has read or written. */
    private Promise<Tail> tailWithTxid() {
        Deadline deadline = Deadline.after(loop.clock(), TIMEOUT);
        long seen = readers.seenTail(stream);
        return Retry.until(
                loop,
                deadline,
                BACKOFF,
                StreamException.Unavailable.class::isInstance,
                () -> loop.<Tail>adopt(readers.confirmedTail(stream)).thenApply(tail -> {
                    if (tail.offset() < seen) {
                        throw unavailable(tail);
                    }
                    return tail;
                }));
    }

    /**
     * Returns the first txid. If the oldest segment is only in the archive and ends before {@code txid}, returns that
     * segment's last txid instead, so that a reader of newer records does not need the archive.
     */
    private Promise<OptionalLong> firstOrBound(Tail tail, long txid) {
        SegmentInfo oldest =
                ArchiveState.evictedAt(tail.metadata(), tail.metadata().head());
        return oldest != null && oldest.maxTxid() < txid
                ? loop.completed(OptionalLong.of(oldest.maxTxid()))
                : first(tail);
    }

    private Promise<OptionalLong> first(Tail tail) {
        if (tail.metadata().head() >= tail.offset()) {
            return loop.completed(OptionalLong.empty());
        }
        return loop.<StreamReader>adopt(readers.open(stream, StartPosition.head(), SKIPPING))
                .thenCompose(reader -> readFirst(reader, tail).whenComplete((txid, failure) -> reader.close()));
    }

    private Promise<OptionalLong> readFirst(StreamReader reader, Tail tail) {
        if (reader.offset() >= tail.offset()) {
            return loop.completed(OptionalLong.empty());
        }
        return loop.<Records>adopt(reader.next(1, 1, TIMEOUT)).thenCompose(page -> {
            if (!page.records().isEmpty()) {
                return loop.completed(OptionalLong.of(page.records().get(0).txid()));
            }
            return page.gaps().isEmpty() ? loop.failed(unavailable(tail)) : readFirst(reader, tail);
        });
    }

    private static StreamException unavailable(Tail tail) {
        return StreamException.Unavailable.notApplied(
                "cannot find the txids of stream %s: the bookies or the archive do not return its records"
                        .formatted(tail.metadata().name()));
    }
}
