package io.daybook.cli.prepare;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsCredentials;
import io.daybook.cli.CommandOutcome;
import io.daybook.cli.support.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code ProductionClusterTest} runs the files that this command writes. */
final class PrepareCommandTest {
    @TempDir
    private Path parent;

    private Path root() {
        return parent.resolve("the team's #1");
    }

    private CommandOutcome prepare(String... words) {
        return CommandOutcome.daybook(
                Stream.concat(Stream.of("cluster", "prepare", root().toString()), Stream.of(words))
                        .toArray(String[]::new));
    }

    private void prepareThreeHosts() {
        assertThat(prepare("10.0.0.1", "A.example,b").assertSucceeded(4).err())
                .contains("add a fourth host", "DAYBOOK_CONFIG");
    }

    private Map<String, String> files() throws IOException {
        Map<String, String> files = new TreeMap<>();
        try (Stream<Path> found = Files.walk(root())) {
            for (Path file : found.filter(Files::isRegularFile).toList()) {
                files.put(root().relativize(file).toString(), Files.readString(file));
            }
        }
        return files;
    }

    private TlsCredentials certificate(String directory, String kind) {
        Path tls = root().resolve(directory).resolve("tls");
        return TlsCredentials.load(TlsConfig.of(tls.resolve(kind + ".pem"), tls.resolve("authority.pem")));
    }

