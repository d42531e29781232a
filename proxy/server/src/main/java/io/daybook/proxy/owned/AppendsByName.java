package io.daybook.proxy.owned;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A session of ordered appends that knows only the name of its stream. The first append resolves the name to an id,
 * which selects the loop of the session. Calls are queued until the session on that loop has been created.
 *
 * <p>Thread safety: all methods may be called from any thread. The queue is guarded by {@code this}, and no call is
 * made while the lock is held.
 */
final class AppendsByName implements Appends {
    private final Supplier<CompletableFuture<Target>> identify;
    private final Loops loops;
    private final Function<Target, Appends> open;
    private final AtomicBoolean started = new AtomicBoolean();
    private final ArrayDeque<Consumer<Appends>> queued = new ArrayDeque<>();
    // Null until all queued calls have been made, so that a later call cannot overtake them.
    private volatile @Nullable Appends session;

    /**
     * @param identify resolves the stream's name to a target that has an id
     * @param open creates the session for that target
     */
    AppendsByName(Supplier<CompletableFuture<Target>> identify, Loops loops, Function<Target, Appends> open) {
        this.identify = identify;
        this.loops = loops;
        this.open = open;
    }

    @Override
    public CompletableFuture<AppendResult> append(List<LogRecord> records, AppendOptions options) {
        Appends current = session;
        if (current != null) {
            return current.append(records, options);
        }
        CompletableFuture<AppendResult> response = new CompletableFuture<>();
        callOrQueue(next -> next.append(records, options).whenComplete((result, failure) -> {
            if (failure == null) {
                response.complete(result);
            } else {
                response.completeExceptionally(Futures.cause(failure));
            }
        }));
        if (started.compareAndSet(false, true)) {
            identify.get().thenCompose(this::openOnLoop).exceptionally(failure -> {
                switchTo(new Failed(Futures.cause(failure)));
                return null;
            });
        }
        return response;
    }

    @Override
    public void close() {
        callOrQueue(Appends::close);
    }

    private Promise<Void> openOnLoop(Target target) {
        Loop loop = loops.of(target.id());
        return Async.run(loop, () -> switchTo(open.apply(target)));
    }

    private void callOrQueue(Consumer<Appends> call) {
        Appends current;
        synchronized (this) {
            current = session;
            if (current == null) {
                queued.add(call);
                return;
            }
        }
        call.accept(current);
    }

    private void switchTo(Appends next) {
        while (true) {
            Consumer<Appends> call;
            synchronized (this) {
                call = queued.poll();
                if (call == null) {
                    session = next;
                    return;
                }
            }
            call.accept(next);
        }
    }

    /** The session after the name could not be resolved. The first append reports the cause. */
    private static final class Failed implements Appends {
        private final AtomicReference<@Nullable Throwable> cause;

        Failed(Throwable cause) {
            this.cause = new AtomicReference<>(cause);
        }

        @Override
        public CompletableFuture<AppendResult> append(List<LogRecord> records, AppendOptions options) {
            Throwable first = cause.getAndSet(null);
            return CompletableFuture.failedFuture(first != null ? first : OrderedAppends.earlierAppendFailed());
        }

        @Override
        public void close() {
            // There is nothing to release.
        }
    }
}
