package io.daybook.proxy.service;

import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.owned.StreamRequests;
import io.daybook.stream.StreamId;
import java.util.Optional;

/**
 * Identifies the stream that a request addresses. Access rules are checked against the name.
 *
 * @param name the name of the stream
 * @param id the id of the stream, if known. With an id, the request applies only to that stream, and fails with
 *     NotFound or Deleted if the stream no longer has this name. Without an id, the request applies to the stream that
 *     has the name when the request arrives.
 */
public record StreamRef(String name, Optional<StreamId> id) {

    /** Refers to whichever stream has the name. */
    public static StreamRef named(String name) {
        return new StreamRef(name, Optional.empty());
    }

    /** Refers to one stream only. */
    public static StreamRef of(String name, StreamId id) {
        return new StreamRef(name, Optional.of(id));
    }

    /** Returns the id, or 0 if there is none, as {@link StreamRequests} and {@link Target} expect. */
    long idOrZero() {
        return id.isPresent() ? id.get().value() : 0;
    }
}
