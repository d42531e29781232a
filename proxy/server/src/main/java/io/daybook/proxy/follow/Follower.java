package io.daybook.proxy.follow;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.MetadataCache;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.stream.Gap;
import io.daybook.stream.LogStream;
import io.daybook.stream.PositionToken;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import io.daybook.stream.reader.StreamReaders;
import io.daybook.stream.record.SparseBatchBuilder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A reader for a client that follows a stream. It takes records from the stream's {@link SharedTail}, which is a buffer
 * of the newest records. While its position is before that buffer, it uses a private reader instead.
 *
 * <p>Reads are subject to two memory budgets. The private reader is charged to the budget for readers, and records are
 * delivered only when the memory for their response has been reserved. A read waits for memory in the same way as for
 * records, and returns no records if it times out. A follower that waits at the tail of the stream holds no memory of
 * either budget. An <em>archive turn</em> is a permit to hold reader memory while waiting for the archive.
 *
 * <p>Thread safety: the methods of {@link StreamReader} may be called from any thread, with one {@code next} at a time.
 * All other state is confined to the loop.
 */
final class Follower implements StreamReader {
    private static final long TAIL_OPEN_TIMEOUT_NANOS = 100_000_000;
    private static final long IDLE_TIMEOUT_NANOS = 1_000_000_000;
    private static final long PRIVATE_WAIT_NANOS = 1_000_000_000;
    // After this time, the private reader is closed if other followers are waiting for reader memory.
    private static final long TIME_SLICE_NANOS = 200_000_000;
    private static final Duration WAIT_MAX = Duration.ofDays(1);

    private final TailShard tails;
    private final LogStream stream;
    private final ReaderOptions options;
    private final Reservation readerMemory;
    private final Reservation archiveTurn;
    private final @Nullable ResponseMemory responseMemory;
    private final Loop loop;

    private @Nullable StreamReader privateReader;
    // Records that the private reader has returned, and that wait for response memory.
    private @Nullable Records undelivered;
    // Whether a read is using the private reader or its undelivered records.
    private boolean busy;
    private boolean idleCheckScheduled;
    private long openedNanos;
    private long lastUsedNanos;
    // The end of the last stored batch that was delivered, or -1.
    private long batchEnd = -1;
    private final EvictedOffsets evicted = new EvictedOffsets();
    private boolean hasArchiveTurn;
    // Whether the private reader has returned records since it was opened, or since it got an archive turn.
    private boolean hasReturnedRecords;

    private TailShard.@Nullable FollowedStream joined;
    private Runnable stopPrefetching = () -> {};
    private @Nullable Read current;
    private @Nullable TailWaiter tailWaiter;
    private @Nullable StreamException closeReason;
    private volatile long offset;
    private volatile long knownTail;
    private volatile @Nullable SharedTail lastSharedTail;
    private volatile int sharers;

    private record Read(int maxRecords, long maxBytes, long deadlineNanos, Promise<Records> result) {}

    /**
     * Creates a follower that starts at {@code offset}.
     *
     * @param privateReader a reader at {@code offset} whose memory is reserved in {@code readerMemory}, or null
     * @param archiveTurn see {@link SharedTails#newArchiveTurn}
     * @param responseMemory the memory for responses, or null if the records are not sent to a client
     */
    Follower(
            TailShard tails,
            LogStream stream,
            long offset,
            ReaderOptions options,
            @Nullable StreamReader privateReader,
            Reservation readerMemory,
            Reservation archiveTurn,
            @Nullable ResponseMemory responseMemory) {
        this.tails = tails;
        this.stream = stream;
        this.offset = offset;
        this.options = options;
        this.privateReader = privateReader;
        this.readerMemory = readerMemory;
        this.archiveTurn = archiveTurn;
        this.responseMemory = responseMemory;
        this.loop = tails.loop();
        loop.execute(() -> {
            if (closeReason == null) {
                openedNanos = loop.clock().nanos();
                if (stream instanceof MetadataCache.Prefetching cached) {
                    stopPrefetching = cached.prefetchMetadata(this::offset);
                }
                tails.onFollowerOpened(this);
                switchToSharedTail();
                closeReaderWhenIdle();
            }
        });
    }

