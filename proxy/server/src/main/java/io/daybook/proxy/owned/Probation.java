package io.daybook.proxy.owned;

import io.daybook.base.time.Clock;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Delays new attempts to open streams that failed to open. The backoff is one second after the first failure, and
 * doubles after each further one.
 *
 * <p>Thread safety: belongs to the loop.
 */
final class Probation {
    private static final long FIRST_NANOS = 1_000_000_000;
    // Well below the minute for which clients retry.
    private static final long MOST_NANOS = 16 * FIRST_NANOS;

    private final Clock clock;
    private final TreeMap<String, Term> terms = new TreeMap<>();

    private record Term(long id, long untilNanos, long nanos, String why) {}

    Probation(Clock clock) {
        this.clock = clock;
    }

    /** Records the outcome of an attempt to open a stream. {@code failure} is null if the attempt succeeded. */
    void tried(String stream, long id, @Nullable Throwable failure) {
        if (failure instanceof StreamException known && isTrouble(known.code())) {
            Term last = terms.get(stream);
            long nanos = last == null ? FIRST_NANOS : Math.min(MOST_NANOS, last.nanos() * 2);
            terms.put(stream, new Term(id, clock.nanos() + nanos, nanos, String.valueOf(known.getMessage())));
        } else {
            terms.remove(stream);
        }
    }

    private static boolean isTrouble(StreamException.Code code) {
        return switch (code) {
            case UNAVAILABLE, CORRUPT, DATA_LOSS -> true;
            default -> false;
        };
    }

    /**
     * Returns the failure to report while {@code stream} is in backoff, or null. If {@code id} is not 0, only failures
     * of the stream with that id count.
     */
    @Nullable
    StreamException refusal(String stream, long id) {
        Term term = terms.get(stream);
        if (term == null || term.untilNanos() <= clock.nanos() || (id != 0 && id != term.id())) {
            return null;
        }
        long millis = (term.untilNanos() - clock.nanos()) / 1_000_000 + 1;
        return new StreamException.Unavailable(
                Outcome.NOT_APPLIED,
                "stream %s could not be opened, and will be retried in %d ms: %s".formatted(stream, millis, term.why()),
                null);
    }

    /** Forgets the streams whose backoff ended long ago. */
    void tidy() {
        terms.values().removeIf(term -> term.untilNanos() + MOST_NANOS < clock.nanos());
    }
}
