package io.daybook.process;

import static io.daybook.process.RenderedChart.nameOf;
import static io.daybook.process.RenderedChart.strings;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.daybook.process.ContainerEngine.Container;
import io.daybook.process.ContainerEngine.Mount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Runs the pods of a rendered chart as the kubelet does: with their init containers, environment, volumes, DNS names,
 * probes and preStop hooks. Unlike the kubelet it restarts nothing, so a container that fails also fails the test.
 */
final class ChartPods {
    private static final class Pod {
        final String name;
        final JsonNode spec;
        final Map<String, Path> volumes = new HashMap<>();
        int initialized;

        @Nullable
        Process process;

        Pod(String name, JsonNode spec) {
            this.name = name;
            this.spec = spec;
        }

        JsonNode main() {
            return spec.at("/containers/0");
        }
    }

    private final Path directory;
    private final ContainerEngine engine;
    private final Map<String, Pod> pods = new LinkedHashMap<>();

    /** Creates the pods without starting them. The pods of every workload are named WORKLOAD-0, WORKLOAD-1 and so on. */
    ChartPods(RenderedChart chart, SecretVolumes secrets, ContainerEngine engine, Path directory) throws Exception {
        this.directory = directory;
        this.engine = engine;
        for (JsonNode configMap : chart.all("ConfigMap")) {
            Map<String, String> files = new HashMap<>();
            configMap
                    .get("data")
                    .properties()
                    .forEach(file -> files.put(file.getKey(), file.getValue().asText()));
            secrets.put(nameOf(configMap), files);
        }
        for (JsonNode workload : chart.all("StatefulSet", "Deployment", "CronJob")) {
            JsonNode template = workload.findValue("template");
            for (int i = 0; i < workload.at("/spec/replicas").asInt(1); i++) {
                String name = nameOf(workload) + "-" + i;
                engine.addHost(name, names(chart, workload, name));
                Pod pod = new Pod(name, template.get("spec"));
                pods.put(name, pod);
                createVolumes(pod, workload, secrets);
            }
        }
    }

    /** A pod's own name resolves before it is ready only if its Service says so. Other Services select pod 0. */
    private static List<String> names(RenderedChart chart, JsonNode workload, String pod) {
        List<String> names = new ArrayList<>();
        for (JsonNode service : chart.all("Service")) {
            if (!service.at("/spec/selector").equals(workload.at("/spec/template/metadata/labels"))) {
                continue;
            }
            String domain = nameOf(service) + ".logs.svc";
            if (!service.at("/spec/clusterIP").asText().equals("None")) {
                names.addAll(pod.endsWith("-0") ? List.of(domain) : List.of());
            } else if (service.at("/spec/publishNotReadyAddresses").asBoolean()
                    && workload.at("/spec/serviceName").asText().equals(nameOf(service))) {
                names.add(pod + "." + domain);
            }
        }
        return names;
    }

    private void createVolumes(Pod pod, JsonNode workload, SecretVolumes secrets) throws IOException {
        for (JsonNode claim : workload.at("/spec/volumeClaimTemplates")) {
            Files.createDirectory(createVolume(pod, nameOf(claim)).resolve("lost+found"));
        }
        for (JsonNode volume : pod.spec.get("volumes")) {
            Path created = createVolume(pod, volume.get("name").asText());
            if (volume.has("secret")) {
                secrets.project(created, volume.at("/secret/secretName").asText(), volume.get("secret"));
            } else if (volume.has("configMap")) {
                secrets.project(created, volume.at("/configMap/name").asText(), volume.get("configMap"));
            }
        }
    }

    private Path createVolume(Pod pod, String name) throws IOException {
        Path volume = Files.createDirectories(directory.resolve(pod.name).resolve(name));
        pod.volumes.put(name, volume);
        return volume;
    }

    Path volume(String pod, String name) {
        return pods.get(pod).volumes.get(name);
    }

    /** Returns the names of the pods that have probes. */
    List<String> servers() {
        return pods.values().stream()
                .filter(pod -> pod.main().has("readinessProbe"))
                .map(pod -> pod.name)
                .toList();
    }

