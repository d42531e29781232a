package io.daybook.process;

import static io.daybook.process.RenderedChart.CERT_MANAGER;
import static io.daybook.process.RenderedChart.CHART;
import static io.daybook.process.RenderedChart.EXTERNAL;
import static io.daybook.process.RenderedChart.OWN_SECRETS;
import static io.daybook.process.RenderedChart.PLAINTEXT;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.daybook.suite.Programs;
import io.daybook.suite.TestPorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Submits the Helm chart to a real Kubernetes API server, which has no nodes and so runs no pod. */
@Tag("deploy")
@Timeout(value = 6, unit = TimeUnit.MINUTES)
class ChartSchemaTest {
    /** A commit with version 0.1.0 of the chart. */
    private static final String FIRST_CHART = "b5f88e7";

    private static final String ALL_OPTIONS =
            "image=registry.example/daybook:1,imagePullSecrets[0].name=registry,backup.claim=backups,"
                    + "podMonitor.enabled=true,zookeeper.replicas=5,zookeeper.dataClass=fast,"
                    + "zookeeper.antiAffinity=required,bookie.journalClass=fast,bookie.nodeSelector.disk=ssd,"
                    + "bookie.tolerations[0].operator=Exists,bookie.podAnnotations.team=logs,bookie.zoneAware=true,"
                    + "proxy.env[0].name=DAYBOOK_LOG_LEVEL,proxy.env[0].value=INFO,janitor.namespaces={default,Other_1},"
                    + "archive.caSecret=ca,archive.serviceAccount.create=true,archive.serviceAccount.annotations.role=r,"
                    + "extraSecrets={sasl.password},client.settings.window-entries=1000000";

    @TempDir
    static Path directory;

    private static final List<Process> SERVERS = new ArrayList<>();
    private static Tool kubectl;
    private static Tool helm;

    @BeforeAll
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    static void startApiServer() throws Exception {
        String etcd = Programs.fetched("etcd", "etcd");
        String apiServer = Programs.fetched("kube-apiserver", "kubernetes-server");
        Path config = directory.resolve("kubeconfig");
        kubectl = Tool.of(Programs.fetched("kubectl", "kubernetes-client"), "--kubeconfig=" + config)
                .with("--cache-dir=" + directory.resolve("cache"), "--namespace=logs");
        helm = RenderedChart.helm().with("--kubeconfig=" + config);
        Programs.require(Programs.installed("openssl") != null, "openssl is not installed");

        String token = UUID.randomUUID().toString();
        Path tokens = Files.writeString(directory.resolve("tokens.csv"), token + ",test,1,system:masters\n");
        Path key = directory.resolve("accounts.key");
        Tool.of("openssl", "genrsa", "-out").run(key.toString()).succeeded();
        // Neither program reports which port it has chosen for port 0.
        int port = TestPorts.reserve();
        String store = "http://127.0.0.1:" + TestPorts.reserve();
        Files.writeString(config, """
                apiVersion: v1
                kind: Config
                current-context: test
                contexts: [{name: test, context: {cluster: test, user: test}}]
                clusters: [{name: test, cluster: {server: "https://127.0.0.1:%d", certificate-authority: apiserver.crt}}]
                users: [{name: test, user: {token: %s}}]
                """.formatted(port, token));
        Path log = directory.resolve("servers.log");
        SERVERS.add(Tool.of(etcd, "--data-dir=" + directory.resolve("etcd"), "--listen-peer-urls=http://127.0.0.1:0")
                .with("--listen-client-urls=" + store, "--advertise-client-urls=" + store)
                .start(log));
        SERVERS.add(Tool.of(apiServer, "--etcd-servers=" + store, "--cert-dir=" + directory, "--secure-port=" + port)
                .with("--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none")
                .with("--token-auth-file=" + tokens, "--service-cluster-ip-range=10.0.0.0/24")
                .with("--service-account-issuer=test", "--service-account-key-file=" + key)
                .with("--service-account-signing-key-file=" + key)
                .start(log));
        Awaitility.await("the API server accepts requests")
                .pollInSameThread()
                .pollInterval(Duration.ofSeconds(2))
                .atMost(Duration.ofMinutes(4))
                .until(() -> {
                    assertThat(SERVERS).as(Files.readString(log)).allMatch(Process::isAlive);
                    return Files.exists(directory.resolve("apiserver.crt"))
                            && kubectl.run("create", "namespace", "logs").status() == 0;
                });
        kubectl.run("label", "namespace", "logs", "pod-security.kubernetes.io/warn=restricted")
                .succeeded();
    }

