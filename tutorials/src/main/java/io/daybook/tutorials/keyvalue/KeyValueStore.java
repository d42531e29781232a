package io.daybook.tutorials.keyvalue;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.LeaderOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Retention;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;

/** An in-memory map that writes each change to a stream before applying it, and rebuilds itself from that stream. */
final class KeyValueStore implements AutoCloseable {
    private final Map<String, String> values = new TreeMap<>();
    private final LogWriter log;

    KeyValueStore(Daybook daybook, String stream) {
        daybook.createIfMissing(stream, defaults -> defaults.withRetention(Retention.FOREVER));
        // Become the leader first, so that no other process can append after the replay.
        log = daybook.lead(stream, LeaderOptions.ELECTION.withLease(Duration.ofSeconds(2)));
        try (LogReader changes = daybook.openReader(stream)) {
            for (ReadRecord change : changes.toExactTail()) {
                values.put(change.keyText(), change.text());
            }
        } catch (StreamException failure) {
            // Let another process lead.
            log.close();
            throw failure;
        }
    }

    synchronized void put(String key, String value) {
        // The change becomes visible only after it is durable.
        log.append(LogRecord.of(value).withKey(key));
        values.put(key, value);
    }

    synchronized String get(String key) {
        // This fails if another process has become the leader, and may have changed the value.
        log.barrier();
        return values.getOrDefault(key, "");
    }

    @Override
    public void close() {
        log.close();
    }
}
