package io.daybook.proxy.follow;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.memory.MemoryBudget;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Opens readers for clients that follow streams. The followers of a stream share one read of its newest records.
 *
 * <p>Thread safety: all methods may be called from any thread. A follower runs on the loop that its stream's id hashes
 * to, in that loop's {@link TailShard}.
 */
public final class SharedTails implements AutoCloseable {
    private static final Duration OPEN_TIMEOUT = Duration.ofSeconds(30);

    private final Namespace namespace;
    private final Loops loops;
    private final ProxyMemory memory;
    private final MemoryBudget archiveTurns;
    private final List<TailShard> shards;

    /**
     * The state of a followed stream. The offsets do not depend on the follower's position, and are 0 until the shared
     * tail is open.
     *
     * @param head the offset of the oldest record that has not been truncated
     * @param tail the offset after the newest record that can be read
     * @param sharers the number of followers of the shared tail, or 0 if the last read used a private reader
     */
    public record Progress(long head, long tail, int sharers) {}

    /** Creates an instance on one loop, with the default memory budgets for this JVM's heap. */
    public SharedTails(Namespace namespace, Loop loop) {
        this(namespace, loop, ProxyMemory.of(ProxyMemory.affordable(), loop.clock()));
    }

    /**
     * Creates an instance on one loop, with the default memory budgets, except for the shared tails.
     *
     * @param bufferMax the limit for the buffered records of all streams together
     */
    public SharedTails(Namespace namespace, Loop loop, DataSize bufferMax) {
        this(namespace, new Loops(List.of(loop)), ProxyMemory.of(ProxyMemory.affordable(), loop.clock()), bufferMax);
    }

    /** Creates an instance on one loop. */
    public SharedTails(Namespace namespace, Loop loop, ProxyMemory memory) {
        this(namespace, new Loops(List.of(loop)), memory);
    }

    /**
     * Creates an instance whose budgets apply to all loops together.
     *
     * @param loops the loops of {@code namespace}, so that a follower runs on the loop of its stream's readers
     */
    public SharedTails(Namespace namespace, Loops loops, ProxyMemory memory) {
        this(namespace, loops, memory, memory.sharedTails());
    }

    private SharedTails(Namespace namespace, Loops loops, ProxyMemory memory, DataSize bufferMax) {
        this.namespace = namespace;
        this.loops = loops;
        this.memory = memory;
        // At least 2, because a turn has size 1 and MemoryBudget may overcommit for a request above half its capacity.
        long turns = Math.max(2, memory.readers().capacity() / ProxyMemory.READER_BYTES / 4);
        this.archiveTurns =
                new MemoryBudget("archive turns", turns, memory.readers().clock());
        TailShard.Budget budget = new TailShard.Budget(
                memory.streams(),
                bufferMax.bytes(),
                new AtomicLong(),
                loops.all().size(),
                this::shrinkAll);
        this.shards = loops.all().stream()
                .map(loop -> new TailShard(loop, namespace.metrics(), budget))
                .toList();
    }

    private void shrinkAll() {
        shards.forEach(TailShard::shrinkLater);
    }

    private TailShard shard(StreamId stream) {
        return shards.get(loops.indexOf(stream.value()));
    }

    /** Returns the budgets that reads are charged to. */
    public ProxyMemory memory() {
        return memory;
    }

    /**
     * Returns an empty reservation for an <em>archive turn</em>, a permit to hold reader memory while waiting for the
     * archive. Resize it to 1 to take the turn. Turns use at most a quarter of the reader memory, so a hung archive
     * leaves some for other reads, even if half is lent to owned streams. A reader with a turn stays open while it
     * waits: if it closed and retried, the archive's block cache could evict the downloaded block in between.
     */
    public Reservation newArchiveTurn() {
        return archiveTurns.newReservation();
    }

    /** Resolves the name of a stream and opens a follower that reserves no memory for the records it returns. */
    public CompletableFuture<StreamReader> open(String stream, StartPosition start, ReaderOptions options) {
        return namespace.open(stream).thenCompose(found -> open(found, start, options));
    }

    /** Opens a follower that reserves no memory for the records it returns. */
    public CompletableFuture<StreamReader> open(LogStream stream, StartPosition start, ReaderOptions options) {
        return open(stream, start, options, null);
    }

    /**
     * Opens a follower. Fails with Throttled if there is no memory for its reader within 30 s.
     *
     * @param response the memory that each read reserves for the records that it returns; the caller releases it before
     *     the next read
     */
    public CompletableFuture<StreamReader> open(
            LogStream stream, StartPosition start, ReaderOptions options, @Nullable ResponseMemory response) {
        TailShard shard = shard(stream.id());
        Loop loop = shard.loop();
        Reservation readerMemory = memory.readers().newReservation();
        CompletableFuture<StreamReader> opened = new ReaderOpening(
                        stream,
                        options,
                        readerMemory,
                        () -> readerMemory.reserveBriefly(ProxyMemory.READER_BYTES, OPEN_TIMEOUT, loop),
                        loop)
                .open(start, () -> TailWait.openReader(stream, start, options, loop))
                .<StreamReader>thenApply(reader -> {
                    long offset = reader.offset();
                    boolean contended = memory.readers().waiting() > 0;
                    if (contended) {
                        // Others need the memory, and the position is resolved. The follower reopens when it reads.
                        reader.close();
                        readerMemory.release();
                    }
                    return new Follower(
                            shard,
                            stream,
                            offset,
                            options,
                            contended ? null : reader,
                            readerMemory,
                            newArchiveTurn(),
                            response);
                })
                .whenComplete((follower, failure) -> {
                    if (failure != null) {
                        readerMemory.close();
                    }
                });
        return Futures.own(opened, StreamReader::close);
    }

    /**
     * Returns a follower at an offset that is known to be valid. The follower opens a private reader only if the shared
     * tail does not have that offset.
     */
    public StreamReader follow(
            LogStream stream, long offset, ReaderOptions options, @Nullable ResponseMemory response) {
        return new Follower(
                shard(stream.id()),
                stream,
                offset,
                options,
                null,
                memory.readers().newReservation(),
                newArchiveTurn(),
                response);
    }

    /** Fails all followers with Unavailable, including those opened later, so that their clients reconnect. */
    @Override
    public void close() {
        shards.forEach(TailShard::close);
    }

    /** Sets whether this proxy is cut off from the bookies. If so, followers fail with Unavailable and move away. */
    public void setCutOff(boolean cutOff) {
        shards.forEach(shard -> shard.setCutOff(cutOff));
    }

    /** Counts records of {@code stream} that a client receives. */
    public void delivered(StreamId stream, Records records) {
        shard(stream).delivered(records);
    }

    /** Returns the end of the stream as far as a reader from {@link #open} knows it. */
    public static long tail(StreamReader reader) {
        return reader instanceof Follower follower ? follower.tail() : reader.offset();
    }

    /** Returns the current state of the stream of a follower from {@link #open} or {@link #follow}. */
    public static Progress progress(StreamReader follower) {
        return ((Follower) follower).progress();
    }

    /** Returns the failure of a read or commit at a proxy that is cut off from the bookies. */
    public static StreamException cutOffFailure(StreamException.Outcome outcome) {
        return new StreamException.Unavailable(outcome, "this proxy cannot reach the bookies; use another proxy", null);
    }
}
