package io.daybook.namespace.retention;

import io.daybook.base.exec.Promise;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * One kind of background work that a {@link RewriteScheduler} plans and runs. Everything that must survive a crash is
 * in the streams' metadata. All methods are called on the worker's loop.
 *
 * @param <P> the plan for one stream at one time
 */
interface RewriteJob<P> {
    /**
     * The result of a visit.
     *
     * @param run whether to queue a run
     * @param revisit when to plan the stream again, unless it changes earlier
     */
    record Next(boolean run, Duration revisit) {}

    /** Returns the feature that the namespace must permit, and by which the workers divide the streams. */
    StreamFeature feature();

    /** Returns whether this job has, or may get, work in a stream that does not change. */
    boolean appliesTo(StreamMetadata stream);

    /** Plans the work in a stream to which this job applies. The cluster's clock is ready. */
    Promise<P> plan(StreamMetadata stream);

    /** Updates the metrics and the reported problems, and decides what follows. */
    Promise<Next> visit(StreamMetadataHandle handle, P plan);

    /**
     * Does the work of a plan that was just read, if it is still due.
     *
     * @param wanted turns false if the worker stops, loses the stream, or loses its session
     */
    Promise<Void> run(StreamMetadataHandle handle, P plan, BooleanSupplier wanted);

    /** Returns whether a run uses the stream's rewrite slot, and so excludes the other jobs that do. */
    default boolean usesRewriteSlot() {
        return true;
    }

    /**
     * Reports that a stream which this job has planned before could not be planned, or a run has failed unexpectedly.
     */
    default void onFailure(StreamId stream, Exception failure) {}

    /** Drops the state of a stream that this job no longer applies to, or that another worker has. */
    default void forget(StreamId stream) {}
}
