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
 * <p>The first deadline covers the time from the connection, including the TLS handshake, to the first request or the
 * HTTP/2 preface. With HTTP/1, each later request also has a deadline from its first byte to the end of its headers.
 */
public final class HeadLimit {
    private static final AttributeKey<Line> LINE = AttributeKey.valueOf(HeadLimit.class, "line");

    private final long patienceNanos;

    private HeadLimit(Duration patience) {
        this.patienceNanos = patience.toNanos();
    }

    /** Installs the timeout on all connections of {@code server}. */
    public static void set(ServerBuilder server, Duration patience) {
        HeadLimit limit = new HeadLimit(patience);
        server.childChannelPipelineCustomizer(limit::watch).decorator(HeadLimit::reached);
    }

    private void watch(ChannelPipeline pipeline) {
        Line line = new Line();
        pipeline.channel().attr(LINE).set(line);
        pipeline.addFirst(line);
        line.expect(pipeline.channel());
    }

    private static HttpResponse reached(HttpService next, ServiceRequestContext context, HttpRequest request)
            throws Exception {
        Channel channel =
                context.log().ensureAvailable(RequestLogProperty.SESSION).channel();
        Line line = channel == null ? null : channel.attr(LINE).get();
        if (line != null) {
            channel.eventLoop().execute(line::begins);
            context.log().whenComplete().thenRun(() -> channel.eventLoop().execute(line::ends));
        }
        return next.serve(context, request);
    }

    /** HTTP/2 connections are exempt: they carry frames other than requests, and clients may open them in advance. */
    private static boolean speaksHttp2(ChannelPipeline pipeline) {
        return pipeline.get(Http2ConnectionHandler.class) != null;
    }

    /** Tracks the deadline of one connection. Confined to the connection's event loop. */
    private final class Line extends ChannelInboundHandlerAdapter {
        private int requests;
        // Set only while the server waits for headers.
        private @Nullable Future<?> deadline;

        private void expect(Channel channel) {
            deadline = channel.eventLoop().schedule(() -> late(channel), patienceNanos, TimeUnit.NANOSECONDS);
        }

        private void late(Channel channel) {
            deadline = null;
            if (!speaksHttp2(channel.pipeline())) {
                channel.close();
            }
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (deadline == null && requests == 0 && !speaksHttp2(context.pipeline())) {
                expect(context.channel());
            }
            context.fireChannelRead(message);
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            cancel();
            context.fireChannelInactive();
        }

        private void begins() {
            requests++;
            cancel();
        }

        private void ends() {
            requests--;
        }

        private void cancel() {
            if (deadline != null) {
                deadline.cancel(false);
                deadline = null;
            }
        }
    }
}