    @Test
    void writesPrivateFilesAndGivesEachPartyOnlyItsOwnSecrets() throws Exception {
        prepareThreeHosts();

        Map<String, String> files = files();
        try (Stream<Path> all = Files.walk(root())) {
            for (Path each : all.toList()) {
                assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(each)))
                        .as("%s", each)
                        .endsWith("------");
            }
        }
        assertThat(files.values()).noneMatch(text -> text.contains("{{"));
        assertThat(files.values().stream().filter(text -> text.contains("PRIVATE KEY")))
                .hasSize(14)
                .doesNotHaveDuplicates();
        assertThat(files.keySet().stream()
                        .filter(name -> name.startsWith("applications/app/"))
                        .map(name -> name.substring(17)))
                .containsExactly("kafka.properties", "librdkafka.conf", "tls/authority.pem", "tls/client.pem");
        assertThat(certificate("hosts/a.example", "bookie").chain().get(0).getSubjectAlternativeNames())
                .extracting(name -> name.get(1).toString())
                .containsExactly("daybook://daybook/bookie/b2", "a.example");
        assertThat(files.get("hosts/a.example/proxy.yaml")).contains("bind: 0.0.0.0", "advertised: \"a.example\"");
        assertThat(files.get("hosts/10.0.0.1/proxy.yaml")).contains("bind: 10.0.0.1");
        CommandOutcome.daybook(
                        "config", "check", root().resolve("admin/daybook.yaml").toString())
                .assertSucceeded(0);
    }

    @Test
    void addsAHostAndAnApplicationWithoutChangingOtherFiles() throws Exception {
        prepareThreeHosts();
        Files.writeString(root().resolve("hosts/b/bookie.yaml"), "# edited");
        Map<String, String> before = files();
        before.remove(ClusterPlan.FILE);

        assertThat(prepare("c", "b", "--application", "billing")
                        .assertSucceeded(2)
                        .err())
                .contains("as root: c\n", "client/billing");

        Map<String, String> after = files();
        assertThat(after).containsAllEntriesOf(before).doesNotContainKey("hosts/c/zookeeper.yaml");
        assertThat(after.get("hosts/c/metadata-password")).isEqualTo(before.get("admin/metadata-password"));
        assertThat(after.get("hosts/c/bookie.yaml")).contains("10.0.0.1:2181,a.example:2181,b:2181/");
        assertThat(certificate("hosts/c", "bookie").name()).hasToString("bookie/b4");
        certificate("hosts/c", "proxy")
                .chain()
                .get(0)
                .verify(certificate("hosts/b", "proxy").authorities().get(0).getPublicKey());
        assertThat(certificate("applications/billing", "client")
                        .chain()
                        .get(0)
                        .getIssuerX500Principal()
                        .getName())
                .contains("Daybook applications");
        assertThat(certificate("applications/billing", "client").authorities()).hasSize(2);
        assertThat(certificate("hosts/c", "bookie").authorities()).hasSize(1);
    }

    @Test
    void renewsADeletedCertificateUnderTheSameName() throws Exception {
        prepare("a", "b", "c", "d").assertSucceeded(3);
        Files.delete(root().resolve("hosts/b/tls/bookie.pem"));

        assertThat(prepare("--days", "2").assertSucceeded(1).err()).contains("as root: b\n");

        TlsCredentials renewed = certificate("hosts/b", "bookie");
        assertThat(renewed.name()).hasToString("bookie/b2");
        assertThat(renewed.expiry()).isBefore(Instant.now().plus(Duration.ofDays(3)));
    }

    @Test
    void neitherRestoresARemovedHostNorReusesItsId() throws Exception {
        prepare("a", "b", "c", "d").assertSucceeded(3);
        Files.move(root().resolve("hosts/d"), parent.resolve("removed"));

        prepare("e").assertSucceeded(1);

        assertThat(root().resolve("hosts/d")).doesNotExist();
        assertThat(certificate("hosts/e", "bookie").name()).hasToString("bookie/b5");
    }

    @Test
    void followsAZooKeeperServerThatWasMovedToAnotherHost() throws Exception {
        prepare("a", "b", "c", "d").assertSucceeded(3);
        Path plan = root().resolve(ClusterPlan.FILE);
        Files.writeString(plan, Files.readString(plan).replace("zookeeper=a,b,c", "zookeeper=a,d,c"));

        assertThat(prepare("e").assertSucceeded(2).err())
                .contains("b has no ZooKeeper server", "hosts/b/zookeeper.yaml");

        assertThat(files().get("hosts/d/zookeeper.yaml")).contains("id: 2", "[1=a, 2=d, 3=c]");
        assertThat(files().get("hosts/e/proxy.yaml")).contains("a:2181,d:2181,c:2181/");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "authority/authority-key.pem",
                "authority/applications/authority-key.pem",
                "admin/metadata-password",
                "admin/tokens.key.pub"
            })
    void createsNoSecretThatTheHostsWouldNotShare(String secret) throws Exception {
        prepareThreeHosts();
        Files.delete(root().resolve(secret));
        Map<String, String> before = files();

        prepare("c").assertFailed(ExitCode.NOT_FOUND, secret, "put it back");

        assertThat(files()).isEqualTo(before);
    }

    @Test
    void createsNoSecretAfterTheDirectoriesOfHostsAndAdministratorWereHandedOut() throws Exception {
        prepareThreeHosts();
        Files.move(root().resolve("hosts"), parent.resolve("hosts"));
        Files.move(root().resolve("admin"), parent.resolve("admin"));

        prepare("c").assertFailed(ExitCode.NOT_FOUND, "admin/metadata-password", "put it back");
    }

    @Test
    void replacesTheHalfOfATokenKeyPairThatAnInterruptedRunHasLeft() throws Exception {
        prepareThreeHosts();
        for (String unwritten : List.of("hosts", "applications", "admin/init.sh", "admin/tokens.key.pub")) {
            Files.move(root().resolve(unwritten), parent.resolve(unwritten.replace('/', '-')));
        }
        String half = files().get("admin/tokens.key");

        prepare("b").assertSucceeded(2);

        assertThat(files().get("admin/tokens.key")).isNotEqualTo(half);
        assertThat(files().get("hosts/b/tokens.key.pub")).isEqualTo(files().get("admin/tokens.key.pub"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"metadata-password", "tokens.key.pub"})
    void warnsOfAnIncompleteRotation(String file) throws Exception {
        prepare("a", "b", "c", "d").assertSucceeded(3);
        Files.writeString(root().resolve("hosts/b").resolve(file), "rotated");

        assertThat(prepare().assertSucceeded(1).err()).contains("hosts/b/" + file + " differs");
    }

    @ParameterizedTest
    @ValueSource(strings = {"d:3181", "root@d", "::1", "10.0.0.256", "10.0.0.01", "0.0.0.0", "../d", "d;id", "d."})
    void rejectsAnInvalidHostBeforeItWritesAnything(String host) {
        prepare("a", "b", "c", host).assertFailed(ExitCode.USAGE, host, "not a valid host");

        assertThat(root()).doesNotExist();
    }

    @Test
    void rejectsOtherInvalidArguments() throws Exception {
        prepare("a", "b").assertFailed(ExitCode.USAGE, "at least 3 hosts");
        prepare("a", "b", "c", "A").assertFailed(ExitCode.USAGE, "listed twice");
        prepare("a", "b", "c", "--application", "admin").assertFailed(ExitCode.USAGE, "administrator");
        prepare("a", "b", "c", "--application", "x/y").assertFailed(ExitCode.USAGE, "x/y");
        for (String hosts : List.of("10.0.0.1 10.0.0.2,10.0.0.3,10.0.0.4", "n1 n2,n3,n4", "a.lab b.lab,c.lab,d.lab")) {
            CommandOutcome.daybook(("cluster prepare " + hosts).split(" ", -1))
                    .assertFailed(ExitCode.USAGE, "put a directory before the hosts");
        }
        assertThat(root()).doesNotExist();

        Files.createDirectories(root().resolve("photos"));
        prepare("a", "b", "c").assertFailed(ExitCode.CONFLICT, "choose another directory");
    }
}
