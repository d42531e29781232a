package io.daybook.stream.reader;

import io.daybook.base.error.DaybookException;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Bugs;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerEntries;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StartPosition.Kind;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.RecordBatch;
import io.daybook.stream.record.RecordCursor;
import io.daybook.stream.record.TailState;
import io.daybook.stream.source.SegmentSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Finds the first record whose timestamp, transaction id (txid) or event time is at least a given value. Timestamps,
 * txids and the largest event time so far never decrease within a stream, so the metadata identifies the segment, and a
 * binary search finds the entry. The search does not fence the writer.
 *
 * <p>The largest event time so far also covers truncated records. If one of those matches, the binary search ends at
 * the head, and an {@link EventTimeScan} reads on from there until a record matches.
 *
 * <p>Thread safety: confined to the reader's loop.
 */
final class TimeOrTxidSearch {
    private final StreamMetadata metadata;
    private final Kind kind;
    private final long value;
    private final Function<SegmentInfo, CompletableFuture<SegmentSource>> sources;
    private final Loop loop;

    // The offset of the first matching record, or -1 until it is found.
    private long match = -1;
    // The known end of the entries that precede the match.
    private long end;

    private TimeOrTxidSearch(
            StreamMetadata metadata,
            StartPosition position,
            Function<SegmentInfo, CompletableFuture<SegmentSource>> sources,
            Loop loop) {
        this.metadata = metadata;
        // In a stream without event times, every record counts with its timestamp.
        this.kind = position.kind() == Kind.EVENT_TIME && !metadata.config().eventTimes() ? Kind.TIME : position.kind();
        this.value = position.value();
        this.sources = sources;
        this.loop = loop;
        this.end = metadata.endOfEnded();
    }

    /**
     * Returns the offset of the first matching record. That is the head if all records match, and the committed tail if
     * none does.
     *
     * @param position a position of kind TIME, TXID or EVENT_TIME
     */
    static Promise<Long> find(
            StreamMetadata metadata,
            StartPosition position,
            Function<SegmentInfo, CompletableFuture<SegmentSource>> sources,
            Loop loop) {
        TimeOrTxidSearch search = new TimeOrTxidSearch(metadata, position, sources, loop);
        List<SegmentInfo> segments = metadata.segments();
        int from = 0;
        while (from < segments.size() && segments.get(from).ended() && search.precedesMatch(segments.get(from))) {
            from++;
        }
        List<Integer> indexes = IntStream.range(from, segments.size()).boxed().toList();
        return Async.forEachWhile(loop, indexes, 1, () -> search.match < 0, search::searchSegment)
                .thenApply(done -> Math.max(metadata.head(), search.match < 0 ? search.end : search.match))
                .recoverWith(
                        Exception.class,
                        failure -> loop.failed(
                                failure instanceof StreamException || Bugs.find(failure) != null
                                        ? failure
                                        : new StreamException.Unavailable(
                                                StreamException.Outcome.NOT_APPLIED,
                                                "stream %s could not be searched: %s"
                                                        .formatted(metadata.name(), failure.getMessage()),
                                                failure instanceof DaybookException ? failure : null)));
    }

    private boolean precedesMatch(SegmentInfo segment) {
        if (segment.evicted() && segment.endOffset() <= metadata.head()) {
            return true;
        }
        return switch (kind) {
            case TXID -> segment.maxTxid() < value;
            case EVENT_TIME -> segment.maxEventTime() < value || segment.endOffset() <= metadata.head();
            default -> segment.maxTimestamp() < value;
        };
    }

    private boolean precedesMatch(TailState after) {
        return switch (kind) {
            case TXID -> after.txid() < value;
            case EVENT_TIME -> after.maxEventTime() < value || after.nextOffset() <= metadata.head();
            default -> after.timestamp() < value;
        };
    }

