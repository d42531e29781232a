package io.daybook.proxy.transport;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.proxy.memory.MemoryBudget;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Disconnects clients that a {@link MemoryBudget} evicts. */
public final class StalledClients {
    private static final Logger LOG = LoggerFactory.getLogger(StalledClients.class);
    private static final long RESET_TIMEOUT_MILLIS = 1_000;

    private StalledClients() {}

    /** Restarts the stall timeout for the client of a request that holds {@code reservation}. */
    public static void watch(ServiceRequestContext context, Reservation reservation) {
        reservation.awaitClient(() -> context.eventLoop().withoutContext().execute(() -> disconnect(context)));
    }

    /**
     * Disconnects a client. Over HTTP/2, only the request's stream is reset, so that other requests on the connection
     * continue. The connection is closed only if the reset does not end the request.
     */
    private static void disconnect(ServiceRequestContext context) {
        LOG.debug("disconnecting {}, which holds scarce memory and has stalled", context.remoteAddress());
        if (context.sessionProtocol().isMultiplex()) {
            context.cancel();
            context.eventLoop()
                    .withoutContext()
                    .schedule(() -> closeConnection(context), RESET_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        } else {
            closeConnection(context);
        }
    }

    private static void closeConnection(ServiceRequestContext context) {
        Channel channel = context.log().partial().channel();
        ChannelHandlerContext first =
                channel == null ? null : channel.pipeline().firstContext();
        if (first != null && !context.log().isComplete()) {
            // Close at the head of the pipeline to bypass TLS and HTTP/2, whose graceful close would wait for the
            // pending writes.
            first.close();
        }
    }
}
