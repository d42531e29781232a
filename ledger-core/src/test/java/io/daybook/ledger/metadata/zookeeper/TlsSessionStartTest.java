package io.daybook.ledger.metadata.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.tls.TestAuthority;
import io.daybook.base.tls.TlsContexts;
import io.daybook.ledger.metadata.MetadataSecurity;
import io.netty.handler.ssl.JdkSslContext;
import java.io.DataInputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.apache.zookeeper.client.StaticHostProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TlsSessionStartTest {
    /** A follower answers a password at once, but a connect request only after the quorum has created the session. */
    @Test
    void sendsNothingAfterTheConnectRequestUntilTheServerResponds(@TempDir Path directory) throws Exception {
        TestAuthority authority = new TestAuthority(directory, "ours");
        try (ZooKeeperConnector connector = ZooKeeperConnector.open(MetadataSecurity.of(authority.peer("client/app")));
                TlsContexts tls = TlsContexts.open(authority.peer("zookeeper/z1"), "db-test");
                ServerSocket server = ((JdkSslContext) tls.server())
                        .context()
                        .getServerSocketFactory()
                        .createServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            server.setSoTimeout(60_000);
            String address = "127.0.0.1:" + server.getLocalPort();
            try (ZxidClient client = new ZxidClient(
                            address,
                            300_000,
                            event -> {},
                            new StaticHostProvider(List.of(new InetSocketAddress("127.0.0.1", server.getLocalPort()))),
                            connector.clientConfig());
                    Socket connection = server.accept()) {
                client.addAuthInfo("digest", "daybook:secret".getBytes(StandardCharsets.UTF_8));
                DataInputStream in = new DataInputStream(connection.getInputStream());
                in.readFully(new byte[in.readInt()]);

                // Requests that were queued during the handshake would arrive in one TLS record.
                assertThat(in.available()).isZero();
            }
        }
    }
}
