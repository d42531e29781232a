package io.daybook.stream.reader;

import io.daybook.base.exec.Backoff;
import io.daybook.base.exec.Bugs;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Retry;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamAccess;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.RecordBatch;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the committed tail of a stream by reading from the bookies. The result is a lower bound, unless the query is
 * {@linkplain #runExact exact}. The query does not need the stream's owner, and does not fence it.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
public final class TailQuery {
    private static final Logger LOG = LoggerFactory.getLogger(TailQuery.class);
    private static final Backoff BACKOFF = Backoff.fixed(Duration.ofMillis(100));

    private static final Duration CONFIRMATION_WAIT = Duration.ofSeconds(1);

    /** How often Unauthorized is retried before the query fails. A bookie may lag in reloading its access rules. */
    private static final int DENIALS_MAX = 5;

    private final StreamMetadataHandle metadataHandle;
    private final @Nullable LedgerClient ledgers;
    private final Loop loop;
    private final Deadline deadline;
    private int denials;
    private final Mode mode;
    private final Set<LedgerId> notFound = new TreeSet<>();
    private final Map<Long, Long> openBytes = new TreeMap<>();
    private long lastTxid;
    private long lastFence;

    private enum Mode {
        COMMITTED,
        /** Treats an open segment whose ledger is missing as empty. */
        SKIPPING_DELETED,
        EXACT,
        /** Like SKIPPING_DELETED, and also finds the fencing token of the entries that are not confirmed yet. */
        FENCE
    }

    private TailQuery(
            StreamMetadataHandle metadataHandle,
            @Nullable LedgerClient ledgers,
            Loop loop,
            Duration timeout,
            Mode mode) {
        this.mode = mode;
        this.metadataHandle = metadataHandle;
        this.ledgers = ledgers;
        this.loop = loop;
        this.deadline = Deadline.after(loop.clock(), timeout);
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
         * Creates the result for the last record that was found. The offset is raised to the head, because the bookies
         * that responded may know a lower tail than the one on which a truncation was based.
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
        TailQuery query = new TailQuery(
                metadataHandle, ledgers, loop, timeout, skipsDeleted ? Mode.SKIPPING_DELETED : Mode.COMMITTED);
        return query.retrying(query::query);
    }

    /** Starts a query whose result includes every append that was acknowledged before this call. */
    static Promise<Tail> runExact(
            StreamMetadataHandle metadataHandle, @Nullable LedgerClient ledgers, Loop loop, Duration timeout) {
        TailQuery query = new TailQuery(metadataHandle, ledgers, loop, timeout, Mode.EXACT);
        return query.retrying(query::query);
    }

    /** Finds the fencing token of the newest entry in the open segments; 0 if they have none. */
    static Promise<Long> findOpenFence(
            StreamMetadataHandle metadataHandle, @Nullable LedgerClient ledgers, Loop loop, Duration timeout) {
        TailQuery query = new TailQuery(metadataHandle, ledgers, loop, timeout, Mode.FENCE);
        return query.retrying(query::query).thenApply(tail -> query.lastFence);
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
        TailQuery query = new TailQuery(metadataHandle, ledgers, loop, timeout, Mode.COMMITTED);
        Iterator<StreamMetadata> first = List.of(fresh).iterator();
        return query.retrying(() -> first.hasNext() ? query.queryFrom(first.next(), cached) : query.query());
    }

    private Promise<Tail> retrying(Supplier<Promise<Tail>> attempt) {
        return Retry.until(loop, deadline, BACKOFF, this::isRetryable, attempt)
                .recoverWith(Exception.class, failure -> {
                    Throwable cause =
                            failure.getCause() instanceof LedgerException.Unauthorized denial ? denial : failure;
                    return loop.failed(
                            failure instanceof StreamException || Bugs.find(failure) != null
                                    ? failure
                                    : new StreamException.Unavailable(
                                            Outcome.NOT_APPLIED,
                                            "cannot find the tail of the stream: " + cause.getMessage(),
                                            cause));
                });
    }

    private boolean isRetryable(Throwable failure) {
        return failure instanceof LedgerException.Unauthorized
                        || failure.getCause() instanceof LedgerException.Unauthorized
                ? ++denials <= DENIALS_MAX
                : !(failure instanceof StreamException) && Bugs.find(failure) == null;
    }

    private Promise<Tail> queryFrom(StreamMetadata fresh, CachedLedgers cached) {
        lastTxid = fresh.tail().txid();
        List<SegmentInfo> open = fresh.unended();
        return cached.openRefreshed(open.get(0).ledger())
                .thenCompose(reader -> reader == null
                        ? querySegments(fresh, open, fresh.endOfEnded())
                        : readLast(fresh, open, fresh.endOfEnded(), reader, loop.completed(reader.lastAddConfirmed())));
    }

    private Promise<Tail> query() {
        return metadataHandle.read(deadline).thenCompose(metadata -> {
            StreamAccess.check(metadata, Operation.READ);
            if (mode == Mode.EXACT) {
                // A restored stream may lack its newest segments until it has been reconciled.
                StreamAccess.check(metadata, Operation.USE_BY_NAME);
            }
            lastTxid = metadata.tail().txid();
            return querySegments(metadata, metadata.unended(), metadata.endOfEnded());
        });
    }

    private Promise<Tail> querySegments(StreamMetadata metadata, List<SegmentInfo> open, long end) {
        if (open.isEmpty()) {
            return loop.completed(Tail.of(metadata, end, lastTxid, openBytes));
        }
        SegmentInfo segment = open.get(0);
        LedgerClient client = Objects.requireNonNull(ledgers, "an open segment needs a ledger client");
        return loop.<LedgerReader>adopt(client.open(segment.ledger(), OpenOptions.DEFAULT.withLoop(loop)))
                .thenApply(reader -> readLast(metadata, open, end, reader, findLastConfirmed(reader)))
                .recover(LedgerException.NoSuchLedger.class, missing -> {
                    // The first time, the metadata is read again, because the segment may just have been removed.
                    if (mode == Mode.COMMITTED || mode == Mode.EXACT || notFound.add(segment.ledger())) {
                        throw missing;
                    }
                    LOG.warn(
                            "stream={} ledger {} of open segment {} no longer exists, so the tail excludes its records",
                            metadata.name(),
                            segment.ledger(),
                            segment.seq());
                    return querySegments(metadata, open.subList(1, open.size()), Math.max(end, metadata.head()));
                })
                .thenCompose(tail -> tail);
    }

    private Promise<Long> findLastConfirmed(LedgerReader reader) {
        return switch (mode) {
            case COMMITTED, SKIPPING_DELETED -> loop.adopt(reader.readLastAddConfirmed());
            case EXACT -> awaitAcknowledged(reader);
            case FENCE ->
                loop.<LedgerReader.Probe>adopt(reader.probe(0, true)).thenApply(probe -> {
                    LedgerEntry newest = probe.newest();
                    if (newest != null) {
                        try (newest;
                                RecordBatch batch =
                                        RecordBatch.parse(newest.payload().retainedSlice())) {
                            lastFence = Math.max(lastFence, batch.header().fence());
                        }
                    }
                    return reader.lastAddConfirmed();
                });
        };
    }

    /**
     * Completes with a LAC that includes every entry that was acknowledged before the ledger's metadata was read. Only
     * the writer knows which of the newest entries those are, so this waits until all of them are confirmed.
     */
    private Promise<Long> awaitAcknowledged(LedgerReader reader) {
        return loop.<LedgerReader.Probe>adopt(reader.probe(0, true)).thenCompose(probe -> {
            long newest;
            try (LedgerEntry entry = probe.newest()) {
                newest = entry == null ? -1 : entry.entryId();
            }
            if (reader.closed() || (probe.complete() && newest <= reader.lastAddConfirmed())) {
                return loop.completed(reader.lastAddConfirmed());
            }
            if (!probe.complete()) {
                return loop.failed(new TimeoutException(
                        "too few bookies of ledger %s have reported their last entries".formatted(reader.ledger())));
            }
            return loop.<LedgerReader.Poll>adopt(reader.poll(newest, CONFIRMATION_WAIT))
                    .thenCompose(poll -> {
                        if (poll.entry() != null) {
                            poll.entry().close();
                        }
                        return poll.closed() || poll.lastAddConfirmed() >= newest
                                ? loop.completed(poll.lastAddConfirmed())
                                : loop.<Long>failed(
                                        new TimeoutException(
                                                "its writer has not confirmed its last appends, and may have crashed; retry when a new writer has recovered the stream"));
                    });
        });
    }

    /** Reads the last confirmed entry of the first open segment, and continues with the next if that may have begun. */
    private Promise<Tail> readLast(
            StreamMetadata metadata, List<SegmentInfo> open, long end, LedgerReader reader, Promise<Long> confirmed) {
        List<SegmentInfo> following = open.subList(1, open.size());
        return confirmed
                .thenCompose(entry -> {
                    // A recovered ledger is closed without an end marker, and may be empty.
                    List<SegmentInfo> remaining = reader.closed() ? following : List.of();
                    if (entry < 0) {
                        return querySegments(metadata, remaining, end);
                    }
                    return loop.<LedgerEntries>adopt(reader.read(entry, entry)).thenCompose(entries -> {
                        try (entries;
                                RecordBatch last = RecordBatch.parse(
                                        entries.entries().get(0).payload().retainedSlice())) {
                            BatchHeader header = last.header();
                            lastTxid = header.lastTxid();
                            lastFence = Math.max(lastFence, header.fence());
                            openBytes.put(
                                    open.get(0).seq(), entries.entries().get(0).length());
                            return querySegments(
                                    metadata, header.control() ? following : remaining, header.endOffset());
                        }
                    });
                })
                .whenComplete((tail, failure) -> reader.close());
    }
}
