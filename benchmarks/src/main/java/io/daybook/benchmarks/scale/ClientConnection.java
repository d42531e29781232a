package io.daybook.benchmarks.scale;

import io.daybook.base.seam.HostPort;
import io.daybook.benchmarks.load.VerificationException;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoop;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.timeout.ReadTimeoutHandler;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One client of a proxy: an HTTP/1.1 connection with at most one request in flight. It connects at its first request.
 *
 * <p>A request that the proxy refuses without applying it is counted and repeated after a backoff. Every other error
 * fails the request.
 *
 * <p>Thread safety: all state belongs to the loop, on which the futures also complete.
 */
@SuppressWarnings("FutureReturnValueIgnored") // listeners report the failures of Netty's futures
final class ClientConnection {
    // The proxy's own limit for a request is one minute, and it sends a comment to an idle follower every 5 s.
    private static final int READ_TIMEOUT_SECONDS = 90;
    private static final long RETRY_BACKOFF_MILLIS = 200;
    private static final int RETRIES_MAX = 300;

    /**
     * A request.
     *
     * @param mediaType the type that a GET accepts, or the type of the body of another request
     * @param lines receives the lines of a successful response, which then has an empty body; an exception that it
     *     throws fails the request
     */
    record Call(
            HttpMethod method,
            String path,
            String mediaType,
            String body,
            @Nullable Consumer<String> lines) {}

    /** A complete response. */
    record Reply(int status, HttpHeaders headers, String body) {
        boolean isRefusal() {
            return (status == 429 || status == 503) && !body.contains("\"outcome\":\"UNKNOWN\"");
        }
    }

    private final EventLoop loop;
    private final HostPort proxy;
    private @Nullable Channel channel;
    private @Nullable Exchange exchange;
    private boolean closed;
    private long refusals;

    ClientConnection(EventLoop loop, HostPort proxy) {
        this.loop = loop;
        this.proxy = proxy;
    }

    /** Returns how often the proxy has refused a request. */
    long refusals() {
        return refusals;
    }

    /** Sends a request, and completes with its successful response. */
    CompletableFuture<Reply> send(Call call) {
        CompletableFuture<Reply> result = new CompletableFuture<>();
        attempt(new Exchange(call, result, 0));
        return result;
    }

    /** Closes the connection permanently, and fails the request in flight. */
    void close() {
        closed = true;
        fail(new IOException("the client was closed"));
    }

    private void attempt(Exchange next) {
        if (closed || exchange != null) {
            next.result.completeExceptionally(new IllegalStateException("the client is closed or busy"));
            return;
        }
        exchange = next;
        if (channel != null && channel.isActive()) {
            write(channel, next.call);
            return;
        }
        ChannelFuture connecting = new Bootstrap()
                .group(loop)
                .channel(NioSocketChannel.class)
                .handler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel created) {
                        created.pipeline()
                                .addLast(new ReadTimeoutHandler(READ_TIMEOUT_SECONDS))
                                .addLast(new HttpClientCodec(), new ResponseHandler());
                    }
                })
                .connect(proxy.host(), proxy.port());
        channel = connecting.channel();
        connecting.addListener(done -> {
            if (done.isSuccess()) {
                write(connecting.channel(), next.call);
            } else {
                fail(done.cause());
            }
        });
    }

    private void write(Channel to, Call call) {
        byte[] body = call.body().getBytes(StandardCharsets.ISO_8859_1);
        FullHttpRequest request = new DefaultFullHttpRequest(
                HttpVersion.HTTP_1_1, call.method(), call.path(), Unpooled.wrappedBuffer(body));
        request.headers().set(HttpHeaderNames.HOST, proxy.toString());
        if (call.method().equals(HttpMethod.GET)) {
            request.headers().set(HttpHeaderNames.ACCEPT, call.mediaType());
        } else {
            request.headers().set(HttpHeaderNames.CONTENT_TYPE, call.mediaType());
            request.headers().setInt(HttpHeaderNames.CONTENT_LENGTH, body.length);
        }
        // The timeout counts from this request, and not from the previous response.
        to.pipeline().get(ReadTimeoutHandler.class).resetReadTimeout();
        to.writeAndFlush(request).addListener(ChannelFutureListener.FIRE_EXCEPTION_ON_FAILURE);
    }

    private void fail(Throwable cause) {
        Channel broken = channel;
        Exchange failed = exchange;
        channel = null;
        exchange = null;
        if (broken != null) {
            broken.close();
        }
        if (failed != null) {
            failed.result.completeExceptionally(
                    cause instanceof VerificationException ? cause : failure(failed.call, cause.toString()));
        }
    }

    private IOException failure(Call call, String reason) {
        return new IOException("%s %s on %s failed: %s".formatted(call.method(), call.path(), proxy, reason));
    }

    /** One attempt of a request, and its response as far as it has arrived. */
    private final class Exchange {
        private final Call call;
        private final CompletableFuture<Reply> result;
        private final int retries;
        private final StringBuilder body = new StringBuilder();
        private @Nullable HttpResponse head;
        private @Nullable LineSplitter splitter;

        Exchange(Call call, CompletableFuture<Reply> result, int retries) {
            this.call = call;
            this.result = result;
            this.retries = retries;
        }

        void receive(HttpObject message) {
            if (message instanceof HttpResponse response) {
                head = response;
                Consumer<String> lines = call.lines();
                if (lines != null && response.status().code() == 200) {
                    splitter = new LineSplitter(lines);
                }
            }
            if (message instanceof HttpContent chunk) {
                if (splitter != null) {
                    splitter.add(chunk.content());
                } else {
                    body.append(chunk.content().toString(StandardCharsets.UTF_8));
                }
            }
            if (message instanceof LastHttpContent) {
                finish(Objects.requireNonNull(head));
            }
        }

        private void finish(HttpResponse response) {
            if (splitter != null) {
                splitter.finish();
            }
            exchange = null;
            if (!HttpUtil.isKeepAlive(response)) {
                fail(new IOException("the proxy closes the connection"));
            }
            Reply reply = new Reply(response.status().code(), response.headers(), body.toString());
            if (reply.status() < 300) {
                result.complete(reply);
            } else if (reply.isRefusal() && retries < RETRIES_MAX) {
                refusals++;
                loop.schedule(
                        () -> attempt(new Exchange(call, result, retries + 1)),
                        RETRY_BACKOFF_MILLIS,
                        TimeUnit.MILLISECONDS);
            } else {
                result.completeExceptionally(
                        failure(call, reply.status() + " " + reply.body().strip()));
            }
        }
    }

    /** Passes on the events of the current channel. Those of a channel that has been replaced are ignored. */
    private final class ResponseHandler extends SimpleChannelInboundHandler<HttpObject> {
        @Override
        protected void channelRead0(ChannelHandlerContext context, HttpObject message) {
            if (message.decoderResult().isFailure()) {
                exceptionCaught(context, message.decoderResult().cause());
            } else if (exchange != null && context.channel().equals(channel)) {
                exchange.receive(message);
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            exceptionCaught(context, new IOException("the proxy closed the connection"));
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            if (context.channel().equals(channel)) {
                fail(cause);
            }
        }
    }
}
