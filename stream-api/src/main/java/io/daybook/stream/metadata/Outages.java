package io.daybook.stream.metadata;

import io.daybook.base.exec.Promise;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Translates the failures of the metadata store, the bookies and the archive. */
public final class Outages {
    private Outages() {}

    /** Returns a fallback for {@link Promise#recover} that fails with Unavailable, {@code problem} and the cause. */
    public static <T extends @Nullable Object> Function<Throwable, T> unavailable(Outcome outcome, String problem) {
        return cause -> {
            throw new StreamException.Unavailable(outcome, problem + ": " + cause.getMessage(), cause);
        };
    }
}
