package io.daybook.proxy.kafka.server;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.kafka.api.ApiRegistry;
import io.daybook.proxy.kafka.api.ConnectionState;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.service.Caller;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the requests of one connection to their handlers, and sends the responses in the order of the requests.
 *
 * <p>Thread safety: confined to the channel's event loop.
 */
final class KafkaConnection extends SimpleChannelInboundHandler<ByteBuf> {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaConnection.class);
    private static final ListenerName LISTENER = new ListenerName("kafka");

    private record InFlight(RequestContext context, CompletableFuture<? extends @Nullable AbstractResponse> response) {}

    private final ApiRegistry apis;
    private final Channel channel;
    private final InetSocketAddress client;
    private final Caller caller;
    private final ConnectionState state;
    private final ArrayDeque<InFlight> inFlight = new ArrayDeque<>();

    KafkaConnection(ApiRegistry apis, Channel channel) {
        this.apis = apis;
        this.channel = channel;
        this.client = (InetSocketAddress) channel.remoteAddress();
        this.caller = Caller.unrestricted(client.getAddress().getHostAddress());
        this.state = new ConnectionState(channel.eventLoop());
    }

    @Override
    protected void channelRead0(ChannelHandlerContext ignored, ByteBuf frame) {
        ByteBuffer bytes = ByteBuffer.allocate(frame.readableBytes());
        frame.readBytes(bytes);
        RequestHeader header = RequestHeader.parse(bytes.flip());
        RequestContext context = new RequestContext(
                header,
                channel.id().asShortText(),
                client.getAddress(),
                KafkaPrincipal.ANONYMOUS,
                LISTENER,
                SecurityProtocol.PLAINTEXT,
                ClientInformation.EMPTY,
                false);
        ApiRegistry.Api api = apis.all().get(header.apiKey());
        if (api == null || context.apiVersion() < api.minVersion() || context.apiVersion() > api.maxVersion()) {
            throw new IllegalArgumentException("the request is not supported: " + header);
        }
        var response =
                api.handler().handle(new KafkaRequest(context, context.parseRequest(bytes).request, caller, state));
        inFlight.add(new InFlight(context, response));
        response.whenCompleteAsync((value, failure) -> sendCompleted(), channel.eventLoop());
    }

    private void sendCompleted() {
        try {
            while (!inFlight.isEmpty() && inFlight.getFirst().response().isDone()) {
                InFlight next = inFlight.removeFirst();
                AbstractResponse response = next.response().join();
                if (response != null) {
                    ResponseHeader header = next.context().header.toResponseHeader();
                    ByteBuffer bytes = RequestUtils.serialize(
                            header.data(),
                            header.headerVersion(),
                            response.data(),
                            next.context().apiVersion());
                    channel.write(
                            Unpooled.wrappedBuffer(Unpooled.copyInt(bytes.remaining()), Unpooled.wrappedBuffer(bytes)));
                }
            }
            channel.flush();
        } catch (RuntimeException failure) {
            close(Futures.cause(failure));
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ignored, Throwable failure) {
        close(failure);
    }

    private void close(Throwable reason) {
        LOG.warn("closing the connection of the Kafka client at {}", client, reason);
        channel.close();
    }

    @Override
    public void channelInactive(ChannelHandlerContext ignored) {
        while (!inFlight.isEmpty()) {
            inFlight.removeFirst().response().cancel(false);
        }
        state.close();
    }
}
