package io.daybook.stream.writer;

import io.daybook.base.exec.Backoff;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Retry;
import io.daybook.base.time.Deadline;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.GuardedMutation;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.OwnerMutations;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.record.TailState;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies an owner's updates to the stream's metadata, one at a time and in order. Updates have no timeout, so an
 * outage of the metadata store only delays them.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class OwnerMetadataUpdates {
    private static final Logger LOG = LoggerFactory.getLogger(OwnerMetadataUpdates.class);
    private static final Backoff UNREADABLE_BACKOFF = Backoff.exponential(Duration.ofSeconds(1), Duration.ofMinutes(1));
    private static final Duration NO_TIMEOUT = Duration.ofDays(36_500);
    private static final Mutation READ_ONLY =
            new GuardedMutation("a read", false, current -> true, current -> current, current -> null);

    private final StreamMetadataHandle store;
    private final Loop loop;
    private final Consumer<StreamException> onRefused;
    private final ArrayDeque<Job> jobs = new ArrayDeque<>();
    private StreamMetadata metadata;
    private boolean running;
    private boolean stopped;

    /**
     * Creates the queue. {@code onRefused} is called if an update finds that the stream has another owner, or is sealed
     * or deleted.
     */
    OwnerMetadataUpdates(
            StreamMetadataHandle store, Loop loop, StreamMetadata metadata, Consumer<StreamException> onRefused) {
        this.store = store;
        this.loop = loop;
        this.metadata = metadata;
        this.onRefused = onRefused;
    }

    /** Returns the metadata as this owner last saw it. */
    StreamMetadata metadata() {
        return metadata;
    }

    /**
     * Queues an update, and completes with the new metadata. {@code mutation} is called when all earlier updates have
     * finished.
     */
    Promise<StreamMetadata> submit(Supplier<Mutation> mutation) {
        Promise<StreamMetadata> result = loop.promise();
        jobs.add(new Job(mutation, result));
        runNext();
        return result;
    }

    /** Reads the metadata after all earlier updates have succeeded or failed. */
    Promise<StreamMetadata> read() {
        return submit(() -> READ_ONLY);
    }

    /** Stops retrying updates. */
    void stop() {
        stopped = true;
    }

    /**
     * Removes the owner from the stream's metadata and changes nothing else. The update is retried for as long as the
     * process lives, even while the metadata is unreadable. As long as the metadata names this live process as the
     * owner, other writers can open the stream only with a takeover.
     */
    static void releaseStream(StreamMetadataHandle store, OwnerMutations owner, Loop loop) {
        releaseStream(
                store,
                owner,
                owner.release(null, TailState.initial(0), true, loop.clock().millis()),
                loop);
    }

    /** Applies {@code release} for as long as the process lives. */
    static void releaseStream(StreamMetadataHandle store, OwnerMutations owner, Mutation release, Loop loop) {
        Deadline never = Deadline.after(loop.clock(), NO_TIMEOUT);
        Retry.until(
                        loop,
                        never,
                        UNREADABLE_BACKOFF,
                        failure -> failure instanceof StreamException.Corrupt
                                || failure instanceof StreamException.Unsupported,
                        () -> store.change(release, never, () -> true))
                .onComplete(
                        released -> {},
                        failure -> LOG.debug("epoch {} was not released: {}", owner.epoch(), failure.getMessage()));
    }

    private void runNext() {
        if (running) {
            return;
        }
        Job job = jobs.poll();
        if (job == null) {
            return;
        }
        running = true;
        Promise<StreamMetadata> change =
                store.change(job.mutation().get(), Deadline.after(loop.clock(), NO_TIMEOUT), () -> !stopped);
        Futures.whenDone(change, loop, (changed, failure) -> {
            running = false;
            if (failure == null && changed != null) {
                metadata = changed;
                job.result().complete(changed);
            } else {
                if (failure instanceof StreamException.OwnershipLost
                        || failure instanceof StreamException.Deleted
                        || failure instanceof StreamException.SealedStream) {
                    onRefused.accept((StreamException) failure);
                }
                job.result().completeExceptionally(failure == null ? new IllegalStateException() : failure);
            }
            runNext();
        });
    }

    private record Job(Supplier<Mutation> mutation, Promise<StreamMetadata> result) {}
}
