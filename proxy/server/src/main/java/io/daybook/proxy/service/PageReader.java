package io.daybook.proxy.service;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.ConcurrencyLimit;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.time.Deadline;
import io.daybook.namespace.MetadataCache.View;
import io.daybook.proxy.follow.ReaderOpening;
import io.daybook.proxy.follow.SharedTails;
import io.daybook.proxy.follow.TailWait;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.memory.RecentDemand;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.stream.Gap;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import io.daybook.stream.metadata.CompactionState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;

/**
 * Reads one page for a {@link PageQuery}. The steps run sequentially, on any thread.
 *
 * <p>Memory is reserved before the stream reader is opened, and before records are added to the page. The reader waits
 * for memory only for the first records of the page. After that, it ends the page early if more records would make
 * memory scarce. No memory is held while waiting for new records. An <em>archive turn</em> is a permit to hold memory
 * while waiting for the archive; see {@link SharedTails#newArchiveTurn}.
 */
final class PageReader {
    /** How long to wait for records that are known to exist. */
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

    /** The minimum time for a download, so that an archive turn granted just before the timeout is not wasted. */
    private static final Duration ARCHIVE_TURN_MIN = Duration.ofSeconds(10);

    private static final Duration ARCHIVE_WAIT_STEP = Duration.ofSeconds(1);
    private static final Duration MIN_OFFSET_TIMEOUT = Duration.ofSeconds(5);

    private static final Duration MEMORY_TIMEOUT = Duration.ofSeconds(5);
    private static final int NEAR_TAIL_RECORDS = 100;
    private static final long HISTORY_READ_BYTES = 128 << 10;

    /** The size of a page while other reads of history wait for a permit. It equals what a reader prefetches. */
    private static final int CONTENDED_PAGE_BYTES = 1 << 20;

    private final LogStream stream;
    private final PageQuery query;
    private final ResponseMemory memory;
    private final ProxyComponents serving;
    private final Reservation readerMemory;
    private final Reservation archiveTurn;
    private final ConcurrencyLimit replays;
    private final Loop loop;
    private final Cleanup cleanup;
    // The offset at which the read must start again once it has an archive turn, or -1.
    private volatile long restartOffset = -1;

    PageReader(
            LogStream stream,
            PageQuery query,
            ResponseMemory memory,
            ProxyComponents serving,
            ConcurrencyLimit replays,
            Cleanup cleanup) {
        this.replays = replays;
        this.stream = stream;
        this.query = query;
        this.memory = memory;
        this.serving = serving;
        this.readerMemory = serving.tails().memory().readers().newReservation();
        this.loop = serving.loop(stream.id());
        this.cleanup = cleanup;
        this.archiveTurn = serving.tails().newArchiveTurn();
        cleanup.add(readerMemory::close);
        cleanup.add(archiveTurn::close);
        cleanup.add(memory.reservation()::release);
    }

    /**
     * Reads the page. If the start position is beyond the tail, this method waits briefly: records may already have
     * been acknowledged to the client, while the bookies have not yet received the new LAC (last add confirmed).
     */
    CompletableFuture<Page> read(View view) {
        StartPosition from = query.from();
        return readOnce(view)
                .exceptionallyCompose(failure -> TailWait.isBeyondTail(failure, from)
                        ? await(
                                        from.value(),
                                        from.value() <= query.minOffset()
                                                ? minOffsetTimeout()
                                                : TailWait.CONFIRMATION_DELAY)
                                .thenCompose(reached -> readAgain(view))
                        : CompletableFuture.failedFuture(failure))
                .thenCompose(page -> page.tail() >= query.minOffset()
                        ? CompletableFuture.completedFuture(page)
                        : readAtMinOffset(view, page.tail()));
    }

    private CompletableFuture<Page> readAtMinOffset(View view, long tail) {
        memory.reservation().release();
        return await(query.minOffset(), minOffsetTimeout()).thenCompose(reached -> {
            if (!reached) {
                throw new StreamException.OffsetBeyondTail(
                        tail,
                        "stream %s has not reached offset %d yet: the tail is at %d"
                                .formatted(stream.name(), query.minOffset(), tail));
            }
            return readAgain(view);
        });
    }