    /** Starts the pods concurrently, and waits until all their probes succeed. */
    void start(List<String> names) throws IOException {
        List<String> waiting = new ArrayList<>(names);
        engine.await("the pods are ready", () -> {
            for (String name : List.copyOf(waiting)) {
                if (advance(name)
                        && probe(name, "startupProbe")
                        && probe(name, "livenessProbe")
                        && probe(name, "readinessProbe")) {
                    waiting.remove(name);
                }
            }
            return waiting.isEmpty();
        });
    }

    /** Starts the pod's next container if the previous one has completed. Returns whether the main container runs. */
    boolean advance(String name) throws IOException {
        Pod pod = pods.get(name);
        JsonNode init = pod.spec.path("initContainers");
        if (pod.process != null && !pod.process.isAlive()) {
            assertThat(pod.initialized < init.size() && pod.process.exitValue() == 0)
                    .as("a container of %s exited with status %d", name, pod.process.exitValue())
                    .isTrue();
            pod.initialized++;
            pod.process = null;
        }
        if (pod.process == null) {
            JsonNode next = pod.initialized < init.size() ? init.get(pod.initialized) : pod.main();
            pod.process = engine.start(container(pod, next), commandOf(next));
        }
        return pod.initialized == init.size();
    }

    /** Like the kubelet, addresses the pod by its IP address and does not verify its certificate. */
    boolean probe(String name, String kind) throws IOException, InterruptedException {
        Pod pod = pods.get(name);
        JsonNode get = pod.main().get(kind).get("httpGet");
        int port = -1;
        for (JsonNode each : pod.main().get("ports")) {
            port = each.get("name").equals(get.get("port"))
                    ? each.get("containerPort").asInt()
                    : port;
        }
        String scheme = get.get("scheme").asText().toLowerCase(Locale.ROOT);
        String url = "%s://%s:%d%s"
                .formatted(
                        scheme,
                        engine.addressOf(pod.name),
                        port,
                        get.get("path").asText());
        return engine.onNode("curl", "-fsk", "--max-time", "20").run(url).status() == 0;
    }

    /** Returns a tool that runs its arguments in the pod's main container, as {@code kubectl exec} does. */
    Tool exec(String name) throws IOException {
        Pod pod = pods.get(name);
        return engine.in(container(pod, pod.main()));
    }

    /** Runs the pod of a job to completion. */
    Tool.Exit runJob(String name) throws IOException, InterruptedException {
        return exec(name).with(commandOf(pods.get(name).main())).run();
    }

    Tool.Exit preStop(String name) throws IOException, InterruptedException {
        return exec(name)
                .with(strings(pods.get(name).main().at("/lifecycle/preStop/exec/command")))
                .run();
    }

    /** Sends SIGTERM to the pod's main container, and returns its exit status. The pod gets a new IP address. */
    int terminate(String name) throws IOException, InterruptedException {
        Pod pod = pods.get(name);
        int status = ContainerEngine.terminate(pod.process);
        pod.process = null;
        pod.initialized = 0;
        engine.assignAddress(name);
        return status;
    }

    private static List<String> commandOf(JsonNode container) {
        List<String> entrypoint = container.has("command") ? strings(container.get("command")) : List.of("daybook");
        return new Tool(entrypoint).with(strings(container.path("args"))).command();
    }

    private Container container(Pod pod, JsonNode container) {
        Map<String, String> fields = Map.of("metadata.name", pod.name, "status.podIP", engine.addressOf(pod.name));
        Map<String, String> environment = new LinkedHashMap<>();
        for (JsonNode variable : container.path("env")) {
            String value = variable.has("value")
                    ? variable.get("value").asText()
                    : fields.get(variable.at("/valueFrom/fieldRef/fieldPath").asText());
            for (Map.Entry<String, String> earlier : environment.entrySet()) {
                value = value.replace("$(" + earlier.getKey() + ")", earlier.getValue());
            }
            environment.put(variable.get("name").asText(), value);
        }
        List<Mount> mounts = new ArrayList<>();
        for (JsonNode mount : container.get("volumeMounts")) {
            mounts.add(new Mount(
                    pod.volumes.get(mount.get("name").asText()),
                    mount.get("mountPath").asText(),
                    mount.path("readOnly").asBoolean()));
        }
        return new Container(pod.name, environment, mounts, "/var/lib/daybook");
    }
}
