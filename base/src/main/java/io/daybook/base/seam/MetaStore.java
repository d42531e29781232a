package io.daybook.base.seam;

import io.daybook.base.Internal;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's metadata store: a tree of small versioned nodes with linearizable conditional writes, modelled on
 * ZooKeeper.
 *
 * <p>Paths are absolute and separated by {@code /}, without a trailing slash. A node's version starts at 0 and
 * increases by one with each write. Operations fail with {@link MetaException}. A write that fails with
 * {@link MetaException.Kind#AMBIGUOUS} may have been applied, so the caller must read the node before it decides what
 * to do (R7).
 *
 * <p>Thread safety: all methods may be called from any thread. Promises complete, and watchers run, on the loop that
 * the caller passes.
 *
 * @hidden
 */
@Internal
public interface MetaStore extends AutoCloseable {

    /**
     * The maximum time that authenticated clients need to notice that the cluster's root was protected. After this
     * time, they all protect the nodes that they create.
     */
    Duration PROTECTION_HEARD = Duration.ofSeconds(5);

    /** The expected version that makes a write unconditional. */
    int ANY_VERSION = -1;

    /** The {@link #eventEpoch} of a path that no tree watch covers. */
    long NO_EVENTS = -1;

    /** The {@link #eventEpoch} of a path whose tree watch is interrupted. */
    long EVENTS_INTERRUPTED = 0;

    /** Reads a node, and completes with null if it does not exist. The result may be stale. */
    Promise<@Nullable Node> get(String path, Loop loop);

    /** Reads a node as of some moment after this call, and completes with null if it does not exist. */
    Promise<@Nullable Node> getLinearizable(String path, Loop loop);

    /**
     * Creates a node under an existing parent, and completes with its path. For {@link Mode#EPHEMERAL_SEQUENTIAL}, the
     * store appends ten digits to the path. Fails with NODE_EXISTS, or with NO_NODE if the parent is missing.
     */
    Promise<String> create(String path, byte[] data, Mode mode, Loop loop);

    /** Creates {@code path} and any missing parents as empty persistent nodes. Existing nodes are not changed. */
    Promise<Void> ensure(String path, Loop loop);

    /**
     * Sets the data if the version matches (compare-and-set), and completes with the new version. Fails with
     * BAD_VERSION or NO_NODE.
     */
    Promise<Integer> cas(String path, byte[] data, int expectedVersion, Loop loop);

    /** Deletes a node without children if the version matches. Fails with BAD_VERSION, NO_NODE or NOT_EMPTY. */
    Promise<Void> delete(String path, int expectedVersion, Loop loop);

    /** Applies {@code operations} as one atomic transaction. Fails with the error of the first operation that fails. */
    Promise<Void> multi(List<Op> operations, Loop loop);

    /**
     * Lists the sorted names of a node's children, or completes with null if the node does not exist. The list is never
     * truncated.
     */
    Promise<@Nullable List<String>> children(String path, Loop loop);

    /** Lists the children as {@link #children} does, but completes with an empty list if the node does not exist. */
    default Promise<List<String>> childrenOrEmpty(String path, Loop loop) {
        return children(path, loop).thenApply(names -> names == null ? List.of() : names);
    }

    /**
     * Restricts the node at {@code path} and its descendants to clients with this client's credentials. Other
     * authenticated clients may still create unprotected nodes for up to {@link #PROTECTION_HEARD}. Fails with REFUSED,
     * and changes nothing, if this client has no credentials.
     */
    default Promise<Void> protect(String path, Loop loop) {
        Promise<Void> refused = loop.promise();
        refused.completeExceptionally(new MetaException(
                MetaException.Kind.REFUSED, "this metadata store does not support access control for " + path));
        return refused;
    }

    /** Returns whether the cluster's root is protected, so that this client protects the nodes that it creates. */
    default boolean protectsNewNodes() {
        return false;
    }

    /**
     * Calls {@code changed} on {@code loop} soon after the node at {@code path} is created, changed or deleted, after
     * its set of children changes, and after a lost session is re-established. Notifications may be coalesced or
     * spurious, so the caller should read the node again after each one. That read shows the reported change, even if
     * it is not linearizable.
     */
    Watch watch(String path, Runnable changed, Loop loop);

    /**
     * Reports the changes of all nodes below {@code root} with a single watch. A store that does not support tree
     * watches never calls the listener.
     */
    default Watch watchTree(String root, TreeListener listener, Loop loop) {
        return () -> {};
    }

    /**
     * Returns a number that identifies the current period of uninterrupted notifications for {@code path}. It is
     * positive while a {@link #watchTree tree watch} covers the path, and otherwise {@link #NO_EVENTS} or
     * {@link #EVENTS_INTERRUPTED}. While the number stays the same, the watches of the path miss no change, and each
     * watch is called before any response that reflects the change completes on the same loop.
     */
    default long eventEpoch(String path) {
        return NO_EVENTS;
    }

    /**
     * Returns the id of the current session, which owns the ephemeral nodes. It changes when an expired session is
     * replaced.
     */
    long sessionId();

    /**
     * Returns a number that changes when a connection is lost or established, before any response on the new connection
     * completes. While the number stays the same, the store cannot have been restarted.
     */
    default long connectionId() {
        return sessionId();
    }

    /**
     * Returns a number that increases when this store notices that the metadata was loaded from a backup. Node versions
     * then restart at 0, so a version that was read earlier no longer identifies the content of its node.
     */
    default long generation() {
        return 0;
    }

    /** Returns the effective session timeout for a requested one, which the servers may have raised or lowered. */
    default Duration sessionTimeout(Duration requested) {
        return requested;
    }

    /**
     * Returns a view whose requests run only in session {@code id}, and fail with UNAVAILABLE once that session has
     * expired. The default implementation suits a store that never moves a request to a new session.
     */
    default MetaStore inSession(long id) {
        return this;
    }

    /** Calls {@code listener} on {@code loop} whenever the state of the session changes. */
    Watch watchSession(SessionListener listener, Loop loop);

    /** Closes the session, which deletes its ephemeral nodes. Later requests fail with REFUSED (not retryable). */
    @Override
    void close();

    /**
     * The lifetime of a node.
     *
     * @hidden
     */
    enum Mode {
        PERSISTENT,
        /** The node is deleted when the session that created it ends. */
        EPHEMERAL,
        /** The node is ephemeral, and an increasing ten-digit number is appended to its name. */
        EPHEMERAL_SEQUENTIAL
    }

    /**
     * The data and version information of a node.
     *
     * @param data the content, which must not be modified
     * @param version the version of the data
     * @param childrenVersion increases whenever a child is created or deleted
     * @param createdMillis the creation time on the store's clock, in milliseconds since the epoch
     * @param ephemeralOwner the session that owns the node, or 0 if it is persistent
     * @param modifiedMillis when the data was last written, on the store's clock
     * @param createdTransaction the id of the transaction that created the node. Ids increase regardless of the clock,
     *     but can be reused after the store is rolled back to an earlier state.
     * @param modifiedTransaction the transaction that last wrote the data
     * @hidden
     */
    record Node(
            byte[] data,
            int version,
            int childrenVersion,
            long createdMillis,
            long ephemeralOwner,
            long modifiedMillis,
            long createdTransaction,
            long modifiedTransaction) {
        /** Creates a node whose transaction ids are unknown. */
        public Node(
                byte[] data,
                int version,
                int childrenVersion,
                long createdMillis,
                long ephemeralOwner,
                long modifiedMillis) {
            this(data, version, childrenVersion, createdMillis, ephemeralOwner, modifiedMillis, 0, 0);
        }

        /** Creates a node that has not been written since its creation. */
        public Node(byte[] data, int version, int childrenVersion, long createdMillis, long ephemeralOwner) {
            this(data, version, childrenVersion, createdMillis, ephemeralOwner, createdMillis);
        }
    }

    /**
     * One operation of a {@link #multi} transaction.
     *
     * @hidden
     */
    sealed interface Op {

        String path();

        /** @hidden */
        record Create(String path, byte[] data, Mode mode) implements Op {}

        /** @hidden */
        record Set(String path, byte[] data, int expectedVersion) implements Op {}

        /** @hidden */
        record Delete(String path, int expectedVersion) implements Op {}

        /**
         * Checks that the node exists with this version, without changing it.
         *
         * @hidden
         */
        record CheckVersion(String path, int expectedVersion) implements Op {}
    }

    /**
     * The state of the session.
     *
     * @hidden
     */
    enum Session {
        CONNECTED,
        /** No server is reachable, but the session may still be alive. */
        SUSPENDED,
        /** The old session has expired and its ephemeral nodes are gone. A new session has started. */
        RENEWED,
        /** This client has closed the session. */
        CLOSED
    }

    /**
     * Receives changes of the session state.
     *
     * @hidden
     */
    interface SessionListener {
        void onSession(Session state);
    }

    /**
     * Receives the changes of a tree.
     *
     * @hidden
     */
    interface TreeListener {
        /** The node may have been created, changed or deleted. */
        void onChanged(String path);

        /** Called when reporting starts, or resumes after an interruption. Earlier changes may have been missed. */
        void onResumed();
    }

    /**
     * A registered watch or listener. Closing it stops the notifications.
     *
     * @hidden
     */
    interface Watch {
        void close();
    }
}
