package io.daybook.process;

import io.daybook.benchmarks.compare.KafkaCluster;
import io.daybook.benchmarks.compare.ReleaseDownload;
import io.daybook.benchmarks.compare.StockRelease.Product;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** A stock Kafka broker with its standard authorizer and SCRAM. Its super user is {@code admin}. */
final class AuthorizingKafka implements AutoCloseable {
    private static final String LOGIN = "org.apache.kafka.common.security.";

    private final KafkaCluster cluster;
    private String address = "";

    AuthorizingKafka(Path directory) throws Exception {
        ReleaseDownload download = new ReleaseDownload(Path.of(".."), Product.KAFKA);
        if (!download.isComplete()) {
            download.run(System.getenv().getOrDefault("DAYBOOK_MAVEN_OPTS", ""));
        }
        cluster = new KafkaCluster(download.release(), directory);
    }

    void start() throws IOException {
        Map<String, String> settings = new HashMap<>(Map.of(
                "auto.create.topics.enable", "true",
                "offsets.topic.replication.factor", "1",
                "offsets.topic.num.partitions", "1",
                "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                // The controller's listener has no authentication.
                "super.users", "User:admin;User:ANONYMOUS",
                "listener.security.protocol.map", "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
                "inter.broker.listener.name", "PLAINTEXT",
                "sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
                "sasl.mechanism.inter.broker.protocol", "PLAIN",
                "connection.failed.authentication.delay.ms", "0"));
        settings.put(
                "listener.name.plaintext.plain.sasl.jaas.config",
                LOGIN + "plain.PlainLoginModule required username='admin' password='admin' user_admin='admin';");
        for (String mechanism : new String[] {"scram-sha-256", "scram-sha-512"}) {
            settings.put(
                    "listener.name.plaintext.%s.sasl.jaas.config".formatted(mechanism),
                    LOGIN + "scram.ScramLoginModule required;");
        }
        address = cluster.start(1, settings);
    }

    String address() {
        return address;
    }

    Map<String, Object> adminSettings() {
        return SecuredProxies.login(address, "PLAIN", "admin", "admin");
    }

    @Override
    public void close() {
        cluster.close();
    }
}