    private Duration minOffsetTimeout() {
        return query.maxWait().compareTo(MIN_OFFSET_TIMEOUT) > 0 ? query.maxWait() : MIN_OFFSET_TIMEOUT;
    }

    private CompletableFuture<Boolean> await(long offset, Duration timeout) {
        return serving.tails()
                .open(stream, StartPosition.tail(), TailWait.WAIT_ONLY_OPTIONS)
                .thenCompose(reader -> {
                    cleanup.add(reader);
                    return TailWait.await(reader, offset, timeout, loop);
                });
    }

    private CompletableFuture<Page> readAgain(View view) {
        return view.latest().thenCompose(this::readOnce);
    }

    private CompletableFuture<Page> readOnce(View view) {
        CompletableFuture<Page> read = startsAtTail(view) ? emptyPage(view) : readRecords(view);
        return read.thenCompose(page -> {
            serving.countDelivered(stream.id(), page.records());
            return page.records().equals(Records.NONE)
                            && page.next() == page.tail()
                            && !query.maxWait().isZero()
                    ? awaitRecords(page.next())
                    : CompletableFuture.completedFuture(page);
        });
    }

    /** Returns an empty page at the tail. Like a reader, it fails if the query does not accept the stream's holes. */
    private CompletableFuture<Page> emptyPage(View view) {
        return view.mayHaveHoles() && !query.options().skipped().contains(Gap.Reason.REMOVED)
                ? CompletableFuture.failedFuture(CompactionState.holesNotAccepted(stream.name()))
                : CompletableFuture.completedFuture(new Page(stream.id(), Records.NONE, view.tail(), view.tail()));
    }

    /** Returns whether the query starts at the tail. Its page is then empty, and needs neither a reader nor memory. */
    private boolean startsAtTail(View view) {
        StartPosition from = query.from();
        return from.kind() == StartPosition.Kind.TAIL
                || (from.kind() == StartPosition.Kind.OFFSET && from.value() == view.tail());
    }

    private CompletableFuture<Page> readRecords(View view) {
        RecentDemand demand = memory.reservation().budget().demand();
        boolean nearTail = startsNearTail(view);
        long client = client(nearTail);
        // Count a read of history before it starts, because it may time out waiting for memory.
        long estimate = nearTail ? 0 : HISTORY_READ_BYTES;
        boolean light = demand.add(client, estimate);
        readerMemory.expedite(light);
        memory.reservation().expedite(light);
        return (light || nearTail ? readPageInTurn(view, ServiceLimits.PAGE_BYTES_MAX) : replayPage(view))
                .whenComplete((page, failure) ->
                        demand.add(client, Math.max(0, memory.reservation().bytes() - estimate)));
    }

    /** Readers of the newest records are counted apart from those that replay the same stream. */
    private long client(boolean nearTail) {
        return 2 * stream.id().value() + (nearTail ? 1 : 0);
    }

    private CompletableFuture<Page> replayPage(View view) {
        ConcurrencyLimit.Ticket ticket = replays.newTicket(loop);
        cleanup.add(ticket::cancel);
        return Async.on(
                loop,
                () -> ticket.run(() -> cleanup.isAbandoned()
                        ? CompletableFuture.<Page>failedFuture(new CancellationException())
                        : readPageInTurn(
                                view, replays.hasWaiters() ? CONTENDED_PAGE_BYTES : ServiceLimits.PAGE_BYTES_MAX)));
    }

    /** A read of history also waits for the encoding within its permit, or pages would pile up in memory. */
    private CompletableFuture<Page> readPageInTurn(View view, int bytesMax) {
        return readPage(view, bytesMax).thenCompose(memory::inTurn);
    }

