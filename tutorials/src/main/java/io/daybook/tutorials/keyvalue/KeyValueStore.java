package io.daybook.tutorials.keyvalue;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.WriterOptions;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;

/** An in-memory map that writes each change to a stream before applying it, and rebuilds itself from that stream. */
final class KeyValueStore implements AutoCloseable {
    private final Map<String, String> values = new TreeMap<>();
    private final LogWriter log;

    KeyValueStore(Daybook daybook, String stream) {
        daybook.createIfMissing(stream);
        // Fence the previous writer first, so that it cannot append after the replay has finished.
        log = daybook.openWriter(stream, WriterOptions.takingOver().withOrdered(true));
        try (LogReader changes = daybook.openReader(stream)) {
            for (ReadRecord change : changes.toTail()) {
                String key = new String(change.content().key(), StandardCharsets.UTF_8);
                values.put(key, change.text());
            }
        }
    }

    void put(String key, String value) {
        // The change becomes visible only after it is durable.
        log.append(LogRecord.of(value).withKey(key.getBytes(StandardCharsets.UTF_8)));
        values.put(key, value);
    }

    String get(String key) {
        return values.getOrDefault(key, "");
    }

    int size() {
        return values.size();
    }

    @Override
    public void close() {
        log.close();
    }
}
