package io.daybook.base.exec;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes the parts of a component that has its own threads and connections. The parts are closed in order and only
 * once, however often {@link #close} is called.
 *
 * <p>Thread safety: may be called from any thread. A call normally returns when all parts are closed. A call on an I/O
 * thread returns immediately, and a new thread closes the parts, because the calling thread may be one of the threads
 * that have to stop.
 */
public final class Closing {
    private static final Logger LOG = LoggerFactory.getLogger(Closing.class);

    private final String component;
    private final List<Runnable> parts;
    private final @Nullable Loop loop;
    private final AtomicBoolean started = new AtomicBoolean();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();

    /**
     * Creates an instance.
     *
     * @param component the name of the component, for log messages
     * @param parts the actions that close the parts, which may block
     */
    public Closing(String component, List<Runnable> parts) {
        this(component, parts, null);
    }

    /** Creates an instance that also passes unexpected exceptions of its parts to {@link Loop#reportBug}. */
    public Closing(String component, List<Runnable> parts, @Nullable Loop loop) {
        this.loop = loop;
        this.component = component;
        this.parts = List.copyOf(parts);
    }

    /**
     * Closes all parts, or waits for the thread that is closing them. If a part fails, the failure is logged and the
     * remaining parts are still closed.
     */
    public void close() {
        boolean first = started.compareAndSet(false, true);
        if (Threads.onIoThread()) {
            if (first) {
                Threads.thread("db-close", this::closeParts, FailureHandler.logging())
                        .start();
            }
            return;
        }
        // Clear the interrupt flag while closing, and restore it afterwards.
        boolean interrupted = Thread.interrupted();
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
                    LOG.warn("cannot close a part of {}; closing the remaining parts", component, failure);
                    if (loop != null) {
                        Bugs.check(loop, failure);
                    }
                }
            }
        } finally {
            closed.complete(null);
        }
    }
}
