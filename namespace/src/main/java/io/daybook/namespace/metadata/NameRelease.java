package io.daybook.namespace.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Backoff;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Retry;
import io.daybook.base.seam.MetaException;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.metadata.NameWithdrawal;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.writer.SegmentLedgers;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops every proxy from serving a stream under its name, before a rename or a deletion frees that name. It marks the
 * stream with a {@link NameWithdrawal}, and fences the open ledgers. The order matters: once the name is free, another
 * stream can get it and acknowledge appends.
 *
 * <p>An instance serves the attempts of one command for one stream. Thread safety: confined to one loop.
 */
public final class NameRelease {
    private static final Logger LOG = LoggerFactory.getLogger(NameRelease.class);
    private static final Duration FENCE_TIMEOUT = Duration.ofSeconds(10);
    private static final Backoff FENCE_BACKOFF = Backoff.fixed(Duration.ofMillis(200));

    private final StreamNodes streams;
    private final @Nullable LedgerClient ledgers;
    private final Loop loop;
    private long fencedEpoch = -1;

    /** @param ledgers null if no stream has a writer */
    NameRelease(StreamNodes streams, @Nullable LedgerClient ledgers, Loop loop) {
        this.streams = streams;
        this.ledgers = ledgers;
        this.loop = loop;
    }

    /**
     * Completes if a compare-and-set on {@code found} may free the name. Otherwise does the missing work, and fails with
     * BAD_VERSION, so that the caller reads the stream again.
     */
    Promise<Void> prepare(Versioned<StreamMetadata> found) {
        StreamMetadata stream = found.value();
        boolean marked = NameWithdrawal.isMarked(stream);
        boolean unused = stream.unended().isEmpty() && !NameWithdrawal.isOwnedByProxy(stream);
        // The ledgers of a held stream are fenced by the restore, which knows their ensembles.
        if (unused || RestoreMutations.isHeld(stream) || (marked && fencedEpoch == stream.epoch())) {
            return loop.completed(null);
        }
        return (marked ? loop.completed(found) : streams.replace(NameWithdrawal.marked(stream), found.version(), loop))
                .thenCompose(written -> fence(stream))
                .thenRun(() -> {
                    fencedEpoch = stream.epoch();
                    throw new MetaException(MetaException.Kind.BAD_VERSION, "the stream is in use again");
                });
    }

    /** A stream whose bookies are lost can still be renamed or deleted, unless a proxy may be appending to it. */
    private Promise<Void> fence(StreamMetadata stream) {
        if (ledgers == null) {
            return loop.completed(null);
        }
        return Async.withTimeout(loop, FENCE_TIMEOUT, "fencing", fenceAll(stream, ledgers, FENCE_TIMEOUT, loop))
                .recoverWith(
                        Exception.class,
                        failure -> streams.readLinearizable(stream.id(), loop).thenAccept(latest -> {
                            if (latest != null
                                    && latest.value().epoch() == stream.epoch()
                                    && NameWithdrawal.isOwnedByProxy(latest.value())) {
                                throw new StreamException.Unavailable(
                                        Outcome.NOT_APPLIED,
                                        "stream %s keeps its name, because the proxy that owns it could not be fenced: %s; retry, or use 'daybook stream force-close NAME --segment SEQ --accept-loss' if its bookies are lost"
                                                .formatted(stream.name(), failure.getMessage()),
                                        failure);
                            }
                            LOG.warn(
                                    "stream={} loses its name although its open segment could not be fenced: {}",
                                    stream.name(),
                                    failure.getMessage());
                        }));
    }

    /** Fences the ledgers of the segments that have not ended. Retries for {@code timeout}. */
    public static Promise<Void> fenceAll(StreamMetadata stream, LedgerClient ledgers, Duration timeout, Loop loop) {
        Deadline deadline = Deadline.after(loop.clock(), timeout);
        OpenOptions options = OpenOptions.DEFAULT.withLoop(loop);
        return Async.forEach(
                loop,
                stream.unended(),
                1,
                segment -> Retry.until(
                        loop,
                        deadline,
                        FENCE_BACKOFF,
                        failure -> true,
                        () -> loop.<LedgerReader>adopt(SegmentLedgers.takeOver(ledgers, stream.id(), segment, options))
                                .thenAccept(LedgerReader::close)
                                .recover(LedgerException.NoSuchLedger.class, alreadyDeleted -> null)));
    }
}
