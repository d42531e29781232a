package io.daybook.bookie.tools;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.ForwardingMetaStore;
import io.daybook.base.seam.MetaStore;
import java.util.List;

/**
 * A read-only view of a metadata store, for a dry run of a bookie's startup check. Every write fails with
 * {@link WriteAttempted}.
 */
public final class ReadOnlyStore extends ForwardingMetaStore {
    public ReadOnlyStore(MetaStore store) {
        super(store);
    }

    /** Signals that the dry run tried to write to the metadata store. */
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
    public Promise<String> create(String path, byte[] data, Mode mode, Loop loop) {
        return refuse(path, loop);
    }

    @Override
    public Promise<Void> ensure(String path, Loop loop) {
        return getLinearizable(path, loop)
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
}
