package io.daybook.stream.reader;

import io.daybook.base.error.DaybookException;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StartPosition.Kind;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.RecordBatch;
import io.daybook.stream.record.RecordCursor;
import io.daybook.stream.record.RecordFormat;
import io.daybook.stream.record.TailState;
import io.daybook.stream.source.SegmentSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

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
    private final Promise<Long> result;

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
        this.result = loop.promise();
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
        search.searchSegments(segments.subList(from, segments.size()), metadata.endOfEnded());
        return search.result;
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

    /**
     * Searches the remaining segments of the stream in order.
     *
     * @param end the known end offset of the preceding segments
     */
    private void searchSegments(List<SegmentInfo> segments, long end) {
        if (segments.isEmpty()) {
            complete(end);
            return;
        }
        SegmentInfo segment = segments.get(0);
        if (segment.state() == SegmentInfo.State.LOST) {
            complete(segment.startOffset());
            return;
        }
        Futures.whenDone(sources.apply(segment), loop, (reader, failure) -> {
            if (reader == null) {
                fail(failure);
                return;
            }
            long last = segment.ended() ? segment.lastEntry() : reader.lastAddConfirmed();
            List<SegmentInfo> all = metadata.segments();
            int previous = all.size() - segments.size() - 1;
            if (last < 0 || previous < 0 || all.get(previous).ended()) {
                searchLedger(segments, reader, last, end);
                return;
            }
            // The writer has rolled, and may have appended to the previous segment after it was searched.
            withHeader(reader, 0, start -> {
                if (start.baseOffset() <= end) {
                    searchLedger(segments, reader, last, end);
                } else {
                    reader.close();
                    searchAgain(all.subList(previous, all.size()), start.baseOffset());
                }
            });
        });
    }

    /** Searches from a segment on whose successor has proved that it ends at {@code end}. */
    private void searchAgain(List<SegmentInfo> segments, long end) {
        Futures.whenDone(sources.apply(segments.get(0)), loop, (reader, failure) -> {
            if (reader == null) {
                fail(failure);
            } else {
                findLastAndSearch(segments, reader, Math.max(0, reader.lastAddConfirmed()), end);
            }
        });
    }

    /** The bookies may not know yet that the entries up to {@code end} are confirmed. */
    private void findLastAndSearch(List<SegmentInfo> segments, SegmentSource reader, long entry, long end) {
        withHeader(reader, entry, header -> {
            if (header.endOffset() < end) {
                findLastAndSearch(segments, reader, entry + 1, end);
            } else {
                searchLedger(segments, reader, entry, end);
            }
        });
    }

    /** Searches the first segment up to its entry {@code last}, and then the other segments. Closes {@code reader}. */
    private void searchLedger(List<SegmentInfo> segments, SegmentSource reader, long last, long end) {
        findEntry(reader, last, end, (entry, segmentEnd) -> {
            if (entry == null) {
                // No record in this segment matches.
                reader.close();
                searchSegments(segments.subList(1, segments.size()), segmentEnd);
            } else if (kind == Kind.EVENT_TIME) {
                scanEventTimes(segments, reader, entry, last, segmentEnd);
            } else {
                Futures.whenDone(scan(reader, entry), loop, (offset, scanFailure) -> {
                    reader.close();
                    if (offset == null) {
                        fail(scanFailure);
                    } else {
                        complete(offset);
                    }
                });
            }
        });
    }

    /** Scans the entries {@code first} to {@code last} of the first segment, and then searches the other segments. */
    private void scanEventTimes(List<SegmentInfo> segments, SegmentSource reader, long first, long last, long end) {
        Futures.whenDone(
                EventTimeScan.run(reader, first, last, metadata.head(), value, loop), loop, (stop, failure) -> {
                    reader.close();
                    if (stop == null) {
                        fail(failure);
                    } else if (stop.matches()) {
                        complete(stop.offset());
                    } else {
                        searchSegments(segments.subList(1, segments.size()), Math.max(end, stop.offset()));
                    }
                });
    }

    private interface SearchCallback {
        /**
         * Receives the result of a binary search.
         *
         * @param entry the first entry that contains a match, or null if there is none
         * @param end if there is no match, the offset after the last entry
         */
        void done(@Nullable Long entry, long end);
    }

    /** Finds the first matching entry up to {@code last}, by the source's index if it has one. */
    private void findEntry(SegmentSource reader, long last, long end, SearchCallback callback) {
        Futures.whenDone(reader.search(this::precedesMatch), loop, (indexed, failure) -> {
            if (indexed == null) {
                reader.close();
                fail(failure);
            } else if (indexed == SegmentSource.NO_INDEX) {
                binarySearch(reader, 0, last + 1, last + 1, end, callback);
            } else {
                binarySearch(reader, Math.min(indexed, last), Math.min(indexed, last + 1), last + 1, end, callback);
            }
        });
    }

    /**
     * Finds the first matching entry in {@code [low, high]}. The entry {@code high} is known to match, unless it equals
     * {@code entryCount}, which is one past the last entry.
     */
    private void binarySearch(
            SegmentSource reader, long low, long high, long entryCount, long end, SearchCallback callback) {
        if (low >= high) {
            callback.done(high == entryCount ? null : high, end);
            return;
        }
        long middle = low + (high - low) / 2;
        withHeader(reader, middle, header -> {
            if (precedesMatch(TailState.after(header))) {
                binarySearch(reader, middle + 1, high, entryCount, Math.max(end, header.endOffset()), callback);
            } else {
                binarySearch(reader, low, middle, entryCount, end, callback);
            }
        });
    }

    /** Reads the header of an entry. A failure closes {@code reader} and ends the search. */
    private void withHeader(SegmentSource reader, long entry, Consumer<BatchHeader> use) {
        Futures.whenDone(reader.readUnconfirmed(entry, entry), loop, (entries, failure) -> {
            if (entries == null) {
                reader.close();
                fail(failure);
                return;
            }
            BatchHeader header;
            try (entries) {
                header = RecordFormat.readHeader(entries.entries().get(0).payload());
            } catch (StreamException invalid) {
                reader.close();
                fail(invalid);
                return;
            }
            use.accept(header);
        });
    }

    /** Returns the offset of the first matching record in {@code entry}. */
    private Promise<Long> scan(SegmentSource reader, long entry) {
        Promise<Long> offset = loop.promise();
        Futures.whenDone(reader.readUnconfirmed(entry, entry), loop, (entries, failure) -> {
            if (entries == null) {
                offset.completeExceptionally(failure == null ? new IllegalStateException("no response") : failure);
                return;
            }
            try (entries;
                    RecordBatch batch =
                            RecordBatch.parse(entries.entries().get(0).payload().retainedSlice())) {
                offset.complete(firstMatch(batch));
            } catch (StreamException invalid) {
                offset.completeExceptionally(invalid);
            }
        });
        return offset;
    }

    /** If compaction has removed all matching records of the batch, the result is the offset after it. */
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

    private void complete(long offset) {
        result.complete(Math.max(metadata.head(), offset));
    }

    private void fail(@Nullable Throwable failure) {
        if (failure instanceof StreamException known) {
            result.completeExceptionally(known);
        } else {
            result.completeExceptionally(new StreamException.Unavailable(
                    StreamException.Outcome.NOT_APPLIED,
                    "stream %s could not be searched: %s"
                            .formatted(metadata.name(), failure == null ? "no response" : failure.getMessage()),
                    failure instanceof DaybookException ? failure : null));
        }
    }
}
