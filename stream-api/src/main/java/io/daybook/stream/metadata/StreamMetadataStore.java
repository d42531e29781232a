package io.daybook.stream.metadata;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.Archive;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Stores the metadata of streams. Operations fail with {@link MetaException}, or with a StreamException if the metadata
 * cannot be decoded or encoded.
 *
 * <p>Thread safety: all methods may be called from any thread. Promises complete and watches fire on the given loop.
 */
public interface StreamMetadataStore {

    /** Reads the metadata, which may be stale. Completes with null if the stream does not exist. */
    Promise<@Nullable Versioned<StreamMetadata>> read(StreamId stream, Loop loop);

    /** Reads the metadata with a linearizable read. Completes with null if the stream does not exist. */
    Promise<@Nullable Versioned<StreamMetadata>> readLinearizable(StreamId stream, Loop loop);

    /** Writes the metadata with compare-and-set on {@code expectedVersion}, and completes with the stored result. */
    Promise<Versioned<StreamMetadata>> replace(StreamMetadata next, int expectedVersion, Loop loop);

    /**
     * Identifies the current session with the store. Versions of different sessions must not be compared, because the
     * store may have been restored from a backup between them.
     */
    default long sessionId() {
        return 0;
    }

    /** Returns the archive that holds the copies which the metadata lists, or null if this store cannot reach it. */
    default @Nullable Archive archive() {
        return null;
    }

    /** Returns the {@link MetaStore#eventEpoch} of a stream's metadata. */
    default long eventEpoch(StreamId stream) {
        return MetaStore.NO_EVENTS;
    }

    /**
     * Completes with a time on the loop's clock, at most {@code ageMax} before the call, such that all earlier changes
     * have been reported to the watches on this loop. That holds only within one {@link #eventEpoch}. Callers share the
     * request.
     */
    default Promise<Long> awaitEvents(Duration ageMax, Loop loop) {
        return loop.failed(new MetaException(MetaException.Kind.REFUSED, "this store does not order its events"));
    }

    /** Calls {@code changed} soon after the metadata has changed. Spurious calls are possible. */
    MetaStore.Watch watch(StreamId stream, Runnable changed, Loop loop);
}
