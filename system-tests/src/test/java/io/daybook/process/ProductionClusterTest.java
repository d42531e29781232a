package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.suite.Programs;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Follows docs/operate/production.md on hosts that are network namespaces. */
@Tag("deploy")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class ProductionClusterTest {
    private static final NumberedSteps PAGE = new NumberedSteps(Path.of("../docs/operate/production.md"));
    private static final String PROXIES = "10.0.0.11:3180,10.0.0.12:3180,10.0.0.13:3180";
    private static final String AS_APPLICATION = "cd prod/applications/orders; ";
    private static final String CURL = "curl -s -o /dev/null -w '%{http_code}' --cacert tls/authority.pem ";
    // A fault lasts for this many rounds of appends, which is longer than a ZooKeeper session's timeout.
    private static final int ROUNDS_PER_FAULT = 75;
    private static final int ROUNDS = 10;

    // The hosts have no ssh server, so these functions carry out the page's commands in a host's namespaces.
    private static final String WORKSTATION = """
            PATH=$PWD/bin:$PATH
            scp() { cp -r "$2" "../${3%:}/home"; }
            ssh() { sh "../$2/enter" "sudo() { \\"\\$@\\"; }; $3"; }
            """;

    @TempDir
    private static Path build;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final Map<Integer, ServiceHost> hosts = new TreeMap<>();
    private HostNetwork network;
    private ProductionHost workstation;
    private String environment = "";

    @BeforeEach
    void createWorkstation() throws Exception {
        for (String program : List.of("curl", "kcat", "setpriv", "systemctl", "unshare", "useradd")) {
            Programs.require(Programs.installed(program) != null, "this test needs the program " + program);
        }
        network = new HostNetwork();
        network.addHost(0);
        workstation =
                new ProductionHost(0, Files.createDirectory(directory.resolve("workstation")), network, WORKSTATION);
        run("tar xzf '%s' --strip-components=1".formatted(Tarball.get(build)));
    }

    @AfterEach
    void stop() throws Exception {
        for (ServiceHost host : hosts.values()) {
            host.close();
        }
        if (network != null) {
            network.close();
        }
    }

    @Test
    void servesApplicationsThroughTheLossOfAHostAndTheAdditionOfAnother() throws Exception {
        for (int number = 1; number <= 4; number++) {
            addHost(number);
        }
        follow(1);
        follow(2);
        for (ServiceHost host : hosts.values()) {
            host.boot();
        }
        String initialization = PAGE.scripts(3).get(0);
        run(initialization);
        environment = initialization.substring(initialization.indexOf("export "));
        run(PAGE.scripts(3).get(1));

        assertThat(run(PAGE.scripts(4).get(0))).containsPattern("(?m)^first$");
        Awaiting.until("alice's rule applies", () -> run(PAGE.scripts(4).get(1)).contains("\"offset\""));
        checkThatOthersAreKeptOut();

        String arguments = "'%s' daybook://%s %3$s/authority.pem prod/admin/tls/client.pem %3$s/client.pem"
                .formatted(
                        "zk://10.0.0.11,10.0.0.12,10.0.0.13/ledgers?credentials=prod/admin/metadata-password",
                        PROXIES,
                        "prod/applications/orders/tls");
        try (FailoverApplication application = new FailoverApplication(workstation, arguments)) {
            application.awaitRounds(ROUNDS);
            run("daybook proxy move orders/proxied-1 10.0.0.11:3180; daybook proxy move orders 10.0.0.11:3180");
            // A machine without power does not close its connections.
            network.cut(1, List.of(0, 2, 3, 4));
            hosts.get(1).kill();
            application.awaitRounds(ROUNDS_PER_FAULT);
            run(AS_APPLICATION + "echo second | kcat -F librdkafka.conf -P -t orders");

            addHost(5);
            network.cut(1, List.of(5));
            follow(5);
            hosts.get(5).boot();
            Awaiting.until(
                    "the new servers have registered",
                    () -> run("daybook bookie list").contains("10.0.0.15:3181")
                            && run("daybook proxy list").contains("10.0.0.15:3180"));
            // Only the new bookie can complete an ensemble of four.
            run("seq 3 | daybook stream append wide --create --replication 4/4/4");
            run("daybook proxy move orders/proxied-2 10.0.0.15:3180");
            application.awaitRounds(ROUNDS);

            network.reconnect(1);
            hosts.get(1).boot();
            Awaiting.until(
                    "the cluster is healthy", () -> workstation.exitCode(environment + "daybook cluster status") == 0);
            application.awaitRounds(ROUNDS);
            assertThat(application.verify()).isPositive();
        }
        assertThat(run("cd prod/applications/billing; kcat -F librdkafka.conf -C -t orders -e -q 2>/dev/null"))
                .isEqualTo("first\nsecond\n");
        checkBackups(hosts.get(5));
    }

    private void checkThatOthersAreKeptOut() throws Exception {
        String streams = " https://10.0.0.14:3180/v1/streams/";
        assertThat(run(AS_APPLICATION + CURL + streams + "orders/records")).isEqualTo("401");
        assertThat(run(AS_APPLICATION + CURL + "--cert tls/client.pem -X PUT" + streams + "other"))
                .isEqualTo("403");

        assertThat(refusal("daybook stream list --metadata zk://10.0.0.11/ledgers"))
                .contains("credentials");
        String certificate = ".tls.certificate=prod/applications/orders/tls/client.pem";
        assertThat(refusal("daybook stream read orders --set metadata" + certificate))
                .contains("certificate");
        assertThat(refusal("daybook stream append direct --create --set client.stream.repair-give-up=1s --set client"
                        + certificate + " <alice.token"))
                .contains("bookie");

        run("daybook access deny client/orders --streams .groups/orders");
        assertThat(run("prod/admin/init.sh; daybook access list"))
                .contains("was initialized")
                .doesNotContain(".groups");
    }

    private void checkBackups(ServiceHost host) throws Exception {
        assertThat(host.wantedBy("timers.target")).containsExactly("daybook-backup.timer");
        Path backups = Files.createDirectory(host.file("/var/lib/daybook-backups"));
        for (int minute = 10; minute < 60; minute++) {
            Files.createFile(backups.resolve("20200101T00%d00Z.backup".formatted(minute)));
        }

        assertThat(host.launch("daybook-backup.service").waitFor()).isZero();

        try (Stream<Path> files = Files.list(backups)) {
            List<Path> kept = files.sorted().toList();
            assertThat(kept).hasSize(48).startsWith(backups.resolve("20200101T001300Z.backup"));
            assertThat(kept.get(47)).isNotEmptyFile();
        }
    }

    @Test
    void installsChangedFilesButKeepsChangesOnTheHostAndRefusesOtherDirectories() throws Exception {
        ServiceHost host = addHost(1);
        follow(1);
        String install = "scp -r %1$s/hosts/%2$s 10.0.0.11:; ssh -t 10.0.0.11 %2$s/install.sh";
        String installOwn = install.formatted("prod", "10.0.0.11");
        assertThat(refusal(install.formatted("prod", "10.0.0.12"))).contains("does not have that address");
        Path data = Files.createDirectories(host.file("/var/lib/daybook/bookie"));
        assertThat(refusal(installOwn)).contains("data in /var/lib/daybook");
        assertThat(host.file("/etc/daybook")).doesNotExist();
        Files.move(data, data.resolveSibling("lost+found"));
        Files.writeString(Files.createDirectory(host.file("/etc/daybook")).resolve("proxy.yaml"), "# by hand");

        Files.createDirectory(data);
        run(
                "ssh -t 10.0.0.11 'cd 10.0.0.11; mv bookie.rules ../rules; ln -s ../rules bookie.rules; ./install.sh --keep-data; rm bookie.rules'");
        assertThat(host.file("/etc/daybook/bookie.rules")).isNotEmptyFile();
        assertThat(host.file("/etc/daybook/proxy.yaml.orig")).hasContent("# by hand");
        assertThat(host.wantedBy("multi-user.target"))
                .containsExactlyInAnyOrder(
                        "daybook-zookeeper.service", "daybook-bookie.service", "daybook-proxy.service");
        assertThat(host.wantedBy("daybook-bookie.service")).isEmpty();
        assertThat(run("ssh -t 10.0.0.11 'systemd-analyze verify /etc/systemd/system/daybook-*.*[er]'"))
                .doesNotContain("daybook-");
        assertThat(
                        run(
                                "ssh -t 10.0.0.11 'stat -c \"%a %U %G\" /etc/daybook/metadata-password /etc/daybook/tls/* | uniq'"))
                .isEqualTo("640 root daybook\n");

        Path settings = host.file("/etc/daybook/bookie.yaml");
        Files.writeString(settings, "memory: 1GiB\n", StandardOpenOption.APPEND);
        Path certificate = host.file("/etc/daybook/tls/bookie.pem");
        String expiring = Files.readString(certificate);
        run(
                "rm -r prod/*/tls prod/*/*/tls; daybook cluster prepare prod; ssh -t 10.0.0.11 'systemctl disable daybook-zookeeper'");
        assertThat(run(installOwn))
                .contains("keeping /etc/daybook/bookie.yaml", "daybook-zookeeper.service is disabled")
                .doesNotContain("restart");
        assertThat(certificate).content().isNotEqualTo(expiring).contains("CERTIFICATE");
        assertThat(host.wantedBy("multi-user.target")).doesNotContain("daybook-zookeeper.service");

        // A first installation that was interrupted before it started the services keeps the edit too.
        Files.move(host.file("/etc/daybook/installed"), host.file("/etc/daybook/installed.new"));
        assertThat(run(installOwn)).contains("keeping /etc/daybook/bookie.yaml");

        run(
                "ssh -t 10.0.0.11 'cd 10.0.0.11; rm zookeeper.yaml tls/zookeeper.pem; systemctl disable daybook-zookeeper; ./install.sh'");
        assertThat(workstation.lastOutput()).doesNotContain("is disabled");

        run("echo '# edited' >> prod/hosts/10.0.0.11/bookie.yaml");
        assertThat(refusal(installOwn)).contains("bookie.yaml was changed both");
        run("daybook cluster prepare other 10.0.0.11 10.0.0.12 10.0.0.13");
        assertThat(refusal(install.formatted("other", "10.0.0.11")))
                .contains("but this machine is host 10.0.0.11 of cluster");
        assertThat(settings).content().endsWith("memory: 1GiB\n");
    }

    private ServiceHost addHost(int number) throws Exception {
        network.addHost(number);
        Path home = Files.createDirectory(directory.resolve(HostNetwork.address(number)));
        ServiceHost host = new ServiceHost(number, home, network, Tarball.get(build));
        hosts.put(number, host);
        return host;
    }

    private void follow(int step) throws Exception {
        for (String script : PAGE.scripts(step)) {
            run(script);
        }
    }

    /** Runs a script on the workstation, and returns its output. */
    private String run(String script) throws Exception {
        workstation.follow(environment + script);
        return workstation.lastOutput();
    }

    private String refusal(String script) throws Exception {
        assertThat(workstation.exitCode(environment + script)).as(script).isNotZero();
        return workstation.lastOutput();
    }
}
