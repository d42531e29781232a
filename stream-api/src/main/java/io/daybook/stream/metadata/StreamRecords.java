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
public final class StreamRecords {
    private static final long PAUSE_NANOS_MIN = 20_000_000;
    private static final long PAUSE_NANOS_MAX = 1_000_000_000;

    private final StreamMetadataStore store;
    private final StreamId stream;
    private final ConditionalWrite conditionalWrite;
    private final Loop loop;
    // The metadata that this object has last read or written.
    private @Nullable Versioned<StreamMetadata> seen;
    private long seenSession;

    /** Replaces the metadata if it has the expected version, with the contract of {@link StreamMetadataStore#replace}. */
    public interface ConditionalWrite {
        Promise<Versioned<StreamMetadata>> replace(StreamMetadata next, int expectedVersion);
    }

    public StreamRecords(StreamMetadataStore store, StreamId stream, Loop loop) {
        this(store, stream, (next, version) -> store.replace(next, version, loop), loop);
    }

    /** Creates an instance that writes through {@code conditionalWrite}, which may add operations to the transaction. */
    public StreamRecords(StreamMetadataStore store, StreamId stream, ConditionalWrite conditionalWrite, Loop loop) {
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
        Promise<StreamMetadata> answer = loop.promise();
        new Run(null, deadline, () -> true, answer).start();
        return answer;
    }

    /**
     * Applies a mutation, and completes with metadata that shows its effect. Fails with the mutation's refusal, Deleted
     * or LimitExceeded. Fails with Unavailable and an unknown outcome once {@code deadline} has passed or
     * {@code keepRetrying} returns false.
     */
    public Promise<StreamMetadata> change(Mutation mutation, Deadline deadline, BooleanSupplier wanted) {
        Promise<StreamMetadata> answer = loop.promise();
        new Run(mutation, deadline, wanted, answer).startFromSeen(mutation);
        return answer;
    }

    /** Calls {@code changed} soon after the metadata has changed. Spurious calls are possible. */
    public MetaStore.Watch watch(Runnable changed) {
        return store.watch(stream, changed, loop);
    }

    /** Returns the cached metadata, unless it is from an earlier session: after a restore, its version can repeat. */
    private @Nullable Versioned<StreamMetadata> cached() {
        return seenSession == store.sessionId() ? seen : null;
    }

    private void cache(Versioned<StreamMetadata> metadata, long session) {
        seen = metadata;
        seenSession = session;
    }

    /** One read or change, with its retries. */
    private final class Run {
        private final @Nullable Mutation mutation;
        private final Deadline deadline;
        private final BooleanSupplier wanted;
        private final Promise<StreamMetadata> answer;

        // Whether a write of this operation had an unknown outcome.
        private boolean ambiguous;
        private long pauseNanos = PAUSE_NANOS_MIN;

        Run(@Nullable Mutation mutation, Deadline deadline, BooleanSupplier wanted, Promise<StreamMetadata> answer) {
            this.mutation = mutation;
            this.deadline = deadline;
            this.wanted = wanted;
            this.answer = answer;
        }

        void startFromSeen(Mutation wish) {
            Versioned<StreamMetadata> known = cached();
            if (known == null || wish.done(known.value()) || wish.refusal(known.value()) != null) {
                start();
            } else {
                write(wish, known);
            }
        }

        void start() {
            long session = store.sessionId();
            Promise<@Nullable Versioned<StreamMetadata>> read = store.readLinearizable(stream, loop);
            Futures.whenDone(read, loop, (found, failed) -> {
                if (failed != null) {
                    pause(failed);
                    return;
                }
                if (found == null) {
                    seen = null;
                    answer.completeExceptionally(new StreamException.Deleted(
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
            StreamMetadata record = found.value();
            if (mutation == null) {
                answer.complete(record);
                return;
            }
            if ((ambiguous || !mutation.doneOnlyIfAmbiguous()) && mutation.done(record)) {
                @Nullable
                // The change is applied, but this process may have lost the ownership since.
                StreamException lost = mutation.doneOnlyIfAmbiguous() ? null : mutation.refusal(record);
                if (lost == null) {
                    answer.complete(record);
                } else {
                    answer.completeExceptionally(lost);
                }
                return;
            }
            @Nullable StreamException refusal = mutation.refusal(record);
            if (refusal != null) {
                answer.completeExceptionally(refusal);
                return;
            }
            write(mutation, found);
        }

        private void write(Mutation wish, Versioned<StreamMetadata> found) {
            StreamMetadata next;
            try {
                next = wish.apply(found.value());
            } catch (RuntimeException broken) {
                // For example, the metadata was restored from a backup and the change does not fit it.
                seen = null;
                answer.completeExceptionally(new StreamException.Corrupt(
                        "cannot apply %s to the metadata of stream %s: %s"
                                .formatted(wish.name(), found.value().name(), broken.getMessage()),
                        broken));
                return;
            }
            long session = store.sessionId();
            // The cache is invalid until the outcome of the write is known.
            seen = null;
            Futures.whenDone(conditionalWrite.replace(next, found.version()), loop, (written, failed) -> {
                if (written != null) {
                    cache(written, session);
                    answer.complete(written.value());
                } else if (failed instanceof MetaException meta) {
                    switch (meta.kind()) {
                        case BAD_VERSION, NO_NODE -> start();
                        default -> {
                            ambiguous |= meta.kind() == MetaException.Kind.AMBIGUOUS;
                            pause(meta);
                        }
                    }
                } else {
                    answer.completeExceptionally(failed == null ? new IllegalStateException("no response") : failed);
                }
            });
        }

        private void pause(Throwable failed) {
            boolean hopeless = !(failed instanceof MetaException meta)
                    || meta.kind() == MetaException.Kind.REFUSED
                    || meta.kind() == MetaException.Kind.NO_NODE;
            if (hopeless && failed instanceof StreamException) {
                answer.completeExceptionally(failed);
            } else if (hopeless || deadline.expired(loop.clock()) || !wanted.getAsBoolean()) {
                answer.completeExceptionally(new StreamException.Unavailable(
                        mutation == null ? Outcome.NOT_APPLIED : Outcome.UNKNOWN,
                        "%s failed on the metadata of stream %s: %s"
                                .formatted(mutation == null ? "a read" : mutation.name(), stream, failed.getMessage()),
                        failed));
            } else {
                loop.schedule(pauseNanos, this::start);
                pauseNanos = Math.min(PAUSE_NANOS_MAX, pauseNanos * 2);
            }
        }
    }
}
