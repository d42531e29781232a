package io.daybook.base.exec;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The end of a component that stands on threads and connections of its own: closes its parts once, in order, whoever asks and however often.
 *
 * <p><b>Threads.</b> Safe from any thread. A call returns when all parts are closed; on a thread that serves connections, which may be one of those to be
 * ended, it returns at once and a thread of its own does the work.
 */
public final class Closing {
    private static final Logger LOG = LoggerFactory.getLogger(Closing.class);

    private final String what;
    private final List<Runnable> parts;
    private final AtomicBoolean begun = new AtomicBoolean();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();

    /**
     * @param what is closed, in words
     * @param parts each closes one, and may wait
     */
    public Closing(String what, List<Runnable> parts) {
        this.what = what;
        this.parts = List.copyOf(parts);
    }

    /** Closes all parts, or waits for who does. Never throws: a part that fails is logged, and the others are closed all the same. */
    public void close() {
        boolean first = begun.compareAndSet(false, true);
        if (Threads.serving()) {
            if (first) {
                Threads.thread("db-close", this::closeParts, FailureHandler.logging())
                        .start();
            }
            return;
        }
        boolean interrupted = Thread.interrupted(); // finish closing, then tell the caller
        if (first) {
            closeParts();
        } else {
            closed.join();
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void closeParts() {
        try {
            for (Runnable part : parts) {
                try {
                    part.run();
                } catch (RuntimeException failure) {
                    LOG.warn("a part of {} could not be closed; the others are", what, failure);
                }
            }
        } finally {
            closed.complete(null);
        }
    }
}
