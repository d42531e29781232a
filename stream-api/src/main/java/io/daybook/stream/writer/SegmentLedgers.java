package io.daybook.stream.writer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.base.error.Check;
import io.daybook.base.exec.Backoff;
import io.daybook.base.exec.Bugs;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Retry;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Password;
import io.daybook.ledger.StreamEpochs;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.record.TailState;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the ledgers of one stream's segments. It creates them with custom metadata that identifies the stream, adds
 * them to the stream's metadata, closes and recovers them, and deletes those that turn out to be unused.
 *
 * <p>Thread safety: an instance is confined to the stream's loop.
 */
public final class SegmentLedgers {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentLedgers.class);
    // The keys of a ledger's custom metadata.
    private static final String STREAM = StreamEpochs.STREAM_KEY;
    private static final String EPOCH = StreamEpochs.EPOCH_KEY;
    private static final Backoff OPEN_BACKOFF = Backoff.exponential(Duration.ofMillis(50), Duration.ofSeconds(2));
    private static final long CLOSE_RETRY_NANOS = 200_000_000;

    /** How long the bookies of a new cluster get to start, before the cluster counts as too small for a stream. */
    private static final Duration CLUSTER_START_TIME = Duration.ofSeconds(3);

    private final WriterEnvironment env;
    private final Loop loop;
    private final OwnerMetadataUpdates updates;
    private final OpenOptions options;
    private boolean stopped;

    SegmentLedgers(WriterEnvironment env, OwnerMetadataUpdates updates) {
        this.env = env;
        this.loop = env.loop();
        this.updates = updates;
        this.options = OpenOptions.DEFAULT.withLoop(loop);
    }

    /**
     * A new segment that the writer can continue in.
     *
     * @param config the stream's configuration when the ledger was created
     */
    record Successor(long seq, LedgerWriter ledger, StreamConfig config) {}

    /**
     * Creates a ledger and adds it to the stream's metadata as the open segment, replacing {@code old} if that is not
     * null. Retries until it succeeds, the repair timeout expires or the writer stops. The first segment fails within
     * seconds if the cluster is too small for the replication.
     */
    Promise<Successor> open(@Nullable SegmentWriter old, TailState from) {
        Deadline checkReplication = env.deadline(CLUSTER_START_TIME);
        AtomicBoolean warned = new AtomicBoolean();
        return Retry.until(
                loop,
                env.deadline(env.settings().repairGiveUp()),
                OPEN_BACKOFF,
                failure -> !stopped
                        && Bugs.find(failure) == null
                        && !(failure instanceof StreamException.Unavailable tooFew && tooFew.isFinal()),
                () -> create().recoverWith(LedgerException.class, failure -> {
                            if (!stopped && !warned.getAndSet(true)) {
                                LOG.warn(
                                        "stream={} cannot open a segment; appends wait while it retries: {}",
                                        env.name(),
                                        failure.getMessage());
                            }
                            return old == null
                                            && failure instanceof LedgerException.NotEnoughBookies
                                            && checkReplication.expired(loop.clock())
                                    ? ReplicationCheck.require(
                                                    env.ledgers(),
                                                    env.name(),
                                                    env.config().replication(),
                                                    loop)
                                            .thenCompose(possible -> loop.failed(failure))
                                    : loop.failed(failure);
                        })
                        .thenCompose(created -> list(
                                created,
                                ledger -> old == null
                                        ? env.mutations()
                                                .openSegment(created.seq(), ledger, from.nextOffset(), env.nowMillis())
                                        : env.mutations()
                                                .replaceSegment(
                                                        old.ending(), created.seq(), ledger, from, env.nowMillis()))));
    }

    /** Creates a ledger and adds it to the stream's metadata as the next segment, ahead of a roll. Does not retry. */
    Promise<Successor> prepare() {
        return create().thenCompose(created -> {
            // Make the bookies load the ledger's metadata now. Otherwise the first records would have to wait for that
            // lookup, possibly during a ZooKeeper outage.
            created.ledger().advanceLastAddConfirmed();
            return list(created, ledger -> env.mutations().addNext(created.seq(), ledger, env.nowMillis()));
        });
    }

    /** Adds a new ledger to the stream's metadata, and discards it if that fails. */
    private Promise<Successor> list(Successor created, Function<LedgerId, Mutation> change) {
        return updates.submit(() -> change.apply(created.ledger().ledger()))
                .thenApply(listed -> created)
                .whenComplete((listed, failure) -> {
                    if (failure != null) {
                        discard(created.ledger());
                    }
                });
    }

    private Promise<Successor> create() {
        return create(
                        env.ledgers(),
                        env.namespace(),
                        updates.metadata(),
                        env.config(),
                        env.mutations().epoch(),
                        loop)
                .thenApply(created -> {
                    if (stopped) {
                        discard(created.ledger());
                        throw writerEnded();
                    }
                    return created;
                });
    }

    /**
     * Creates a ledger for the next segment, without adding it to the stream's metadata. The ledger's custom metadata
     * allows a stream to be reconstructed from its ledgers. Does not retry.
     */
    static Promise<Successor> create(
            LedgerClient ledgers, String namespace, StreamMetadata stream, StreamConfig config, long epoch, Loop loop) {
        LedgerOptions options = options(namespace, stream.id(), config, stream.nextSeq(), epoch);
        return loop.<LedgerWriter>adopt(ledgers.createWithAckQuorum(options.withLoop(loop)))
                .thenApply(ledger -> new Successor(stream.nextSeq(), ledger, config));
    }

    /** Returns the options of a segment's ledger, with the custom metadata that names the segment. */
    public static LedgerOptions options(String namespace, StreamId stream, StreamConfig config, long seq, long epoch) {
        return LedgerOptions.DEFAULT
                .withReplication(config.replication())
                .withDigestType(config.digestType())
                .withPassword(Password.EMPTY)
                .withCustom(Map.of(
                        STREAM,
                        toBytes(stream.value()),
                        "daybook.seq",
                        toBytes(seq),
                        EPOCH,
                        toBytes(epoch),
                        LedgerMetadata.NAMESPACE,
                        namespace.getBytes(UTF_8)));
    }

    /**
     * Closes the ledger of a segment whose last entry was acknowledged. If the writer's own close fails, for example
     * because another process fenced the ledger, the ledger is recovered instead, which closes it at the same last
     * entry. Fails with NoSuchLedger if the ledger was deleted, and with HandleClosed after {@link #stop}.
     */
    Promise<Void> close(SegmentWriter segment) {
        Promise<Void> closed = loop.promise();
        if (segment.recovered()) {
            closed.complete(null);
            return closed;
        }
        Futures.whenDone(segment.ledger().close(), loop, (metadata, failure) -> {
            if (metadata != null) {
                checkEnd(segment, metadata.lastEntry());
                closed.complete(null);
            } else {
                closeByRecovery(segment, closed);
            }
        });
        return closed;
    }

    private void closeByRecovery(SegmentWriter segment, Promise<Void> closed) {
        if (stopped) {
            closed.completeExceptionally(writerEnded());
            return;
        }
        Futures.whenDone(recover(segment), loop, (last, failure) -> {
            if (failure instanceof LedgerException.NoSuchLedger) {
                closed.completeExceptionally(failure);
                return;
            }
            if (last == null) {
                loop.schedule(CLOSE_RETRY_NANOS, () -> closeByRecovery(segment, closed));
                return;
            }
            if (last < segment.lastEntry()) {
                closed.completeExceptionally(shortened(segment, last));
                return;
            }
            checkEnd(segment, last);
            segment.resolve(last);
            closed.complete(null);
        });
    }

    /**
     * Checks whether another process has recovered or deleted a ledger. An idle writer would otherwise notice that only
     * at its next append.
     *
     * @return a promise with the failure that an append would get, or with null if the ledger is unchanged
     */
    Promise<@Nullable LedgerException> checkFencedOrDeleted(LedgerWriter writer) {
        Fragment before = writer.metadata().lastFragment();
        return loop.adopt(env.ledgers().metadata(writer.ledger()))
                .<@Nullable LedgerException>thenApply(stored -> {
                    if (stored.state() != LedgerState.OPEN) {
                        return fenced(writer, "was fenced by another process");
                    }
                    // After a restore from a backup, the metadata may name bookies that the writer has replaced.
                    Fragment last = stored.lastFragment();
                    return last.equals(before) || last.equals(writer.metadata().lastFragment())
                            ? null
                            : fenced(writer, "has an ensemble in its metadata that differs from the writer's");
                })
                .recover(LedgerException.NoSuchLedger.class, deleted -> deleted);
    }

    private static LedgerException fenced(LedgerWriter writer, String reason) {
        return new LedgerException.Fenced(
                LedgerException.Outcome.NOT_APPLIED, "ledger %s %s".formatted(writer.ledger(), reason));
    }

    /** Whether an operation on a ledger of this writer failed because another process fenced or deleted the ledger. */
    static boolean isFencedOrDeleted(@Nullable Throwable failure) {
        return failure instanceof LedgerException.Fenced
                || failure instanceof LedgerException.SealedByOther
                || failure instanceof LedgerException.NoSuchLedger;
    }

    /** Returns the failure for a recovery that missed acknowledged entries, as it can with restored, old ensembles. */
    static StreamException.DataLost shortened(SegmentWriter segment, long lastEntry) {
        return new StreamException.DataLost(
                "ledger %s was recovered up to entry %d although entry %d was acknowledged, as after a metadata restore"
                        .formatted(segment.ledger().ledger(), lastEntry, segment.lastEntry()));
    }

    private static void checkEnd(SegmentWriter segment, long lastEntry) {
        Check.state(
                lastEntry == segment.ending().lastEntry(),
                "ledger %s was closed at entry %s, but entry %s ended the segment",
                segment.ledger().ledger(),
                lastEntry,
                segment.ending().lastEntry());
    }

    private LedgerException writerEnded() {
        return new LedgerException.HandleClosed(
                LedgerException.Outcome.UNKNOWN, "the writer of stream %s has stopped".formatted(env.name()));
    }

    /** Fences and closes this writer's own ledger after a failure, and completes with the id of its last entry. */
    CompletableFuture<Long> recover(SegmentWriter segment) {
        return env.ledgers().openAndRecover(segment.ledger().ledger(), options).thenApply(reader -> {
            long last = reader.lastAddConfirmed();
            reader.close();
            return last;
        });
    }

    /**
     * Deletes an unused ledger, unless the stream's metadata lists it. The metadata is read again after all earlier
     * updates, because an update that would list the ledger may still be in flight, or may have succeeded although its
     * response was lost.
     */
    private void discard(LedgerWriter ledger) {
        ledger.abandon();
        LedgerId id = ledger.ledger();
        Futures.whenDone(updates.read(), loop, (streamMetadata, failure) -> {
            if (streamMetadata != null && !streamMetadata.references(id)) {
                deleteUnused(env.ledgers(), id, loop);
            } else if (failure != null) {
                LOG.warn("an unused ledger was not deleted: {} ledger={}", failure.getMessage(), id);
            }
        });
    }

    /** Deletes a ledger that was never listed, in the background. After a failure, the janitor deletes it. */
    static void deleteUnused(LedgerClient ledgers, LedgerId id, Loop loop) {
        loop.adopt(ledgers.delete(id, OpenOptions.DEFAULT.withLoop(loop)))
                .onComplete(
                        deleted -> {},
                        failure ->
                                LOG.warn("an unused ledger was not deleted: {} ledger={}", failure.getMessage(), id));
    }

    /** Stops all retries, because the writer has stopped. */
    void stop() {
        stopped = true;
    }

    /**
     * Fences and closes the ledger of a segment, after checking that the ledger belongs to the stream.
     *
     * @return the result of {@link LedgerClient#openAndRecover}; fails with NoSuchLedger, without changing anything, if
     *     the ledger belongs to another stream
     */
    public static CompletableFuture<LedgerReader> takeOver(
            LedgerClient ledgers, StreamId stream, SegmentInfo segment, OpenOptions options) {
        return ledgers.checkAndRecover(segment.ledger(), found -> checkOwner(stream, segment.ledger(), found), options);
    }

    /**
     * Deletes a ledger that no segment of {@code stream} uses any more. Succeeds without deleting anything if the
     * ledger does not exist or belongs to another stream.
     */
    public static CompletableFuture<Void> delete(
            LedgerClient ledgers, StreamId stream, LedgerId ledger, OpenOptions options) {
        return delete(ledgers, stream, ledger, options, () -> true);
    }

    /**
     * Deletes an unused ledger of {@code stream}, but fails with Unavailable once {@code sameSession} is false. In a
     * later session of the metadata store, the stream may have been restored from a backup and use the ledger again.
     */
    public static CompletableFuture<Void> delete(
            LedgerClient ledgers, StreamId stream, LedgerId ledger, OpenOptions options, BooleanSupplier sameSession) {
        return ledgers.metadata(ledger)
                .thenAccept(found -> checkOwner(stream, ledger, found))
                .thenCompose(checked -> sameSession.getAsBoolean()
                        ? ledgers.deleteUnrecoverable(ledger, options)
                        : CompletableFuture.failedFuture(StreamException.Unavailable.notApplied(
                                "ledger %s was not deleted: the session with the metadata store has expired; try again"
                                        .formatted(ledger))))
                .exceptionallyCompose(Futures.on(
                        LedgerException.NoSuchLedger.class, gone -> CompletableFuture.completedFuture(null)));
    }

    /** Returns the path of the namespace of a segment's ledger, or null if the ledger does not record one. */
    public static @Nullable String namespace(LedgerMetadata metadata) {
        byte[] namespace = metadata.custom().get(LedgerMetadata.NAMESPACE);
        return namespace != null && metadata.custom().containsKey(STREAM) ? new String(namespace, UTF_8) : null;
    }

    /** The stream for which a ledger was created, and the ownership epoch of the writer that created it. */
    public record Creator(StreamId stream, long epoch) {}

    /**
     * Returns the creator of a ledger. Returns null if the ledger was not created for a stream of {@code namespace}, or
     * was created by a version that does not record the namespace.
     */
    public static @Nullable Creator creator(LedgerMetadata metadata, String namespace) {
        Map<String, byte[]> custom = metadata.custom();
        byte[] stream = custom.get(STREAM);
        byte[] epoch = custom.get(EPOCH);
        boolean sameNamespace = Arrays.equals(custom.get(LedgerMetadata.NAMESPACE), namespace.getBytes(UTF_8));
        return sameNamespace && stream != null && epoch != null
                ? new Creator(
                        new StreamId(ByteBuffer.wrap(stream).getLong()),
                        ByteBuffer.wrap(epoch).getLong())
                : null;
    }

    /**
     * Throws NoSuchLedger unless the ledger's custom metadata names {@code stream}. Stream metadata can outlive a
     * cluster that is initialized again at the same ZooKeeper path. Ledger ids then restart at 0, so the id in a
     * segment may refer to a ledger that another stream is using.
     */
    private static void checkOwner(StreamId stream, LedgerId ledger, LedgerMetadata metadata) {
        if (!Arrays.equals(metadata.custom().get(STREAM), toBytes(stream.value()))) {
            throw new LedgerException.NoSuchLedger(
                    "ledger %s is gone: the ledger that now has this id belongs to another stream or application"
                            .formatted(ledger));
        }
    }

    private static byte[] toBytes(long value) {
        return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
    }
}
