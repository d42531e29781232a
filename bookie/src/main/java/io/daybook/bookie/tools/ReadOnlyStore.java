package io.daybook.bookie.tools;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A read-only view of a metadata store, for a trial run of a bookie's startup check. Every write fails with
 * {@link WriteAttempted}.
 */
public record ReadOnlyStore(MetaStore store) implements MetaStore {

    /** The code under trial tried to write to the metadata store. */
    public static final class WriteAttempted extends RuntimeException {
        private static final long serialVersionUID = 1;

        WriteAttempted(String path) {
            super(path + " would be written");
        }
    }

    private static <T> Promise<T> refuse(String path, Loop loop) {
        Promise<T> refused = loop.promise();
        refused.completeExceptionally(new WriteAttempted(path));
        return refused;
    }

    @Override
    public Promise<@Nullable Node> get(String path, Loop loop) {
        return store.get(path, loop);
    }

    @Override
    public Promise<@Nullable Node> getLinearizable(String path, Loop loop) {
        return store.getLinearizable(path, loop);
    }

    @Override
    public Promise<@Nullable List<String>> children(String path, Loop loop) {
        return store.children(path, loop);
    }

    @Override
    public Promise<String> create(String path, byte[] data, Mode mode, Loop loop) {
        return refuse(path, loop);
    }

    @Override
    public Promise<Void> ensure(String path, Loop loop) {
        return store.getLinearizable(path, loop)
                .thenCompose(
                        node -> node == null ? ReadOnlyStore.<Void>refuse(path, loop) : loop.<Void>completed(null));
    }

    @Override
    public Promise<Integer> cas(String path, byte[] data, int expectedVersion, Loop loop) {
        return refuse(path, loop);
    }

    @Override
    public Promise<Void> delete(String path, int expectedVersion, Loop loop) {
        return refuse(path, loop);
    }

    @Override
    public Promise<Void> multi(List<Op> operations, Loop loop) {
        return refuse(operations.get(0).path(), loop);
    }

    @Override
    public Watch watch(String path, Runnable changed, Loop loop) {
        return store.watch(path, changed, loop);
    }

    @Override
    public long sessionId() {
        return store.sessionId();
    }

    @Override
    public long connectionId() {
        return store.connectionId();
    }

    @Override
    public long generation() {
        return store.generation();
    }

    @Override
    public Watch watchSession(SessionListener listener, Loop loop) {
        return store.watchSession(listener, loop);
    }

    @Override
    public void close() {
        store.close();
    }
}
