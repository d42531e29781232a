package io.daybook.proxy.service;

import io.daybook.base.exec.Futures;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.StreamException;
import java.util.Optional;

/**
 * A marker that is attached to a failure, as a suppressed exception, when a request addressed a stream by id and the
 * stream has since been renamed. The client must retry with the new name, so that the access rules for that name are
 * applied.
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

    /**
     * Returns a failure that reports the new {@code name}. It has the same code and outcome as {@code missing}, which
     * is NotFound or Deleted.
     */
    static StreamException failure(StreamException missing, String name) {
        String message = "the stream was renamed to %s; retry the request with that name".formatted(name);
        StreamException failure = missing instanceof StreamException.NotFound
                ? new StreamException.NotFound(message)
                : new StreamException.Deleted(missing.outcome(), message);
        AppendAttempt attempt = missing.attempt();
        failure.addSuppressed(new Renamed(name));
        return attempt == null ? failure : failure.of(attempt);
    }
}
