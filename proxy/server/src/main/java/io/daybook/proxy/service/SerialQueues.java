package io.daybook.proxy.service;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Runs asynchronous tasks that have the same key sequentially. Thread-safe. */
final class SerialQueues {
    private final Loop loop;
    private final TreeMap<String, Promise<Void>> lastTasks = new TreeMap<>();

    SerialQueues(Loop loop) {
        this.loop = loop;
    }

    /**
     * Starts {@code task} when all earlier tasks with this key have completed, unless its operation has been abandoned
     * by then.
     */
    <T> CompletableFuture<T> run(String key, Cleanup cleanup, Supplier<CompletableFuture<T>> task) {
        return Async.on(loop, () -> {
            Promise<Void> done = loop.promise();
            Promise<Void> previous = lastTasks.put(key, done);
            Promise<Void> previousDone = previous == null ? loop.completed(null) : previous;
            return previousDone
                    .thenCompose(ready -> cleanup.isAbandoned()
                            ? loop.<T>failed(new CancellationException())
                            : loop.<T>adopt(task.get()))
                    // Continue in a new loop task, so that a long queue of abandoned tasks does not overflow the stack.
                    .whenComplete((result, failure) -> loop.execute(() -> {
                        lastTasks.remove(key, done);
                        done.complete(null);
                    }));
        });
    }
}
