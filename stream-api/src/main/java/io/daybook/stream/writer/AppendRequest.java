package io.daybook.stream.writer;

import io.daybook.base.exec.LoopFuture;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProxiedRequest;
import io.daybook.stream.StreamException;
import io.daybook.stream.WriterCommand;
import io.daybook.stream.record.ControlRecord;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.FrameEnd;
import io.daybook.stream.record.RecordParts;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One request to a {@link BatchingWriter}. The request is itself the future that the caller holds, so an append
 * allocates only one object. It drops its records as soon as they are encoded into a batch.
 *
 * <p>A request without records is a flush, barrier or fence. It completes after all earlier requests, and the first
 * offset of its result is the stream's next offset.
 */
final class AppendRequest extends LoopFuture<AppendResult> {
    /** The value of {@link #firstOffset} while the request waits for free space in the queue. */
    static final long WAITING_FOR_SPACE = -2;

    // Replaced if the producer's sequence number has wrapped.
    AppendOptions options;
    // An upper bound on the bytes that this request adds to a batch.
    final int size;

    @Nullable
    // The record of a single-record append, which saves allocating a list.
    LogRecord single;

    @Nullable
    List<LogRecord> records;

    @Nullable
    // The next request that completes with the same batch.
    AppendRequest next;

    @Nullable
    // Why the request was rejected. It is reported after all earlier requests have completed.
    StreamException refusal;

    @Nullable
    // If the request is a producer's duplicate, the result of the original append. Nothing is written then.
    AppendResult duplicateResult;

    @Nullable
    // The control record of a barrier or fence.
    ControlRecord control;

    // The command that this request starts, if any.
    WriterCommand.@Nullable Kind command;

    // Differs only for the requests of a SplitAppend.
    FrameEnd frameEnd = FrameEnd.APPEND;

    // Set when the records are encoded.
    long firstOffset;
    final int count;

    AppendRequest(@Nullable LogRecord single, @Nullable List<LogRecord> records, AppendOptions options, int size) {
        this.single = single;
        this.records = records;
        this.options = options;
        this.size = size;
        this.count = single != null ? 1 : records == null ? 0 : records.size();
    }

    /**
     * Creates a request without records. It completes after all earlier requests, and after {@code control} is
     * committed if that is not null.
     */
    static AppendRequest flush(@Nullable ControlRecord control, AppendOptions options) {
        AppendRequest flush = new AppendRequest(null, null, options, 0);
        flush.control = control;
        return flush;
    }

    LogRecord record(int i) {
        LogRecord one = single;
        if (one != null) {
            return one;
        }
        List<LogRecord> list = records;
        if (list == null) {
            throw new IllegalStateException("the records of this request have already been encoded");
        }
        return list.get(i);
    }

    /** Returns the records if the caller passed them in encoded form, and otherwise null. */
    @Nullable
    EncodedRecords encodedRecords() {
        if (records instanceof RecordParts parts && !isSplit()) {
            return parts.parts().get(0);
        }
        return records instanceof EncodedRecords encoded ? encoded : null;
    }

    /** Returns the records if the caller passed them as parts, and otherwise null. */
    @Nullable
    RecordParts recordParts() {
        return records instanceof RecordParts parts ? parts : null;
    }

    /** Returns whether the records take several batches. */
    boolean isSplit() {
        return records instanceof RecordParts parts && parts.parts().size() > 1;
    }

    /** Returns the number of records in each of the appends that this request combines, or an empty list. */
    List<Integer> appendSizes() {
        return options.proxied().appendSizes();
    }

    /** Returns whether this request has records that must be written. */
    boolean writesRecords() {
        return count > 0 && refusal == null && duplicateResult == null;
    }

    void encoded(long offset) {
        firstOffset = offset;
        single = null;
        records = null;
    }

    /** Returns whether a writer changes the stream with this request. A plain barrier and an operator's seal do not count. */
    boolean isWritersChange() {
        return count > 0
                || options.fence() != AppendOptions.NO_FENCE
                || (command != null
                        && command != WriterCommand.Kind.BARRIER
                        && options.proxied().writerEpoch() != ProxiedRequest.NO_WRITER);
    }
}
