package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.objects.ObjectStores;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.time.SystemClock;
import io.daybook.base.tls.TestAuthority;
import io.daybook.suite.Programs;
import io.daybook.suite.TestPorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * A SeaweedFS process with one S3 bucket, on the loopback interface. It keeps its ports and objects across restarts.
 */
final class SeaweedFs implements AutoCloseable {
    static final String BUCKET = "archive";
    static final String ACCESS_KEY = "dummy-access-key";
    static final String SECRET_KEY = "dummy-secret-key";

    // Without the action Admin, a put does not create a missing bucket.
    private static final String IDENTITIES = """
            {"identities": [{
              "name": "test",
              "credentials": [{"accessKey": "%s", "secretKey": "%s"}],
              "actions": ["Read", "Write", "List"]
            }]}
            """;

    private final Path directory;
    private final Map<String, Integer> ports = new LinkedHashMap<>();
    private final @Nullable Path certificate;
    private Process process;

    private SeaweedFs(Path directory, @Nullable Path certificate) {
        this.directory = directory;
        this.certificate = certificate;
        for (String server : List.of("master", "volume", "filer", "s3")) {
            ports.put(server + ".port", TestPorts.reserve());
            ports.put(server + ".port.grpc", TestPorts.reserve());
        }
    }

    /** Starts a server with its data and log in {@code directory}. Skips the test if SeaweedFS cannot be fetched. */
    static SeaweedFs start(Path directory) throws IOException, InterruptedException {
        return start(Files.createDirectories(directory).toAbsolutePath(), null, "");
    }

    /**
     * Like {@link #start}, but S3 is served only over HTTPS, with a certificate of a new private CA. The
     * {@linkplain #credentialsFile credentials file} names that CA by an absolute path in {@code ca_bundle}.
     */
    static SeaweedFs startWithTls(Path directory) throws IOException, InterruptedException {
        Path absolute = Files.createDirectories(directory).toAbsolutePath();
        TestAuthority authority = new TestAuthority(absolute, "ca");
        return start(absolute, authority.issueForMachine("s3"), "ca_bundle = " + authority.file() + "\n");
    }

    private static SeaweedFs start(Path directory, @Nullable Path certificate, String moreSettings)
            throws IOException, InterruptedException {
        SeaweedFs server = new SeaweedFs(directory, certificate);
        Files.writeString(directory.resolve("s3.json"), IDENTITIES.formatted(ACCESS_KEY, SECRET_KEY));
        Files.writeString(
                server.credentialsFile(),
                "[default]\naws_access_key_id = %s\naws_secret_access_key = %s\n%s"
                        .formatted(ACCESS_KEY, SECRET_KEY, moreSettings));
        server.restart();
        return server;
    }

    /** Returns the location of an archive below {@code prefix}, which must not be empty. */
    String location(String prefix) {
        return "s3://%s/%s?endpoint=%s://127.0.0.1:%d"
                .formatted(BUCKET, prefix, certificate == null ? "http" : "https", ports.get("s3.port"));
    }

    Path credentialsFile() {
        return directory.resolve("credentials");
    }

    ObjectStore open(String prefix) {
        return ObjectStores.INSTALLED.open(location(prefix), credentialsFile());
    }

    /** Sends SIGKILL, and waits until the process has exited. */
    void kill() {
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
    }

    /** Kills the server if it runs, starts it, and waits until it stores objects. */
    void restart() throws IOException, InterruptedException {
        kill();
        List<String> command = new ArrayList<>(List.of(
                Programs.fetched("weed", "seaweedfs"),
                "-logtostderr",
                "server",
                "-dir=.",
                "-ip=127.0.0.1",
                "-master.telemetry=false",
                "-master.electionTimeout=1s",
                "-master.volumeSizeLimitMB=1024",
                "-volume.max=32",
                "-filer.localSocket=filer.sock",
                "-s3",
                "-s3.config=s3.json",
                "-s3.localSocket=s3.sock",
                "-s3.port.iceberg=0"));
        if (certificate != null) {
            // The file also contains the key.
            command.addAll(List.of("-s3.cert.file=" + certificate, "-s3.key.file=" + certificate));
        }
        ports.forEach((option, port) -> command.add("-" + option + "=" + port));
        Path log = directory.resolve("seaweedfs.log");
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        builder.environment().keySet().removeIf(name -> name.startsWith("AWS_"));
        builder.environment().put("AWS_EC2_METADATA_DISABLED", "true");
        process = builder.start();
        try {
            awaitReady();
        } catch (RuntimeException | AssertionError failure) {
            kill();
            throw new AssertionError("SeaweedFS did not start:\n" + Files.readString(log), failure);
        }
    }

    @Override
    public void close() {
        kill();
    }

    private void awaitReady() {
        HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        // A bucket is a directory of the filer, which responds with 409 if it exists.
        HttpRequest createBucket = HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:%d/buckets/%s/".formatted(ports.get("filer.port"), BUCKET)))
                .POST(HttpRequest.BodyPublishers.noBody())
                .build();
        try (ThreadLoop loop = ThreadLoop.start("seaweedfs", SystemClock.INSTANCE);
                ObjectStore probe = open("readiness")) {
            Awaitility.await()
                    .dontCatchUncaughtExceptions()
                    .atMost(Duration.ofMinutes(2))
                    .failFast(() -> !process.isAlive())
                    .ignoreExceptions()
                    .untilAsserted(() -> {
                        assertThat(http.send(createBucket, HttpResponse.BodyHandlers.discarding())
                                        .statusCode())
                                .isIn(201, 409);
                        Awaiting.real(probe.put("probe", List.of(new byte[4096]), loop));
                        Awaiting.real(probe.get("probe", 0, 1, loop));
                    });
        }
    }
}
