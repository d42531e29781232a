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
final class OrderSearch {
    private final StreamMetadata record;
    private final boolean byTxid;
    private final long value;
    private final LedgerClient ledgers;
    private final Loop loop;
    private final Promise<Long> found;

    private OrderSearch(StreamMetadata record, boolean byTxid, long value, LedgerClient ledgers, Loop loop) {
        this.record = record;
        this.byTxid = byTxid;
        this.value = value;
        this.ledgers = ledgers;
        this.loop = loop;
        this.found = loop.promise();
    }

    /**
     * Returns the offset of the first matching record. That is the head if all records match, and the committed tail if
     * none does.
     *
     * @param byTxid true if {@code value} is a txid, false if it is a time in milliseconds since the epoch
     */
    static Promise<Long> find(StreamMetadata record, boolean byTxid, long value, LedgerClient ledgers, Loop loop) {
        OrderSearch search = new OrderSearch(record, byTxid, value, ledgers, loop);
        List<SegmentInfo> segments = record.segments();
        int from = 0;
        while (from < segments.size() && segments.get(from).ended() && search.last(segments.get(from)) < value) {
            from++;
        }
        search.look(segments.subList(from, segments.size()), record.endOfEnded());
        return search.found;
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
    private void look(List<SegmentInfo> segments, long end) {
        if (segments.isEmpty()) {
            answer(end);
            return;
        }
        SegmentInfo segment = segments.get(0);
        if (segment.state() == SegmentInfo.State.LOST) {
            answer(segment.startOffset());
            return;
        }
        Futures.whenDone(
                ledgers.open(segment.ledger(), OpenOptions.DEFAULT.withLoop(loop)), loop, (reader, failure) -> {
                    if (reader == null) {
                        fail(failure);
                        return;
                    }
                    long last = segment.ended() ? segment.lastEntry() : reader.lastAddConfirmed();
                    halve(reader, 0, last + 1, last + 1, end, (entry, behind) -> {
                        if (entry == null) {
                            // No record in this segment matches.
                            reader.close();
                            look(segments.subList(1, segments.size()), behind);
                        } else {
                            Futures.whenDone(scan(reader, entry), loop, (offset, unread) -> {
                                reader.close();
                                if (offset == null) {
                                    fail(unread);
                                } else {
                                    answer(offset);
                                }
                            });
                        }
                    });
                });
    }

    private interface Halved {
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
     * {@code missing}, which is one past the last entry.
     */
    private void halve(LedgerReader reader, long low, long high, long missing, long end, Halved then) {
        if (low >= high) {
            then.done(high == missing ? null : high, end);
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
            } catch (StreamException refused) {
                reader.close();
                fail(refused);
                return;
            }
            if (last(header) < value) {
                halve(reader, middle + 1, high, missing, Math.max(end, header.endOffset()), then);
            } else {
                halve(reader, low, middle, missing, end, then);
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
            } catch (StreamException refused) {
                offset.completeExceptionally(refused);
            }
        });
        return offset;
    }

    private void answer(long offset) {
        found.complete(Math.max(record.head(), offset));
    }

    private void fail(@Nullable Throwable failure) {
        if (failure instanceof StreamException known) {
            found.completeExceptionally(known);
        } else {
            found.completeExceptionally(new StreamException.Unavailable(
                    StreamException.Outcome.NOT_APPLIED,
                    "stream %s could not be searched: %s"
                            .formatted(record.name(), failure == null ? "no response" : failure.getMessage()),
                    failure instanceof LedgerException ? failure : null));
        }
    }
}
