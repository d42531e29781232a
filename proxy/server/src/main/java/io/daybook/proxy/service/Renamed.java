package io.daybook.proxy.service;

import io.daybook.base.exec.Futures;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.StreamException;
import java.util.Optional;

/**
 * Marks the failure of a request with an id whose stream has another name now. The client repeats the request with the
 * new name, so that the access rules of that name apply.
 */
public final class Renamed extends Exception {
    private static final long serialVersionUID = 1;

    private final String name;

    private Renamed(String name) {
        super("renamed to " + name, null, false, false);
        this.name = name;
    }

    /** Returns the new name of the stream if {@code failure} reports a rename. */
    public static Optional<String> newName(Throwable failure) {
        for (Throwable suppressed : Futures.cause(failure).getSuppressed()) {
            if (suppressed instanceof Renamed renamed) {
                return Optional.of(renamed.name);
            }
        }
        return Optional.empty();
    }

    /** Returns a failure with the code and outcome of {@code missing}, which is NotFound or Deleted. */
    static StreamException failure(StreamException missing, String name) {
        String message = "the stream has another name now: %s; send the request again with that name".formatted(name);
        StreamException failure = missing instanceof StreamException.NotFound
                ? new StreamException.NotFound(message)
                : new StreamException.Deleted(missing.outcome(), message);
        AppendAttempt attempt = missing.attempt();
        failure.addSuppressed(new Renamed(name));
        return attempt == null ? failure : failure.of(attempt);
    }
}
