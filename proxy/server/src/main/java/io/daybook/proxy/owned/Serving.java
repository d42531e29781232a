package io.daybook.proxy.owned;

import io.daybook.base.exec.Loop;
import io.daybook.namespace.Namespace;
import io.daybook.stream.Records;

/**
 * What a proxy serves, for all kinds of requests.
 *
 * @param namespace the streams
 * @param owned appends to them
 * @param tails lets many follow them
 * @param loop for timers
 */
public record Serving(Namespace namespace, OwnedStreams owned, SharedTails tails, Loop loop) {

    /** Returns the service for requests that need no owner. */
    public StreamRequests streams() {
        return new StreamRequests(namespace);
    }

    /** Counts records that a client receives without following the stream. */
    public void countDelivered(Records records) {
        tails.delivered(records);
    }
}
