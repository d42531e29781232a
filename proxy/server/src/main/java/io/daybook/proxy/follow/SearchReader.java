package io.daybook.proxy.follow;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.time.Deadline;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamReader;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads records for the proxy's own searches, using reader memory. If memory is contended, a read from the archive
 * needs a {@linkplain SharedTails#newArchiveTurn turn}; without one, it frees its memory, queues and then reopens.
 *
 * <p>Thread safety: the methods may be called from any thread, each after the previous one has completed.
 */
public final class SearchReader implements AutoCloseable {
    private static final Duration MEMORY_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration READ_STEP = Duration.ofMillis(500);

    private final LogStream stream;
    private final ReaderOptions options;
    private final Reservation memory;
    private final Reservation archiveTurn;
    private final Loop loop;
    private final EvictedOffsets archiveOnly = new EvictedOffsets();
    private volatile @Nullable StreamReader reader;

    /** Creates a reader, which the caller must close even if {@link #open} fails. */
    public SearchReader(LogStream stream, ReaderOptions options, SharedTails tails, Loop loop) {
        this.stream = stream;
        this.options = options;
        this.memory = tails.memory().readers().newReservation();
        this.archiveTurn = tails.newArchiveTurn();
        this.loop = loop;
    }

    /** Finds {@code start}. Fails as {@link ReaderOpening#open} does. */
    public CompletableFuture<Void> open(StartPosition start) {
        return new ReaderOpening(
                        stream,
                        options,
                        memory,
                        () -> memory.reserve(ProxyMemory.READER_BYTES, MEMORY_TIMEOUT, loop),
                        loop)
                .open(start, () -> stream.openReader(start, options))
                .thenAccept(opened -> reader = opened);
    }

    /** Returns the offset of the next record. */
    public long offset() {
        return Objects.requireNonNull(reader).offset();
    }

    /**
     * Reads the next records, with a timeout of 10 s. The timeout restarts if the read queues for a turn and gets it.
     *
     * @return a future of {@link Records#NONE} after a timeout, in which case the caller must close this reader. It can
     *     also fail as {@link #open} does.
     */
    public CompletableFuture<Records> next(int recordsMax, long bytesMax) {
        return Async.on(loop, () -> {
            if (!archiveOnly.contains(offset()) || archiveTurn.budget().waiting() > 0) {
                archiveTurn.release();
            }
            if (!archiveOnly.isKnown() && othersWaitForMemory()) {
                archiveOnly.lookUp(stream, loop);
            }
            return read(recordsMax, bytesMax, newDeadline());
        });
    }

    private Deadline newDeadline() {
        return Deadline.after(loop.clock(), READ_TIMEOUT);
    }

    private CompletableFuture<Records> read(int recordsMax, long bytesMax, Deadline deadline) {
        StreamReader current = Objects.requireNonNull(reader);
        return loop.<Records>adopt(current.next(recordsMax, bytesMax, READ_STEP))
                .thenCompose(records -> {
                    if (!records.equals(Records.NONE) || deadline.expired(loop.clock())) {
                        return loop.completed(records);
                    }
                    if (tryKeepMemory()) {
                        return read(recordsMax, bytesMax, deadline);
                    }
                    StartPosition position = StartPosition.offset(current.offset());
                    current.close();
                    memory.release();
                    return archiveTurn
                            .reserve(1, Duration.ofNanos(Math.max(0, deadline.remainingNanos(loop.clock()))), loop)
                            .thenCompose(granted -> granted
                                    ? open(position).thenCompose(opened -> read(recordsMax, bytesMax, newDeadline()))
                                    : CompletableFuture.completedFuture(Records.NONE));
                });
    }

    private boolean tryKeepMemory() {
        if (!othersWaitForMemory()) {
            return true;
        }
        if (archiveOnly.contains(offset())) {
            return archiveTurn.tryResize(1);
        }
        archiveOnly.lookUp(stream, loop);
        return true;
    }

    private boolean othersWaitForMemory() {
        return memory.budget().waiting() > 0;
    }

    @Override
    public void close() {
        StreamReader current = reader;
        if (current != null) {
            current.close();
        }
        memory.close();
        archiveTurn.close();
    }
}
