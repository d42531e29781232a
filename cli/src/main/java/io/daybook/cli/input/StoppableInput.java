package io.daybook.cli.input;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Threads;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * An input stream whose blocked read can be ended from another thread. A read of standard input cannot be interrupted,
 * so it runs on a daemon thread. Nothing is read ahead.
 *
 * <p>After a stop, reads throw instead of reporting the end of input. Otherwise the caller would treat a partial line
 * as the last line.
 *
 * <p>Thread safety: {@link #stop} may be called from any thread; one thread reads.
 */
final class StoppableInput extends InputStream {
    /**
     * How long to wait for a signal if the input ends inside a line. Ctrl-C also kills the program that feeds a pipe,
     * and the end of its output can arrive just before the signal.
     */
    private static final long SIGNAL_GRACE_MILLIS = 100;

    private final InputStream source;
    private final ExecutorService reader = Threads.singleThread("db-input");

    // Guarded by this.
    private CompletableFuture<Integer> currentRead = new CompletableFuture<>();
    private final CompletableFuture<RuntimeException> stopped = new CompletableFuture<>();

    private boolean insideLine;

    StoppableInput(InputStream source) {
        this.source = source;
    }

    /** Makes the current read and all later reads throw {@code reason}. Only the first call has an effect. */
    synchronized void stop(RuntimeException reason) {
        if (stopped.complete(reason)) {
            currentRead.completeExceptionally(reason);
        }
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        // An abandoned read may still complete, so it must not use the caller's array.
        byte[] chunk = new byte[length];
        int count;
        try {
            count = startRead(chunk).join();
        } catch (CompletionException failure) {
            if (Futures.cause(failure) instanceof IOException io) {
                throw io;
            }
            throw Futures.cause(failure) instanceof RuntimeException reason ? reason : failure;
        }
        if (count > 0) {
            System.arraycopy(chunk, 0, into, offset, count);
            insideLine = chunk[count - 1] != '\n';
        } else if (count < 0 && insideLine) {
            stopped.handle((reason, never) -> true)
                    .completeOnTimeout(false, SIGNAL_GRACE_MILLIS, TimeUnit.MILLISECONDS)
                    .join();
            throwIfStopped();
        }
        return count;
    }

    private synchronized CompletableFuture<Integer> startRead(byte[] chunk) {
        throwIfStopped();
        CompletableFuture<Integer> read = new CompletableFuture<>();
        currentRead = read;
        reader.execute(() -> {
            try {
                read.complete(source.read(chunk, 0, chunk.length));
            } catch (IOException | RuntimeException failure) {
                read.completeExceptionally(failure);
            }
        });
        return read;
    }

    private void throwIfStopped() {
        if (stopped.isDone()) {
            throw stopped.join();
        }
    }

    /** Ends the reading thread once its read returns. The source stays open. */
    @Override
    public void close() {
        reader.shutdown();
    }
}
