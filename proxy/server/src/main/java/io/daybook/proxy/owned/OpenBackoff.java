package io.daybook.proxy.owned;

import io.daybook.base.time.Clock;
import io.daybook.stream.StreamException;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Delays new attempts to open streams that failed to open. The backoff is one second after the first failure, and
 * doubles after each further one.
 *
 * <p>Thread safety: confined to the loop.
 */
final class OpenBackoff {
    private static final long INITIAL_NANOS = 1_000_000_000;
    // The longest backoff. It is well below the clients' retry timeout of one minute.
    private static final long BACKOFF_NANOS_MAX = 16 * INITIAL_NANOS;

    private final Clock clock;
    private final TreeMap<String, Entry> entries = new TreeMap<>();

    private record Entry(long id, long untilNanos, long nanos, String reason, boolean unavailable) {}

    OpenBackoff(Clock clock) {
        this.clock = clock;
    }

    /** Records the outcome of an attempt to open a stream. {@code failure} is null if the attempt succeeded. */
    void recordAttempt(String stream, long id, @Nullable Throwable failure) {
        if (failure instanceof StreamException known && needsBackoff(known.code())) {
            Entry last = entries.get(stream);
            long nanos = last == null ? INITIAL_NANOS : Math.min(BACKOFF_NANOS_MAX, last.nanos() * 2);
            entries.put(
                    stream,
                    new Entry(
                            id,
                            clock.nanos() + nanos,
                            nanos,
                            String.valueOf(known.getMessage()),
                            known instanceof StreamException.Unavailable));
        } else {
            entries.remove(stream);
        }
    }

    /** Records that a writer failed with Unavailable, for {@link #hasFailed}. The next attempt is not delayed. */
    void recordWriterFailure(String stream, long id) {
        entries.put(stream, new Entry(id, clock.nanos(), INITIAL_NANOS / 2, "", true));
    }

    /** Returns whether this proxy has recently failed to open or to write the stream, with Unavailable. */
    boolean hasFailed(String stream, long id) {
        Entry entry = entries.get(stream);
        return entry != null && entry.id() == id && entry.unavailable();
    }

    private static boolean needsBackoff(StreamException.Code code) {
        return switch (code) {
            case UNAVAILABLE, CORRUPT, DATA_LOSS -> true;
            default -> false;
        };
    }

    /** Returns the failure to report while the stream with this name and {@code id} is in backoff, or null. */
    @Nullable
    StreamException pendingFailure(String stream, long id) {
        Entry entry = entries.get(stream);
        if (entry == null || entry.untilNanos() <= clock.nanos() || id != entry.id()) {
            return null;
        }
        long millis = (entry.untilNanos() - clock.nanos()) / 1_000_000 + 1;
        return StreamException.Unavailable.notApplied("stream %s could not be opened, and will be retried in %d ms: %s"
                .formatted(stream, millis, entry.reason()));
    }

    /** Forgets the streams whose backoff ended long ago. */
    void removeExpired() {
        entries.values().removeIf(entry -> entry.untilNanos() + BACKOFF_NANOS_MAX < clock.nanos());
    }
}
