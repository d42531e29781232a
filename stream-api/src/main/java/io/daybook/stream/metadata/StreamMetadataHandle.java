package io.daybook.stream.metadata;

import io.daybook.base.exec.Backoff;
import io.daybook.base.exec.IsolatedLoop;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Retry;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads and changes the metadata of one stream, with retries. A version conflict is retried immediately; an unavailable
 * store or a lost response is retried with backoff.
 *
 * <p>After a lost response, the metadata is read back, and {@link Mutation#done} decides whether the write was applied.
 *
 * <p>A change starts from the cached metadata, so it costs one write and no read unless another process has changed the
 * stream. Compare-and-set makes a stale cache harmless. A change is rejected, or found to be already applied, only on
 * the basis of a fresh read.
 *
 * <p>Thread safety: confined to one loop.
 */
public final class StreamMetadataHandle {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Backoff BACKOFF = Backoff.exponential(Duration.ofMillis(20), Duration.ofSeconds(1));

    private final StreamMetadataStore store;
    private final StreamId stream;
    private final ConditionalWrite conditionalWrite;
    private final Loop loop;
    // The metadata that this object has last read or written.
    private @Nullable Versioned<StreamMetadata> cachedMetadata;
    private long cachedSession;

    /** Replaces the metadata if it has the expected version, as {@link StreamMetadataStore#replace} does. */
    public interface ConditionalWrite {
        Promise<Versioned<StreamMetadata>> replace(StreamMetadata next, int expectedVersion);
    }

    public StreamMetadataHandle(StreamMetadataStore store, StreamId stream, Loop loop) {
        this(store, stream, (next, version) -> store.replace(next, version, loop), loop);
    }

    /** Creates a handle that writes through {@code conditionalWrite}, which may add operations to the transaction. */
    public StreamMetadataHandle(
            StreamMetadataStore store, StreamId stream, ConditionalWrite conditionalWrite, Loop loop) {
        this.conditionalWrite = conditionalWrite;
        this.store = store;
        this.stream = stream;
        this.loop = loop;
    }

    /** Reads as {@link #read(Deadline)} does, with a timeout of 30 s. */
    public Promise<StreamMetadata> read() {
        return read(Deadline.after(loop.clock(), TIMEOUT));
    }

    /**
     * Reads the metadata with a linearizable read. Fails with Deleted if the stream does not exist, and with
     * Unavailable after {@code deadline}.
     */
    public Promise<StreamMetadata> read(Deadline deadline) {
        return retry(
                "a read",
                Outcome.NOT_APPLIED,
                deadline,
                () -> true,
                () -> readCurrent().thenApply(Versioned::value));
    }

    /**
     * Reads the metadata without a quorum, so the result may be stale, and is null if the stream is unknown. A later
     * {@link #change} starts from it. Fails with Unavailable after {@code deadline}.
     */
    public Promise<@Nullable StreamMetadata> readStale(Deadline deadline) {
        return this.<@Nullable StreamMetadata>retry("a read", Outcome.NOT_APPLIED, deadline, () -> true, () -> {
            long session = store.sessionId();
            return store.read(stream, loop)
                    .<@Nullable StreamMetadata>thenApply(found ->
                            found == null ? null : cacheIfNewer(found, session).value());
        });
    }

    /** Applies a mutation as {@link #change(Mutation, Deadline, BooleanSupplier)} does, with a timeout of 30 s. */
    public Promise<StreamMetadata> change(Mutation mutation) {
        return change(mutation, Deadline.after(loop.clock(), TIMEOUT), () -> true);
    }

    /**
     * Applies a mutation, and completes with metadata that shows its effect. Fails with the mutation's refusal, Deleted
     * or LimitExceeded. Fails with Unavailable and an unknown outcome once {@code deadline} has passed or
     * {@code keepRetrying} returns false.
     */
    public Promise<StreamMetadata> change(Mutation mutation, Deadline deadline, BooleanSupplier keepRetrying) {
        return retry(mutation.name(), Outcome.UNKNOWN, deadline, keepRetrying, new Change(mutation)::attempt);
    }

    /** Calls {@code changed} soon after the metadata has changed. Spurious calls are possible. */
    public MetaStore.Watch watch(Runnable changed) {
        return store.watch(stream, changed, loop);
    }

    /** See {@link StreamMetadataStore#eventEpoch}. */
    public long eventEpoch() {
        return store.eventEpoch(stream);
    }

    /** See {@link StreamMetadataStore#awaitEvents}. */
    public Promise<Long> awaitEvents(Duration ageMax) {
        return loop.adopt(store.awaitEvents(ageMax, IsolatedLoop.unwrap(loop)));
    }

    public StreamMetadataStore store() {
        return store;
    }

    /** See {@link StreamMetadataStore#sessionId}. */
    public long sessionId() {
        return store.sessionId();
    }

    /**
     * Returns the cached metadata, or null if it is from an earlier session. The store may have been restored from a
     * backup since, and the same version could then refer to different metadata.
     */
    private @Nullable Versioned<StreamMetadata> cached() {
        return cachedSession == store.sessionId() ? cachedMetadata : null;
    }

    private void cache(Versioned<StreamMetadata> metadata, long session) {
        cachedMetadata = metadata;
        cachedSession = session;
    }

    private <T extends @Nullable Object> Promise<T> retry(
            String operation,
            Outcome outcome,
            Deadline deadline,
            BooleanSupplier keepRetrying,
            Supplier<Promise<T>> attempt) {
        Predicate<Throwable> isRetryable = failure -> failure instanceof MetaException meta
                && meta.kind() != Kind.REFUSED
                && meta.kind() != Kind.NO_NODE
                && keepRetrying.getAsBoolean();
        return loop.adopt(Retry.until(loop, deadline, BACKOFF, isRetryable, attempt)
                .recover(MetaException.class, failure -> {
                    throw new StreamException.Unavailable(
                            outcome,
                            "%s failed on the metadata of stream %s: %s"
                                    .formatted(operation, stream, failure.getMessage()),
                            failure);
                }));
    }

    private Promise<Versioned<StreamMetadata>> readCurrent() {
        long session = store.sessionId();
        return store.readLinearizable(stream, loop).thenApply(found -> {
            if (found == null) {
                cachedMetadata = null;
                throw new StreamException.Deleted(Outcome.NOT_APPLIED, "stream %s has been deleted".formatted(stream));
            }
            return cacheIfNewer(found, session);
        });
    }

    /** Caches and returns {@code found}, but keeps a newer version that another operation cached during the read. */
    private Versioned<StreamMetadata> cacheIfNewer(Versioned<StreamMetadata> found, long session) {
        Versioned<StreamMetadata> known = cached();
        if (known == null || known.version() < found.version()) {
            cache(found, session);
        }
        return found;
    }

    /** One mutation, with the state that its attempts share. */
    private final class Change {
        private final Mutation mutation;
        private boolean firstAttempt = true;

        /** Whether an earlier write had an unknown outcome. */
        private boolean ambiguous;

        Change(Mutation mutation) {
            this.mutation = mutation;
        }

        Promise<StreamMetadata> attempt() {
            Versioned<StreamMetadata> known = firstAttempt ? cached() : null;
            firstAttempt = false;
            return known == null || mutation.done(known.value()) || mutation.refusal(known.value()) != null
                    ? readCurrent().thenCompose(this::writeIfNeeded)
                    : write(known);
        }

        private Promise<StreamMetadata> writeIfNeeded(Versioned<StreamMetadata> found) {
            StreamMetadata current = found.value();
            boolean done = (ambiguous || !mutation.doneOnlyIfAmbiguous()) && mutation.done(current);
            // Check the precondition even if the change is already applied, because this process may have lost the
            // ownership since. The exception is a mutation with doneOnlyIfAmbiguous(), whose own write was applied:
            // a claim, for example, has then raised the epoch, so its precondition would refuse it.
            StreamException refusal = done && mutation.doneOnlyIfAmbiguous() ? null : mutation.refusal(current);
            if (refusal != null) {
                return loop.failed(refusal);
            }
            return done ? loop.completed(current) : write(found);
        }

        private Promise<StreamMetadata> write(Versioned<StreamMetadata> found) {
            // The cache is invalid until the outcome of the write is known.
            cachedMetadata = null;
            long session = store.sessionId();
            return conditionalWrite
                    .replace(apply(found.value()), found.version())
                    .thenApply(written -> {
                        cache(written, session);
                        return written.value();
                    })
                    .recoverWith(MetaException.class, failure -> {
                        ambiguous |= failure.kind() == Kind.AMBIGUOUS;
                        boolean conflict = failure.kind() == Kind.BAD_VERSION || failure.kind() == Kind.NO_NODE;
                        return conflict ? attempt() : loop.failed(failure);
                    });
        }

        private StreamMetadata apply(StreamMetadata current) {
            try {
                return mutation.apply(current);
            } catch (RuntimeException broken) {
                loop.reportBug(broken);
                // For example, the metadata was restored from a backup and the change does not fit it.
                throw new StreamException.Corrupt(
                        "cannot apply %s to the metadata of stream %s: %s"
                                .formatted(mutation.name(), current.name(), broken.getMessage()),
                        broken);
            }
        }
    }
}
