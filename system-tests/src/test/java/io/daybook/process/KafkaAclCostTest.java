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
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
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
 * Compares the produce rate under one rule with that under many ACLs, in turns, and measures how soon a change applies
 * on three proxies. {@code -Ddaybook.acls} sets the number of ACLs.
 */
@Tag("benchmark")
@Timeout(900)
final class KafkaAclCostTest {
    private static final int ACLS = NumberProperty.asInt("daybook.acls", 10_000);
    private static final int PARTITIONS = 6;
    private static final int WARM_UP_ROUNDS = 4;
    private static final int ROUNDS = 11;
    private static final Duration TURN = Duration.ofSeconds(3);

    @TempDir
    private Path directory;

    @Test
    void manyAclsDoNotSlowProducersAndApplyQuickly() throws Exception {
        try (SecuredProxies cluster = new SecuredProxies(directory)) {
            cluster.start();
            cluster.addUser("app");
            Map<String, Object> settings = cluster.settings("app");
            // Small batches give each record a large share of the checks.
            settings.putAll(Map.of("batch.size", 1_024, "linger.ms", 0, "buffer.memory", 256 << 10));
            try (Admin admin = Admin.create(cluster.settings("admin"))) {
                admin.createTopics(List.of(new NewTopic("orders", PARTITIONS, (short) 1)))
                        .all()
                        .get();
                List<Double> ratios = new ArrayList<>();
                for (int round = 0; round < WARM_UP_ROUNDS + ROUNDS; round++) {
                    boolean ruleFirst = round % 2 == 0;
                    double first = rate(cluster, admin, settings, ruleFirst);
                    double second = rate(cluster, admin, settings, !ruleFirst);
                    if (round >= WARM_UP_ROUNDS) {
                        ratios.add(ruleFirst ? second / first : first / second);
                    }
                }
                Collections.sort(ratios);
                useAcls(cluster);
                long millis = slowestChangeMillis(cluster, admin);
                System.out.printf(
                        "%d ACLs: produce rate %.3f of that with one rule (%.3f to %.3f); the slowest change took %d ms%n",
                        ACLS, ratios.get(ROUNDS / 2), ratios.getFirst(), ratios.getLast(), millis);
                assertThat(ratios.get(ROUNDS / 2)).isGreaterThan(0.9);
                assertThat(millis).isLessThan(2_000);
            }
        }
    }

    /** Half of the ACLs are the producer's own, and half of them have prefixes. */
    private static void useAcls(SecuredProxies cluster) throws Exception {
        List<AclBinding> acls = new ArrayList<>(IntStream.range(1, ACLS)
                .mapToObj(i -> allow(
                        i % 2 == 0 ? "app" : "service-" + i % 997,
                        AclOperation.WRITE,
                        TOPIC,
                        i % 4 < 2 ? PREFIXED : LITERAL,
                        "team-%d.events.".formatted(i)))
                .toList());
        acls.add(allow("app", AclOperation.WRITE, TOPIC, PREFIXED, "ord"));
        for (int from = 0; from < acls.size(); from += 10_000) {
            cluster.createAcls(acls.subList(from, Math.min(acls.size(), from + 10_000)));
        }
    }

    private static double rate(SecuredProxies cluster, Admin admin, Map<String, Object> settings, boolean withRule)
            throws Exception {
        if (withRule) {
            cluster.access("allow", "app", "--streams", "orders", "--to", "append");
            cluster.awaitChanges();
        } else {
            useAcls(cluster);
        }
        double rate;
        try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
            produce(producer, Duration.ofSeconds(1));
            rate = produce(producer, TURN);
        }
        if (withRule) {
            cluster.access("deny", "app", "--streams", "orders");
        } else {
            admin.deleteAcls(List.of(AclBindingFilter.ANY)).all().get();
        }
        return rate;
    }

    private static double produce(KafkaProducer<byte[], byte[]> producer, Duration time) throws Exception {
        long start = System.nanoTime();
        int count = 0;
        Future<?> last;
        do {
            last = producer.send(new ProducerRecord<>("orders", count++ % PARTITIONS, null, new byte[100]));
        } while (System.nanoTime() - start < time.toNanos());
        producer.flush();
        last.get();
        return count * 1e9 / (System.nanoTime() - start);
    }

    /** Measures from the start of a CreateAcls call until the last proxy grants the new access. */
    private static long slowestChangeMillis(SecuredProxies cluster, Admin admin) throws Exception {
        JdkSslContext tls = (JdkSslContext) SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(Path.of(cluster.authority()).toFile())
                .build();
        long slowest = 0;
        try (HttpClient http = HttpClient.newBuilder().sslContext(tls.context()).build()) {
            for (int change = 0; change <= ROUNDS; change++) {
                String token = cluster.token("new-" + change);
                long start = System.nanoTime();
                admin.createAcls(List.of(allow("new-" + change, AclOperation.READ, TOPIC, LITERAL, "orders")))
                        .all()
                        .get();
                for (KafkaProxyProcess proxy : cluster.proxies) {
                    HttpRequest request = HttpRequest.newBuilder(
                                    URI.create("https://" + proxy.httpAddress() + "/v1/streams/orders:tail"))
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
