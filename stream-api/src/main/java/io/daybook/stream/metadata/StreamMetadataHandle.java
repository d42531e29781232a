package io.daybook.stream.metadata;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads and changes the metadata of one stream, with retries. A version conflict is retried immediately; an unavailable
 * store or a lost response is retried with backoff.
 *
 * <p>After a lost response, the metadata is read back, and {@link Mutation#done} decides whether the write was applied
 * (R7).
 *
 * <p>A change starts from the cached metadata, so it costs one write and no read unless another process has changed the
 * stream. Compare-and-set makes a stale cache harmless. A change is rejected, or found to be already applied, only on
 * the basis of a fresh read.
 *
 * <p>Thread safety: belongs to one loop.
 */
public final class StreamMetadataHandle {
    private static final long BACKOFF_NANOS_MIN = 20_000_000;
    private static final long BACKOFF_NANOS_MAX = 1_000_000_000;

    private final StreamMetadataStore store;
    private final StreamId stream;
    private final ConditionalWrite conditionalWrite;
    private final Loop loop;
    // The metadata that this object has last read or written.
    private @Nullable Versioned<StreamMetadata> cachedMetadata;
    private long cachedSession;

    /**
     * Replaces the metadata if it has the expected version, with the contract of {@link StreamMetadataStore#replace}.
     */
    public interface ConditionalWrite {
        Promise<Versioned<StreamMetadata>> replace(StreamMetadata next, int expectedVersion);
    }

    public StreamMetadataHandle(StreamMetadataStore store, StreamId stream, Loop loop) {
        this(store, stream, (next, version) -> store.replace(next, version, loop), loop);
    }

    /**
     * Creates an instance that writes through {@code conditionalWrite}, which may add operations to the transaction.
     */
    public StreamMetadataHandle(
            StreamMetadataStore store, StreamId stream, ConditionalWrite conditionalWrite, Loop loop) {
        this.conditionalWrite = conditionalWrite;
        this.store = store;
        this.stream = stream;
        this.loop = loop;
    }

    /**
     * Reads the metadata with a linearizable read. Fails with Deleted if the stream does not exist, and with
     * Unavailable after {@code deadline}.
     */
    public Promise<StreamMetadata> read(Deadline deadline) {
        Promise<StreamMetadata> result = loop.promise();
        new Operation(null, deadline, () -> true, result).start();
        return result;
    }

    /**
     * Applies a mutation, and completes with metadata that shows its effect. Fails with the mutation's refusal, Deleted
     * or LimitExceeded. Fails with Unavailable and an unknown outcome once {@code deadline} has passed or
     * {@code keepRetrying} returns false.
     */
    public Promise<StreamMetadata> change(Mutation mutation, Deadline deadline, BooleanSupplier keepRetrying) {
        Promise<StreamMetadata> result = loop.promise();
        new Operation(mutation, deadline, keepRetrying, result).startFromCache(mutation);
        return result;
    }

    /** Calls {@code changed} soon after the metadata has changed. Spurious calls are possible. */
    public MetaStore.Watch watch(Runnable changed) {
        return store.watch(stream, changed, loop);
    }

    /** Returns the cached metadata, unless it is from an earlier session: after a restore, its version can repeat. */
    private @Nullable Versioned<StreamMetadata> cached() {
        return cachedSession == store.sessionId() ? cachedMetadata : null;
    }

    private void cache(Versioned<StreamMetadata> metadata, long session) {
        cachedMetadata = metadata;
        cachedSession = session;
    }

    /** One read or change, with its retries. */
    private final class Operation {
        private final @Nullable Mutation mutation;
        private final Deadline deadline;
        private final BooleanSupplier keepRetrying;
        private final Promise<StreamMetadata> result;

        // Whether a write of this operation had an unknown outcome.
        private boolean ambiguous;
        private long backoffNanos = BACKOFF_NANOS_MIN;

        Operation(
                @Nullable Mutation mutation,
                Deadline deadline,
                BooleanSupplier keepRetrying,
                Promise<StreamMetadata> result) {
            this.mutation = mutation;
            this.deadline = deadline;
            this.keepRetrying = keepRetrying;
            this.result = result;
        }

        void startFromCache(Mutation toApply) {
            Versioned<StreamMetadata> known = cached();
            if (known == null || toApply.done(known.value()) || toApply.refusal(known.value()) != null) {
                start();
            } else {
                write(toApply, known);
            }
        }

        void start() {
            long session = store.sessionId();
            Promise<@Nullable Versioned<StreamMetadata>> read = store.readLinearizable(stream, loop);
            Futures.whenDone(read, loop, (found, failure) -> {
                if (failure != null) {
                    retryOrFail(failure);
                    return;
                }
                if (found == null) {
                    cachedMetadata = null;
                    result.completeExceptionally(new StreamException.Deleted(
                            Outcome.NOT_APPLIED, "stream %s has been deleted".formatted(stream)));
                } else {
                    Versioned<StreamMetadata> known = cached();
                    if (known == null || known.version() < found.version()) {
                        // Otherwise another operation has cached a newer version in the meantime.
                        cache(found, session);
                    }
                    onRead(found);
                }
            });
        }

        private void onRead(Versioned<StreamMetadata> found) {
            StreamMetadata current = found.value();
            if (mutation == null) {
                result.complete(current);
                return;
            }
            if ((ambiguous || !mutation.doneOnlyIfAmbiguous()) && mutation.done(current)) {
                @Nullable
                // The change is applied, but this process may have lost the ownership since.
                StreamException lost = mutation.doneOnlyIfAmbiguous() ? null : mutation.refusal(current);
                if (lost == null) {
                    result.complete(current);
                } else {
                    result.completeExceptionally(lost);
                }
                return;
            }
            @Nullable StreamException refusal = mutation.refusal(current);
            if (refusal != null) {
                result.completeExceptionally(refusal);
                return;
            }
            write(mutation, found);
        }

        private void write(Mutation toApply, Versioned<StreamMetadata> found) {
            StreamMetadata next;
            try {
                next = toApply.apply(found.value());
            } catch (RuntimeException broken) {
                // For example, the metadata was restored from a backup and the change does not fit it.
                cachedMetadata = null;
                result.completeExceptionally(new StreamException.Corrupt(
                        "cannot apply %s to the metadata of stream %s: %s"
                                .formatted(toApply.name(), found.value().name(), broken.getMessage()),
                        broken));
                return;
            }
            long session = store.sessionId();
            // The cache is invalid until the outcome of the write is known.
            cachedMetadata = null;
            Futures.whenDone(conditionalWrite.replace(next, found.version()), loop, (written, failure) -> {
                if (written != null) {
                    cache(written, session);
                    result.complete(written.value());
                } else if (failure instanceof MetaException meta) {
                    switch (meta.kind()) {
                        case BAD_VERSION, NO_NODE -> start();
                        default -> {
                            ambiguous |= meta.kind() == MetaException.Kind.AMBIGUOUS;
                            retryOrFail(meta);
                        }
                    }
                } else {
                    result.completeExceptionally(failure == null ? new IllegalStateException("no response") : failure);
                }
            });
        }

        private void retryOrFail(Throwable failure) {
            boolean permanent = !(failure instanceof MetaException meta)
                    || meta.kind() == MetaException.Kind.REFUSED
                    || meta.kind() == MetaException.Kind.NO_NODE;
            if (permanent && failure instanceof StreamException) {
                result.completeExceptionally(failure);
            } else if (permanent || deadline.expired(loop.clock()) || !keepRetrying.getAsBoolean()) {
                result.completeExceptionally(new StreamException.Unavailable(
                        mutation == null ? Outcome.NOT_APPLIED : Outcome.UNKNOWN,
                        "%s failed on the metadata of stream %s: %s"
                                .formatted(mutation == null ? "a read" : mutation.name(), stream, failure.getMessage()),
                        failure));
            } else {
                loop.schedule(backoffNanos, this::start);
                backoffNanos = Math.min(BACKOFF_NANOS_MAX, backoffNanos * 2);
            }
        }
    }
}