    /**
     * Reads a page, with an archive turn if it starts in an evicted segment. The offset of a position such as a cursor
     * is unknown at first, so the read may have to restart with a turn. It restarts at the offset that it has found.
     */
    private CompletableFuture<Page> readPage(View view, int bytesMax) {
        Deadline deadline = Deadline.after(loop.clock(), READ_TIMEOUT);
        StartPosition from = query.from();
        boolean hasOffset = from.kind() == StartPosition.Kind.OFFSET || from.kind() == StartPosition.Kind.TOKEN;
        if (hasOffset && view.isEvicted(from.value())) {
            return readInArchiveTurn(view, from, bytesMax, deadline);
        }
        restartOffset = -1;
        return openAndRead(view, from, bytesMax, deadline)
                .exceptionallyCompose(failure -> restartOffset >= 0
                        ? readInArchiveTurn(view, StartPosition.offset(restartOffset), bytesMax, deadline)
                        : CompletableFuture.failedFuture(failure));
    }

    private CompletableFuture<Page> readInArchiveTurn(View view, StartPosition from, int bytesMax, Deadline deadline) {
        return archiveTurn
                .reserve(1, Duration.ofNanos(Math.max(0, deadline.remainingNanos(loop.clock()))), loop)
                .thenCompose(granted -> {
                    if (!granted) {
                        throw archiveStalled();
                    }
                    boolean late = deadline.remainingNanos(loop.clock()) < ARCHIVE_TURN_MIN.toNanos();
                    return openAndRead(
                            view, from, bytesMax, late ? Deadline.after(loop.clock(), ARCHIVE_TURN_MIN) : deadline);
                });
    }

    private StreamException archiveStalled() {
        return new StreamException.ReadStalled(
                "the records of stream %s are in the archive, which has not returned them in time; try again, check 'daybook archive status', or raise the settings memory and client.archive.memory for many readers"
                        .formatted(stream.name()),
                null);
    }

    private CompletableFuture<Page> openAndRead(View view, StartPosition from, int bytesMax, Deadline archiveDeadline) {
        return new ReaderOpening(
                        stream,
                        query.options(),
                        readerMemory,
                        () -> readerMemory.reserve(ProxyMemory.READER_BYTES, MEMORY_TIMEOUT, loop),
                        loop)
                .open(from, () -> view.openReader(from, query.options()))
                .thenCompose(reader -> {
                    cleanup.add(reader);
                    return new PageBuilder(reader, view, archiveDeadline)
                            .read(bytesMax)
                            .whenComplete((page, failure) -> reader.close());
                })
                .whenComplete((page, failure) -> {
                    readerMemory.release();
                    archiveTurn.release();
                });
    }

    private boolean startsNearTail(View view) {
        StartPosition from = query.from();
        return switch (from.kind()) {
            case OFFSET -> view.tail() - from.value() <= NEAR_TAIL_RECORDS;
            case LAST -> from.value() <= NEAR_TAIL_RECORDS;
            default -> false;
        };
    }

    /**
     * Waits for new records (a long poll). The wait uses the shared tail, so that new records are read only once for
     * all waiting requests.
     */
    private CompletableFuture<Page> awaitRecords(long offset) {
        Reservation held = memory.reservation();
        held.expedite(held.budget().demand().add(client(true), 0));
        StreamReader follower = serving.tails().follow(stream, offset, query.options(), memory);
        cleanup.add(follower);
        return follower.next(ServiceLimits.records(query.limit()), ServiceLimits.PAGE_BYTES_MAX, query.maxWait())
                .thenApply(records -> new Page(stream.id(), records, follower.offset(), SharedTails.tail(follower)))
                .whenComplete((page, failure) -> follower.close())
                .thenCompose(page -> {
                    held.expedite(held.budget().demand().add(client(true), held.bytes()));
                    return memory.inTurn(page);
                });
    }

    private CompletableFuture<Void> reserve(Reservation reservation, long bytes) {
        return reservation.reserve(bytes, MEMORY_TIMEOUT, loop).thenAccept(granted -> {
            if (!granted) {
                throw reservation.rejection();
            }
        });
    }

    /** Collects records up to the tail as it was when the request arrived. */
    private final class PageBuilder {
        private final StreamReader reader;
        private final View view;
        private final Deadline archiveDeadline;
        private final long tail;
        private final List<ReadRecord> records = new ArrayList<>();
        private final List<StoredBatch> batches = new ArrayList<>();
        private final List<Gap> gaps = new ArrayList<>();
        private long next;

