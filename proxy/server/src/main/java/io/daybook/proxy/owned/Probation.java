package io.daybook.proxy.owned;

import io.daybook.base.time.Clock;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Streams that could not be opened. They are left alone for a second, and for twice as long after each further failure. Belongs to the loop. */
final class Probation {
    private static final long FIRST_NANOS = 1_000_000_000;
    private static final long MOST_NANOS = 16 * FIRST_NANOS; // clients have a minute

    private final Clock clock;
    private final TreeMap<String, Term> terms = new TreeMap<>();

    private record Term(long id, long untilNanos, long nanos, String why) {}

    Probation(Clock clock) {
        this.clock = clock;
    }

    /** Notes how an attempt ended; {@code refusal} is null if the stream is ours. */
    void tried(String stream, long id, @Nullable Throwable refusal) {
        if (refusal instanceof StreamException known && isTrouble(known.code())) {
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

    /** Why {@code stream} is not tried now, or null. With an {@code id} other than 0, only failures of that stream count. */
    @Nullable
    StreamException refusal(String stream, long id) {
        Term term = terms.get(stream);
        if (term == null || term.untilNanos() <= clock.nanos() || (id != 0 && id != term.id())) {
            return null;
        }
        long millis = (term.untilNanos() - clock.nanos()) / 1_000_000 + 1;
        return new StreamException.Unavailable(
                Outcome.NOT_APPLIED,
                "stream %s could not be opened, and is tried again in %d ms: %s".formatted(stream, millis, term.why()),
                null);
    }

    /** Forgets what was long ago. */
    void tidy() {
        terms.values().removeIf(term -> term.untilNanos() + MOST_NANOS < clock.nanos());
    }
}
