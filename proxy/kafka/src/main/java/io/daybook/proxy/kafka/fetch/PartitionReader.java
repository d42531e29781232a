package io.daybook.proxy.kafka.fetch;

import io.daybook.base.exec.Futures;
import io.daybook.base.time.Clock;
import io.daybook.proxy.ends.End;
import io.daybook.proxy.ends.EndOffsets;
import io.daybook.proxy.ends.Watermark;
import io.daybook.proxy.kafka.api.ResponseRecords;
import io.daybook.proxy.memory.MemoryBudget;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.stream.ArchiveStatus;
import io.daybook.stream.Gap;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Reads one partition for one connection, ahead of the consumer's fetches. A seek replaces the reader.
 *
 * <pre>
 * LOCATING  -> FOLLOWING  the position is between the head and the tail
 * LOCATING  -> FAILED     the position is out of range, or the stream cannot be described
 * FOLLOWING -> LOCATING   the bookies do not show the position yet
 * FOLLOWING -> FAILED     a read has failed; buffered records are still sent
 * any       -> CLOSED
 * </pre>
 *
 * <p>The head and the tail come from the <em>shared tail</em>, the one read of the newest records that all followers of
 * the stream share, so they are current wherever the consumer reads. For each fetch, a {@link WatermarkCheck} raises
 * the tail to the last acknowledged record. A reader that is behind needs a {@linkplain CatchUpTurns turn} to read.
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class PartitionReader implements CatchUpTurns.Holder {
    private static final ReaderOptions STORED =
            ReaderOptions.skipping(Gap.Reason.REMOVED).withStored(true);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
    private static final int READ_BYTES_MAX = 1 << 20;
    // How long to wait for a position beyond a direct writer's committed tail before checking if it is out of range.
    private static final long UNCERTAIN_TAIL_NANOS = 5_000_000_000L;
    private static final long LOCATE_BACKOFF_MILLIS = 100;
    // A turn in which no record has arrived for this long is given up, so that it cannot block the other partitions.
    private static final long STUCK_TURN_NANOS = 5_000_000_000L;
    // The same limit for reads of the archive. It is shorter, because an archive outage can stall many partitions.
    private static final long STUCK_ARCHIVE_TURN_NANOS = 500_000_000;

    // How long fetches get the same error before the partition is read again. Consumers retry without a backoff.
    private static final long RETRY_BACKOFF_NANOS = 500_000_000;

    // A consumer that fetches again within this time is not kept waiting for records that the bookies do not show yet.
    private static final long PROMPT_FETCH_NANOS = 5_000_000;

    private enum State {
        LOCATING,
        FOLLOWING,
        FAILED,
        CLOSED
    }

    private final TopicPartition partition;
    private final LogStream stream;
    private final FetchComponents components;
    private final EventExecutor executor;
    private final CatchUpTurns turns;
    private final Runnable onChange;
    private final MemoryBudget responses;
    private final BatchBuffer buffer;
    private final Clock clock;
    private final long openedNanos;
    private final boolean afterOutage;
    private final Watermark watermark;
    private final WatermarkCheck check;
    private final ReadWait readWait;

    private State state = State.LOCATING;
    private Errors error = Errors.NONE;
    private long failedNanos;
    private boolean errorSent;
    private long usedNanos;
    private @Nullable Source source;
    // How many bytes to read ahead; 0 while the consumer does not fetch this partition.
    private int wantedBytes;
    private long head = -1;
    private long tail = -1;
    // The records before this offset were only in the archive when the position was located.
    private long localOffset;
    // The end of the records that existed when the current fetch arrived, or -1 until that is confirmed.
    private long existingEnd = -1;
    private boolean promptFetch;
    // Whether the position is beyond the tail, and has been given time to appear.
    private boolean awaitsPosition;
    private boolean servedInTurn;
    private boolean wasLeader;
    private long leaderCheckSecond;

    /** A follower of the stream, and the state of its reads. */
    private static final class Source {
        private final StreamReader follower;
        private final Reservation memory;
        private boolean reading;
        private boolean shared;
        private boolean ended;

        Source(StreamReader follower, Reservation memory) {
            this.follower = follower;
            this.memory = memory;
        }
    }

    /**
     * Creates a reader and starts to locate {@code position}.
     *
     * @param afterOutage whether this reader replaces one that found the partition unavailable
     * @param onChange called when records, offsets or an error have become available
     */
    PartitionReader(
            TopicPartition partition,
            LogStream stream,
            long position,
            boolean afterOutage,
            FetchComponents components,
            EventExecutor executor,
            CatchUpTurns turns,
            Runnable onChange) {
        this.partition = partition;
        this.stream = stream;
        this.afterOutage = afterOutage;
        this.components = components;
        this.executor = executor;
        this.turns = turns;
        this.onChange = onChange;
        this.clock = components.clock();
        this.openedNanos = clock.nanos();
        this.usedNanos = openedNanos;
        this.responses = components.responses();
        this.buffer = new BatchBuffer(position, components.converted(), responses.newReservation());
        this.watermark = components.ends().acquire(stream);
        this.check = new WatermarkCheck(partition, watermark, clock, executor, onChange);
        this.readWait = new ReadWait(openedNanos, afterOutage);
        locate(openedNanos);
    }

    // ---- locating the position

    private void locate(long sinceNanos) {
        whenDone(components.ends().orLastKnown(stream, watermark.describe(), false, known -> known), info -> {
            head = Math.max(head, info.head());
            tail = Math.max(tail, info.tail());
            ArchiveStatus archive = info.archive();
            localOffset = archive == null ? 0 : archive.localOffset();
            if (buffer.position() < head) {
                fail(new OffsetOutOfRangeException("the offset is before the head"));
            } else if (buffer.end() <= info.tail()) {
                follow();
            } else {
                whenDone(components.ends().latest(stream), latest -> compare(latest, sinceNanos));
            }
        });
    }

    private void compare(End latest, long sinceNanos) {
        tail = Math.max(tail, latest.offset());
        if (buffer.end() <= latest.offset()) {
            follow();
        } else if (latest.certain()) {
            failBeyondTail();
        } else if (clock.nanos() - sinceNanos > UNCERTAIN_TAIL_NANOS) {
            whenDone(components.ends().isBeyondEnd(stream, buffer.end()), beyond -> {
                if (beyond) {
                    failBeyondTail();
                } else {
                    locateLater(clock.nanos());
                }
            });
        } else {
            locateLater(sinceNanos);
        }
    }

    private void failBeyondTail() {
        fail(new OffsetOutOfRangeException("the offset is beyond the tail"));
    }

    private void locateLater(long sinceNanos) {
        awaitsPosition = true;
        executor.schedule(
                () -> {
                    if (state == State.LOCATING) {
                        locate(sinceNanos);
                    }
                },
                LOCATE_BACKOFF_MILLIS,
                TimeUnit.MILLISECONDS);
    }

    // ---- reading ahead

    private void follow() {
        state = State.FOLLOWING;
        replaceSource();
        readAhead();
    }

    /** Opens the new follower before it closes the old one, so that the shared tail stays open. */
    private void replaceSource() {
        Reservation memory = responses.newReservation();
        StreamReader follower =
                components.reads().follow(stream, buffer.end(), STORED, new ResponseMemory(memory, record -> 0));
        closeSource();
        source = new Source(follower, memory);
    }

    private void closeSource() {
        Source old = source;
        source = null;
        if (old != null) {
            old.memory.close();
            old.follower.close();
        }
    }

    /** Starts a read if the buffer has space, and takes or ends a turn as needed. */
    private void readAhead() {
        Source current = source;
        if (current == null) {
            return;
        }
        refreshOffsets();
        boolean catchingUp = isCatchingUp(current);
        if ((buffer.isEmpty() && !catchingUp) || isStuck(current)) {
            turns.leave(this);
        }
        if (current.reading) {
            return;
        }
        if (servedInTurn && turns.isOver(this) && (buffer.isEmpty() || !responses.isScarce())) {
            endTurn(current);
            readAhead();
        } else if (!current.ended && !isFull() && (!catchingUp || turns.take(this))) {
            read(current);
        }
    }

    private boolean isStuck(Source current) {
        return current.reading
                && turns.lastsLonger(this, buffer.end() < localOffset ? STUCK_ARCHIVE_TURN_NANOS : STUCK_TURN_NANOS);
    }

    private boolean isCatchingUp(Source current) {
        return !current.shared && buffer.end() < tail;
    }

    private boolean isFull() {
        return buffer.availableBytes() >= wantedBytes || (!buffer.isEmpty() && responses.isScarce());
    }

    private void endTurn(Source current) {
        if (!current.shared) {
            // Replacing the follower frees its private reader, whose memory the next partition needs.
            replaceSource();
        }
        turns.leave(this);
    }

    /** Passes this reader's turn on if it has nothing to read, or its read is stuck. The buffer is kept. */
    void offerTurn() {
        Source current = source;
        if (current == null || !turns.isHolder(this) || !turns.hasWaiters()) {
            return;
        }
        if (!isCatchingUp(current) || isStuck(current)) {
            turns.leave(this);
        } else if (!current.reading && isFull()) {
            endTurn(current);
        }
    }

    private void read(Source from) {
        from.reading = true;
        long bytes = Math.min(READ_BYTES_MAX, wantedBytes - buffer.availableBytes());
        from.follower
                .next(Integer.MAX_VALUE, bytes, READ_TIMEOUT)
                .whenComplete((records, failure) -> run(() -> {
                    if (from != source) {
                        return;
                    }
                    if (failure == null) {
                        onRecords(from, records);
                    } else if (Futures.cause(failure) instanceof StreamException.OffsetBeyondTail) {
                        closeSource();
                        turns.leave(this);
                        state = State.LOCATING;
                        locateLater(clock.nanos());
                    } else {
                        fail(failure);
                    }
                }));
    }

    private void onRecords(Source from, Records records) {
        int sharers = components.reads().progress(from.follower).sharers();
        buffer.add(records.batches(), sharers > 1);
        buffer.skipTo(records.endOffset(buffer.end()));
        from.memory.release();
        from.reading = false;
        if (!records.isEmpty()) {
            readWait.onReadEnded();
        }
        from.shared = sharers > 0;
        from.ended = records.endOfStream();
        tail = Math.max(tail, buffer.end());
        if (records.isEmpty() && buffer.end() == tail && endsWithLoss(records)) {
            buffer.markEnd();
        }
        readAhead();
    }

    private static boolean endsWithLoss(Records records) {
        return !records.gaps().isEmpty() && records.gaps().getLast().reason() == Gap.Reason.LOST;
    }

    @Override
    public void onTurn() {
        servedInTurn = false;
        run(this::readAhead);
    }

    private void refreshOffsets() {
        Source current = source;
        if (current != null) {
            var progress = components.reads().progress(current.follower);
            head = Math.max(head, progress.head());
            tail = Math.max(Math.max(tail, head), progress.tail());
        }
    }

    private <T> void whenDone(CompletableFuture<T> future, Consumer<T> next) {
        future.whenComplete((value, failure) -> run(() -> {
            if (failure == null) {
                next.accept(value);
            } else {
                fail(failure);
            }
        }));
    }

    /** Runs a step in a new task of the connection's thread, and then notifies the fetch that is waiting. */
    private void run(Runnable step) {
        executor.execute(() -> {
            if (state == State.CLOSED || state == State.FAILED) {
                return;
            }
            try {
                step.run();
            } catch (RuntimeException failure) {
                fail(failure);
            }
            onChange.run();
        });
    }

    private void fail(Throwable failure) {
        state = State.FAILED;
        failedNanos = clock.nanos();
        error = components.streams().report(partition, failure);
        if (isPositionInvalid()) {
            buffer.clear();
        }
        closeSource();
        turns.leave(this);
    }

    // ---- serving fetches

    /**
     * Reports that a fetch wants up to {@code bytes} of this partition.
     *
     * @param pauseNanos the time between the connection's last response and this fetch
     */
    void request(int bytes, long pauseNanos) {
        long now = clock.nanos();
        promptFetch = state == State.FOLLOWING && now - usedNanos < PROMPT_FETCH_NANOS;
        usedNanos = now;
        wantedBytes = Math.max(1, bytes);
        existingEnd = -1;
        check.onFetch(pauseNanos);
        readWait.start(now, pauseNanos);
        readAhead();
    }

    /** Returns whether {@link #tail} includes all records that were acknowledged before the current fetch. */
    boolean isConfirmed() {
        return existingEnd >= 0;
    }

    /** Returns how much of {@code timeoutNanos} is left for the confirmation, or 0 if none is outstanding. */
    long confirmationWaitNanos(long timeoutNanos) {
        return isConfirmed() ? 0 : Math.max(0, timeoutNanos - check.waitedNanos());
    }

    private void confirm(boolean ownersConfirmed) {
        OptionalLong acknowledged = check.poll(ownersConfirmed);
        if (acknowledged.isPresent()) {
            Source current = source;
            long readable = current == null
                    ? tail
                    : components.reads().progress(current.follower).tail();
            tail = Math.max(tail, acknowledged.getAsLong());
            existingEnd = promptFetch && readable > 0 ? readable : tail;
        }
    }

    /** Returns how much longer the current fetch should wait for records that it could include, or 0. */
    long readWaitNanos(long nowNanos) {
        return isIncomplete() ? readWait.remainingNanos(nowNanos) : 0;
    }

    private boolean isIncomplete() {
        return state == State.FOLLOWING && buffer.end() < existingEnd && !isFull();
    }

    /** Returns whether the first check of the position is still running. */
    boolean isLocating() {
        return state == State.LOCATING && !awaitsPosition;
    }

    /** Reports that this proxy is the partition's leader. */
    void onLeading() {
        wasLeader = true;
    }

    /** Returns true at most once a second, because ranking the proxies is too costly for every fetch. */
    boolean startLeaderCheck(long nowNanos) {
        long second = TimeUnit.NANOSECONDS.toSeconds(nowNanos);
        boolean due = second != leaderCheckSecond;
        leaderCheckSecond = second;
        return due;
    }

    /** Returns whether this proxy has been the leader while the connection fetched the partition. */
    boolean wasLeader() {
        return wasLeader;
    }

    boolean waitsForTurn() {
        return turns.isWaiting(this);
    }

    /** Reports that the current fetch has stopped waiting, and is about to take records. */
    void onDue() {
        if (isIncomplete()) {
            readWait.onIncomplete(clock.nanos(), source != null && source.reading);
        }
    }

    /** Reports that a response for this partition is being sent. */
    void onResponse() {
        errorSent = state == State.FAILED;
        usedNanos = clock.nanos();
    }

    /** Updates the offsets and the error for a fetch, given the result of its {@link EndOffsets#confirmOwners}. */
    void refresh(boolean ownersConfirmed) {
        refreshOffsets();
        // The buffer and the shared tail keep records that have been truncated since they were read.
        if (state == State.FOLLOWING && buffer.position() < head) {
            fail(new OffsetOutOfRangeException("the offset has been truncated"));
        }
        if (tail >= 0 && !isConfirmed() && error() == Errors.NONE) {
            confirm(ownersConfirmed);
        }
        if (isIncomplete()) {
            // Reading may have stopped because memory was scarce, so try again.
            readAhead();
        }
    }

    /** Returns the error to send. An error follows the records that were read before it. */
    Errors error() {
        return buffer.isEmpty() ? error : Errors.NONE;
    }

    /** Takes records as {@link BatchBuffer#take} does. If they cannot be decoded, the reader fails instead. */
    ResponseRecords take(int bytesMax, boolean atLeastOne, boolean maySplit) {
        try {
            ResponseRecords records = buffer.take(bytesMax, atLeastOne, maySplit);

            servedInTurn |= records.sizeInBytes() > 0;
            readAhead();
            return records;
        } catch (StreamException undecodable) {
            buffer.clear();
            fail(undecodable);
            return ResponseRecords.EMPTY;
        }
    }

    /** Frees the memory and the turn of a partition that the consumer is not fetching. The position is kept. */
    void suspend() {
        wantedBytes = 0;
        Source current = source;
        boolean holdsMemory = !buffer.isEmpty() || (current != null && current.reading && !current.shared);
        buffer.clear();
        if (current != null && holdsMemory) {
            readWait.onReadEnded();
            replaceSource();
        }
        turns.leave(this);
    }

    void close() {
        state = State.CLOSED;
        components.ends().release(stream);
        buffer.clear();
        closeSource();
        turns.leave(this);
    }

    TopicPartition partition() {
        return partition;
    }

    StreamId stream() {
        return stream.id();
    }

    BatchBuffer buffer() {
        return buffer;
    }

    /** Returns whether there may be records between the position and the high watermark. */
    boolean hasUnread() {
        return !buffer.isEmpty() || buffer.end() < tail;
    }

    /** Returns the log start offset, or −1 until it is known. */
    long head() {
        return head;
    }

    /** Returns the high watermark, or −1 until it is known. */
    long tail() {
        return tail;
    }

    /**
     * Returns whether a response should wait until this reader knows its offsets. The retries during an outage are not
     * awaited, because each of them would stall the other partitions.
     */
    boolean isAwaited(long timeoutNanos) {
        return !afterOutage && clock.nanos() - openedNanos < timeoutNanos;
    }

    /** Returns when a fetch last asked for this partition or was answered. */
    long usedNanos() {
        return usedNanos;
    }

    /** Returns whether this reader has failed, and the next fetch should try again with a new one. */
    boolean needsReplacement() {
        if (state != State.FAILED || !buffer.isEmpty()) {
            return false;
        }
        return (errorSent && isPositionInvalid()) || clock.nanos() - failedNanos >= RETRY_BACKOFF_NANOS;
    }

    private boolean isPositionInvalid() {
        return error == Errors.OFFSET_OUT_OF_RANGE || error == Errors.UNKNOWN_TOPIC_OR_PARTITION;
    }
}
