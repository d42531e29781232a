package io.daybook.process;

import static io.daybook.process.SecuredProxies.allow;
import static org.apache.kafka.common.resource.PatternType.LITERAL;
import static org.apache.kafka.common.resource.PatternType.PREFIXED;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.suite.NumberProperty;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares the produce rate under one rule with that under many ACLs, and measures how soon a change applies on three
 * proxies. {@code -Ddaybook.acls} sets the number of ACLs.
 *
 * <p>Two clusters take short turns, so that both meet the same noise. They then exchange their permissions, which
 * cancels the difference between their processes.
 */
@Tag("benchmark")
@Timeout(900)
final class KafkaAclCostTest {
    private static final int ACLS = NumberProperty.asInt("daybook.acls", 10_000);
    private static final String ORDERS = "payments.europe.events.orders";
    private static final int PARTITIONS = 6;
    private static final Duration TURN = Duration.ofMillis(100);
    private static final int WARM_UP_ROUNDS = 150;
    private static final int ROUNDS = 100;
    private static final int CHANGES = 11;

    @TempDir
    private Path directory;

    /** A cluster with one proxy, and its producer. */
    private static final class Side implements AutoCloseable {
        final SecuredProxies cluster;
        final Admin admin;
        private final KafkaProducer<byte[], byte[]> producer;
        private final AtomicReference<Exception> failure = new AtomicReference<>();

        Side(SecuredProxies cluster) throws Exception {
            this.cluster = cluster;
            cluster.start(1);
            cluster.addUser("app");
            admin = Admin.create(cluster.settings("admin"));
            admin.createTopics(List.of(new NewTopic(ORDERS, PARTITIONS, (short) 1)))
                    .all()
                    .get();
            useRule();
            Map<String, Object> settings = cluster.settings("app");
            // Small batches give each record a large share of the checks.
            settings.putAll(Map.of("batch.size", 1_024, "linger.ms", 0, "buffer.memory", 64 << 10));
            producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
        }

        void useRule() throws Exception {
            cluster.access("allow", "app", "--streams", ORDERS, "--to", "append");
            admin.deleteAcls(List.of(AclBindingFilter.ANY)).all().get();
            cluster.awaitChanges();
        }

        /** Half of the ACLs are the producer's own, and half have prefixes, of nearly every length that can match. */
        void useAcls() throws Exception {
            List<AclBinding> acls = new ArrayList<>(IntStream.range(1, ACLS)
                    .mapToObj(i -> allow(
                            i % 2 == 0 ? "app" : "service-" + i % 997,
                            AclOperation.WRITE,
                            TOPIC,
                            i % 4 < 2 ? PREFIXED : LITERAL,
                            i + "-".repeat(i % ORDERS.length())))
                    .toList());
            acls.add(allow("app", AclOperation.WRITE, TOPIC, PREFIXED, "payments."));
            for (int from = 0; from < acls.size(); from += 10_000) {
                cluster.createAcls(acls.subList(from, Math.min(acls.size(), from + 10_000)));
            }
            cluster.access("deny", "app", "--streams", ORDERS);
            cluster.awaitChanges();
        }

        /** Returns the records per second of one turn. */
        double produce() {
            long start = System.nanoTime();
            int count = 0;
            do {
                producer.send(
                        new ProducerRecord<>(ORDERS, count++ % PARTITIONS, null, new byte[100]),
                        (stored, thrown) -> failure.compareAndSet(null, thrown));
            } while (System.nanoTime() - start < TURN.toNanos());
            producer.flush();
            assertThat(failure.get()).isNull();
            return count * 1e9 / (System.nanoTime() - start);
        }

        @Override
        public void close() {
            producer.close(Duration.ZERO);
            admin.close(Duration.ZERO);
        }
    }

    @Test
    void manyAclsDoNotSlowProducersAndApplyQuickly() throws Exception {
        try (var firstCluster = new SecuredProxies(Files.createDirectory(directory.resolve("first")));
                var secondCluster = new SecuredProxies(Files.createDirectory(directory.resolve("second")));
                Side first = new Side(firstCluster);
                Side second = new Side(secondCluster)) {
            first.useAcls();
            ratio(first, second, WARM_UP_ROUNDS);
            List<Double> ratios = new ArrayList<>();
            for (Side withAcls : List.of(second, first, second, first)) {
                Side withRule = withAcls == first ? second : first;
                withAcls.useAcls();
                withRule.useRule();
                ratio(withAcls, withRule, ROUNDS / 10);
                ratios.add(ratio(withAcls, withRule, ROUNDS));
            }
            double mean =
                    Math.exp(ratios.stream().mapToDouble(Math::log).average().orElseThrow());
            firstCluster.addProxies(2);
            long millis = slowestChangeMillis(firstCluster, first.admin);
            System.out.printf(
                    "%d ACLs: produce rate %.3f of that with one rule (phases %s); the slowest change took %d ms%n",
                    ACLS, mean, ratios.stream().map("%.3f"::formatted).toList(), millis);
            assertThat(mean).isGreaterThanOrEqualTo(0.97);
            assertThat(millis).isLessThan(2_000);
        }
    }

    private static double ratio(Side withAcls, Side withRule, int rounds) {
        double acls = 0;
        double rule = 0;
        for (int round = 0; round < rounds; round++) {
            acls += withAcls.produce();
            rule += withRule.produce() + withRule.produce();
            acls += withAcls.produce();
        }
        return acls / rule;
    }

    /** Measures from the start of a CreateAcls call until the last proxy grants the new access. */
    private static long slowestChangeMillis(SecuredProxies cluster, Admin admin) throws Exception {
        JdkSslContext tls = (JdkSslContext) SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(Path.of(cluster.authority()).toFile())
                .build();
        long slowest = 0;
        try (HttpClient http = HttpClient.newBuilder().sslContext(tls.context()).build()) {
            for (int change = 0; change <= CHANGES; change++) {
                String token = cluster.token("new-" + change);
                long start = System.nanoTime();
                admin.createAcls(List.of(allow("new-" + change, AclOperation.READ, TOPIC, LITERAL, ORDERS)))
                        .all()
                        .get();
                for (KafkaProxyProcess proxy : cluster.proxies) {
                    HttpRequest request = HttpRequest.newBuilder(
                                    URI.create("https://" + proxy.httpAddress() + "/v1/streams/" + ORDERS + ":tail"))
                            .header("Authorization", "Bearer " + token)
                            .build();
                    int status;
                    do {
                        status = http.send(request, HttpResponse.BodyHandlers.discarding())
                                .statusCode();
                    } while (status == 403);
                    assertThat(status).isEqualTo(200);
                }
                // The first change also opens the connections, and loads the classes of the HTTP API.
                if (change > 0) {
                    slowest = Math.max(
                            slowest, Duration.ofNanos(System.nanoTime() - start).toMillis());
                }
            }
        }
        return slowest;
    }
}
