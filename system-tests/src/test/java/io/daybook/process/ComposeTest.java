package io.daybook.process;

import static io.daybook.process.RenderedChart.strings;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.daybook.process.ContainerEngine.Container;
import io.daybook.process.ContainerEngine.Mount;
import io.daybook.suite.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Starts the services of deploy/compose.yaml, as docker-compose resolves them, without a Docker engine. */
@Tag("deploy")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class ComposeTest {
    private static final String RECORDS = "https://localhost:3180/v1/streams/orders/records";

    @TempDir
    Path directory;

    private final Map<String, JsonNode> services = new TreeMap<>();

    @BeforeEach
    void resolve() throws Exception {
        String resolved = Tool.of(Programs.fetched("docker-compose", "docker-compose"))
                .run("-f", "../deploy/compose.yaml", "--profile=tools", "config", "--format=json")
                .succeeded();
        new ObjectMapper()
                .readTree(resolved.replace("$$", "$"))
                .get("services")
                .properties()
                .forEach(service -> services.put(service.getKey(), service.getValue()));
    }

    @Test
    void buildsOneImageAndPublishesOnlyOnLoopback() {
        assertThat(services.values()).filteredOn(each -> each.has("build")).hasSize(1);
        assertThat(services.values())
                .extracting(each -> each.get("image").asText())
                .containsOnly("daybook:local");
        assertThat(services.values().stream().flatMap(each -> each.path("ports").valueStream()))
                .extracting(port -> port.path("host_ip").asText())
                .containsOnly("127.0.0.1");
        assertThat(services.toString()).doesNotContainIgnoringCase("plaintext");
    }

    @Test
    void startsASecureCluster() throws Exception {
        try (ContainerEngine engine = new ContainerEngine(directory)) {
            for (String service : services.keySet()) {
                engine.addHost(service, List.of());
            }
            up(engine);
            Tool tools = engine.in(container("tools")).with("daybook");
            tools.run("access", "allow", "alice", "--streams", "orders", "--to", "append,read")
                    .succeeded();
            tools.run("stream", "create", "orders").succeeded();
            String token = tools.run("access", "token", "alice", "--key", "/run/daybook/tokens.key")
                    .succeeded();

            // A second `up` runs the one-time services again, which must keep the keys and the cluster.
            for (String service : List.of("secrets", "cluster")) {
                engine.in(container(service)).with(commandOf(service)).run().succeeded();
            }

            Tool anonymous = engine.in(container("proxy"))
                    .with("curl", "--fail-with-body", "-sS", "--cacert", "/run/daybook/authority.pem");
            Tool alice = anonymous.with("--oauth2-bearer", token.strip(), "--retry", "4", "--retry-all-errors");
            alice.run("-H", "Content-Type: text/plain", "-d", "an order", RECORDS)
                    .succeeded();
            assertThat(alice.run(RECORDS + "?minOffset=1").succeeded()).contains("an order");
            assertThat(anonymous.run(RECORDS).failed()).contains("401");
            assertThat(anonymous.run("https://localhost:8080/console/").succeeded())
                    .contains("<title>");
            assertThat(tools.run("cluster", "status").succeeded()).contains("zookeeper3");
        }
    }

    /** Starts each service once its dependencies allow it, and waits until all are healthy or have completed. */
    private void up(ContainerEngine engine) throws IOException {
        Map<String, Process> started = new HashMap<>();
        Set<String> waiting = new HashSet<>(services.keySet());
        waiting.removeIf(service -> services.get(service).has("profiles"));
        engine.await("the services are healthy", () -> {
            for (String name : List.copyOf(waiting)) {
                JsonNode service = services.get(name);
                Process process = started.get(name);
                if (process == null) {
                    if (service.path("depends_on")
                            .propertyStream()
                            .noneMatch(each -> waiting.contains(each.getKey()))) {
                        started.put(name, engine.start(container(name), commandOf(name)));
                    }
                } else if (service.has("healthcheck")) {
                    assertThat(process.isAlive()).as("%s runs", name).isTrue();
                    List<String> test = strings(service.at("/healthcheck/test"));
                    if (engine.in(container(name))
                                    .with(test.subList(1, test.size()))
                                    .run()
                                    .status()
                            == 0) {
                        waiting.remove(name);
                    }
                } else if (!process.isAlive()) {
                    assertThat(process.exitValue())
                            .as("the exit status of %s", name)
                            .isZero();
                    waiting.remove(name);
                }
            }
            return waiting.isEmpty();
        });
    }

    private List<String> commandOf(String name) {
        JsonNode service = services.get(name);
        List<String> entrypoint =
                service.hasNonNull("entrypoint") ? strings(service.get("entrypoint")) : List.of("daybook");
        return new Tool(entrypoint).with(strings(service.path("command"))).command();
    }

    private Container container(String name) throws IOException {
        JsonNode service = services.get(name);
        Map<String, String> environment = new HashMap<>();
        service.path("environment")
                .properties()
                .forEach(each -> environment.put(each.getKey(), each.getValue().asText()));
        List<Mount> mounts = new ArrayList<>(List.of(new Mount(volume(name + "-tmp"), "/tmp", false)));
        for (JsonNode mount : service.path("volumes")) {
            mounts.add(new Mount(
                    volume(mount.get("source").asText()),
                    mount.get("target").asText(),
                    mount.path("read_only").asBoolean()));
        }
        return new Container(
                name, environment, mounts, service.path("working_dir").asText("/var/lib/daybook"));
    }

    private Path volume(String name) throws IOException {
        return Files.createDirectories(directory.resolve("volumes").resolve(name));
    }
}