        PageBuilder(StreamReader reader, View view, Deadline archiveDeadline) {
            this.archiveDeadline = archiveDeadline;
            this.reader = reader;
            this.view = view;
            this.tail = view.tail();
            this.next = reader.offset();
        }

        /**
         * Reads the page. If it encounters lost or corrupt records, the page ends before them, and the request for the
         * next page fails.
         */
        CompletableFuture<Page> read(int bytesMax) {
            return readMore(ServiceLimits.records(query.limit()), bytesMax)
                    .exceptionallyCompose(failure -> isDamage(Futures.cause(failure)) && !(isEmpty() && gaps.isEmpty())
                            ? CompletableFuture.completedFuture(page(false))
                            : CompletableFuture.failedFuture(failure));
        }

        private static boolean isDamage(Throwable failure) {
            return failure instanceof StreamException.Corrupt
                    || (failure instanceof StreamException.DataLost lost && !lost.rolledBack());
        }

        private boolean isEmpty() {
            return records.isEmpty() && batches.isEmpty();
        }

        private CompletableFuture<Page> readMore(int limit, long bytes) {
            if (limit == 0 || bytes <= 0 || next >= tail) {
                return CompletableFuture.completedFuture(page(false));
            }
            long step = memory.readSize(Math.min(bytes, ServiceLimits.LIVE_PAGE_BYTES_MAX));
            CompletableFuture<Records> read =
                    view.isEvicted(next) ? readEvicted(limit, step) : reader.next(limit, step, READ_TIMEOUT);
            return read.thenCompose(chunk -> {
                Reservation reservation = memory.reservation();
                if (isEmpty()) {
                    return reserve(reservation, memory.bytes(chunk)).thenCompose(reserved -> add(chunk, limit, bytes));
                }
                return reservation.tryResizeIfPlentiful(reservation.bytes() + memory.bytes(chunk))
                        ? add(chunk, limit, bytes)
                        : CompletableFuture.completedFuture(page(false));
            });
        }

        /**
         * Waits for records from the archive. Stops early if the page already has records, or if other reads wait for
         * memory and no archive turn is free. In the second case, {@link #readPage} restarts the read.
         */
        private CompletableFuture<Records> readEvicted(int limit, long bytes) {
            return reader.next(limit, bytes, ARCHIVE_WAIT_STEP).thenCompose(chunk -> {
                if (!chunk.equals(Records.NONE) || !isEmpty()) {
                    return CompletableFuture.completedFuture(chunk);
                }
                if (archiveDeadline.expired(loop.clock())) {
                    throw archiveStalled();
                }
                if (readerMemory.budget().waiting() > 0 && !archiveTurn.tryResize(1)) {
                    // The restarted page must report the same gaps.
                    restartOffset = gaps.isEmpty() ? next : gaps.getFirst().from();
                    throw archiveStalled();
                }
                return readEvicted(limit, bytes);
            });
        }

        private CompletableFuture<Page> add(Records chunk, int limit, long bytes) {
            long size = 0;
            for (ReadRecord record : chunk) {
                records.add(record);
                size += record.content().contentBytes();
            }
            for (StoredBatch batch : chunk.batches()) {
                batches.add(batch);
                size += batch.bytes().length;
            }
            gaps.addAll(chunk.gaps());
            next = reader.offset();
            // Clients take a page without records for the end, so a loss alone does not end the page.
            boolean passedLoss = chunk.gaps().stream().anyMatch(gap -> gap.reason() == Gap.Reason.LOST);
            return (chunk.isEmpty() && !passedLoss) || chunk.endOfStream()
                    ? CompletableFuture.completedFuture(page(chunk.endOfStream()))
                    : readMore(limit - chunk.size(), bytes - size);
        }

        private Page page(boolean endOfStream) {
            return new Page(stream.id(), new Records(records, endOfStream, gaps, batches), next, Math.max(tail, next));
        }
    }
}
