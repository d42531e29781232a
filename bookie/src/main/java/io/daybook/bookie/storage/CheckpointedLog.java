package io.daybook.bookie.storage;

import io.daybook.base.exec.Loop;
import io.daybook.bookie.journal.BulkFile;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The checkpoint interface of the journal, which a flush uses to release the records that it has written. */
@FunctionalInterface
public interface CheckpointedLog {
    /**
     * Takes a checkpoint at the current end of the log. All records before it have already been put into the store.
     * Must be called on {@code caller}, and completes there.
     *
     * @return the checkpoint, to be released once those records are in synced entry logs
     */
    CompletionStage<Checkpoint> checkpoint(Loop caller);

    /** A position in the log. */
    @FunctionalInterface
    interface Checkpoint {
        /** Returns the journal files before this position that the flush may adopt as entry logs. */
        default List<BulkFile> bulkFiles() {
            return List.of();
        }

        /** Tells the log that all records appended from now on belong to the next flush. */
        default void onCachesRotated() {}

        /**
         * Allows the log to discard the records before this position (R37). Must be called on {@code caller}, and
         * completes there once the release is durable.
         */
        CompletionStage<Void> release(Loop caller);
    }
}