    @Override
    public CompletableFuture<Records> next(int maxRecords, long maxBytes, Duration maxWait) {
        Promise<Records> result = loop.promise();
        loop.execute(() -> {
            long wait = (maxWait.compareTo(WAIT_MAX) > 0 ? WAIT_MAX : maxWait).toNanos();
            long bytes = responseMemory == null ? maxBytes : responseMemory.readSize(maxBytes);
            Read read = new Read(maxRecords, bytes, loop.clock().nanos() + wait, result);
            current = read;
            serve(read, true);
        });
        return result;
    }

    /**
     * Serves a read from the shared tail if possible, and otherwise from the private reader.
     *
     * @param awaitOpening whether to wait briefly for a shared tail that is being opened
     */
    private void serve(Read read, boolean awaitOpening) {
        Throwable failure = closeReason != null ? closeReason : followed().failure();
        if (failure != null) {
            fail(read, failure);
            return;
        }
        SharedTail tail = sharedTail();
        StreamReader reader = privateReader;
        if (reader != null && undelivered != null) {
            deliver(read, undelivered, reader.offset());
        } else if (awaitOpening && tail.opening()) {
            new TailWaiter(tail, read, () -> serve(read, false))
                    .start(Math.min(remainingNanos(read), TAIL_OPEN_TIMEOUT_NANOS));
        } else if (tail.has(offset)) {
            switchToSharedTail();
            readShared(tail, read);
        } else if (reader != null) {
            readPrivately(reader, read);
        } else {
            openReader(read);
        }
    }

    /** Completes {@code read} with {@code records}, which end before {@code end}, or waits for memory. */
    private void deliver(Read read, Records found, long end) {
        Records records;
        try {
            records = withoutOverlap(found);
        } catch (StreamException unreadable) {
            fail(read, unreadable);
            return;
        }
        if (responseMemory != null) {
            long bytes = responseMemory.bytes(records);
            if (!responseMemory.reservation().tryResize(bytes)) {
                awaitResponseMemory(read, responseMemory.reservation(), bytes);
                return;
            }
        }
        undelivered = null;
        offset = end;
        batchEnd = records.batches().isEmpty() ? batchEnd : end;
        if (closeReason == null && followed().failure() == null) {
            knownTail = Math.max(offset, sharedTail().end());
        }
        if (!evicted.contains(offset)) {
            endArchiveTurn();
        }
        boolean awaitsArchive = hasArchiveTurn && records.equals(Records.NONE);
        if (!awaitsArchive && isContended() && loop.clock().nanos() - openedNanos > TIME_SLICE_NANOS) {
            closeReader();
        }
        if (responseMemory != null) {
            tails.delivered(records);
        }
        complete(read, records);
    }

    /**
     * Drops already delivered records from the first batch. After a switch between the shared tail and a private
     * reader, that batch can start before the offset, because compaction moves the boundaries of batches.
     */
    private Records withoutOverlap(Records records) {
        if (batchEnd != offset
                || records.batches().isEmpty()
                || records.batches().get(0).firstOffset() >= offset
                || !options.skipped().contains(Gap.Reason.REMOVED)) {
            return records;
        }
        List<StoredBatch> batches = new ArrayList<>(records.batches());
        batches.set(0, SparseBatchBuilder.suffix(batches.get(0), offset));
        return new Records(List.of(), records.endOfStream(), records.gaps(), batches);
    }

    private void awaitResponseMemory(Read read, Reservation reservation, long bytes) {
        busy = undelivered != null;
        reserve(reservation, bytes, read, granted -> {
            busy = false;
            closeReaderWhenIdle();
            if (granted) {
                serve(read, false);
            } else {
                complete(read, Records.NONE);
            }
        });
    }

    /** Calls {@code next} with whether the memory was granted before the deadline of {@code read}. */
    private void reserve(Reservation reservation, long bytes, Read read, Consumer<Boolean> next) {
        loop.<Boolean>adopt(reservation.reserve(bytes, Duration.ofNanos(remainingNanos(read)), loop))
                .onComplete(next, failure -> next.accept(false));
    }

    private void complete(Read read, Records records) {
        current = null;
        read.result().complete(records);
    }

    private void fail(Read read, @Nullable Throwable failure) {
        current = null;
        read.result().completeExceptionally(Objects.requireNonNull(failure));
    }

    private long remainingNanos(Read read) {
        return Math.max(0, read.deadlineNanos() - loop.clock().nanos());
    }

    // ---- the shared tail

