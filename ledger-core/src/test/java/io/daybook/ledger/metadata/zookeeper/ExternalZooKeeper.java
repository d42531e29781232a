package io.daybook.ledger.metadata.zookeeper;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.seam.HostPort;
import io.daybook.base.tls.TestAuthority;
import io.daybook.ledger.metadata.MetadataUri;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.curator.test.InstanceSpec;
import org.apache.zookeeper.client.FourLetterWordMain;
import org.apache.zookeeper.common.X509Exception.SSLContextException;
import org.apache.zookeeper.server.ZooKeeperServerMain;

/**
 * An unmodified ZooKeeper server with a plaintext port, a port for mutual TLS, and the SASL users {@code alice} and
 * {@code bob}. It runs in its own process, because ZooKeeper's server reads these settings from system properties.
 */
final class ExternalZooKeeper implements AutoCloseable {
    private static final String HOST = "127.0.0.1";

    final HostPort plaintext = new HostPort(HOST, InstanceSpec.getRandomPort());
    final HostPort encrypted = new HostPort(HOST, InstanceSpec.getRandomPort());
    private final Process process;

    /** Starts a server whose certificate lists 127.0.0.1, but not localhost. */
    ExternalZooKeeper(Path directory, TestAuthority authority) throws IOException {
        Path certificate = authority.issueForAddress(HOST, "zookeeper/z1");
        Path jaas = Files.writeString(directory.resolve("jaas.conf"), """
                Server {
                  org.apache.zookeeper.server.auth.DigestLoginModule required
                  user_alice="alice-password" user_bob="bob-password";
                };
                """);
        Path config = Files.writeString(directory.resolve("zoo.cfg"), """
                dataDir=%s
                forceSync=no
                clientPortAddress=%s
                clientPort=%d
                secureClientPortAddress=%2$s
                secureClientPort=%4$d
                serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory
                ssl.keyStore.location=%5$s
                ssl.trustStore.location=%6$s
                ssl.clientHostnameVerification=false
                authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
                4lw.commands.whitelist=mntr
                fips-mode=false
                admin.enableServer=false
                """.formatted(
                directory.resolve("data"), HOST, plaintext.port(), encrypted.port(), certificate, authority.file()));
        process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-Djava.security.auth.login.config=" + jaas,
                        "-cp",
                        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                        ZooKeeperServerMain.class.getName(),
                        config.toString())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("server.log").toFile())
                .start();
    }

    void awaitServing() {
        Awaiting.until("ZooKeeper is serving", () -> {
            try {
                return FourLetterWordMain.send4LetterWord(HOST, plaintext.port(), "srvr")
                        .contains("Mode: ");
            } catch (IOException notListening) {
                return false;
            }
        });
    }

    /** Returns the number of data watches and child watches that the server holds. */
    int watches() throws IOException, SSLContextException {
        String metrics = FourLetterWordMain.send4LetterWord(HOST, plaintext.port(), "mntr");
        return Integer.parseInt(
                metrics.split("zk_watch_count\t", 2)[1].lines().findFirst().orElseThrow());
    }

    static MetadataUri uri(HostPort server) {
        return new MetadataUri(List.of(server), null, "/ledgers");
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
