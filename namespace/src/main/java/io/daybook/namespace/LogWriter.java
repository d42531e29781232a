package io.daybook.namespace;

import static io.daybook.namespace.Waiting.await;

import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.util.List;
import java.util.Optional;

/**
 * Appends to one stream, and waits until what it appends is stored. An append that storage could not take is tried once more, after a look whether it is in: so each record is stored
 * once, or the call fails. Safe from any thread; many at once share the way to the disks.
 */
public final class LogWriter implements AutoCloseable {
    private final LogStream stream;
    private final WriterOptions reopening;
    private StreamWriter current; // guarded by this
    private boolean closed; // guarded by this

    LogWriter(LogStream stream, StreamWriter writer, WriterOptions options) {
        this.stream = stream;
        this.reopening = WriterOptions.DEFAULT.withStopOnRefusal(options.stopOnRefusal());
        this.current = writer;
    }

    /** Appends {@code text} as UTF-8; returns where it is. */
    public AppendResult append(String text) {
        return append(LogRecord.of(text));
    }

    public AppendResult append(byte[] value) {
        return append(LogRecord.of(value));
    }

    public AppendResult append(LogRecord record) {
        return append(List.of(record), AppendOptions.DEFAULT);
    }

    /** Appends all records or none. Waits for room where queues are full. */
    public AppendResult append(List<LogRecord> records, AppendOptions options) {
        for (boolean again = false; true; again = true) {
            StreamWriter writer = async();
            try {
                return await(writer.append(records, options.withMayWait(true)));
            } catch (StreamException.Unavailable failure) {
                AppendAttempt attempt = failure.attempt();
                if (failure.outcome() == Outcome.UNKNOWN && attempt == null) {
                    throw failure;
                }
                StreamWriter next;
                Optional<AppendResult> stored;
                try {
                    next = reopened(writer);
                    stored = attempt == null ? Optional.empty() : await(next.resolve(attempt));
                } catch (StreamException worse) {
                    failure.addSuppressed(worse);
                    throw failure;
                }
                if (stored.isPresent()) {
                    return stored.get();
                }
                if (again) {
                    throw failure;
                }
            }
        }
    }

    /** A writer in the place of {@code failed}, which several threads may ask for at once. */
    private synchronized StreamWriter reopened(StreamWriter failed) {
        if (current == failed && !closed) {
            current = await(stream.openWriter(reopening));
        }
        return current;
    }

    /** The writer with futures behind this one; another one after an outage. */
    public synchronized StreamWriter async() {
        return current;
    }

    /** Gives the stream back, so that the next owner need not wait. */
    @Override
    public void close() {
        StreamWriter last;
        synchronized (this) {
            closed = true;
            last = current;
        }
        await(last.close());
    }
}
