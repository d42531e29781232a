package io.daybook.migrate.source;

import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A namespace of DistributedLog. Methods block, and throw {@link SourceException}. If the reader process fails, the next
 * request starts a new one. Thread-safe.
 */
public final class SourceNamespace implements AutoCloseable {
    private final SourceConfig config;
    private final AtomicLong lastId = new AtomicLong();
    private ReaderProcess process;
    private boolean closed;

    /** Starts the reader process, without waiting for it. */
    public SourceNamespace(SourceConfig config) {
        this.config = config;
        this.process = ReaderProcess.start(config.command());
    }

    public URI uri() {
        return config.uri();
    }

    /** Checks that the namespace can be opened. */
    public void connect() {
        await(send(request(PipeMessage.Type.CONNECT)));
    }

    /** Returns the names of all logs, at any depth. */
    public List<String> list() {
        return await(send(request(PipeMessage.Type.LIST))).getNames();
    }

    public SourceLog describe(String log) {
        return await(send(request(PipeMessage.Type.DESCRIBE).putText(log))).getLog();
    }

    /** Starts to read the segments of {@code log} at the first record that is not before {@code from}. */
    public SourceScan scan(SourceLog log, Dlsn from) {
        return new SourceScan(this, log, from);
    }

    PipeMessage request(PipeMessage.Type type) {
        return new PipeMessage(type, lastId.incrementAndGet());
    }

    CompletableFuture<PipeMessage> send(PipeMessage request) {
        return process().send(request);
    }

    static PipeMessage await(CompletableFuture<PipeMessage> response) {
        try {
            return response.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof SourceException failure ? failure : e;
        }
    }

    private synchronized ReaderProcess process() {
        if (process.hasFailed() && !closed) {
            process = ReaderProcess.start(config.command());
        }
        return process;
    }

    @Override
    public synchronized void close() {
        closed = true;
        process.close();
    }
}
