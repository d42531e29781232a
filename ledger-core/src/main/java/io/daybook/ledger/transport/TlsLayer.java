package io.daybook.ledger.transport;

import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.Transport;
import io.daybook.base.seam.TransportException;
import io.daybook.base.tls.PeerName;
import io.daybook.base.tls.TlsContexts;
import io.daybook.base.tls.TlsMode;
import io.daybook.base.tls.TlsSettings;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.security.cert.X509Certificate;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/**
 * Adds TLS to the inbound and outbound connections of a transport. A handshake times out after ten seconds, and the
 * number of concurrent inbound handshakes is limited. Methods must be called on the connection's loop.
 */
final class TlsLayer implements AutoCloseable {
    private static final long HANDSHAKE_MILLIS_MAX = TimeUnit.SECONDS.toMillis(10);
    private static final long FAREWELL_MILLIS_MAX = TimeUnit.SECONDS.toMillis(1);

    private final TlsMode mode;
    private final TlsContexts contexts;
    private final UnprovenLimit unproven = new UnprovenLimit();

    private TlsLayer(TlsMode mode, TlsContexts contexts) {
        this.mode = mode;
        this.contexts = contexts;
    }

    /**
     * Creates the layer, or returns null if TLS is off.
     *
     * @throws io.daybook.base.tls.TlsException if the TLS files cannot be used
     */
    static @Nullable TlsLayer open(TlsSettings settings, String name) {
        if (!settings.on()) {
            return null;
        }
        boolean old = settings.files().oldVersions() || settings.mode() == TlsMode.COMPATIBLE;
        return new TlsLayer(settings.mode(), TlsContexts.open(settings.files().withOldVersions(old), name));
    }

    /** Called once with the result of a handshake: null on success, otherwise the failure. */
    private interface End extends Consumer<@Nullable Throwable> {}

    // ---- inbound connections

    /** Returns whether inbound connections must use TLS from the first byte. */
    boolean fromTheStart() {
        return mode == TlsMode.REQUIRED;
    }

    /** Returns whether inbound connections may start in plaintext and then request TLS. */
    boolean takesUpgrades() {
        return mode == TlsMode.COMPATIBLE;
    }

    /**
     * Performs a server handshake that requires a client certificate. On success, runs {@code onAuthenticated} before
     * any data is read. Otherwise closes the connection and notifies {@code acceptor}. If the peer disconnects before
     * the handshake completes, any data that it sent is discarded.
     */
    void accept(Channel channel, NettyConn conn, Transport.Acceptor acceptor, Runnable proved) {
        HostPort peer = conn.peer();
        if (!unproven.enter(peer.host())) {
            acceptor.onRefused(
                    peer, new TransportException("too many unauthenticated connections, in total or from this address", null));
            channel.close();
            return;
        }
        serve(channel, true, (ssl, failure) -> {
            unproven.leave(peer.host());
            if (failure == null) {
                conn.secured(identity(ssl));
                proved.run();
            } else {
                acceptor.onRefused(peer, failed(failure));
                channel.close();
            }
        });
    }

    /**
     * Performs a server handshake on a connection that started in plaintext. A peer that presents no certificate stays
     * anonymous.
     */
    void upgrade(Channel channel, NettyConn conn, Runnable secured) {
        serve(channel, false, (ssl, failure) -> {
            if (failure == null) {
                conn.secured(identity(ssl));
                secured.run();
            } else {
                conn.abort(failed(failure));
            }
        });
    }

    private void serve(Channel channel, boolean certified, HandshakeEnd.Listener end) {
        SslHandler ssl = contexts.server().newHandler(channel.alloc(), contexts.executor());
        if (certified) {
            ssl.engine().setNeedClientAuth(true);
        } else {
            ssl.engine().setWantClientAuth(true);
        }
        begin(channel, ssl, end);
    }

    private static void begin(Channel channel, SslHandler ssl, HandshakeEnd.Listener end) {
        ssl.setHandshakeTimeoutMillis(HANDSHAKE_MILLIS_MAX);
        ssl.setCloseNotifyFlushTimeoutMillis(FAREWELL_MILLIS_MAX);
        channel.pipeline().addFirst(new HandshakeEnd(ssl, end));
        channel.pipeline().addFirst(ssl);
        // The handshake needs to read. The connection controls reading once it has started.
        channel.config().setAutoRead(true);
    }

