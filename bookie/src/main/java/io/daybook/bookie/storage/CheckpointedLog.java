package io.daybook.bookie.storage;

import io.daybook.base.exec.Loop;
import java.util.concurrent.CompletionStage;

/** The checkpoint interface of the journal, which a flush uses to release the records that it has written. */
@FunctionalInterface
public interface CheckpointedLog {

    /**
     * Returns a checkpoint at the current end of the log. All records before it have already been put into the store.
     * May be called from any loop.
     *
     * @return the checkpoint, to be released once those records are in synced entry logs
     */
    Checkpoint checkpoint();

    /** A position in the log. */
    @FunctionalInterface
    interface Checkpoint {

        /**
         * Allows the log to discard the records before this position (R37). Must be called on {@code caller}, and
         * completes there once the release is durable.
         */
        CompletionStage<Void> release(Loop caller);
    }
}
