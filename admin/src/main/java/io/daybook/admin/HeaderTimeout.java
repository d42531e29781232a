package io.daybook.admin;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.logging.RequestLogProperty;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Closes connections whose request headers arrive too slowly (a Slowloris attack). An idle timeout does not catch a
 * client that sends one byte at a time, and such clients could occupy all connections of a server.
 *
 * <p>The first deadline starts when the connection is accepted, so it includes the TLS handshake. It ends with the
 * first request or the HTTP/2 preface. With HTTP/1, each later request also has a deadline from its first byte to the
 * end of its headers.
 */
public final class HeaderTimeout {
    private static final AttributeKey<HeaderTimer> TIMER = AttributeKey.valueOf(HeaderTimeout.class, "line");

    private final long timeoutNanos;

    private HeaderTimeout(Duration timeout) {
        this.timeoutNanos = timeout.toNanos();
    }

    /** Installs the timeout on all connections of {@code server}. */
    public static void install(ServerBuilder server, Duration timeout) {
        HeaderTimeout limit = new HeaderTimeout(timeout);
        server.childChannelPipelineCustomizer(limit::watch).decorator(HeaderTimeout::onHeadersReceived);
    }

    private void watch(ChannelPipeline pipeline) {
        HeaderTimer timer = new HeaderTimer();
        pipeline.channel().attr(TIMER).set(timer);
        pipeline.addFirst(timer);
        timer.startDeadline(pipeline.channel());
    }

    private static HttpResponse onHeadersReceived(HttpService next, ServiceRequestContext context, HttpRequest request)
            throws Exception {
        Channel channel =
                context.log().ensureAvailable(RequestLogProperty.SESSION).channel();
        HeaderTimer timer = channel == null ? null : channel.attr(TIMER).get();
        if (timer != null) {
            channel.eventLoop().execute(timer::onRequestStart);
            context.log().whenComplete().thenRun(() -> channel.eventLoop().execute(timer::onRequestEnd));
        }
        return next.serve(context, request);
    }

    /** HTTP/2 connections are exempt: they carry frames other than requests, and clients may open them in advance. */
    private static boolean isHttp2(ChannelPipeline pipeline) {
        return pipeline.get(Http2ConnectionHandler.class) != null;
    }

    /** Tracks the deadline of one connection. Confined to the connection's event loop. */
    private final class HeaderTimer extends ChannelInboundHandlerAdapter {
        private int requestsInFlight;
        // Set only while the server waits for headers.
        private @Nullable Future<?> deadline;

        private void startDeadline(Channel channel) {
            deadline = channel.eventLoop().schedule(() -> onDeadline(channel), timeoutNanos, TimeUnit.NANOSECONDS);
        }

        private void onDeadline(Channel channel) {
            deadline = null;
            if (!isHttp2(channel.pipeline())) {
                channel.close();
            }
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (deadline == null && requestsInFlight == 0 && !isHttp2(context.pipeline())) {
                startDeadline(context.channel());
            }
            context.fireChannelRead(message);
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            cancel();
            context.fireChannelInactive();
        }

        private void onRequestStart() {
            requestsInFlight++;
            cancel();
        }

        private void onRequestEnd() {
            requestsInFlight--;
        }

        private void cancel() {
            if (deadline != null) {
                deadline.cancel(false);
                deadline = null;
            }
        }
    }
}
