package io.daybook.stream.writer;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.daybook.base.config.Durations;
import io.daybook.base.error.ShellQuoting;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Backoff;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Retry;
import io.daybook.base.seam.ObjectStoreException;
import io.daybook.base.time.CheckedClock;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.SegmentEnding;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataStore;
import io.daybook.stream.metadata.proto.TailRecord;
import io.daybook.stream.metadata.proto.WriterState;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.ControlRecord;
import io.daybook.stream.record.RecordBatch;
import io.daybook.stream.record.TailState;
import io.daybook.stream.record.proto.SnapshotBody;
import io.daybook.stream.source.SegmentSource;
import io.daybook.stream.source.SegmentSources;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines from a segment's ledger where the segment ends and which state the next writer continues from. It also
 * verifies that the ledger's content matches the stream's metadata.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
public final class SegmentRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentRecovery.class);
    private static final Duration LOST_PRODUCERS_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration STEP_BACK_TIMEOUT = Duration.ofSeconds(10);
    private static final int STEP_BACK_ENTRIES_MAX = 8;
    /** Every reader loads the metadata, and the stream's node is limited to 512 KiB. */
    private static final int KEPT_PRODUCERS_BYTES_MAX = 64 << 10;

    private static final Backoff BACKOFF = Backoff.exponential(Duration.ofMillis(100), Duration.ofSeconds(2));

    private final LedgerClient ledgers;
    private final OpenOptions options;
    private final SegmentSources sources;
    private final Loop loop;
    private final CheckedClock clock;
    private final StreamMetadata metadata;
    private final Deadline lostProducersDeadline;

    /** @param store gives access to the archive copies of closed segments; null to read only ledgers */
    public SegmentRecovery(
            @Nullable StreamMetadataStore store,
            LedgerClient ledgers,
            OpenOptions options,
            Loop loop,
            CheckedClock clock,
            StreamMetadata metadata) {
        this.clock = clock;
        this.lostProducersDeadline = Deadline.after(clock, LOST_PRODUCERS_TIMEOUT);
        this.ledgers = ledgers;
        this.options = options;
        this.sources = new SegmentSources(store, metadata.id(), loop);
        this.loop = loop;
        this.metadata = metadata;
    }

    /**
     * The result of recovering a segment.
     *
     * @param ending the offsets, size and last entry of the segment
     * @param last the state after the segment's last batch, or null if its ledger is empty
     * @param sealedOffset the offset at which the segment seals the stream, or −1
     */
    private record RecoveredSegment(
            SegmentEnding ending, @Nullable Tail last, long sealedOffset) {}

    /** The state that the next batch continues from. */
    public record Tail(TailState state, ProducerTable producers) {}

    /**
     * The result of recovering the segments that have not ended.
     *
     * @param last the state after the last batch, or null if all their ledgers are empty
     * @param sealedOffset the offset at which they seal the stream, or −1
     */
    record Ends(List<SegmentEnding> endings, @Nullable Tail last, long sealedOffset) {
        private Ends followedBy(RecoveredSegment next) {
            List<SegmentEnding> all = new ArrayList<>(endings);
            all.add(next.ending());
            return next.last() == null
                    ? new Ends(all, last, sealedOffset)
                    : new Ends(all, next.last(), next.sealedOffset());
        }
    }

    /** Fences and closes the ledgers of the open segment and the prepared one, in this order. */
    Promise<Ends> recoverUnended() {
        Promise<Ends> ends = loop.completed(new Ends(List.of(), null, -1));
        for (SegmentInfo segment : metadata.unended()) {
            ends = ends.thenCompose(before -> recover(
                            segment,
                            before.last() == null
                                    ? metadata.endOfEnded()
                                    : before.last().state().nextOffset())
                    .thenApply(before::followedBy));
        }
        return ends;
    }

    /** Fences and closes the ledger of {@code segment}, which must start at offset {@code start}. */
    private Promise<RecoveredSegment> recover(SegmentInfo segment, long start) {
        return loop.<LedgerReader>adopt(SegmentLedgers.takeOver(ledgers, metadata.id(), segment, options))
                .thenCompose(reader -> findEnd(segment, start, reader).whenComplete((end, failure) -> reader.close()))
                .recoverWith(LedgerException.class, failure -> loop.failed(translateFailure(segment, failure)));
    }

    private Promise<RecoveredSegment> findEnd(SegmentInfo segment, long start, LedgerReader reader) {
        long last = reader.lastAddConfirmed();
        if (last < 0) {
            return loop.completed(new RecoveredSegment(
                    new SegmentEnding(segment.seq(), start, start, -1, 0, 0, 0, 0, true), null, -1));
        }
        long length = reader.metadata().length();
        return readFirstAndLast(reader, last).thenCompose(firstAndLast -> {
            try (firstAndLast) {
                return examine(segment, start, last, length, firstAndLast, reader);
            }
        });
    }

    /** Finds the state after the last closed or lost segment, or the initial state if there is none. */
    public Promise<Tail> tailOfEnded() {
        SegmentInfo last = metadata.lastEnded();
        if (last != null && last.state() == SegmentInfo.State.LOST) {
            // The segment with the producer snapshot may have been on the lost bookies too. Retry only for a limited
            // time, so that an unreadable snapshot does not block the stream.
            return Retry.until(
                            loop,
                            lostProducersDeadline,
                            BACKOFF,
                            failure -> !(failure instanceof StreamException),
                            () -> tailAfter(last))
                    .recover(Exception.class, failure -> {
                        if (failure instanceof ObjectStoreException
                                || failure.getCause() instanceof ObjectStoreException) {
                            // The producers are in the archive, and are not lost.
                            throw new CompletionException(failure);
                        }
                        LOG.warn(
                                "stream {} forgets its producers, because segment {} is lost; a retried append may be stored twice",
                                metadata.name(),
                                last.seq());
                        LOG.debug("cannot read the producers of stream {}", metadata.name(), failure);
                        return recordedTail(new ProducerTable(clock));
                    });
        }
        return last == null ? loop.completed(recordedTail(new ProducerTable(clock))) : tailAfter(last);
    }

    /**
     * Finds the state after a closed or lost segment. After a lost segment, the producers are taken from the newest
     * closed segment before it, or else from the start of the oldest lost segment.
     */
    public Promise<Tail> tailAfter(SegmentInfo segment) {
        if (segment.state() == SegmentInfo.State.CLOSED) {
            WriterState kept = ArchiveState.writerState(metadata, segment);
            if (kept != null && kept.hasTail()) {
                return Async.on(loop, () -> loop.completed(decode(kept, segment)));
            }
            return segment.lastEntry() < 0
                    ? loop.completed(recordedTail(new ProducerTable(clock)))
                    : tailOfClosed(segment);
        }
        int index = metadata.segments().indexOf(segment);
        while (index > 0 && metadata.segments().get(index).state() == SegmentInfo.State.LOST) {
            index--;
        }
        SegmentInfo source = metadata.segments().get(index);
        return (source.state() == SegmentInfo.State.LOST ? tailAt(source, 0) : tailAfter(source))
                // The metadata lacks the fencing token if it was restored from the archive of an earlier release.
                .thenApply(result -> new Tail(
                        withFence(
                                metadata.tail().at(metadata.endOfEnded()),
                                result.state().fence()),
                        result.producers()));
    }

    /** Reads the state after a closed segment, in the form in which the metadata stores it. */
    public Promise<WriterState> writerStateAfter(SegmentInfo segment) {
        return tailAfter(segment).thenApply(tail -> {
            WriterState.Builder kept =
                    WriterState.newBuilder().setLedgerId(segment.ledger().value());
            ByteString producers = SnapshotBody.newBuilder()
                    .addAllProducers(tail.producers().snapshot(List.of()))
                    .build()
                    .toByteString();
            if (producers.size() <= KEPT_PRODUCERS_BYTES_MAX) {
                kept.setProducers(producers)
                        .getTailBuilder()
                        .setNextOffset(tail.state().nextOffset())
                        .setTimestamp(tail.state().timestamp())
                        .setTxid(tail.state().txid())
                        .setFence(tail.state().fence())
                        .setMaxEventTime(tail.state().maxEventTime());
            }
            return kept.build();
        });
    }

    private Tail decode(WriterState kept, SegmentInfo segment) {
        ProducerTable producers = new ProducerTable(clock);
        try {
            producers.load(SnapshotBody.parseFrom(kept.getProducers()).getProducersList());
        } catch (InvalidProtocolBufferException malformed) {
            throw new StreamException.Corrupt(
                    "cannot decode the producers in the metadata of stream " + metadata.name(), malformed);
        }
        TailRecord tail = kept.getTail();
        return new Tail(
                new TailState(
                        segment.endOffset(),
                        tail.getTimestamp(),
                        tail.getTxid(),
                        Math.max(tail.getFence(), metadata.tail().fence()),
                        tail.getMaxEventTime()),
                producers);
    }

    private static TailState withFence(TailState state, long fence) {
        return new TailState(
                state.nextOffset(),
                state.timestamp(),
                state.txid(),
                Math.max(state.fence(), fence),
                state.maxEventTime());
    }

    private Tail recordedTail(ProducerTable producers) {
        return new Tail(metadata.tail().at(metadata.endOfEnded()), producers);
    }

    /**
     * Reads the state at the last entry of a closed segment. If the end marker or the last snapshot is unreadable, it
     * tries earlier entries, but accepts only one that ends at the segment's end offset. No records follow such an
     * entry, so no producer state is missed.
     */
    private Promise<Tail> tailOfClosed(SegmentInfo segment) {
        return tailAt(segment, segment.lastEntry()).recoverWith(Exception.class, failure -> {
            if (!unreadable(failure)) {
                return loop.failed(failure);
            }
            return stepBack(segment, segment.lastEntry() - 1, Deadline.after(clock, STEP_BACK_TIMEOUT), failure);
        });
    }

    /** Tries {@code entry} and a few entries before it. Fails with {@code original} if none has the final state. */
    private Promise<Tail> stepBack(SegmentInfo segment, long entry, Deadline deadline, Exception original) {
        if (entry < 0 || segment.lastEntry() - entry > STEP_BACK_ENTRIES_MAX || deadline.expired(clock)) {
            return loop.failed(original);
        }
        return tailAt(segment, entry).recoverWith(Exception.class, failure -> {
            LOG.debug("entry {} of {} does not yield the final state", entry, segment, failure);
            return unreadable(failure) ? stepBack(segment, entry - 1, deadline, original) : loop.failed(original);
        });
    }

    private static boolean unreadable(Throwable failure) {
        return failure instanceof StreamException.DataLost || failure instanceof LedgerException.ReadFailed;
    }

    private Promise<Tail> tailAt(SegmentInfo segment, long entry) {
        return sources.open(segment, ledgers)
                .thenCompose(reader -> loop.adopt(reader.readUnconfirmed(entry, entry))
                        .thenCompose(entries -> tailAt(segment, entry, entries, reader))
                        .whenComplete((tail, failure) -> reader.close()))
                .recoverWith(LedgerException.class, failure -> loop.failed(translateFailure(segment, failure)));
    }

    private Promise<Tail> tailAt(SegmentInfo segment, long entry, LedgerEntries entries, SegmentSource reader) {
        try (entries;
                RecordBatch batch = batch(entries, 0)) {
            BatchHeader header = batch.header();
            long expected = segment.state() == SegmentInfo.State.LOST ? segment.startOffset() : segment.endOffset();
            require(
                    segment,
                    header.streamId() == metadata.id().value() && header.endOffset() == expected,
                    "its entry %d ends at %d".formatted(entry, header.endOffset()));
            TailState state = TailState.after(header);
            // A later segment without records may have raised the fencing token. Such a segment is no longer listed, so
            // also take the token from the metadata.
            TailState fenced = new TailState(
                    state.nextOffset(),
                    Math.max(state.timestamp(), segment.maxTimestamp()),
                    state.txid(),
                    Math.max(state.fence(), metadata.tail().fence()),
                    state.maxEventTime());
            return ProducerReplay.read(reader, loop, clock, header, entry)
                    .thenApply(producers -> new Tail(fenced, producers));
        }
    }

    private Promise<LedgerEntries> readFirstAndLast(LedgerReader reader, long last) {
        Promise<LedgerEntries> first = loop.adopt(reader.read(0, 0));
        if (last == 0) {
            return first;
        }
        Promise<LedgerEntries> second = loop.adopt(reader.read(last, last));
        return first.thenCombine(
                        second,
                        (head, tail) -> new LedgerEntries(
                                List.of(head.entries().get(0), tail.entries().get(0))))
                .whenComplete((both, failure) -> {
                    if (failure != null) {
                        first.thenAccept(LedgerEntries::close);
                        second.thenAccept(LedgerEntries::close);
                    }
                });
    }

    private CompletableFuture<RecoveredSegment> examine(
            SegmentInfo segment,
            long start,
            long lastEntry,
            long length,
            LedgerEntries firstAndLast,
            LedgerReader reader) {
        long startTimestamp;
        long startBytes = firstAndLast.entries().get(0).length();
        try (RecordBatch first = batch(firstAndLast, 0)) {
            ControlRecord opening = first.control();
            require(
                    segment,
                    opening instanceof ControlRecord.SegmentStart s
                            && s.streamId() == metadata.id().value()
                            && s.seq() == segment.seq()
                            && s.from().nextOffset() == start,
                    "its first entry is not the start of this segment at offset " + start);
            startTimestamp = first.header().timestamp();
        }
        try (RecordBatch last = batch(firstAndLast, firstAndLast.size() - 1)) {
            BatchHeader header = last.header();
            require(
                    segment,
                    header.streamId() == metadata.id().value()
                            && header.seq() == segment.seq()
                            && header.endOffset() >= start,
                    "its last entry belongs to another stream or segment: " + last);
            long sealedOffset = -1;
            if (header.control()) {
                ControlRecord control = last.control();
                if (control instanceof ControlRecord.Unknown unknown) {
                    throw new StreamException.Unsupported(
                            "%s of stream %s ends with a control batch of type %d; recover it with a newer version"
                                    .formatted(segment, metadata.name(), unknown.type()),
                            null);
                }
                sealedOffset = control instanceof ControlRecord.Seal seal ? seal.sealedOffset() : -1;
            }
            TailState state = TailState.after(header);
            SegmentEnding ending = new SegmentEnding(
                    segment.seq(),
                    start,
                    state.nextOffset(),
                    lastEntry,
                    length,
                    startTimestamp,
                    state.timestamp(),
                    state.txid(),
                    true,
                    0,
                    startBytes,
                    state.maxEventTime());
            long sealed = sealedOffset;
            return ProducerReplay.read(SegmentSource.of(reader), loop, clock, header, lastEntry)
                    .thenApply(producers -> new RecoveredSegment(ending, new Tail(state, producers), sealed));
        }
    }

    private static RecordBatch batch(LedgerEntries entries, int index) {
        return RecordBatch.parse(entries.entries().get(index).payload().retainedSlice());
    }

    private void require(SegmentInfo segment, boolean ok, String problem) {
        if (!ok) {
            throw new StreamException.Corrupt(
                    "%s of stream %s is damaged: %s%s".formatted(segment, metadata.name(), problem, advice(segment)),
                    null);
        }
    }

    /** Returns the failure of a writer that has retried {@code segment} for {@code timeout}. */
    StreamException timedOut(@Nullable SegmentInfo segment, Duration timeout, Throwable failure) {
        return new StreamException.Unavailable(
                StreamException.Outcome.NOT_APPLIED,
                "stream %s could not be recovered within %s: %s%s"
                        .formatted(
                                metadata.name(),
                                Durations.format(timeout),
                                failure.getMessage(),
                                advice(segment, failure)),
                failure);
    }

    /** Returns advice for an operator about a persistent {@code failure} in {@code segment}, or an empty string. */
    String advice(@Nullable SegmentInfo segment, @Nullable Throwable failure) {
        boolean bookiesMissing = (failure instanceof LedgerException.ReadFailed
                        && !(failure.getCause() instanceof LedgerException.Unauthorized))
                || failure instanceof LedgerException.RecoveryUndecided;
        return segment != null && bookiesMissing ? "; start the bookies that are down" + advice(segment) : "";
    }

    /**
     * Returns the advice to force-close a segment. For a prepared segment, the advice names the open segment before it,
     * because force-closing the open segment removes both.
     */
    private String advice(SegmentInfo segment) {
        SegmentInfo culprit =
                segment.state() == SegmentInfo.State.NEXT ? metadata.unended().get(0) : segment;
        return culprit.state() == SegmentInfo.State.NEXT
                ? ""
                : "; if the data is gone, as after a disk loss or a metadata restore, save the records that can still be read, then give the segment up: 'daybook stream force-close %s --segment %d --accept-loss'"
                        .formatted(ShellQuoting.quote(metadata.name()), culprit.seq());
    }

    private Throwable translateFailure(SegmentInfo segment, LedgerException failure) {
        if (failure instanceof LedgerException.NoSuchLedger || failure instanceof LedgerException.DataLost) {
            return new StreamException.DataLost("%s of stream %s cannot be recovered: %s%s"
                    .formatted(segment, metadata.name(), failure.getMessage(), advice(segment)));
        }
        return failure;
    }
}
