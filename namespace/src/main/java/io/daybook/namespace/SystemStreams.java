package io.daybook.namespace;

import io.daybook.base.Internal;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The streams in which Daybook keeps its own state. Their names start with a dot, so they are not valid
 * {@link StreamName}s, and no other method of {@link Namespace} lists or finds them. They cannot be renamed or deleted.
 *
 * <p>Thread safety: all methods may be called from any thread. Futures fail with Unavailable if the metadata store
 * does not respond.
 *
 * @hidden
 */
@Internal
public interface SystemStreams {

    /**
     * Returns whether a name from the metadata of a stream is the name of a system stream.
     *
     * @param name the name
     */
    static boolean isSystemName(String name) {
        return name.startsWith(".");
    }

    /**
     * Opens a system stream, and creates the stream first if it does not exist.
     *
     * @param name a dot, followed by a valid stream name
     * @param config the configuration of the stream if it is created
     */
    CompletableFuture<LogStream> openOrCreate(String name, StreamConfig config);

    /** Returns all system streams, sorted by name. */
    CompletableFuture<List<LogStream>> list();

    /**
     * Reads the owner of a stream. An owner that has crashed is returned until another process takes over.
     *
     * @param id the id of the stream
     */
    CompletableFuture<Optional<StreamOwner>> owner(StreamId id);

    /**
     * Watches for new system streams.
     *
     * @param changed called soon after a system stream is created, and sometimes spuriously; must not block
     * @return an action that ends the watch
     */
    Runnable watchNames(Runnable changed);

    /**
     * Watches the metadata of a stream, which includes its owner.
     *
     * @param id the id of the stream
     * @param changed called soon after a change, and sometimes spuriously; must not block
     * @return an action that ends the watch
     */
    Runnable watchMetadata(StreamId id, Runnable changed);

    /**
     * Watches the registration of an owner, which ends with the owner's session.
     *
     * @param owner the owner
     * @param changed called soon after a change, and sometimes spuriously; must not block
     * @return an action that ends the watch
     */
    Runnable watchOwner(StreamOwner owner, Runnable changed);
}
