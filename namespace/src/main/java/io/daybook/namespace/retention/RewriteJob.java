package io.daybook.namespace.retention;

import io.daybook.base.exec.Promise;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * One kind of background work on streams: merging, key compaction or archiving. A {@link RewriteScheduler} calls
 * {@link #plan} and {@link #visit} to find out whether a stream has work, and later {@link #run} to do it. Everything
 * that must survive a crash is in the streams' metadata. All methods are called on the worker's loop.
 *
 * @param <P> the plan for one stream at one time
 */
interface RewriteJob<P> {
    /**
     * What the scheduler should do with a stream after {@link RewriteJob#visit}.
     *
     * @param run whether to queue the stream for {@link RewriteJob#run}
     * @param revisit the delay until the stream is planned again, unless it changes earlier
     */
    record Next(boolean run, Duration revisit) {}

    /** Returns the feature that this job needs. It runs only if the namespace permits it and the worker supports it. */
    StreamFeature feature();

    /** Returns whether the stream has work for this job, or may get some even if its metadata does not change. */
    boolean appliesTo(StreamMetadata stream);

    /** Plans the work in a stream to which this job applies. The caller has waited for {@code ClusterClock.ready}. */
    Promise<P> plan(StreamMetadata stream);

    /** Decides from a new plan whether the stream needs a {@link #run}. Also updates metrics and reported problems. */
    Promise<Next> visit(StreamMetadataHandle handle, P plan);

    /**
     * Does the work of a plan that was just read, if it is still due.
     *
     * @param wanted turns false if the worker stops or loses its session, or the stream is assigned to another worker
     */
    Promise<Void> run(StreamMetadataHandle handle, P plan, BooleanSupplier wanted);

    /** Returns whether a run takes the stream's {@linkplain Rewrites rewrite slot}, which excludes other rewrites. */
    default boolean usesRewriteSlot() {
        return true;
    }

    /** Reports that a read, plan, visit or run has failed for one of this job's streams. The scheduler retries. */
    default void onFailure(StreamId stream, Exception failure) {}

    /** Drops the state of a stream that this job no longer applies to, or that is now assigned to another worker. */
    default void forget(StreamId stream) {}
}
