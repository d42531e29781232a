package io.daybook.benchmarks.failover;

import io.daybook.base.seam.HostPort;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.stream.AppendResult;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** Writes and consumes streams with the Java proxy client at its default settings. For use by one thread. */
final class JavaClientLoad {
    static final String CURSOR = "bench";

    private static final int FULL_LOAD_WINDOW = 200;
    private static final Duration READ_WAIT = Duration.ofMillis(500);
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(100);

    private final LoadSession session;
    // The client at each index has the proxy with that index first in its URI.
    private final List<Daybook> clients = new ArrayList<>();

    JavaClientLoad(LoadSession session, List<HostPort> proxies) {
        this.session = session;
        List<String> addresses =
                new ArrayList<>(proxies.stream().map(HostPort::toString).toList());
        for (int i = 0; i < proxies.size(); i++) {
            Daybook client = Daybook.connect("daybook://" + String.join(",", addresses));
            session.onClose(client::close);
            clients.add(client);
            Collections.rotate(addresses, -1);
        }
    }

    void start(List<CheckedLog> logs, boolean fullLoad) {
        Function<CheckedLog, Daybook> clientOf = log -> clients.get(FailoverCluster.entryProxy(logs.indexOf(log)));
        Map<CheckedLog, StreamWriter> writers = new ConcurrentHashMap<>();
        session.forEach(
                logs,
                log -> clientOf.apply(log)
                        .async()
                        .openWriter(log.name())
                        .thenAccept(writer -> writers.put(log, writer)));
        logs.stream().filter(CheckedLog::isConsumed).forEach(log -> consume(clientOf.apply(log), log));
        session.startWriters(
                logs,
                fullLoad ? FULL_LOAD_WINDOW : 1,
                fullLoad ? Duration.ZERO : LoadSession.APPEND_INTERVAL,
                (log, offset) -> Objects.requireNonNull(writers.get(log))
                        .append(LogRecord.of(log.record(offset)))
                        .thenApply(AppendResult::firstOffset));
    }

    private void consume(Daybook client, CheckedLog log) {
        StreamCursor cursor = client.openCursor(log.name(), CURSOR, CursorOptions.DEFAULT);
        log.checkCommitted(cursor.offset());
        session.startWorker("a read of " + log.name(), () -> {
            try (LogReader reader = client.openReader(log.name(), StartPosition.offset(log.delivered()))) {
                while (session.isRunning()) {
                    retry(log, () -> deliver(reader, log));
                }
            }
        });
        session.startCommitter(
                log, offset -> retry(log, () -> cursor.commit(offset).join()));
    }

    private static void deliver(LogReader reader, CheckedLog log) {
        ReadRecord record = reader.next(READ_WAIT);
        if (record != null) {
            log.onDelivered(record.offset(), record.text());
        }
    }

    private void retry(CheckedLog log, Runnable operation) {
        while (true) {
            try {
                operation.run();
                return;
            } catch (StreamException | CompletionException failure) {
                Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
                if (!(cause instanceof StreamException.Unavailable || cause instanceof StreamException.Throttled)) {
                    throw failure;
                }
                log.onRetry();
                session.runFor(RETRY_BACKOFF);
            }
        }
    }
}
