package io.daybook.sim;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.ForwardingMetaStore;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.base.seam.MetaStore.Op;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A view of a {@link SimMetaStore} that is bound to one session; see {@link MetaStore#inSession}. */
final class SimSessionView extends ForwardingMetaStore {

    private final long session;

    SimSessionView(SimMetaStore store, long session) {
        super(store);
        this.session = session;
    }

    @Override
    public Promise<@Nullable Node> get(String path, Loop loop) {
        return send(loop, () -> super.get(path, loop));
    }

    @Override
    public Promise<@Nullable Node> getLinearizable(String path, Loop loop) {
        return send(loop, () -> super.getLinearizable(path, loop));
    }

    @Override
    public Promise<String> create(String path, byte[] data, Mode mode, Loop loop) {
        return send(loop, () -> super.create(path, data, mode, loop));
    }

    @Override
    public Promise<Void> ensure(String path, Loop loop) {
        return send(loop, () -> super.ensure(path, loop));
    }

    @Override
    public Promise<Integer> cas(String path, byte[] data, int expectedVersion, Loop loop) {
        return send(loop, () -> super.cas(path, data, expectedVersion, loop));
    }

    @Override
    public Promise<Void> delete(String path, int expectedVersion, Loop loop) {
        return send(loop, () -> super.delete(path, expectedVersion, loop));
    }

    @Override
    public Promise<Void> multi(List<Op> operations, Loop loop) {
        return send(loop, () -> super.multi(operations, loop));
    }

    @Override
    public Promise<@Nullable List<String>> children(String path, Loop loop) {
        return send(loop, () -> super.children(path, loop));
    }

    private <T extends @Nullable Object> Promise<T> send(Loop loop, Supplier<Promise<T>> request) {
        return sessionId() == session
                ? request.get()
                : loop.failed(new MetaException(
                        MetaException.Kind.UNAVAILABLE, "the metadata session has expired; nothing was written"));
    }
}
