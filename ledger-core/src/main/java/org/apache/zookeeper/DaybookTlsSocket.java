package org.apache.zookeeper;

import io.daybook.base.Internal;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.io.IOException;
import java.lang.reflect.Field;
import java.net.InetSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.util.Objects;
import javax.net.ssl.SSLEngine;
import org.apache.zookeeper.client.ZKClientConfig;
import org.jspecify.annotations.Nullable;

/**
 * ZooKeeper's Netty transport, with a TLS engine that the client's configuration supplies. ZooKeeper's own TLS support
 * reads only key stores and PKCS#8 files, does not validate renewed files, and only logs a failed handshake.
 *
 * <p>This class is in ZooKeeper's package because the transport's constructor and methods are package-private.
 * ZooKeeper instantiates it by name, with a configuration that implements {@link Engines}.
 *
 * @hidden
 */
@Internal
public final class DaybookTlsSocket extends ClientCnxnSocketNetty {
    private final Engines engines;
    private final Field channelField;
    private volatile @Nullable InetSocketAddress server;

    /** Supplies the TLS engines of a client, and receives the outcome of its connections. Thread-safe. */
    public interface Engines {
        /** Returns the engine for one connection to {@code server}. */
        SSLEngine newEngine(InetSocketAddress server);

        /** Reports that {@code server} has sent its first response. */
        void onAccepted(InetSocketAddress server);

        /**
         * Reports that a connection has ended before the first response.
         *
         * @param handshakeDone whether this side had completed the handshake
         */
        void onFailed(InetSocketAddress server, boolean handshakeDone, Throwable cause);
    }

    DaybookTlsSocket(ZKClientConfig config) throws IOException, NoSuchFieldException {
        super(config);
        engines = (Engines) config;
        channelField = ClientCnxnSocketNetty.class.getDeclaredField("channel");
        channelField.setAccessible(true);
    }

    @Override
    void connect(InetSocketAddress address) throws IOException {
        server = address;
        super.connect(address);
    }

    /** Runs on the channel's event loop after the TCP connection is established, and before anything is written. */
    @Override
    void connectionPrimed() {
        Channel connected = connectedChannel();
        InetSocketAddress address = Objects.requireNonNull(server);
        try {
            connected.pipeline().addFirst(new SslHandler(engines.newEngine(address)), new Outcome(address));
        } catch (RuntimeException | Error failure) {
            // The queued requests must not be sent in plaintext.
            connected.close();
            throw failure;
        }
    }

    private Channel connectedChannel() {
        try {
            return (Channel) channelField.get(this);
        } catch (IllegalAccessException impossible) {
            throw new IllegalStateException("the constructor has made the field accessible", impossible);
        }
    }

    /** Reports once whether the server has accepted the connection. */
    private final class Outcome extends ChannelInboundHandlerAdapter {
        private final InetSocketAddress address;
        private boolean handshakeDone;
        private boolean reported;

        Outcome(InetSocketAddress address) {
            this.address = address;
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) {
            if (event instanceof SslHandshakeCompletionEvent handshake) {
                handshakeDone = handshake.isSuccess();
                if (!handshakeDone) {
                    fail(handshake.cause());
                }
            }
        }

        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            if (!reported) {
                reported = true;
                engines.onAccepted(address);
            }
            context.fireChannelRead(message);
        }

        /** Closes the channel, which ZooKeeper handles as a lost connection without logging a stack trace. */
        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            fail(cause);
            context.close();
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            fail(new ClosedChannelException());
            context.fireChannelInactive();
        }

        private void fail(Throwable cause) {
            if (!reported) {
                reported = true;
                engines.onFailed(address, handshakeDone, cause);
            }
        }
    }
}
