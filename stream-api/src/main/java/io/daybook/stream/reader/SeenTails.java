package io.daybook.stream.reader;

import io.daybook.stream.StreamId;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** The highest committed offset that the open readers of each stream have fetched. Thread-safe. */
final class SeenTails {
    private final ConcurrentHashMap<StreamId, Entry> entries = new ConcurrentHashMap<>();

    private record Entry(AtomicLong tail, int readers) {}

    /** Registers a reader, and returns the value that it raises. */
    AtomicLong open(StreamId stream) {
        return entries.merge(
                        stream,
                        new Entry(new AtomicLong(), 1),
                        (old, added) -> new Entry(old.tail(), old.readers() + 1))
                .tail();
    }

    void close(StreamId stream) {
        entries.computeIfPresent(
                stream, (id, old) -> old.readers() == 1 ? null : new Entry(old.tail(), old.readers() - 1));
    }

    /** Returns 0 if the stream has no open reader. */
    long get(StreamId stream) {
        Entry entry = entries.get(stream);
        return entry == null ? 0 : entry.tail().get();
    }
}