    private Promise<Void> searchSegment(int index) {
        SegmentInfo segment = metadata.segments().get(index);
        if (segment.state() == SegmentInfo.State.LOST) {
            match = segment.startOffset();
            return loop.completed(null);
        }
        SegmentInfo previous = index == 0 ? null : metadata.segments().get(index - 1);
        return withSource(segment, reader -> {
            long last = segment.ended() ? segment.lastEntry() : reader.lastAddConfirmed();
            if (last < 0 || previous == null || previous.ended()) {
                return searchLedger(reader, last);
            }
            // The writer has rolled, and may have appended to the previous segment after it was searched.
            return readHeader(reader, 0)
                    .thenCompose(start -> start.baseOffset() <= end
                            ? loop.completed(null)
                            : searchAgain(previous, start.baseOffset()))
                    .thenCompose(done -> match < 0 ? searchLedger(reader, last) : loop.completed(null));
        });
    }

    private Promise<Void> withSource(SegmentInfo segment, Function<SegmentSource, Promise<Void>> use) {
        return loop.<SegmentSource>adopt(sources.apply(segment))
                .thenCompose(reader ->
                        Async.on(loop, () -> use.apply(reader)).whenComplete((done, failure) -> reader.close()));
    }

    /** Searches a segment again, after the start of its successor has shown that it ends at {@code provenEnd}. */
    private Promise<Void> searchAgain(SegmentInfo segment, long provenEnd) {
        end = provenEnd;
        return withSource(
                segment,
                reader -> findLast(reader, Math.max(0, reader.lastAddConfirmed()))
                        .thenCompose(last -> searchLedger(reader, last)));
    }

    /** Finds the first entry from {@code entry} on that reaches {@link #end}. The bookies' LAC may lag behind it. */
    private Promise<Long> findLast(SegmentSource reader, long entry) {
        return readHeader(reader, entry)
                .thenCompose(header -> header.endOffset() < end ? findLast(reader, entry + 1) : loop.completed(entry));
    }

    /** Searches the entries up to {@code last}, by the source's index if it has one. */
    private Promise<Void> searchLedger(SegmentSource reader, long last) {
        return loop.<Long>adopt(reader.search(this::precedesMatch))
                .thenCompose(indexed -> indexed == SegmentSource.NO_INDEX
                        ? binarySearch(reader, 0, last + 1)
                        : binarySearch(reader, Math.min(indexed, last), Math.min(indexed, last + 1)))
                .thenCompose(entry -> entry > last ? loop.completed(null) : scan(reader, entry, last));
    }

    /** Finds the first matching entry in {@code [low, high]}. The entry {@code high} matches, or is beyond the last. */
    private Promise<Long> binarySearch(SegmentSource reader, long low, long high) {
        if (low >= high) {
            return loop.completed(high);
        }
        long middle = low + (high - low) / 2;
        return readHeader(reader, middle).thenCompose(header -> {
            if (!precedesMatch(TailState.after(header))) {
                return binarySearch(reader, low, middle);
            }
            end = Math.max(end, header.endOffset());
            return binarySearch(reader, middle + 1, high);
        });
    }

    private Promise<BatchHeader> readHeader(SegmentSource reader, long entry) {
        return EntrySearch.readHeader(reader, entry, loop);
    }

    /** Looks for the matching record from entry {@code first} on. */
    private Promise<Void> scan(SegmentSource reader, long first, long last) {
        if (kind == Kind.EVENT_TIME) {
            return EventTimeScan.run(reader, first, last, metadata.head(), value, loop)
                    .thenAccept(stop -> {
                        match = stop.matches() ? stop.offset() : -1;
                        end = Math.max(end, stop.offset());
                    });
        }
        return loop.<LedgerEntries>adopt(reader.readUnconfirmed(first, first)).thenAccept(entries -> {
            try (entries;
                    RecordBatch batch =
                            RecordBatch.parse(entries.entries().get(0).payload().retainedSlice())) {
                match = firstMatch(batch);
            }
        });
    }

    /** Returns the offset of the batch's first match, or the batch's end if compaction has removed all matches. */
    private long firstMatch(RecordBatch batch) {
        BatchHeader header = batch.header();
        if (!header.sparse() && !(kind == Kind.TXID && header.hasTxids())) {
            return header.baseOffset();
        }
        RecordCursor records = RecordCursor.ofVerified(batch.stored());
        while (records.next()) {
            if ((kind == Kind.TXID ? records.txid() : records.timestamp()) >= value) {
                return records.offset();
            }
        }
        return header.endOffset();
    }
}
