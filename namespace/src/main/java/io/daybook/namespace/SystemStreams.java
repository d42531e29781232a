package io.daybook.namespace;

import io.daybook.base.Internal;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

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
     * The latest claim to a stream.
     *
     * @param epoch the ownership epoch, which each new writer increases
     * @param owner the owner, which may have crashed; or null if the stream is released
     * @hidden
     */
    record Claim(long epoch, @Nullable StreamOwner owner) {}

    /**
     * Reads the latest claim to a stream.
     *
     * @param id the id of the stream
     */
    CompletableFuture<Claim> claim(StreamId id);

    /**
     * Checks whether an owner is registered. This process counts only while it has an open writer for the stream.
     *
     * @param owner the owner
     * @param id the id of the stream
     */
    CompletableFuture<Boolean> isLive(StreamOwner owner, StreamId id);

    /**
     * Watches the connection to the metadata store, without which the other watches report nothing.
     *
     * @param connected called on the main loop with false after a loss of the connection or the session, and with true
     *     when connected; must not block
     * @return an action that ends the watch
     */
    Runnable watchConnection(Consumer<Boolean> connected);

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
     * Watches the registration of an owner, which ends with the owner's session or its eviction.
     *
     * @param owner the owner
     * @param changed called soon after a change, and sometimes spuriously; must not block
     * @return an action that ends the watch
     */
    Runnable watchOwner(StreamOwner owner, Runnable changed);
}
