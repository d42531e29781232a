package io.daybook.proxy.service;

import io.daybook.proxy.follow.SharedTails;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.stream.Gap;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.metadata.CompactionState;
import io.daybook.stream.record.RecordFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;

/**
 * Follows a stream page by page. Readers near the tail of the same stream share their reads.
 *
 * <p>Thread safety: may be called from any thread, but only one {@link #next} call may be in flight.
 */
public final class LiveReader implements AutoCloseable {
    private final LogStream stream;
    // Bypasses the cache, which after an outage can be older than the metadata that the reader has used.
    private final Supplier<CompletableFuture<StreamInfo>> describeUncached;
    private final StreamReader reader;
    private final ResponseMemory memory;
    private final int recordsMax;
    private final long bytesMax;
    // The limit for "until", which grows if compaction has replaced records of the read with later ones.
    private final long untilMax;
    private volatile long until;
    private volatile boolean skippedOffsets;
    private volatile boolean endOfStream;

    LiveReader(
            LogStream stream,
            Supplier<CompletableFuture<StreamInfo>> describeUncached,
            StreamReader reader,
            ResponseMemory memory,
            int recordsMax,
            FollowQuery query,
            long tail) {
        this.bytesMax = Math.min(query.bytesMax(), ServiceLimits.LIVE_PAGE_BYTES_MAX);
        this.stream = stream;
        this.describeUncached = describeUncached;
        this.reader = reader;
        this.memory = memory;
        this.recordsMax = recordsMax;
        long requested = query.until().orElse(Long.MAX_VALUE);
        this.until = query.toTail() ? Math.min(tail, requested) : requested;
        this.untilMax = query.options().skipped().contains(Gap.Reason.REMOVED) ? requested : until;
    }

    /**
     * Extends the read if the search for {@code start} may have skipped holes, because the records that replaced the
     * removed ones can lie beyond the initial tail. Completes with this reader.
     */
    CompletableFuture<LiveReader> afterSeek(StartPosition start) {
        if (until == untilMax || !CompactionState.canSkipHoles(start)) {
            return CompletableFuture.completedFuture(this);
        }
        // The search has used the cache, so the cache knows of any holes. Checking it first keeps streams without
        // compaction readable while the metadata store is down.
        return stream.describe()
                .thenCompose(info -> info.compaction() == null
                        ? CompletableFuture.completedFuture(this)
                        : includeNewerRecords().thenApply(extended -> this));
    }

    /** Returns an empty page that carries the current position of this reader. */
    public Page position() {
        return page(Records.NONE);
    }

    /** Returns whether this reader has reached the end of a sealed stream, or the end that its query asked for. */
    public boolean isFinished() {
        return endOfStream || reader.offset() >= until;
    }

    /** Checks whether the stream is sealed and has no record after this reader's position, without reading. */
    public CompletableFuture<Boolean> isAtEndOfSealedStream() {
        return stream.describe().thenApply(info -> info.sealed() && reader.offset() >= info.tail());
    }

    /**
     * Reads the next page, which is empty if no record arrives within {@link ServiceLimits#HEARTBEAT_INTERVAL}. Must
     * not be called once the reader {@linkplain #isFinished is finished}. To stop waiting, close the reader.
     */
    public CompletableFuture<Page> next() {
        long from = reader.offset();
        int limit = (int) Math.min(recordsMax, until - from);
        try {
            return reader.next(limit, bytesMax, ServiceLimits.HEARTBEAT_INTERVAL)
                    .thenCompose(records -> {
                        endOfStream = records.endOfStream();
                        if (hasHoles(records, reader.offset() - from)) {
                            skippedOffsets = true;
                        }
                        return skippedOffsets && until < untilMax && reader.offset() >= until
                                ? includeNewerRecords().thenApply(extended -> page(records))
                                : CompletableFuture.completedFuture(page(records));
                    })
                    .thenCompose(memory::inTurn)
                    .exceptionallyCompose(failure -> CompletableFuture.failedFuture(Dispatcher.normalize(failure)));
        } catch (RejectedExecutionException shuttingDown) {
            return CompletableFuture.failedFuture(Dispatcher.normalize(shuttingDown));
        }
    }

    private static boolean hasHoles(Records records, long offsets) {
        return records.batches().isEmpty()
                ? records.size() < offsets
                : !records.gaps().isEmpty() || records.batches().stream().anyMatch(RecordFormat::isSparse);
    }

    private CompletableFuture<Void> includeNewerRecords() {
        return describeUncached.get().thenAccept(info -> {
            until = Math.min(untilMax, CompactionState.endAfterHoles(info, until));
            skippedOffsets = false;
        });
    }

    private Page page(Records records) {
        List<ReadRecord> all = records.records();
        int count = all.size();
        // With holes, a limit on the number of records does not limit their offsets.
        while (count > 0 && all.get(count - 1).offset() >= until) {
            count--;
        }
        if (count < all.size()) {
            Records wanted = new Records(all.subList(0, count), false, records.gaps());
            return new Page(reader.stream(), wanted, all.get(count).offset(), SharedTails.tail(reader));
        }
        return new Page(reader.stream(), records, reader.offset(), SharedTails.tail(reader));
    }

    /** Releases the reader's buffers. Idempotent. */
    @Override
    public void close() {
        reader.close();
    }
}
