package io.daybook.bookie.server;

import io.daybook.base.metrics.Counter;
import io.daybook.base.metrics.Gauge;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.metrics.Timer;
import io.daybook.ledger.protocol.AddOutcomes;
import io.daybook.ledger.protocol.Operation;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.netty.buffer.ByteBuf;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The connection and request metrics of one serving loop. Only that loop updates them. */
final class ServerMetrics {
    private static final int STATUSES = Status.values().length;
    // Long polls are timed separately from other reads, under the index after the last operation.
    private static final int POLL = Operation.values().length;

    final Gauge connections;
    final Gauge pending;

    private final Metrics metrics;
    private final Counter entriesIn;
    private final Counter bytesIn;
    private final Counter entriesOut;
    private final Counter bytesOut;
    // Indexed by kind and status, and created on first use.
    private final @Nullable Timer[] requests = new @Nullable Timer[(POLL + 1) * STATUSES];

    ServerMetrics(Metrics metrics) {
        this.metrics = metrics;
        connections = metrics.gauge("daybook.connections");
        pending = metrics.gauge("daybook.request.pending.bytes");
        entriesIn = metrics.counter("daybook.received.entries");
        bytesIn = metrics.counter("daybook.received.bytes");
        entriesOut = metrics.counter("daybook.sent.entries");
        bytesOut = metrics.counter("daybook.sent.bytes");
    }

    /** Counts the entries of a request when it starts. Its buffers are passed on afterwards. */
    void onRequest(Request request) {
        if (request instanceof Request.GroupAdd group) {
            entriesIn.add(group.count());
            bytesIn.add(group.entries().readableBytes());
        } else if (request instanceof Request.Add add) {
            entriesIn.increment();
            bytesIn.add(add.body().readableBytes());
        }
    }

    /** Records a response that was sent {@code nanos} after its request started. */
    void onResponse(Request request, Response response, long nanos) {
        Status status = response.status();
        if (status == Status.OK) {
            if (response instanceof Response.Read read && read.body() != null) {
                sent(1, read.body().readableBytes());
            } else if (response instanceof Response.StridedRead strided) {
                sent(strided.count(), strided.size());
            } else if (response instanceof Response.BatchRead batch) {
                long bytes = 0;
                for (ByteBuf entry : batch.entries()) {
                    bytes += entry.readableBytes();
                }
                sent(batch.entries().size(), bytes);
            } else if (response instanceof Response.GroupAdd group) {
                status = ofGroup(group.outcomes());
            }
        }
        int kind = request instanceof Request.Read read && read.longPoll()
                ? POLL
                : request.operation().ordinal();
        Timer timer = requests[kind * STATUSES + status.ordinal()];
        (timer == null ? timer(kind, status) : timer).record(nanos);
    }

    private void sent(int entries, long bytes) {
        entriesOut.add(entries);
        bytesOut.add(bytes);
    }

    /** Returns the first failure in a group add, or OK if there is none. */
    private static Status ofGroup(AddOutcomes outcomes) {
        for (int run = 0; run < outcomes.runs(); run++) {
            Status status = outcomes.status(run);
            if (status != null && status != Status.OK) {
                return status;
            }
        }
        return Status.OK;
    }

    private Timer timer(int kind, Status status) {
        String name = kind == POLL ? "poll" : tagValue(Operation.values()[kind]);
        Timer created = metrics.timer("daybook.request.seconds", "kind", name, "status", tagValue(status));
        requests[kind * STATUSES + status.ordinal()] = created;
        return created;
    }

    private static String tagValue(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
