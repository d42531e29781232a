package io.daybook.proxy.client;

import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamId;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A pool of the anonymous producer ids of closed writers, which later writers of the same stream reuse. A stream
 * remembers a limited number of producers, and an application that opens a writer per request would otherwise reach
 * that limit.
 *
 * <p>Thread safety: thread-safe. All loops of a client share one pool, so that its size limit applies to the client.
 */
final class IdleProducers {
    private static final int PRODUCERS_MAX = 10_000;

    private final Map<StreamId, ArrayDeque<ProducerSequence>> byStream = new LinkedHashMap<>();
    private int size;

    /** Adds a producer, with the sequence number of its next request. It must have no request in flight or in doubt. */
    synchronized void add(StreamId stream, ProducerSequence next) {
        byStream.computeIfAbsent(stream, id -> new ArrayDeque<>(1)).push(next);
        if (++size > PRODUCERS_MAX) {
            take(byStream.keySet().iterator().next());
        }
    }

    /** Removes and returns the most recently used producer of {@code stream}, or returns null. */
    @Nullable
    synchronized ProducerSequence take(StreamId stream) {
        ArrayDeque<ProducerSequence> producers = byStream.get(stream);
        if (producers == null) {
            return null;
        }
        size--;
        if (producers.size() == 1) {
            byStream.remove(stream);
        }
        return producers.pop();
    }
}
