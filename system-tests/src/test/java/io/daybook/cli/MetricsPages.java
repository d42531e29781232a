package io.daybook.cli;

import static org.awaitility.Awaitility.await;

import io.daybook.admin.AdminServer;
import io.daybook.admin.bookie.BookieAdmin;
import io.daybook.base.config.ConfigTree;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.HostPort;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsContexts;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.summary.ScanConfig;
import io.daybook.proxy.server.KafkaPortConfig;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.stream.StreamConfig;
import io.daybook.zookeeper.ZooKeeperConfig;
import io.daybook.zookeeper.ZooKeeperNode;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** Scrapes real servers for the tests of dashboards and alerts. */
public final class MetricsPages {
    private MetricsPages() {}

    /**
     * Returns the pages {@code /metrics?legacy=false} of a bookie, a proxy and a ZooKeeper server. The process has loaded
     * a certificate, and the cluster has a stream with a cursor and a Kafka consumer group.
     */
    public static List<String> scrape(Path directory) throws IOException {
        CommandOutcome.daybook("tls", "init", directory.resolve("tls").toString(), "client/app")
                .assertSucceeded(10);
        List<String> pages = new ArrayList<>();
        try (TlsContexts loaded = TlsContexts.open(
                new TlsConfig(null, null, directory.resolve("tls/authority.pem"), null, false), "test")) {
            pages.addAll(scrapeBookieAndProxy());
            pages.add(scrapeZooKeeper(directory.resolve("zookeeper")));
        }
        return pages;
    }

    private static List<String> scrapeBookieAndProxy() throws IOException {
        List<BookieAdmin> admins = new ArrayList<>();
        EmbeddedBookies.Options options = EmbeddedBookies.Options.of(1).tuned(config -> {
            admins.add(BookieAdmin.listen(config.withAdmin(config.admin().listening(0))));
            return admins.get(0).published();
        });
        try (EmbeddedBookies cluster = EmbeddedBookies.start(options);
                BookieAdmin admin = admins.get(0);
                ProxyProcess proxy = ProxyProcess.start(new ProxyProcess.Config(
                        cluster.uri(),
                        ClientConfig.DEFAULT,
                        NamespaceConfig.DEFAULT,
                        ProxyConfig.builder().kafka(KafkaPortConfig.at(0)).build(),
                        new ScanConfig(Duration.ofMillis(100), 10, 10)));
                Daybook client = Daybook.connect("daybook://" + proxy.address())) {
            admin.serve(cluster.bookie(0));
            CommandOutcome.daybook(
                    "stream",
                    "defaults",
                    "--replication",
                    "1/1/1",
                    "--metadata",
                    cluster.uri().toString());
            client.createIfMissing("orders", StreamConfig.DEFAULT.withReplication(new Replication(1, 1, 1)));
            try (LogWriter writer = client.openWriter("orders")) {
                writer.append("one");
            }
            client.openReader("orders", "billing").close();
            commitGroupOffset(proxy);
            await().until(() -> get(proxy.adminAddress()).contains("daybook_cursor_lag_seconds{"));
            await().until(() -> get(proxy.adminAddress()).contains("daybook_group_lag_seconds{"));
            return List.of(get(admin.address()), get(proxy.adminAddress()));
        }
    }

    private static void commitGroupOffset(ProxyProcess proxy) {
        try (Admin kafka = Admin.create(
                Map.of("bootstrap.servers", proxy.kafkaAddress().orElseThrow().toString()))) {
            kafka.alterConsumerGroupOffsets("audit", Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(0)))
                    .all()
                    .toCompletionStage()
                    .toCompletableFuture()
                    .join();
        }
    }

    private static String scrapeZooKeeper(Path data) throws IOException {
        ZooKeeperConfig config =
                ZooKeeperConfig.from(ConfigTree.of("test", Map.of("data", data.toString(), "port", "0")));
        Metrics metrics = new Metrics();
        try (ZooKeeperNode server = ZooKeeperNode.start(config);
                AdminServer admin = AdminServer.builder().metrics(metrics).open()) {
            server.register(metrics);
            return get(admin.address());
        }
    }

    private static String get(HostPort admin) throws IOException {
        try (InputStream page =
                URI.create("http://" + admin + "/metrics?legacy=false").toURL().openStream()) {
            return new String(page.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
