package io.daybook.ledger.transport;

import io.daybook.base.metrics.Counter;
import io.daybook.base.metrics.Gauge;
import io.daybook.base.metrics.Metrics;

/** The metrics of one loop's bookie connections. Updated only on that loop. */
final class ConnectionMetrics {
    final Gauge connections;

    /** The bytes of adds without a response, including those that are waiting to be sent. */
    final Gauge pendingAddBytes;

    /** Failed connection attempts. */
    final Counter connectFailures;

    /** Connections that ended for a reason other than closing the client. */
    final Counter lost;

    /** Requests that timed out. */
    final Counter timeouts;

    ConnectionMetrics(Metrics metrics) {
        this.connections = metrics.gauge("daybook.client.connections");
        this.pendingAddBytes = metrics.gauge("daybook.client.connections.queue.bytes");
        this.connectFailures = metrics.counter("daybook.client.connections.failed");
        this.lost = metrics.counter("daybook.client.connections.lost");
        this.timeouts = metrics.counter("daybook.client.requests.unanswered");
    }
}
