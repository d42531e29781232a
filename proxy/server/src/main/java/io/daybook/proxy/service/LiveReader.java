package io.daybook.proxy.service;

import io.daybook.proxy.owned.SharedTails;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Records;
import io.daybook.stream.StreamReader;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;

/**
 * Follows a stream page by page. Readers near the tail of the same stream share their reads.
 *
 * <p>Thread safety: may be called from any thread, but only one {@link #next} call may be in flight.
 */
public final class LiveReader implements AutoCloseable {
    private final LogStream stream;
    private final StreamReader reader;
    private final int recordsMax;
    private final long bytesMax;
    private final long until;
    private volatile boolean endOfStream;

    LiveReader(LogStream stream, StreamReader reader, int recordsMax, long bytesMax, long until) {
        this.bytesMax = Math.min(bytesMax, ServiceLimits.LIVE_PAGE_BYTES_MAX);
        this.stream = stream;
        this.reader = reader;
        this.recordsMax = recordsMax;
        this.until = until;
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
        int limit = (int) Math.min(recordsMax, until - reader.offset());
        try {
            return reader.next(limit, bytesMax, ServiceLimits.HEARTBEAT_INTERVAL)
                    .thenApply(records -> {
                        endOfStream = records.endOfStream();
                        return page(records);
                    })
                    .exceptionallyCompose(failure -> CompletableFuture.failedFuture(Dispatcher.normalize(failure)));
        } catch (RejectedExecutionException shuttingDown) {
            return CompletableFuture.failedFuture(Dispatcher.normalize(shuttingDown));
        }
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
