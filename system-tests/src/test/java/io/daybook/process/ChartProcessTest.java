package io.daybook.process;

import static io.daybook.process.RenderedChart.strings;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.daybook.manual.Manual;
import io.daybook.suite.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Starts the processes with the command lines, environment, files and Secrets that the Helm chart renders. */
@Tag("deploy")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class ChartProcessTest {
    private static final String TOOLS = "try-tools-0";
    private static final String SERVICE = "try-proxy.logs.svc:3180";
    private static final String RECORDS = "/v1/streams/orders/records";
    private static final List<String> PROXIES =
            List.of("try-proxy-0.try-proxy-peers.logs.svc:3180", "try-proxy-1.try-proxy-peers.logs.svc:3180");

    @TempDir
    Path directory;

    private final SecretVolumes secrets = new SecretVolumes();
    private ContainerEngine engine;
    private ChartPods pods;

    @BeforeEach
    void createEngine() throws Exception {
        Programs.require(Programs.installed("openssl") != null, "openssl is not installed");
        engine = new ContainerEngine(directory);
    }

    @AfterEach
    void stop() throws Exception {
        if (engine != null) {
            engine.close();
        }
    }

    @Test
    void servesTokenHoldersWithTheCertificatesOfCertManager() throws Exception {
        RenderedChart chart = RenderedChart.of(RenderedChart.CERT_MANAGER, "bookie.stopWaitSeconds=20");
        shell(
                "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=ca -keyout ca.key -out ca.crt");
        for (JsonNode certificate : chart.all("Certificate")) {
            if (!certificate.at("/spec/isCA").asBoolean()) {
                issue(certificate.get("spec"));
            }
        }
        start(chart);
        Tool curl = authorizedCurl();

        // One of the two proxies does not own the stream, and forwards the request.
        for (String proxy : PROXIES) {
            append(curl, "https://" + proxy, "through " + proxy);
        }
        assertThat(curl.run("https://" + SERVICE + RECORDS + "?minOffset=2").succeeded())
                .contains(PROXIES);
        assertThat(curl().run("https://" + SERVICE + RECORDS).failed()).contains("401");
        assertThat(daybook("stream", "read", "orders")).contains(PROXIES);
        assertThat(pods.exec(TOOLS)
                        .run("sh", "-c", "daybook stream list --metadata \"${DAYBOOK_METADATA_URI%%\\?*}\"")
                        .failed())
                .contains("credentials");
        assertThat(daybook("cluster", "status")).contains("try-zookeeper-2");

        // The PodMonitors verify these names.
        for (String component : List.of("zookeeper", "bookie", "proxy", "janitor")) {
            String name = "try-%s.logs.svc".formatted(component);
            curl().run(
                            "--connect-to",
                            "::try-%s-0:".formatted(component),
                            "--header",
                            "Host: localhost",
                            "https://%s:8080/metrics".formatted(name))
                    .succeeded();
        }

        String renewed = issue(chart.named("try-proxy", "Certificate").get("spec"));
        engine.await(
                "the proxy presents its renewed certificate",
                () -> pods.exec(TOOLS)
                        .run("openssl", "s_client", "-connect", SERVICE)
                        .output()
                        .contains(renewed));

        for (String pod : List.of("try-bookie-0", "try-proxy-1")) {
            pods.preStop(pod).succeeded();
        }
        List<String> restarted = List.of("try-zookeeper-0", "try-bookie-0", "try-proxy-1");
        for (String pod : restarted) {
            assertThat(pods.terminate(pod)).as(engine.log(pod)).isIn(0, 143);
        }
        pods.start(restarted);
        for (String proxy : PROXIES) {
            append(curl, "https://" + proxy, "after a restart");
        }
        // A ledger that needs all three bookies proves that the proxies have found the restarted one.
        daybook("stream", "create", "orders/all", "--replication", "3/3/3");
        engine.await(
                "a proxy writes to the restarted bookie",
                () -> curl.run(
                                        "-H",
                                        "Content-Type: text/plain",
                                        "-d",
                                        "x",
                                        "https://" + SERVICE + "/v1/streams/orders%2Fall/records")
                                .status()
                        == 0);
    }

    @Test
    void waitsForARestoreAfterTheMetadataIsLost() throws Exception {
        shell(Manual.exampleRunBy(ChartProcessTest.class, "openssl req -x509")
                .replace("RELEASE=daybook NAMESPACE=daybook", "RELEASE=try NAMESPACE=logs"));
        for (String component : List.of("zookeeper", "bookie", "proxy", "janitor", "admin")) {
            secrets.put(component + "-tls", directory.resolve(component));
        }
        start(RenderedChart.of(
                RenderedChart.OWN_SECRETS, "zookeeper.replicas=1,proxy.replicas=1,backup.claim=backups,backup.keep=1"));
        Tool curl = authorizedCurl();
        append(curl, "https://" + SERVICE, "before the backup");
        Path backups = pods.volume("try-backup-0", "backups");
        Path old = Files.createFile(backups.resolve("try-20000101T000000Z.backup"));
        pods.runJob("try-backup-0").succeeded();
        assertThat(old).doesNotExist();

        List<String> servers = pods.servers();
        for (String pod : List.of("try-proxy-0", "try-janitor-0", "try-bookie-0", "try-bookie-1", "try-bookie-2")) {
            assertThat(pods.terminate(pod)).as(engine.log(pod)).isIn(0, 143);
        }
        pods.terminate("try-zookeeper-0");
        Files.move(pods.volume("try-zookeeper-0", "data").resolve("data"), directory.resolve("lost"));
        pods.start(List.of("try-zookeeper-0"));
        int logged = engine.log("try-bookie-0").length();
        engine.await("the first bookie finds no cluster", () -> {
            assertThat(pods.advance("try-bookie-0")).isFalse();
            return engine.log("try-bookie-0").substring(logged).contains("cluster init");
        });

        try (Stream<Path> files = Files.list(backups)) {
            Files.copy(
                    files.findFirst().orElseThrow(), pods.volume(TOOLS, "tmp").resolve("metadata.backup"));
        }
        // The command waits for the bookies, which start once it has loaded the metadata.
        Path report = directory.resolve("restore.log");
        Process restore = pods.exec(TOOLS)
                .with("daybook", "cluster", "restore", "/tmp/metadata.backup", "--yes")
                .start(report);
        try {
            pods.start(servers);
        } catch (AssertionError notReady) {
            throw new AssertionError("the restore has printed: " + Files.readString(report), notReady);
        }

        assertThat(restore.waitFor()).as(Files.readString(report)).isZero();
        assertThat(curl.run("https://" + SERVICE + RECORDS + "?minOffset=1").succeeded())
                .contains("before the backup");
    }

    @Test
    void servesAnyoneInPlaintext() throws Exception {
        start(RenderedChart.of(RenderedChart.PLAINTEXT, "zookeeper.replicas=1,proxy.replicas=1"));
        Tool curl = pods.exec(TOOLS).with("curl", "--fail-with-body", "-sS");

        curl.run("-X", "PUT", "http://" + SERVICE + "/v1/streams/orders").succeeded();
        append(curl, "http://" + SERVICE, "in plaintext");

        assertThat(curl.run("http://" + SERVICE + RECORDS + "?minOffset=1").succeeded())
                .contains("in plaintext");
    }

    private void start(RenderedChart chart) throws Exception {
        Path key = directory.resolve("tokens.key");
        try (DaybookProcess command =
                DaybookProcess.start(directory.resolve("key.log"), List.of("access", "key", key.toString()))) {
            assertThat(command.exitCode()).isZero();
        }
        secrets.put("tokens", Map.of("tokens.key.pub", Files.readString(directory.resolve("tokens.key.pub"))));
        secrets.put("credentials", Map.of("credentials", "daybook:5f0c1e7d9b3a4c62\n"));
        pods = new ChartPods(chart, secrets, engine, directory.resolve("pods"));
        Files.copy(key, pods.volume(TOOLS, "tmp").resolve("tokens.key"));
        pods.start(pods.servers());
    }

    /** Fills a Certificate's Secret as cert-manager does, with an RSA key in PKCS#1. Returns the new certificate. */
    private String issue(JsonNode spec) throws Exception {
        String secret = spec.get("secretName").asText();
        List<String> usages = strings(spec.get("usages"));
        String extensions = "extendedKeyUsage=" + (usages.contains("server auth") ? "serverAuth," : "")
                + (usages.contains("client auth") ? "clientAuth" : "");
        if (spec.has("dnsNames")) {
            extensions += strings(spec.get("dnsNames")).stream()
                    .collect(Collectors.joining(",DNS:", "\nsubjectAltName=DNS:", ""));
        }
        Files.writeString(directory.resolve("extensions"), extensions);
        shell("""
                mkdir -p %s && cd %1$s && cp ../ca.crt .
                openssl genrsa -traditional -out tls.key 2048
                openssl req -new -key tls.key -subj /CN=%s |
                    openssl x509 -req -CA ca.crt -CAkey ../ca.key -days 90 -extfile ../extensions -out tls.crt
                """.formatted(secret, spec.get("commonName").asText()));
        assertThat(directory.resolve(secret).resolve("tls.key")).content().startsWith("-----BEGIN RSA PRIVATE KEY");
        secrets.put(secret, directory.resolve(secret));
        return Files.readString(directory.resolve(secret).resolve("tls.crt"));
    }

    private void shell(String script) throws Exception {
        Tool.of("env", "--chdir=" + directory, "sh", "-ec").run(script).succeeded();
    }

    private String daybook(String... words) throws Exception {
        return pods.exec(TOOLS).with("daybook").run(words).succeeded();
    }

    private Tool curl() throws IOException {
        return pods.exec(TOOLS).with("curl", "--fail-with-body", "-sS", "--cacert", "/run/daybook/tls/ca.crt");
    }

    /** Creates the stream, and returns a curl with a token that may use it. */
    private Tool authorizedCurl() throws Exception {
        daybook("access", "allow", "alice", "--streams", "orders", "--to", "append,read");
        daybook("stream", "create", "orders");
        String token = daybook("access", "token", "alice", "--key", "/tmp/tokens.key");
        return curl().with("--oauth2-bearer", token.strip());
    }

    /** Retries, because a new rule takes a few seconds to reach the proxies. */
    private static void append(Tool curl, String proxy, String text) throws Exception {
        curl.run("--retry", "4", "--retry-all-errors", "-H", "Content-Type: text/plain", "-d", text, proxy + RECORDS)
                .succeeded();
    }
}
