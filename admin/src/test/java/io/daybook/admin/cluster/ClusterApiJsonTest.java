package io.daybook.admin.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.CloseReason;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Password;
import io.daybook.ledger.RepairHint;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.BookieServiceInfo;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.identity.Cookie;
import io.daybook.ledger.metadata.identity.CookieStore;
import io.daybook.ledger.metadata.identity.OperatorCommandStore;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.ledger.metadata.repair.RepairReason;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Pins the JSON of the cluster API: field names, their order, number formats, and which fields are omitted. */
final class ClusterApiJsonTest {
    private static final MetadataUri URI = MetadataUri.parse("zk+hierarchical://metadata:2181/ledgers");
    private static final BookieId B1 = new BookieId("b1");
    private static final BookieId B2 = new BookieId("b2");
    private static final BookieId B3 = new BookieId("b3");

    /** The status of b1, with a nearly full disk, a failed disk, and a field that only a later version knows. */
    private static final String STATUS = """
            {"id":"b1","readOnlyReasons":[],
             "directories":[{"path":"/j","freeBytes":5,"totalBytes":100},{"path":"/d","failed":true}],
             "journals":[{"directory":"/j","syncsPerSecond":2.0,"syncP50Millis":1.0E-4,"syncP99Millis":0.25}],
             "syncHistory":{"/j":{"p50Millis":[0.1],"p99Millis":[0.2]}},"future":{"bytes":12345678901234}}""";

    private final SimWorld world = new SimWorld(1);
    private final SimNode server = world.node("server");
    private final Loop loop = server.loop("admin");
    private final MetaStore store = server.metaStore();
    private final ClusterLayout cluster = world.await(ClusterLayout.init(store, URI, server.entropy(), loop));
    private final ClusterSources sources = new ClusterSources(
            (port, path) -> status(port),
            URI.servers(),
            address -> CompletableFuture.completedFuture(
                    ZooKeeperMember.parse(address, "Zookeeper version: 3.9.5-abc, built\nMode: standalone\n", 0)),
            (ignored, layout, caller) -> caller.completed(List.of(new NamespaceSource.NamespaceState(
                    "default",
                    true,
                    "http://p1:3180",
                    List.of(new NamespaceSource.RegisteredProxy("http://p1:3180", null, null))))));
    private final ClusterApi api = new ClusterApi(store, cluster, true, sources, loop, () -> {});
    private final StringBuilder transcript = new StringBuilder();

    @Test
    void respondsWithTheRecordedJson() throws IOException {
        world.metadata().outage(true);
        get("/overview", "/bookies", "/repair", "/operations");
        world.metadata().outage(false);
        world.runFor(Duration.ofMinutes(1));
        addBookies();
        addLedgers();
        world.runFor(Duration.ofMinutes(1));

        get("/overview", "/bookies", "/repair", "/operations");
        get("/nodes");
        get("/ledgers?limit=2", "/ledgers?before=2", "/ledgers/1", "/ledgers/2", "/ledgers/9", "/ledgers/x");

        try (InputStream expected = getClass().getResourceAsStream("cluster-api.txt")) {
            assertThat(transcript.toString())
                    .isEqualTo(new String(Objects.requireNonNull(expected).readAllBytes(), UTF_8));
        }
    }

    private static CompletableFuture<byte[]> status(HostPort adminPort) {
        return adminPort.host().equals("b1")
                ? CompletableFuture.completedFuture(STATUS.getBytes(UTF_8))
                : CompletableFuture.failedFuture(new IOException("connection refused"));
    }

    /** Bookie b1 is writable, b2 is being drained and does not respond, and b3 is down for maintenance. */
    private void addBookies() {
        for (BookieId id : List.of(B1, B2, B3)) {
            Cookie cookie = new Cookie(id, List.of("/j"), List.of("/d"), cluster.instanceId(), null);
            world.await(new CookieStore(store, cluster).create(cookie, loop));
        }
        register(B1, false, Map.of(BookieServiceInfo.LABELS, "zone=a"));
        register(B2, true, Map.of());
        OperatorCommandStore commands = new OperatorCommandStore(store, cluster);
        world.await(commands.update(B2, old -> old.withReadOnly(true).withGarbageCollection(false), loop));
        world.await(commands.update(B3, old -> old.withMaintenance(4_000_000_000_000L), loop));
    }

    private void register(BookieId id, boolean readOnly, Map<String, String> extraProperties) {
        SortedMap<String, String> properties = new TreeMap<>(extraProperties);
        properties.put(BookieServiceInfo.FEATURES, "durable-fence");
        BookieServiceInfo info = BookieServiceInfo.of(new HostPort(id.value(), 3181), properties)
                .withAdmin(new HostPort(id.value(), 8080));
        world.await(new BookieRegistry(store, cluster).register(id, info, readOnly, loop));
    }

    /** Ledger 1 is open, ledger 2 is closed and under-replicated, and ledger 3 is unreadable. */
    private void addLedgers() {
        LedgerMetadataStore ledgers = new LedgerMetadataStore(store, cluster, server.entropy());
        LedgerMetadata open = LedgerMetadata.open(
                new Replication(2, 2, 2), DigestType.CRC32C, Password.EMPTY, List.of(B1, B2), 1000, 0, Map.of());
        LedgerId closed = new LedgerId(2);
        world.await(ledgers.create(new LedgerId(1), open, loop));
        world.await(ledgers.create(
                closed,
                open.withLastFragment(new Fragment(5, List.of(B1, B3))).withClosed(9, 100, CloseReason.CLEAN),
                loop));
        world.await(ledgers.hints().add(closed, List.of(new RepairHint(5, 1, B3, 6, 7)), loop));
        RepairMarks marks = new RepairMarks(store, cluster);
        world.await(marks.prepare(loop));
        world.await(marks.add(closed, List.of(B3), RepairReason.GONE, 2000, loop));
        String path = cluster.root() + cluster.tree().path(new LedgerId(3));
        world.await(store.create(path, "garbage".getBytes(UTF_8), MetaStore.Mode.PERSISTENT, loop));
    }

    private void get(String... paths) {
        for (String path : paths) {
            // The first request starts the background count of the ledgers on drained bookies.
            send(path);
            AggregatedHttpResponse response = send(path);
            transcript.append("GET %s: %s, %s\n%s\n"
                    .formatted(path, response.status(), response.contentType(), mask(response.contentUtf8())));
        }
    }

    private AggregatedHttpResponse send(String path) {
        HttpRequest request = HttpRequest.of(HttpMethod.GET, path);
        HttpResponse response = api.serve(ServiceRequestContext.of(request), request);
        world.runFor(Duration.ofSeconds(3));
        return response.aggregate().join();
    }

    /** Replaces timestamps, the cluster id and explanatory text, which are not part of the format. */
    private static String mask(String json) {
        return json.replaceAll("(\"(?:time|since|mostAt)\":)\\d+", "$10")
                .replaceAll("(\"(?:cluster|sentence|advice|problem|detail|reasons)\" ?: ?\\[? ?)\"[^\"]*\"", "$1\"*\"");
    }
}
