package io.daybook.migrate.source;

import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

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
        return new SourceScan(this, log.segments(), from);
    }

    /**
     * Returns the log's head or, if all its records are truncated, the position of the last one.
     *
     * @param from the position before which the caller needs no record
     */
    public Dlsn headOrLastRecord(SourceLog log, Dlsn from) {
        Dlsn head = log.head();
        List<SourceSegment> truncated = log.segments().stream()
                .filter(segment -> !segment.open()
                        && segment.last().entry() >= 0
                        && !segment.last().isBefore(from)
                        && from.max(Dlsn.startOf(segment.sequence())).isBefore(head))
                .toList();
        // Truncated segments may be unreadable, so they are read only if there is no later record.
        if (truncated.isEmpty() || hasRecords(log, head)) {
            return head;
        }
        for (int i = truncated.size() - 1; i >= 0; i--) {
            Dlsn last = lastRecord(truncated.get(i));
            if (last != null) {
                return last.isBefore(from) ? head : last;
            }
        }
        return head;
    }

    private boolean hasRecords(SourceLog log, Dlsn from) {
        try (SourceScan scan = scan(log, from)) {
            return !scan.next().isEmpty();
        }
    }

    /** Searches backwards, because a recovered segment can end with any number of control records. */
    private @Nullable Dlsn lastRecord(SourceSegment segment) {
        Dlsn last = null;
        long entry = segment.last().entry() + 1;
        for (long step = 1; last == null && entry > 0; step *= 2) {
            entry = Math.max(0, entry - step);
            try (SourceScan scan = new SourceScan(this, List.of(segment), new Dlsn(segment.sequence(), entry, 0))) {
                for (List<SourceRecord> records = scan.next(); !records.isEmpty(); records = scan.next()) {
                    last = records.getLast().dlsn();
                }
            } catch (SourceException failure) {
                throw new SourceException(
                        failure.kind(),
                        failure.getMessage() + "; this segment is truncated, but may have the log's last record");
            }
        }
        return last;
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
