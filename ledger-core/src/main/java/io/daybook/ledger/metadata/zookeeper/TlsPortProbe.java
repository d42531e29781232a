package io.daybook.ledger.metadata.zookeeper;

import io.daybook.base.exec.Threads;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether servers expect TLS, after a plaintext client has failed to connect. A TLS port closes a plaintext
 * connection without a response, so the client cannot tell it from a server that is down.
 */
final class TlsPortProbe {
    private static final Logger LOG = LoggerFactory.getLogger(TlsPortProbe.class);
    private static final int TIMEOUT_MILLIS = 1000;
    private static final int ALERT_RECORD = 21;
    private static final int HANDSHAKE_RECORD = 22;

    private TlsPortProbe() {}

    /** Completes, on another thread, with whether any of {@code servers} responds to a TLS ClientHello with TLS. */
    static CompletableFuture<Boolean> anyUsesTls(List<InetSocketAddress> servers) {
        CompletableFuture<Boolean> any = CompletableFuture.completedFuture(false);
        for (InetSocketAddress server : servers) {
            CompletableFuture<Boolean> one =
                    CompletableFuture.supplyAsync(() -> usesTls(server), Threads.threadPerTask("db-zookeeper-probe"));
            any = any.thenCombine(one, Boolean::logicalOr);
        }
        return any;
    }

    private static boolean usesTls(InetSocketAddress server) {
        try (Socket socket = new Socket()) {
            socket.connect(server, TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[0], null);
            SSLEngine engine = context.createSSLEngine();
            engine.setUseClientMode(true);
            ByteBuffer hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
            engine.wrap(ByteBuffer.allocate(0), hello);
            socket.getOutputStream().write(hello.array(), 0, hello.position());
            int recordType = socket.getInputStream().read();
            return recordType == HANDSHAKE_RECORD || recordType == ALERT_RECORD;
        } catch (IOException | GeneralSecurityException failure) {
            LOG.debug("{} did not respond to TLS either", server, failure);
            return false;
        }
    }
}
