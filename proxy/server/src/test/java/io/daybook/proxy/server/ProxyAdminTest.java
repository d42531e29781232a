package io.daybook.proxy.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.HostPort;
import io.daybook.proxy.RunningProxies;
import io.daybook.proxy.access.AccessConfig;
import io.daybook.proxy.peer.ProxyCalls;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProxyAdminTest {
    private final HttpClient http = HttpClient.newHttpClient();

    private HttpResponse<String> send(String method, String url, String token, String body) throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url))
                .method(method, body.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(body))
                .header("Content-Type", "text/plain");
        if (!token.isEmpty()) {
            request.header("Authorization", "Bearer " + token);
        }
        return http.send(request.build(), BodyHandlers.ofString());
    }

    @Test
    void servesStatusAndStreamsAndRequiresTokenForChanges(@TempDir Path parent) throws Exception {
        Path directory = parent.resolve("not/created/yet");
        try (RunningProxies proxies = new RunningProxies()) {
            String url = proxies.start(ProxyConfig.DEFAULT.withAdmin(AdminSettings.DEFAULT.in(directory)));
            String admin = proxies.admin(url);
            String token = Files.readString(directory.resolve("admin-token")).strip();
            String streams = admin + "/v1/streams";

            assertThat(send("GET", admin + "/readyz", "", "").statusCode()).isEqualTo(200);
            assertThat(send("PUT", streams + "/a%2Fb", "", "").statusCode()).isEqualTo(401);
            assertThat(send("PUT", streams + "/a%2Fb", token, "").statusCode()).isEqualTo(201);
            assertThat(send("POST", streams + "/a%2Fb/records", token, "hello").statusCode())
                    .isEqualTo(200);
            assertThat(send("GET", streams + "/a%2Fb/records", "", "").body()).contains("\"text\":\"hello\"");

            String counted = "daybook_proxy_request_seconds_count{kind=\"GET streams\",status=\"200\"}";
            send("GET", url + "/v1/streams", "", "");
            // A request is counted only after its response has been sent.
            Awaiting.until(
                    "the request is counted",
                    () -> send("GET", admin + "/metrics", "", "").body().contains(counted));
            assertThat(send("GET", admin + "/metrics", "", "").body())
                    .contains("daybook_client_append_seconds_count")
                    .contains("daybook_proxy_streams_owned");
        }
    }

    @Test
    void reportsNotReadyWhileDraining() throws Exception {
        try (RunningProxies proxies = new RunningProxies()) {
            String url = proxies.start(ProxyConfig.DEFAULT);
            String admin = proxies.admin(url);
            ProxyCalls calls = new ProxyCalls();

            calls.drain(url, false).join();
            HttpResponse<String> draining = send("GET", admin + "/readyz", "", "");
            assertThat(draining.statusCode()).isEqualTo(503);
            assertThat(draining.body()).contains("the proxy is draining");
            assertThat(grpcHealth(url)).isEqualTo(ServingStatus.NOT_SERVING);
            assertThat(send("GET", admin + "/livez", "", "").statusCode()).isEqualTo(200);
            assertThat(proxies.metric(url, "daybook.proxy.draining")).isEqualTo(1);

            calls.drain(url, true).join();
            assertThat(send("GET", admin + "/readyz", "", "").statusCode()).isEqualTo(200);
            assertThat(grpcHealth(url)).isEqualTo(ServingStatus.SERVING);
        }
    }

    private static ServingStatus grpcHealth(String url) {
        ManagedChannel channel = Grpc.newChannelBuilder(
                        URI.create(url).getAuthority(), InsecureChannelCredentials.create())
                .build();
        try {
            return HealthGrpc.newBlockingStub(channel)
                    .check(HealthCheckRequest.getDefaultInstance())
                    .getStatus();
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void revealsStreamsOnlyWithTheAdminTokenIfAuthenticationIsOn(@TempDir Path directory) throws Exception {
        Path key = Files.createFile(
                directory.resolve("key"),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        Files.writeString(
                key,
                Base64.getEncoder().encodeToString("0123456789abcdef".repeat(2).getBytes(StandardCharsets.UTF_8)));
        ProxyConfig config = ProxyConfig.DEFAULT.withAccess(
                new AccessConfig(List.of(key), AccessConfig.NONE.audience(), AccessConfig.NONE.lifeMax()));
        try (RunningProxies proxies = new RunningProxies()) {
            String admin = proxies.admin(proxies.start(config.withAdmin(AdminSettings.DEFAULT.in(directory))));
            String withoutToken = proxies.admin(proxies.start(config));
            String token = Files.readString(directory.resolve("admin-token")).strip();

            for (String path : List.of("/v1/streams", "/api/v2/streams", "/api/v2/consumers")) {
                assertThat(send("GET", admin + path, "", "").statusCode()).isEqualTo(401);
                assertThat(send("GET", admin + path, token, "").statusCode()).isEqualTo(200);
                assertThat(send("GET", withoutToken + path, token, "").body()).contains("set proxy.admin.folder");
            }
            assertThat(send("GET", admin + "/api/v2/topics/orders", "", "").statusCode())
                    .isEqualTo(401);
            assertThat(send("GET", admin + "/api/v2/streams/0123456789abcdef", "", "")
                            .statusCode())
                    .isEqualTo(401);
            assertThat(send("GET", admin + "/api/v2/history", "", "").statusCode())
                    .isEqualTo(200);
        }
    }

    @Test
    void acceptsTheHostNamesOfItsMachine() throws Exception {
        AdminSettings everywhere = new AdminSettings(new HostPort("0.0.0.0", 0), null, List.of("proxy-1.monitoring"));
        ProxyConfig config = ProxyConfig.builder()
                .admin(everywhere)
                .advertised("proxy-1.example")
                .build();
        try (ProxyAdmin admin = ProxyAdmin.open(config, new Metrics(), null, false, () -> null)) {
            HostPort address = admin.address();

            assertThat(address.host()).isEqualTo("proxy-1.example");
            assertThat(status(address.port(), "proxy-1.example")).contains(" 200 ");
            assertThat(status(address.port(), "proxy-1.monitoring")).contains(" 200 ");
            assertThat(status(address.port(), "proxy-2.example")).contains(" 421 ");
        }
    }

    /**
     * Returns the status for a request with the given Host header. It uses a socket, because Java's HTTP client does
     * not allow setting that header.
     */
    private static String status(int port, String host) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.getOutputStream()
                    .write("GET /livez HTTP/1.1\r\nHost: %s:%d\r\nConnection: close\r\n\r\n"
                            .formatted(host, port)
                            .getBytes(StandardCharsets.US_ASCII));
            return new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8))
                    .readLine();
        }
    }
}
