package io.daybook.backup;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Backoff;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Retry;
import io.daybook.base.seam.ForwardingMetaStore;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A metadata store that retries requests that failed with UNAVAILABLE, and so were certainly not applied. A short
 * outage then does not abort an operation of many thousand requests. Thread-safe.
 */
public final class RetryingMetaStore extends ForwardingMetaStore {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Backoff BACKOFF = Backoff.exponential(Duration.ofMillis(20), Duration.ofSeconds(1));

    private final MetaStore store;
    private final BooleanSupplier canRecover;

    public RetryingMetaStore(MetaStore store) {
        this(store, () -> true);
    }

    private RetryingMetaStore(MetaStore store, BooleanSupplier canRecover) {
        super(store);
        this.store = store;
        this.canRecover = canRecover;
    }

    private <T extends @Nullable Object> Promise<T> retry(Supplier<Promise<T>> request, Loop loop) {
        return Async.on(
                loop,
                () -> Retry.<T>until(
                        loop,
                        Deadline.after(loop.clock(), TIMEOUT),
                        BACKOFF,
                        failure -> failure instanceof MetaException meta
                                && meta.kind() == MetaException.Kind.UNAVAILABLE
                                && canRecover.getAsBoolean(),
                        request));
    }

    @Override
    public Promise<@Nullable Node> get(String path, Loop loop) {
        return retry(() -> store.get(path, loop), loop);
    }

    @Override
    public Promise<@Nullable Node> getLinearizable(String path, Loop loop) {
        return retry(() -> store.getLinearizable(path, loop), loop);
    }

    @Override
    public Promise<String> create(String path, byte[] data, Mode mode, Loop loop) {
        return retry(() -> store.create(path, data, mode, loop), loop);
    }

    @Override
    public Promise<Void> ensure(String path, Loop loop) {
        return retry(() -> store.ensure(path, loop), loop);
    }

    @Override
    public Promise<Integer> cas(String path, byte[] data, int expectedVersion, Loop loop) {
        return retry(() -> store.cas(path, data, expectedVersion, loop), loop);
    }

    @Override
    public Promise<Void> delete(String path, int expectedVersion, Loop loop) {
        return retry(() -> store.delete(path, expectedVersion, loop), loop);
    }

    @Override
    public Promise<Void> multi(List<Op> operations, Loop loop) {
        return retry(() -> store.multi(operations, loop), loop);
    }

    @Override
    public Promise<@Nullable List<String>> children(String path, Loop loop) {
        return retry(() -> store.children(path, loop), loop);
    }

    @Override
    public Promise<Void> protect(String path, Loop loop) {
        return retry(() -> store.protect(path, loop), loop);
    }

    @Override
    public boolean protectsNewNodes() {
        return store.protectsNewNodes();
    }

    /** Returns a view whose requests are retried only while {@code id} is the current session. */
    @Override
    public MetaStore inSession(long id) {
        return new RetryingMetaStore(store.inSession(id), () -> store.sessionId() == id);
    }
}
