package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.tls.PeerName;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsCredentials;
import io.daybook.cli.support.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TlsCommandTest {
    @TempDir
    private Path directory;

    private CommandOutcome init(String... words) {
        return CommandOutcome.daybook(
                Stream.concat(Stream.of("tls", "init", directory.resolve("c").toString()), Stream.of(words))
                        .toArray(String[]::new));
    }

    private TlsCredentials load(String peer) {
        Path folder = directory.resolve("c");
        return TlsCredentials.load(TlsConfig.of(folder.resolve(peer), folder.resolve("authority.pem")));
    }

    @Test
    void createsCertificatesThatOnlyTheirOwnerCanRead() throws Exception {
        init("bookie/b1@10.0.0.11,b1.example", "client/app", "--cluster", "prod", "--days", "30")
                .assertSucceeded(0);

        TlsCredentials bookie = load("bookie-b1.pem");
        X509Certificate own = bookie.chain().get(0);
        assertThat(bookie.name()).isEqualTo(new PeerName("prod", "bookie", "b1"));
        assertThat(own.getSubjectAlternativeNames())
                .extracting(name -> name.get(1).toString())
                .containsExactly("daybook://prod/bookie/b1", "10.0.0.11", "b1.example");
        assertThat(own.getExtendedKeyUsage()).hasSize(2);
        assertThat(load("client-app.pem").chain().get(0).getExtendedKeyUsage()).hasSize(1);
        assertThat(bookie.expiry())
                .isBetween(
                        Instant.now().plus(Duration.ofDays(29)), Instant.now().plus(Duration.ofDays(31)));
        own.verify(bookie.authorities().get(0).getPublicKey());
        assertThat(modes()).containsExactly("rwx------", "rw-------", "rw-------", "rw-------", "rw-------");
    }

    @Test
    void issuesACertificateWithWhichAZooKeeperServerAcceptsAndOpensConnections() throws Exception {
        init("zookeeper/z1@zk1").assertSucceeded(0);

        TlsCredentials server = load("zookeeper-z1.pem");
        assertThat(server.name()).isEqualTo(new PeerName("daybook", "zookeeper", "z1"));
        assertThat(server.chain().get(0).getExtendedKeyUsage()).hasSize(2);
    }

    private List<String> modes() throws IOException {
        try (Stream<Path> all = Files.walk(directory.resolve("c"))) {
            return all.map(file -> {
                        try {
                            return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
                        } catch (IOException e) {
                            throw new IllegalStateException(e);
                        }
                    })
                    .toList();
        }
    }

    @Test
    void addsPeersLaterAndOverwritesNothing() throws Exception {
        init().assertSucceeded(0);
        Path admin = directory.resolve("c/client-admin.pem");
        byte[] before = Files.readAllBytes(admin);

        init("client/admin").assertFailed(ExitCode.CONFLICT, "client-admin.pem", "overwritten");
        init("client/x", "--cluster", "other").assertFailed(ExitCode.CONFLICT, "--cluster daybook");
        assertThat(init("client/report", "-o", "json").assertSucceeded(0).jsonLines())
                .isOne();

        assertThat(Files.readAllBytes(admin)).isEqualTo(before);
        assertThat(load("client-report.pem").authorities())
                .isEqualTo(load("client-admin.pem").authorities());
    }

    @ParameterizedTest
    @ValueSource(strings = {"b1", "bookie/", "server/b1", "bookie/b 1", "bookie/b1@", "bookie/b1@a b", "bookie/../x"})
    void rejectsInvalidPeers(String peer) {
        init(peer).assertFailed(ExitCode.USAGE, "'" + peer.replaceAll("@.*", ""));
        assertThat(directory.resolve("c")).doesNotExist();
    }
}