    private TailShard.FollowedStream followed() {
        TailShard.FollowedStream followed = joined;
        if (followed == null) {
            followed = tails.join(stream.id(), options.stored());
            joined = followed;
        }
        return followed;
    }

    private SharedTail sharedTail() {
        SharedTail tail = tails.tail(followed(), stream, options.stored());
        lastSharedTail = tail;
        return tail;
    }

    /** Closes the private reader, which would keep prefetching, as soon as the shared tail has the next offset. */
    private void switchToSharedTail() {
        if (closeReason != null || followed().failure() != null) {
            return;
        }
        SharedTail tail = sharedTail();
        if (tail.opening()) {
            tail.await(this::switchToSharedTail);
        } else if (privateReader != null && !busy && tail.has(offset)) {
            closeReader();
        }
    }

    private void readShared(SharedTail tail, Read read) {
        sharers = followed().followers();
        Records records = tail.take(offset, read.maxRecords(), read.maxBytes());
        if (records != null) {
            deliver(read, records, records.endOffset(offset));
        } else if (tail.outage() != null) {
            fail(read, tail.outage());
        } else if (remainingNanos(read) == 0) {
            complete(read, Records.NONE);
        } else {
            new TailWaiter(tail, read, () -> complete(read, Records.NONE)).start(remainingNanos(read));
        }
    }

    /** Serves a read again when the shared tail changes. */
    private final class TailWaiter implements Runnable {
        private final SharedTail tail;
        private final Read read;
        private final Runnable onTimeout;
        private Loop.@Nullable Timer timer;

        TailWaiter(SharedTail tail, Read read, Runnable onTimeout) {
            this.tail = tail;
            this.read = read;
            this.onTimeout = onTimeout;
        }

        void start(long timeoutNanos) {
            tailWaiter = this;
            timer = loop.schedule(timeoutNanos, () -> {
                cancel();
                onTimeout.run();
            });
            tail.await(this);
        }

        void cancel() {
            tailWaiter = null;
            tail.cancelAwait(this);
            if (timer != null) {
                timer.cancel();
            }
        }

        @Override
        public void run() {
            cancel();
            serve(read, false);
        }
    }

    // ---- the private reader

    private void openReader(Read read) {
        if (responseMemory != null) {
            // Memory may have been reserved for records that the shared tail has evicted since.
            responseMemory.reservation().release();
        }
        if (lacksArchiveTurn()) {
            reserve(archiveTurn, 1, read, granted -> {
                hasArchiveTurn = granted;
                if (granted && closeReason == null) {
                    openReader(read);
                } else {
                    complete(read, Records.NONE);
                }
            });
            return;
        }
        if (!evicted.isKnown() && isContended()) {
            evicted.lookUp(stream, loop);
        }
        reserve(readerMemory, ProxyMemory.READER_BYTES, read, granted -> {
            if (granted && closeReason == null && lacksArchiveTurn()) {
                readerMemory.release();
                openReader(read);
            } else if (granted && closeReason == null) {
                Promise<StreamReader> opening = loop.adopt(stream.openReader(StartPosition.offset(offset), options));
                Futures.whenDone(opening, loop, (opened, failure) -> onOpened(read, opened, failure));
            } else {
                endArchiveTurn();
                complete(read, Records.NONE);
            }
        });
    }

    private void onOpened(Read read, @Nullable StreamReader opened, @Nullable Throwable failure) {
        privateReader = opened;
        hasReturnedRecords = false;
        openedNanos = loop.clock().nanos();
        if (opened == null) {
            readerMemory.release();
            endArchiveTurn();
            fail(read, failure);
        } else if (closeReason != null || followed().failure() != null) {
            closeReader();
            serve(read, false);
        } else {
            StreamReaders.lendBatches(opened);
            readPrivately(opened, read);
        }
    }

    /**
     * Reads from the private reader. A long wait is split into short ones, so that a follower that has caught up can
     * switch to the shared tail.
     */
    private void readPrivately(StreamReader reader, Read read) {
        busy = true;
        sharers = 0;
        Duration wait = Duration.ofNanos(Math.min(remainingNanos(read), PRIVATE_WAIT_NANOS));
        Promise<Records> next = loop.adopt(reader.next(read.maxRecords(), read.maxBytes(), wait));
        Futures.whenDone(next, loop, (records, failure) -> {
            busy = false;
            closeReaderWhenIdle();
            if (records == null) {
                fail(read, failure);
                return;
            }
            boolean empty = records.equals(Records.NONE);
            long end = reader.offset();
            if (empty) {
                yieldIfEvicted();
            } else if (!hasReturnedRecords) {
                hasReturnedRecords = true;
                if (hasArchiveTurn) {
                    // Restart the time slice. If the download used it up, each turn would deliver only part of a block.
                    openedNanos = loop.clock().nanos();
                }
            }
            if (closeReason != null || (empty && remainingNanos(read) > 0)) {
                serve(read, false);
            } else {
                undelivered = empty ? null : records;
                deliver(read, records, end);
            }
        });
    }

