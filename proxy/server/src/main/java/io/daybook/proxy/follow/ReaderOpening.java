package io.daybook.proxy.follow;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.stream.ArchiveStatus;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a reader within the memory budget for readers. A search by time or txid may have to wait for the archive. A
 * slow search in a stream with evicted segments therefore releases its memory, so that an archive outage does not block
 * other reads, and reopens the reader at the offset that it finds. Downloads are charged to the archive's budget.
 *
 * <p>Thread safety: an instance opens one reader, from any thread. Its state is confined to the loop.
 */
public final class ReaderOpening {
    private static final Logger LOG = LoggerFactory.getLogger(ReaderOpening.class);

    private static final Duration SLOW_SEARCH = Duration.ofMillis(500);

    /**
     * Limits a search, whose downloads can queue for longer than the archive's own timeout. It is shorter than the
     * request timeout, so that the client gets an error that names the archive.
     */
    private static final Duration ARCHIVE_TIMEOUT = Duration.ofSeconds(45);

    private final LogStream stream;
    private final ReaderOptions options;
    private final Reservation memory;
    private final Supplier<CompletableFuture<Boolean>> reserve;
    private final Loop loop;
    private final Deadline archiveDeadline;
    private Loop.@Nullable Timer timer;
    private boolean released;

    /** @param reserve reserves one reader's worth of {@code memory}, and completes with false after a timeout */
    public ReaderOpening(
            LogStream stream,
            ReaderOptions options,
            Reservation memory,
            Supplier<CompletableFuture<Boolean>> reserve,
            Loop loop) {
        this.stream = stream;
        this.options = options;
        this.memory = memory;
        this.reserve = reserve;
        this.loop = loop;
        this.archiveDeadline = Deadline.after(loop.clock(), ARCHIVE_TIMEOUT);
    }

    /**
     * Reserves the memory, and opens a reader at {@code start} with {@code opener}. The caller must release the memory,
     * also after a failure. Fails with Throttled if no memory becomes free, and with ReadStalled if the archive does
     * not respond.
     */
    public CompletableFuture<StreamReader> open(StartPosition start, Supplier<CompletableFuture<StreamReader>> opener) {
        return withMemory(isSearch(start) ? () -> search(opener.get()) : opener);
    }

    private static boolean isSearch(StartPosition start) {
        return switch (start.kind()) {
            case TIME, EVENT_TIME, TXID, EXACT_TXID -> true;
            default -> false;
        };
    }

    private CompletableFuture<StreamReader> withMemory(Supplier<CompletableFuture<StreamReader>> opener) {
        return reserve.get()
                .thenCompose(granted -> granted ? opener.get() : CompletableFuture.failedFuture(memory.rejection()));
    }

    private CompletableFuture<StreamReader> search(CompletableFuture<StreamReader> opening) {
        return Async.on(loop, () -> {
            Promise<StreamReader> found = loop.promise();
            timer = loop.schedule(SLOW_SEARCH.toNanos(), () -> releaseIfEvicted(found));
            loop.<StreamReader>adopt(opening)
                    .onComplete(
                            reader -> {
                                if (!found.complete(reader)) {
                                    reader.close();
                                }
                            },
                            found::completeExceptionally);
            return found.whenComplete(
                            (reader, failure) -> Objects.requireNonNull(timer).cancel())
                    .thenCompose(reader -> released ? reopen(reader) : loop.completed(reader));
        });
    }

    /** Releases a slow search's memory if the stream has evicted segments. Retries if it cannot be described. */
    private void releaseIfEvicted(Promise<StreamReader> found) {
        Futures.whenDone(loop.<StreamInfo>adopt(stream.describe()), loop, (info, failure) -> {
            if (found.isDone()) {
                return;
            }
            if (info == null) {
                LOG.debug("stream={} cannot be described during a search", stream.id(), failure);
                timer = loop.schedule(SLOW_SEARCH.toNanos(), () -> releaseIfEvicted(found));
                return;
            }
            ArchiveStatus archive = info.archive();
            if (archive != null && archive.evictedBytes() > 0) {
                released = true;
                memory.release();
                timer = loop.schedule(
                        Math.max(0, archiveDeadline.remainingNanos(loop.clock())),
                        () -> found.completeExceptionally(new StreamException.ReadStalled(
                                "the search in stream %s has timed out, probably because of the archive; try again, or check 'daybook archive status'"
                                        .formatted(stream.name()),
                                null)));
            }
        });
    }

    private CompletableFuture<StreamReader> reopen(StreamReader unreserved) {
        StartPosition found = StartPosition.offset(unreserved.offset());
        unreserved.close();
        return withMemory(() -> TailWait.openReader(stream, found, options, loop));
    }
}