    // ---- outbound connections

    /**
     * Secures a connection to {@code peer} as the TLS mode requires. {@code callback} is called once, with null if the
     * connection can be used.
     */
    void connect(Channel channel, Transport.Peer peer, Consumer<@Nullable Throwable> end) {
        if (peer.tls()) {
            handshake(channel, peer, end::accept);
            return;
        }
        channel.pipeline().addFirst(new UpgradeRequest(accepted -> {
            if (accepted == UpgradeRequest.Answer.ACCEPTED) {
                handshake(channel, peer, end::accept);
            } else if (accepted == UpgradeRequest.Answer.REFUSED && mode == TlsMode.COMPATIBLE) {
                end.accept(null);
            } else {
                end.accept(new TransportException(
                        accepted == UpgradeRequest.Answer.REFUSED
                                ? "the bookie does not support TLS, and tls.mode is required"
                                : "the bookie closed the connection in response to the request to start TLS",
                        null));
            }
        }));
        channel.config().setAutoRead(true);
    }

    private void handshake(Channel channel, Transport.Peer peer, End end) {
        HostPort address = peer.address();
        SslHandler handler =
                contexts.client().newHandler(channel.alloc(), address.host(), address.port(), contexts.executor());
        begin(channel, handler, (ssl, failure) -> {
            if (failure != null) {
                end.accept(failed(failure));
                return;
            }
            X509Certificate shown = certificate(ssl);
            String wrong = shown == null ? "the bookie presented no certificate" : wrongName(PeerName.of(shown), peer);
            end.accept(wrong == null ? null : new TransportException(wrong, null));
        });
    }

    /**
     * Returns why the certificate name {@code presented} does not match the expected bookie, or null if it does. A
     * certificate without a Daybook name, such as that of an Apache BookKeeper bookie, is accepted, because only its
     * host can be verified.
     */
    private @Nullable String wrongName(@Nullable PeerName shown, Transport.Peer wanted) {
        if (shown == null) {
            return null;
        }
        PeerName own = contexts.credentials().name();
        if (!shown.kind().equals(PeerName.BOOKIE) || !shown.name().equals(wanted.id())) {
            return "the bookie's certificate belongs to %s".formatted(shown);
        }
        return own == null || own.cluster().equals(shown.cluster())
                ? null
                : "the bookie's certificate belongs to cluster '%s', but this process belongs to '%s'".formatted(shown.cluster(), own.cluster());
    }

    // ---- certificates

    private static @Nullable String identity(SslHandler ssl) {
        X509Certificate shown = certificate(ssl);
        return shown == null ? null : PeerName.identity(shown);
    }

    private static @Nullable X509Certificate certificate(SslHandler ssl) {
        try {
            return (X509Certificate) ssl.engine().getSession().getPeerCertificates()[0];
        } catch (SSLPeerUnverifiedException none) {
            return null;
        }
    }

    private static TransportException failed(Throwable failure) {
        Throwable cause = failure;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        String reason = cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
        return new TransportException("the TLS handshake failed: " + reason, failure);
    }

    @Override
    public void close() {
        contexts.close();
    }

    /** A handler that follows the TLS handler, reports the result of the handshake, and then removes itself. */
    private static final class HandshakeEnd extends ChannelInboundHandlerAdapter {
        private final SslHandler ssl;
        private final Listener listener;
        private boolean told;

        HandshakeEnd(SslHandler ssl, Listener listener) {
            this.ssl = ssl;
            this.listener = listener;
        }

        /** Called once, before any data is passed on. */
        interface Listener {
            void ended(SslHandler ssl, @Nullable Throwable failure);
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) {
            if (event instanceof SslHandshakeCompletionEvent completion) { tell(completion.cause());
                if (!context.isRemoved()) {
                    context.pipeline().remove(this);
                }
            } else {
                context.fireUserEventTriggered(event);
            }
        }

        @Override
        public void handlerRemoved(ChannelHandlerContext context) {
            tell(new TransportException("the connection was closed during the handshake", null));
        }

        private void tell(@Nullable Throwable failure) {
            if (!told) {
                told = true;
                listener.ended(ssl, failure);
            }
        }
    }
}