    @AfterAll
    static void stopApiServer() throws InterruptedException {
        for (Process server : SERVERS) {
            server.destroyForcibly().waitFor();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                CERT_MANAGER,
                CERT_MANAGER + "," + ALL_OPTIONS,
                OWN_SECRETS + "," + EXTERNAL + ",externalZooKeeper.tlsSecret=external,proxy.replicas=0",
                PLAINTEXT + ",zookeeper.replicas=1,tools.enabled=false,initialize=false,bookie.stopWaitSeconds=0",
                PLAINTEXT + "," + EXTERNAL
            })
    void passesStrictValidationAndTheRestrictedPodSecurityStandard(String values) throws Exception {
        RenderedChart chart = RenderedChart.of(values);
        // The API server has no schemas for the resources of cert-manager and the Prometheus operator.
        List<JsonNode> builtIn = new ArrayList<>(chart.resources());
        builtIn.removeAll(chart.all("Certificate", "Issuer", "PodMonitor"));
        Path file = Files.write(
                directory.resolve("resources.json"),
                builtIn.stream().map(JsonNode::toString).toList());

        String created = kubectl.run(
                        "create", "--dry-run=server", "--validate=strict", "--warnings-as-errors", "--filename=" + file)
                .succeeded();

        assertThat(created.lines()).hasSameSizeAs(builtIn);
        RenderedChart.helm().run("lint", "--strict", CHART, "--set=" + values).succeeded();
    }

    @Test
    void upgradesTheFirstChartWithoutReplacingItsWorkloads() throws Exception {
        Path archive = directory.resolve("first.tgz");
        Tool.Exit exported = Tool.of("git", "-C", "..", "archive", "--output=" + archive)
                .run(FIRST_CHART + ":deploy/helm", "daybook");
        Programs.require(exported.status() == 0, "the history does not contain " + FIRST_CHART);
        String values = "--set=" + EXTERNAL + ",image=daybook:1,bookie.journalClass=fast,bookie.data=1Ti";
        Tool workloads = kubectl.with("get", "statefulset/old-bookie", "deployment/old-proxy", "service/old-proxy")
                .with("--output=jsonpath={..metadata.uid}{..volumeClaimTemplates}");
        helm.run("install", "old", archive.toString(), values).succeeded();
        String before = workloads.run().succeeded();

        assertThat(helm.run("upgrade", "old", CHART, values).failed()).contains(PLAINTEXT);
        assertThat(helm.run("upgrade", "old", CHART, "--reuse-values", "--set=" + PLAINTEXT)
                        .failed())
                .contains("--reset-then-reuse-values");
        helm.run("upgrade", "old", CHART, "--reset-then-reuse-values", "--set=" + PLAINTEXT)
                .succeeded();

        assertThat(workloads.run().succeeded()).isEqualTo(before).contains("1Ti");
        helm.run("upgrade", "old", CHART, values, "--set=" + OWN_SECRETS).succeeded();
    }

    @Test
    void refusesToResizeARunningEnsemble() throws Exception {
        helm.run("install", "sized", CHART, "--set=" + OWN_SECRETS).succeeded();
        Tool upgrade = helm.with("upgrade", "sized", CHART, "--set=" + OWN_SECRETS);

        assertThat(upgrade.run("--set=zookeeper.replicas=5").failed()).contains("set zookeeper.replicas=3");
        upgrade.run("--set=bookie.replicas=5").succeeded();
    }
}
