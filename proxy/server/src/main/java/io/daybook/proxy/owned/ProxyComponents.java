package io.daybook.proxy.owned;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.follow.SharedTails;
import io.daybook.stream.Records;
import io.daybook.stream.StreamId;

/**
 * The components of a running proxy on which its service is built.
 *
 * @param namespace the namespace that the proxy serves
 * @param owned the streams that this proxy owns
 * @param tails the readers that followers share
 * @param loops the loops of the namespace
 */
public record ProxyComponents(Namespace namespace, OwnedStreams owned, SharedTails tails, Loops loops) {
    /** Returns the main loop, for work that does not belong to one stream. */
    public Loop loop() {
        return loops.of(0);
    }

    /** Returns the loop of a stream's writer, readers and cursors. */
    public Loop loop(StreamId stream) {
        return loops.of(stream.value());
    }

    /** Returns the service for requests that need no owner. */
    public StreamRequests streams() {
        return new StreamRequests(namespace);
    }

    /** Counts records that a client receives without following the stream. */
    public void countDelivered(StreamId stream, Records records) {
        tails.delivered(stream, records);
    }
}
