package io.daybook.proxy.service;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.proxy.owned.TailWait;
import io.daybook.stream.Gap;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Reads one page for a {@link PageQuery}. Its steps run one after the other, on any thread. */
final class PageReader {
    /** How long to wait for records that are known to exist. */
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

    private static final Duration MIN_OFFSET_TIMEOUT = Duration.ofSeconds(5);

    private final LogStream stream;
    private final PageQuery query;
    private final Loop loop;
    private final Cleanup cleanup;

    PageReader(LogStream stream, PageQuery query, Loop loop, Cleanup cleanup) {
        this.stream = stream;
        this.query = query;
        this.loop = loop;
        this.cleanup = cleanup;
    }

    /**
     * Reads the page. Waits briefly if it starts after the tail, because the client may know of records whose
     * confirmation has not reached the bookies yet.
     */
    CompletableFuture<Page> read() {
        StartPosition from = query.from();
        return readOnce()
                .exceptionallyCompose(failure -> TailWait.isEarly(failure, from)
                        ? await(
                                        from.value(),
                                        from.value() <= query.minOffset()
                                                ? minOffsetTimeout()
                                                : TailWait.CONFIRMATION_DELAY)
                                .thenCompose(reached -> readOnce())
                        : CompletableFuture.failedFuture(failure))
                .thenCompose(page -> page.tail() >= query.minOffset()
                        ? CompletableFuture.completedFuture(page)
                        : readAtMinOffset(page.tail()));
    }

    private CompletableFuture<Page> readAtMinOffset(long tail) {
        return await(query.minOffset(), minOffsetTimeout()).thenCompose(reached -> {
            if (!reached) {
                throw new StreamException.OffsetBeyondTail(
                        tail,
                        "stream %s has not come to offset %d yet: the tail is at %d"
                                .formatted(stream.name(), query.minOffset(), tail));
            }
            return readOnce();
        });
    }

    private Duration minOffsetTimeout() {
        return query.maxWait().compareTo(MIN_OFFSET_TIMEOUT) > 0 ? query.maxWait() : MIN_OFFSET_TIMEOUT;
    }

    private CompletableFuture<Boolean> await(long offset, Duration timeout) {
        return TailWait.await(stream, offset, timeout, loop, cleanup::add);
    }

    private CompletableFuture<Page> readOnce() {
        return stream.openReader(query.from(), query.options()).thenCompose(reader -> {
            cleanup.add(reader);
            return stream.tail()
                    .thenCompose(tail -> new Pass(reader, tail).read())
                    .whenComplete((page, failure) -> reader.close());
        });
    }

    /** Collects records up to the tail as it was when the reader was opened. */
    private final class Pass {
        private final StreamReader reader;
        private final long tail;
        private final List<ReadRecord> records = new ArrayList<>();
        private final List<StoredBatch> batches = new ArrayList<>();
        private final List<Gap> gaps = new ArrayList<>();

        Pass(StreamReader reader, long tail) {
            this.reader = reader;
            this.tail = tail;
        }

        /** A page ends before damaged records, which the request for the next page then reports. */
        CompletableFuture<Page> read() {
            return readMore(ServiceLimits.records(query.limit()), ServiceLimits.PAGE_BYTES_MAX)
                    .exceptionallyCompose(failure -> isDamage(Futures.cause(failure)) && !isEmpty()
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
            boolean atTail = reader.offset() >= tail;
            boolean waits = isEmpty() && !query.maxWait().isZero();
            if (limit == 0 || bytes <= 0 || (atTail && !waits)) {
                return CompletableFuture.completedFuture(page(false));
            }
            return reader.next(limit, bytes, atTail ? query.maxWait() : READ_TIMEOUT)
                    .thenCompose(some -> {
                        long size = 0;
                        for (ReadRecord record : some) {
                            records.add(record);
                            size += record.content().contentBytes();
                        }
                        for (StoredBatch batch : some.batches()) {
                            batches.add(batch);
                            size += batch.bytes().length;
                        }
                        gaps.addAll(some.gaps());
                        return some.isEmpty() || some.endOfStream()
                                ? CompletableFuture.completedFuture(page(some.endOfStream()))
                                : readMore(limit - some.size(), bytes - size);
                    });
        }

        private Page page(boolean endOfStream) {
            long next = reader.offset();
            return new Page(stream.id(), new Records(records, endOfStream, gaps, batches), next, Math.max(tail, next));
        }
    }
}
