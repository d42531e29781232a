package io.daybook.stream.reader;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.RecordBatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the committed tail of a stream by reading from the bookies. The result is a lower bound. The query does not
 * need the stream's owner, and does not fence it.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
public final class TailQuery {
    private static final Logger LOG = LoggerFactory.getLogger(TailQuery.class);
    private static final long RETRY_BACKOFF_NANOS = 100_000_000;

    /** A denial ends the query early. It is retried briefly, because one bookie may lag in reloading its rules. */
    private static final int DENIALS_MAX = 5;

    private final StreamMetadataHandle metadataHandle;
    private final @Nullable LedgerClient ledgers;
    private final Loop loop;
    private final Deadline deadline;
    private int denials;
    private final Promise<Tail> result;
    private final boolean skipsDeleted;
    private final List<LedgerId> notFound = new ArrayList<>(0);
    private final Map<Long, Long> openBytes = new TreeMap<>();
    private long lastTxid;

    private TailQuery(
            StreamMetadataHandle metadataHandle,
            @Nullable LedgerClient ledgers,
            Loop loop,
            Duration timeout,
            boolean skipsDeleted) {
        this.skipsDeleted = skipsDeleted;
        this.metadataHandle = metadataHandle;
        this.ledgers = ledgers;
        this.loop = loop;
        this.deadline = Deadline.after(loop.clock(), timeout);
        this.result = loop.promise();
    }

    /**
     * The result of a query.
     *
     * @param metadata the stream's metadata
     * @param offset the offset after the last committed record
     * @param openBytes the confirmed size of the segments that have not ended, by sequence number
     * @param lastTxid the txid of the record before {@code offset}; empty if there is none, or if it is unknown
     */
    public record Tail(StreamMetadata metadata, long offset, Map<Long, Long> openBytes, OptionalLong lastTxid) {

        /**
         * Creates the result for the last record that was found. The bookies that responded may know less than those
         * that confirmed a truncation.
         */
        static Tail of(StreamMetadata metadata, long end, long lastTxid, Map<Long, Long> openBytes) {
            return new Tail(
                    metadata,
                    Math.max(end, metadata.head()),
                    openBytes,
                    end > metadata.config().initialOffset() ? OptionalLong.of(lastTxid) : OptionalLong.empty());
        }

        /** Returns the stored size of a segment. The metadata has that size only after the segment has ended. */
        public long bytes(SegmentInfo segment) {
            return segment.endOffset() >= 0 ? segment.bytes() : openBytes.getOrDefault(segment.seq(), 0L);
        }

        /** Returns this result with its offset raised to at least {@code committed}. */
        Tail atLeast(long committed) {
            return committed <= offset ? this : new Tail(metadata, committed, openBytes, OptionalLong.empty());
        }
    }

    /** Starts a query. Must be called on {@code loop}. Fails with {@code Deleted} or {@code Unavailable}. */
    public static Promise<Tail> run(
            StreamMetadataHandle metadataHandle, @Nullable LedgerClient ledgers, Loop loop, Duration timeout) {
        return run(metadataHandle, ledgers, loop, timeout, false);
    }

    /**
     * Starts a query.
     *
     * @param skipsDeleted whether to treat an open segment whose ledger is missing as empty
     */
    static Promise<Tail> run(
            StreamMetadataHandle metadataHandle,
            @Nullable LedgerClient ledgers,
            Loop loop,
            Duration timeout,
            boolean skipsDeleted) {
        TailQuery query = new TailQuery(metadataHandle, ledgers, loop, timeout, skipsDeleted);
        query.start();
        return query.result;
    }

    /**
     * Starts a query from metadata that has just been read and has an open segment. It uses the cached reader of that
     * segment if possible, which saves most requests to the metadata store.
     */
    static Promise<Tail> runFrom(
            StreamMetadata fresh,
            CachedLedgers cached,
            StreamMetadataHandle metadataHandle,
            LedgerClient ledgers,
            Loop loop,
            Duration timeout) {
        TailQuery query = new TailQuery(metadataHandle, ledgers, loop, timeout, false);
        query.startFrom(fresh, cached);
        return query.result;
    }

    private void startFrom(StreamMetadata fresh, CachedLedgers cached) {
        lastTxid = fresh.tail().txid();
        List<SegmentInfo> openSegments = fresh.unended();
        Futures.whenDone(cached.openRefreshed(openSegments.get(0).ledger()), loop, (reader, failure) -> {
            if (failure != null) {
                retry(failure);
            } else if (reader == null) {
                querySegments(fresh, openSegments, fresh.endOfEnded());
            } else {
                onConfirmed(fresh, openSegments, fresh.endOfEnded(), reader, reader.lastAddConfirmed());
            }
        });
    }

