package io.daybook.stream.reader;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.RecordBatch;
import io.daybook.stream.record.RecordFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the first record whose timestamp or transaction id (txid) is at least a given value. Both never decrease within
 * a stream, so the metadata identifies the segment, and a binary search finds the entry. The search does not fence the
 * writer.
 *
 * <p>Thread safety: confined to the reader's loop.
 */
final class TimeOrTxidSearch {
    private final StreamMetadata metadata;
    private final boolean byTxid;
    private final long value;
    private final LedgerClient ledgers;
    private final Loop loop;
    private final Promise<Long> result;

    private TimeOrTxidSearch(StreamMetadata metadata, boolean byTxid, long value, LedgerClient ledgers, Loop loop) {
        this.metadata = metadata;
        this.byTxid = byTxid;
        this.value = value;
        this.ledgers = ledgers;
        this.loop = loop;
        this.result = loop.promise();
    }

    /**
     * Returns the offset of the first matching record. That is the head if all records match, and the committed tail if
     * none does.
     *
     * @param byTxid true if {@code value} is a txid, false if it is a time in milliseconds since the epoch
     */
    static Promise<Long> find(StreamMetadata metadata, boolean byTxid, long value, LedgerClient ledgers, Loop loop) {
        TimeOrTxidSearch search = new TimeOrTxidSearch(metadata, byTxid, value, ledgers, loop);
        List<SegmentInfo> segments = metadata.segments();
        int from = 0;
        while (from < segments.size() && segments.get(from).ended() && search.last(segments.get(from)) < value) {
            from++;
        }
        search.searchSegments(segments.subList(from, segments.size()), metadata.endOfEnded());
        return search.result;
    }

    private long last(SegmentInfo segment) {
        return byTxid ? segment.maxTxid() : segment.maxTimestamp();
    }

    private long last(BatchHeader header) {
        return byTxid ? header.lastTxid() : header.timestamp();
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
        Futures.whenDone(
                ledgers.open(segment.ledger(), OpenOptions.DEFAULT.withLoop(loop)), loop, (reader, failure) -> {
                    if (reader == null) {
                        fail(failure);
                        return;
                    }
                    long last = segment.ended() ? segment.lastEntry() : reader.lastAddConfirmed();
                    binarySearch(reader, 0, last + 1, last + 1, end, (entry, segmentEnd) -> {
                        if (entry == null) {
                            // No record in this segment matches.
                            reader.close();
                            searchSegments(segments.subList(1, segments.size()), segmentEnd);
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

    /**
     * Finds the first matching entry in {@code [low, high]}. The entry {@code high} is known to match, unless it equals
     * {@code entryCount}, which is one past the last entry.
     */
    private void binarySearch(
            LedgerReader reader, long low, long high, long entryCount, long end, SearchCallback callback) {
        if (low >= high) {
            callback.done(high == entryCount ? null : high, end);
            return;
        }
        long middle = low + (high - low) / 2;
        Futures.whenDone(reader.readUnconfirmed(middle, middle), loop, (entries, failure) -> {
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
            if (last(header) < value) {
                binarySearch(reader, middle + 1, high, entryCount, Math.max(end, header.endOffset()), callback);
            } else {
                binarySearch(reader, low, middle, entryCount, end, callback);
            }
        });
    }

    /** Returns the offset of the first matching record in {@code entry}. */
    private Promise<Long> scan(LedgerReader reader, long entry) {
        Promise<Long> offset = loop.promise();
        Futures.whenDone(reader.readUnconfirmed(entry, entry), loop, (entries, failure) -> {
            if (entries == null) {
                offset.completeExceptionally(failure == null ? new IllegalStateException("no response") : failure);
                return;
            }
            try (entries;
                    RecordBatch batch =
                            RecordBatch.parse(entries.entries().get(0).payload().retainedSlice())) {
                long first = batch.header().baseOffset();
                if (byTxid && !batch.header().control()) {
                    for (ReadRecord each : batch.records(first)) {
                        if (each.txid() >= value) {
                            first = each.offset();
                            break;
                        }
                    }
                }
                offset.complete(first);
            } catch (StreamException invalid) {
                offset.completeExceptionally(invalid);
            }
        });
        return offset;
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
                    failure instanceof LedgerException ? failure : null));
        }
    }
}
