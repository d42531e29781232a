package io.daybook.proxy.owned;

import io.daybook.base.exec.Loop;
import io.daybook.namespace.Namespace;
import io.daybook.stream.Records;

/**
 * The components of a running proxy on which its service is built.
 *
 * @param namespace the namespace that the proxy serves
 * @param owned the streams that this proxy owns
 * @param tails the readers that followers share
 * @param loop the loop for timers
 */
public record ProxyComponents(Namespace namespace, OwnedStreams owned, SharedTails tails, Loop loop) {

    /** Returns the service for requests that need no owner. */
    public StreamRequests streams() {
        return new StreamRequests(namespace);
    }

    /** Counts records that a client receives without following the stream. */
    public void countDelivered(Records records) {
        tails.delivered(records);
    }
}