    private void start() {
        Futures.whenDone(metadataHandle.read(deadline), loop, (metadata, failure) -> {
            if (metadata == null) {
                result.completeExceptionally(failure == null ? new IllegalStateException() : failure);
            } else if (metadata.state() == StreamMetadata.LifeState.DELETING) {
                result.completeExceptionally(new StreamException.Deleted(
                        Outcome.NOT_APPLIED, "stream %s has been deleted".formatted(metadata.name())));
            } else {
                lastTxid = metadata.tail().txid();
                querySegments(metadata, metadata.unended(), metadata.endOfEnded());
            }
        });
    }

    private void querySegments(StreamMetadata metadata, List<SegmentInfo> openSegments, long end) {
        if (openSegments.isEmpty()) {
            result.complete(Tail.of(metadata, end, lastTxid, openBytes));
            return;
        }
        SegmentInfo segment = openSegments.get(0);
        Futures.whenDone(
                Objects.requireNonNull(ledgers, "an open segment needs a ledger client")
                        .open(segment.ledger(), OpenOptions.DEFAULT.withLoop(loop)),
                loop,
                (reader, failure) -> {
                    if (skipsDeleted && failure instanceof LedgerException.NoSuchLedger) {
                        onNotFound(metadata, openSegments, end, failure);
                        return;
                    }
                    if (reader == null) {
                        retry(failure);
                        return;
                    }
                    Futures.whenDone(reader.readLastAddConfirmed(), loop, (confirmed, lacFailure) -> {
                        if (confirmed == null) {
                            reader.close();
                            retry(lacFailure);
                        } else {
                            onConfirmed(metadata, openSegments, end, reader, confirmed);
                        }
                    });
                });
    }

    /** Continues with the LAC of the first open segment, and closes its reader. */
    private void onConfirmed(
            StreamMetadata metadata, List<SegmentInfo> openSegments, long end, LedgerReader reader, long confirmed) {
        // A recovered ledger is closed without an end marker, and may be empty. The stream continues in the next
        // segment.
        List<SegmentInfo> remaining = reader.closed() ? following(openSegments) : List.of();
        if (confirmed < 0) {
            reader.close();
            querySegments(metadata, remaining, end);
        } else {
            readLast(metadata, openSegments, remaining, reader, confirmed);
        }
    }

    /**
     * Handles a missing ledger. The first time, rereads the metadata, because the segment may just have been removed.
     */
    private void onNotFound(StreamMetadata metadata, List<SegmentInfo> openSegments, long end, Throwable failure) {
        SegmentInfo segment = openSegments.get(0);
        if (!notFound.contains(segment.ledger())) {
            notFound.add(segment.ledger());
            retry(failure);
            return;
        }
        LOG.warn(
                "stream={} ledger {} of open segment {} no longer exists, so the tail excludes its records",
                metadata.name(),
                segment.ledger(),
                segment.seq());
        querySegments(metadata, following(openSegments), Math.max(end, metadata.head()));
    }

    private void readLast(
            StreamMetadata metadata,
            List<SegmentInfo> openSegments,
            List<SegmentInfo> remaining,
            LedgerReader reader,
            long entry) {
        Futures.whenDone(reader.read(entry, entry), loop, (entries, failure) -> {
            reader.close();
            if (entries == null) {
                retry(failure);
                return;
            }
            try (entries;
                    RecordBatch last =
                            RecordBatch.parse(entries.entries().get(0).payload().retainedSlice())) {
                BatchHeader header = last.header();
                lastTxid = header.lastTxid();
                openBytes.put(
                        openSegments.get(0).seq(), entries.entries().get(0).length());
                querySegments(metadata, header.control() ? following(openSegments) : remaining, header.endOffset());
            } catch (StreamException invalid) {
                result.completeExceptionally(invalid);
            }
        });
    }

    private static List<SegmentInfo> following(List<SegmentInfo> openSegments) {
        return openSegments.subList(1, openSegments.size());
    }

    private void retry(@Nullable Throwable failure) {
        Throwable cause =
                failure != null && failure.getCause() instanceof LedgerException.Unauthorized denial ? denial : failure;
        if (deadline.expired(loop.clock())
                || (cause instanceof LedgerException.Unauthorized && ++denials > DENIALS_MAX)) {
            result.completeExceptionally(new StreamException.Unavailable(
                    Outcome.NOT_APPLIED,
                    "cannot find the tail of the stream: " + (cause == null ? "no response" : cause.getMessage()),
                    cause));
        } else {
            loop.schedule(RETRY_BACKOFF_NANOS, this::start);
        }
    }
}
