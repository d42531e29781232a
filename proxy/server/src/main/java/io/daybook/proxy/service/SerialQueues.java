package io.daybook.proxy.service;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Runs asynchronous tasks with the same key one after the other. Safe from any thread. */
final class SerialQueues {
    private final Loop loop;
    private final TreeMap<String, Promise<Void>> lastTasks = new TreeMap<>();

    SerialQueues(Loop loop) {
        this.loop = loop;
    }

    /** Starts {@code task} when all earlier tasks with this key have ended, unless it is abandoned by then. */
    <T> CompletableFuture<T> run(String key, Cleanup cleanup, Supplier<CompletableFuture<T>> task) {
        return Async.on(loop, () -> {
            Promise<Void> ended = loop.promise();
            Promise<Void> previous = lastTasks.put(key, ended);
            Promise<Void> turn = previous == null ? loop.completed(null) : previous;
            return turn.thenCompose(ready -> cleanup.isAbandoned()
                            ? loop.<T>failed(new CancellationException())
                            : loop.<T>adopt(task.get()))
                    // A new task, so that a long queue of abandoned tasks does not unwind recursively.
                    .whenComplete((result, failure) -> loop.execute(() -> {
                        lastTasks.remove(key, ended);
                        ended.complete(null);
                    }));
        });
    }
}
