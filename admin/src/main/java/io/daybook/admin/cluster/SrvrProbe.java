package io.daybook.admin.cluster;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.linecorp.armeria.common.CommonPools;
import io.daybook.base.seam.HostPort;
import io.daybook.ledger.metadata.MetadataSecurity;
import io.daybook.ledger.metadata.zookeeper.ZooKeeperConnector;
import java.io.IOException;
import java.net.Socket;
import java.net.UnknownHostException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/** Asks a ZooKeeper server for its state with the {@code srvr} command, which needs neither a session nor a quorum. */
final class SrvrProbe implements ZooKeeperProbe {
    private static final Duration SOCKET_TIMEOUT = Duration.ofSeconds(2);

    /** Also covers what a socket timeout does not, such as a DNS lookup that hangs. */
    private static final Duration TIMEOUT = Duration.ofSeconds(4);

    private static final int RESPONSE_BYTES_MAX = 4096;

    private final MetadataSecurity security;

    // Guarded by this. It is opened on first use, because it reads files and starts a thread.
    private @Nullable ZooKeeperConnector connector;
    // Guarded by this.
    private boolean closed;

    SrvrProbe(MetadataSecurity security) {
        this.security = security;
    }

    @Override
    public CompletableFuture<ZooKeeperMember> send(HostPort server) {
        CompletableFuture<ZooKeeperMember> result = new CompletableFuture<>();
        CommonPools.blockingTaskExecutor().execute(() -> {
            try {
                result.complete(exchange(server));
            } catch (UnknownHostException unknown) {
                result.completeExceptionally(new IOException("the host name cannot be resolved", unknown));
            } catch (IOException | RuntimeException failure) {
                result.completeExceptionally(failure);
            }
        });
        return result.orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    private ZooKeeperMember exchange(HostPort server) throws IOException {
        try (Socket socket = connector().openSocket(server, SOCKET_TIMEOUT)) {
            socket.getOutputStream().write("srvr".getBytes(US_ASCII));
            long expiry = socket instanceof SSLSocket tls
                            && tls.getSession().getPeerCertificates()[0] instanceof X509Certificate certificate
                    ? certificate.getNotAfter().getTime()
                    : 0;
            byte[] response = socket.getInputStream().readNBytes(RESPONSE_BYTES_MAX);
            return ZooKeeperMember.parse(server, new String(response, US_ASCII), expiry);
        }
    }

    private synchronized ZooKeeperConnector connector() throws IOException {
        if (closed) {
            throw new IOException("the probe is closed");
        }
        if (connector == null) {
            connector = ZooKeeperConnector.open(security);
        }
        return connector;
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (connector != null) {
            connector.close();
        }
    }
}
