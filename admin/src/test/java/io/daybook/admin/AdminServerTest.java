package io.daybook.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.base.seam.TransportException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AdminServerTest {

    @Test
    void readyzReportsEachFailingCheck() throws Exception {
        AtomicReference<String> reason = new AtomicReference<>("the disk is full");
        try (AdminServer server = AdminServer.builder()
                .check("storage", reason::get)
                .check("metadata", () -> null)
                .open()) {

            RawHttp.RawResponse not = get(server, "/readyz");
            reason.set(null);
            RawHttp.RawResponse now = get(server, "/readyz");

            assertThat(not.status()).isEqualTo(503);
            assertThat(not.body()).contains("\"reason\" : \"the disk is full\"", "\"metadata\" : {");
            assertThat(now.status()).isEqualTo(200);
            assertThat(now.body()).doesNotContain("reason");
            assertThat(get(server, "/livez").status()).isEqualTo(200);
        }
    }

    @Test
    void exposesMetricsIncludingThoseCreatedLater() throws Exception {
        Metrics metrics = new Metrics();
        metrics.counter("daybook.test.entries", "journal", "0").add(7);
        try (AdminServer server = AdminServer.builder().metrics(metrics).open()) {
            metrics.timer("daybook.test.sync.seconds").record(2_000_000_000L);

            RawHttp.RawResponse response = get(server, "/metrics");

            assertThat(response.status()).isEqualTo(200);
            assertThat(response.header("content-type")).isEqualTo("text/plain; version=0.0.4; charset=utf-8");
            assertThat(response.body())
                    .contains(
                            "daybook_test_entries_total{journal=\"0\"} 7.0",
                            "daybook_test_sync_seconds_count 1",
                            "daybook_test_sync_seconds_sum 2.0",
                            "jvm_memory_used_bytes",
                            "jvm_threads_live_threads");
        }
    }

    @Test
    void exposesOnlyTheCurrentSeriesOfASnapshot() throws Exception {
        AtomicReference<String> cursor = new AtomicReference<>("first");
        try (AdminServer server = AdminServer.builder()
                .metricsSnapshot(snapshot -> snapshot.gauge("daybook.test.lag", "cursor", cursor.get())
                        .set(3))
                .open()) {
            assertThat(get(server, "/metrics").body()).contains("daybook_test_lag{cursor=\"first\"} 3.0");

            cursor.set("a\"b");

            assertThat(get(server, "/metrics").body())
                    .contains("daybook_test_lag{cursor=\"a\\\"b\"} 3.0")
                    .doesNotContain("cursor=\"first\"");
        }
    }

    @Test
    void omitsLegacyNamesOnlyOnRequest() throws Exception {
        Metrics metrics = new Metrics();
        metrics.counter("daybook.client.loop.cpu.milliseconds", "loop", "0").add(1_500);
        String[] legacy = {"bookie_OLD 1", "daybook_client_loop_cpu_milliseconds_total", "process_cpu_time_ns_total"};
        String[] current = {"daybook_client_loop_cpu_seconds_total{loop=\"0\"} 1.5", "process_cpu_seconds_total "};
        try (AdminServer server = AdminServer.builder()
                .metrics(metrics)
                .metricsText(() -> "bookie_OLD 1\n")
                .open()) {

            assertThat(get(server, "/metrics").body()).contains(legacy).contains(current);
            assertThat(get(server, "/metrics?legacy=false").body())
                    .doesNotContain(legacy)
                    .contains(current);
            assertThat(get(server, "/metrics?legacy=no").status()).isEqualTo(400);
        }
    }

    @Test
    void usesOneThreadForAllScrapes() throws Exception {
        Set<Thread> threads = ConcurrentHashMap.newKeySet();
        try (AdminServer server = AdminServer.builder()
                .metricsText(() -> {
                    threads.add(Thread.currentThread());
                    return "";
                })
                .open()) {

            for (int i = 0; i < 20; i++) {
                assertThat(get(server, "/metrics").status()).isEqualTo(200);
            }

            assertThat(threads).hasSize(1);
        }
    }

    @Test
    void routesToLongestMatchingPrefix() throws Exception {
        try (AdminServer server = AdminServer.builder()
                .serviceUnder("/api/", (context, request) -> AdminJson.response("short"))
                .serviceUnder("/api/v2/", (context, request) -> AdminJson.response("long"))
                .open()) {

            assertThat(get(server, "/api/v2/x").body()).contains("long");
            assertThat(get(server, "/api/v1/x").body()).contains("short");
            assertThat(get(server, "/other").status()).isEqualTo(404);
        }
    }

    @Test
    void acceptsItsIpv6AddressesInAnyNotation() throws Exception {
        String request = "GET /livez HTTP/1.1\r\nHost: [%s]:8080\r\nConnection: close\r\n\r\n";
        try (AdminServer server = AdminServer.builder().name("2001:db8::7").open()) {
            HostPort address = server.address();

            assertThat(RawHttp.exchange(address, request.formatted("2001:db8::7"))
                            .status())
                    .isEqualTo(200);
            assertThat(RawHttp.exchange(address, request.formatted("2001:DB8:0:0:0:0:0:7"))
                            .status())
                    .isEqualTo(200);
            assertThat(RawHttp.exchange(address, request.formatted("0:0:0:0:0:0:0:1"))
                            .status())
                    .isEqualTo(200);
            assertThat(RawHttp.exchange(address, request.formatted("2001:db8::8"))
                            .status())
                    .isEqualTo(421);
        }
    }

    @Test
    void reportsThatItsPortIsInUse() {
        try (AdminServer first = AdminServer.builder().open()) {
            assertThatThrownBy(() -> AdminServer.builder().bind(first.address()).open())
                    .isInstanceOf(TransportException.class)
                    .hasMessageContaining(first.address().toString());
        }
    }

    @Test
    void rejectsChangesWhileItHasNoToken() throws Exception {
        String change = "PUT /x HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: 0\r\n\r\n";
        try (AdminServer server = AdminServer.builder().open()) {
            RawHttp.RawResponse early = RawHttp.exchange(server.address(), change);
            server.refuseChanges("there is no token");
            RawHttp.RawResponse late = RawHttp.exchange(server.address(), change);

            assertThat(early.status()).isEqualTo(503);
            assertThat(late.status()).isEqualTo(403);
            assertThat(late.body()).contains("there is no token");
        }
    }

    @Test
    void createsTheTokenOnceAndOnlyItsOwnerCanReadIt(@TempDir Path directory) throws IOException {
        AdminToken made = AdminToken.in(directory, new SecureEntropy());
        AdminToken read = AdminToken.in(directory, new SecureEntropy());

        Path file = directory.resolve("admin-token");
        String secret = Files.readString(file).strip();
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");
        assertThat(made.isIn("Bearer " + secret)).isTrue();
        assertThat(read.isIn("bearer " + secret)).isTrue();
        assertThat(made).hasToString("***");
        try (var files = Files.list(directory)) {
            assertThat(files).containsExactly(file);
        }
    }

    @Test
    void refusesATokenThatOthersCanRead(@TempDir Path directory) throws IOException {
        AdminToken.in(directory, new SecureEntropy());
        Files.setPosixFilePermissions(directory.resolve("admin-token"), PosixFilePermissions.fromString("rw-r--r--"));

        assertThatThrownBy(() -> AdminToken.in(directory, new SecureEntropy()))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("chmod 600");
    }

    private static RawHttp.RawResponse get(AdminServer server, String path) throws IOException {
        HostPort address = server.address();
        return RawHttp.exchange(
                address, "GET %s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n".formatted(path, address));
    }
}
