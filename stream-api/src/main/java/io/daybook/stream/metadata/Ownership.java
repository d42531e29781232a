package io.daybook.stream.metadata;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;

/**
 * Identifies this process as an owner of streams, and checks whether other owners are alive. The check only decides
 * whether to attempt a takeover. Safety never depends on it.
 *
 * <p>Thread safety: all methods may be called from any thread.
 */
public interface Ownership {

    /** Returns the id of this process: 32 random hexadecimal digits, which are new after each start. */
    String instanceId();

    /** Returns the address that identifies this process to other clients and to operators. */
    String address();

    /** Returns the path of the namespace. It is stored in the metadata of the ledgers that this process creates. */
    String namespace();

    /**
     * Completes with whether {@code owner} is alive. Another process is alive while its ephemeral node exists. This
     * process counts as alive only while it has an open writer for {@code stream}.
     */
    Promise<Boolean> isLive(StreamOwner owner, StreamId stream, Loop loop);

    /** Returns true if {@code owner} is already known to be dead. Otherwise only {@link #isLive} can tell. */
    default boolean hasEnded(StreamOwner owner) {
        return false;
    }

    /** Calls {@code changed} soon after the ephemeral node of {@code owner} may have changed. */
    MetaStore.Watch watch(StreamOwner owner, Runnable changed, Loop loop);
}