    /**
     * Handles an empty read while other followers wait for reader memory. If the offset is only in the archive, the
     * follower takes an archive turn. If no turn is free, it closes its reader, and queues for a turn before reopening.
     */
    private void yieldIfEvicted() {
        if (closeReason != null || hasArchiveTurn || !isContended()) {
            return;
        }
        if (evicted.contains(offset)) {
            hasArchiveTurn = archiveTurn.tryResize(1);
            hasReturnedRecords = false;
            if (!hasArchiveTurn) {
                closeReader();
            }
        } else {
            evicted.lookUp(stream, loop);
        }
    }

    private boolean lacksArchiveTurn() {
        return evicted.contains(offset) && !hasArchiveTurn;
    }

    private void endArchiveTurn() {
        if (hasArchiveTurn) {
            hasArchiveTurn = false;
            archiveTurn.release();
        }
    }

    /** Returns whether other reads wait for reader memory, or for the archive turn that this follower holds. */
    private boolean isContended() {
        return readerMemory.budget().waiting() > 0
                || (hasArchiveTurn && archiveTurn.budget().waiting() > 0);
    }

    /** Starts the idle timeout, so that a client that stops reading does not keep prefetched records in memory. */
    private void closeReaderWhenIdle() {
        lastUsedNanos = loop.clock().nanos();
        if (!idleCheckScheduled && privateReader != null) {
            idleCheckScheduled = true;
            loop.schedule(idleTimeoutNanos(), this::checkIdle);
        }
    }

    /** Returns how long an idle private reader stays open: only one time slice if other reads are waiting. */
    private long idleTimeoutNanos() {
        return isContended() ? TIME_SLICE_NANOS : IDLE_TIMEOUT_NANOS;
    }

    private void checkIdle() {
        long left = lastUsedNanos + idleTimeoutNanos() - loop.clock().nanos();
        if (privateReader == null) {
            idleCheckScheduled = false;
        } else if (busy || left > 0) {
            loop.schedule(busy ? idleTimeoutNanos() : left, this::checkIdle);
        } else {
            idleCheckScheduled = false;
            closeReader();
        }
    }

    private void closeReader() {
        StreamReader reader = privateReader;
        privateReader = null;
        undelivered = null;
        if (reader != null) {
            reader.close();
            readerMemory.release();
            endArchiveTurn();
        }
    }

    // ---- position and life cycle

    /** Returns the tail offset of the stream as far as this follower knows it. May be called from any thread. */
    long tail() {
        return Math.max(offset, knownTail);
    }

    /** Returns the current head and tail of the stream, even between reads. May be called from any thread. */
    SharedTails.Progress progress() {
        SharedTail tail = lastSharedTail;
        return tail == null
                ? new SharedTails.Progress(0, 0, 0)
                : new SharedTails.Progress(tail.head(), Math.max(0, tail.end()), sharers);
    }

    @Override
    public StreamId stream() {
        return stream.id();
    }

    @Override
    public long offset() {
        return offset;
    }

    @Override
    public PositionToken position() {
        return new PositionToken(stream.id(), offset, 0, 0);
    }

    @Override
    public void close() {
        loop.run(() -> close(new StreamException.Closed(
                Outcome.NOT_APPLIED, "the reader of stream %s was closed".formatted(stream.name()))));
    }

    /** Releases all resources, and fails the current and later reads with {@code reason}. Call it on the loop. */
    void close(StreamException reason) {
        if (closeReason != null) {
            return;
        }
        closeReason = reason;
        if (tailWaiter != null) {
            tailWaiter.cancel();
        }
        if (current != null) {
            fail(current, reason);
        }
        closeReader();
        stopPrefetching.run();
        readerMemory.close();
        archiveTurn.close();
        tails.closed(this);
        if (joined != null) {
            tails.leave(joined);
        }
    }
}
