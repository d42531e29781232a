package io.daybook.base.seam;

import io.daybook.base.Internal;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore.TreeListener;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The base class of decorators: a metadata store that delegates to another store. {@link #inSession} and
 * {@link #protect} are not delegated, because their requests would then bypass the decorator.
 *
 * @hidden
 */
@Internal
public class ForwardingMetaStore implements MetaStore {
    private final MetaStore store;

    public ForwardingMetaStore(MetaStore store) {
        this.store = store;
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
    public Promise<String> create(String path, byte[] data, Mode mode, Loop loop) {
        return store.create(path, data, mode, loop);
    }

    @Override
    public Promise<Void> ensure(String path, Loop loop) {
        return store.ensure(path, loop);
    }

    @Override
    public Promise<Integer> cas(String path, byte[] data, int expectedVersion, Loop loop) {
        return store.cas(path, data, expectedVersion, loop);
    }

    @Override
    public Promise<Void> delete(String path, int expectedVersion, Loop loop) {
        return store.delete(path, expectedVersion, loop);
    }

    @Override
    public Promise<Void> multi(List<Op> operations, Loop loop) {
        return store.multi(operations, loop);
    }

    @Override
    public Promise<@Nullable List<String>> children(String path, Loop loop) {
        return store.children(path, loop);
    }

    @Override
    public Watch watch(String path, Runnable changed, Loop loop) {
        return store.watch(path, changed, loop);
    }

    @Override
    public Watch watchTree(String root, TreeListener listener, Loop loop) {
        return store.watchTree(root, listener, loop);
    }

    @Override
    public long eventEpoch(String path) {
        return store.eventEpoch(path);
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
    public Duration sessionTimeout(Duration requested) {
        return store.sessionTimeout(requested);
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
