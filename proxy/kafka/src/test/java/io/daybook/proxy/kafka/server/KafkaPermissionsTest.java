package io.daybook.proxy.kafka.server;

import static io.daybook.namespace.access.Permission.APPEND;
import static io.daybook.namespace.access.Permission.CREATE;
import static io.daybook.namespace.access.Permission.CURSOR;
import static io.daybook.namespace.access.Permission.DELETE;
import static io.daybook.namespace.access.Permission.DESCRIBE;
import static io.daybook.namespace.access.Permission.READ;
import static io.daybook.namespace.access.Permission.TRUNCATE;
import static io.daybook.proxy.kafka.server.SecuredPort.HOUR;
import static io.daybook.proxy.kafka.server.SecuredPort.rule;
import static io.daybook.proxy.kafka.server.SecuredPort.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.daybook.base.exec.Awaiting;
import io.daybook.namespace.access.Permission;
import io.daybook.namespace.access.StreamRules.Rule;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks the table of permissions in docs/reference/security.md with stock clients. Each operation must succeed with
 * only its permissions, and must fail with all permissions but one of them.
 */
@Tag("kafka")
@Timeout(60)
final class KafkaPermissionsTest {
    private static final Duration POLL = Duration.ofMillis(100);
    private static final String GROUP = "billing";

    @TempDir
    static Path directory;

    private static SecuredPort port;
    private static Map<String, Object> settings;
    private static Admin owner;
    private static Admin alice;

    private interface Operation {
        void run(String topic) throws Exception;
    }

    @BeforeAll
    static void start() throws IOException {
        port = new SecuredPort(
                directory, rule("alice", ".groups/" + GROUP, CURSOR), rule("owner", "", Permission.values()));
        settings = port.plain(token("alice", HOUR));
        owner = Admin.create(port.plain(token("owner", HOUR)));
        alice = Admin.create(settings);
    }

    @AfterAll
    static void stop() {
        alice.close();
        owner.close();
        port.close();
    }

    static Stream<Arguments> operations() {
        AlterConfigOp retention =
                new AlterConfigOp(new ConfigEntry("retention.ms", "3600000"), AlterConfigOp.OpType.SET);
        return Stream.of(
                row("Produce", KafkaPermissionsTest::produce, APPEND),
                row("Fetch", topic -> consume(topic, Map.of()), READ),
                row(
                        "Metadata",
                        topic -> alice.describeTopics(List.of(topic))
                                .allTopicNames()
                                .get(),
                        DESCRIBE),
                row(
                        "ListOffsets",
                        topic -> alice.listOffsets(Map.of(last(topic), OffsetSpec.latest()))
                                .all()
                                .get(),
                        DESCRIBE),
                row(
                        "DescribeConfigs",
                        topic -> alice.describeConfigs(List.of(config(topic)))
                                .all()
                                .get(),
                        DESCRIBE),
                row(
                        "CreateTopics",
                        topic -> alice.createTopics(List.of(newTopic(topic)))
                                .all()
                                .get(),
                        CREATE),
                row(
                        "CreatePartitions",
                        topic -> alice.createPartitions(Map.of(topic, NewPartitions.increaseTo(3)))
                                .all()
                                .get(),
                        CREATE),
                row(
                        "DeleteTopics",
                        topic -> alice.deleteTopics(List.of(topic)).all().get(),
                        DELETE),
                row(
                        "DeleteRecords",
                        topic -> alice.deleteRecords(Map.of(last(topic), RecordsToDelete.beforeOffset(0)))
                                .all()
                                .get(),
                        TRUNCATE),
                row(
                        "IncrementalAlterConfigs",
                        topic -> alice.incrementalAlterConfigs(Map.of(config(topic), List.of(retention)))
                                .all()
                                .get(),
                        CREATE,
                        TRUNCATE),
                row("OffsetCommit", topic -> commit(alice, GROUP, topic), READ));
    }

    private static Arguments row(String api, Operation operation, Permission... needed) {
        return arguments(api, operation, Set.of(needed));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("operations")
    void requiresExactlyTheDocumentedPermissions(String api, Operation operation, Set<Permission> needed)
            throws Exception {
        List<String> denied = new ArrayList<>();
        for (Permission missing : needed) {
            String topic = api + "-without-" + missing;
            // Every other permission includes the permission to describe.
            if (missing != DESCRIBE) {
                Awaiting.real(
                        port.proxy.access().allow(new Rule("alice", topic, EnumSet.complementOf(EnumSet.of(missing)))));
            }
            denied.add(topic);
        }
        allowAndAwait(new Rule("alice", api, needed));
        if (!api.equals("CreateTopics")) {
            owner.createTopics(Stream.concat(denied.stream(), Stream.of(api))
                            .map(KafkaPermissionsTest::newTopic)
                            .toList())
                    .all()
                    .get();
        }
        if (api.equals("Fetch")) {
            produce(port.plain(token("owner", HOUR)), api);
        }

        operation.run(api);
        for (String topic : denied) {
            assertThat(failureOf(operation, topic)).as(topic).isInstanceOf(TopicAuthorizationException.class);
        }
    }

    @Test
    void listsOnlyPermittedTopicsAndGroups() throws Exception {
        allowAndAwait(rule("alice", "listed", READ));
        owner.createTopics(List.of(newTopic("listed"), newTopic("hidden")))
                .all()
                .get();
        commit(owner, GROUP, "listed");
        commit(owner, GROUP, "hidden");
        commit(owner, "foreign", "listed");

        assertThat(alice.listTopics().names().get()).contains("listed").doesNotContain("hidden");
        assertThat(alice.listGroups().all().get())
                .extracting(GroupListing::groupId)
                .containsExactly(GROUP);
        assertThat(alice.listConsumerGroupOffsets(GROUP)
                        .partitionsToOffsetAndMetadata()
                        .get())
                .containsKey(last("listed"))
                .doesNotContainKey(last("hidden"));
        List<Operation> onGroup = List.of(
                group -> commit(alice, group, "listed"),
                group -> alice.listConsumerGroupOffsets(group).all().get(),
                group -> alice.describeConsumerGroups(List.of(group)).all().get(),
                group -> alice.deleteConsumerGroupOffsets(group, Set.of(last("listed")))
                        .all()
                        .get(),
                group -> alice.deleteConsumerGroups(List.of(group)).all().get());
        for (Operation operation : onGroup) {
            assertThat(failureOf(operation, "foreign")).isInstanceOf(GroupAuthorizationException.class);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void letsConsumersJoinOnlyPermittedGroups(String protocol) throws Exception {
        allowAndAwait(rule("alice", protocol, CREATE, APPEND, READ));
        alice.createTopics(List.of(newTopic(protocol))).all().get();
        produce(protocol);

        consume(protocol, Map.of("group.protocol", protocol, "group.id", GROUP));
        assertThatThrownBy(() -> consume(protocol, Map.of("group.protocol", protocol, "group.id", "foreign")))
                .isInstanceOf(GroupAuthorizationException.class);
    }

    /** Stores a rule, and waits until the proxy applies it and all earlier rules. */
    private static void allowAndAwait(Rule rule) {
        Awaiting.real(port.proxy.access().allow(rule));
        Operation describe =
                topic -> alice.describeTopics(List.of(topic)).allTopicNames().get();
        Awaiting.until(
                "the rule is in effect",
                () -> !(failureOf(describe, rule.prefix()) instanceof TopicAuthorizationException));
    }

    private static Throwable failureOf(Operation operation, String name) {
        Throwable failure = catchThrowable(() -> operation.run(name));
        return failure instanceof ExecutionException ? failure.getCause() : failure;
    }

    private static NewTopic newTopic(String name) {
        return new NewTopic(name, 2, (short) 1);
    }

    /** Returns the partition whose stream does not have the name of its topic. */
    private static TopicPartition last(String topic) {
        return new TopicPartition(topic, 1);
    }

    private static ConfigResource config(String topic) {
        return new ConfigResource(ConfigResource.Type.TOPIC, topic);
    }

    private static void commit(Admin admin, String group, String topic) throws Exception {
        admin.alterConsumerGroupOffsets(group, Map.of(last(topic), new OffsetAndMetadata(0)))
                .all()
                .get();
    }

    private static void produce(String topic) throws Exception {
        produce(settings, topic);
    }

    private static void produce(Map<String, Object> client, String topic) throws Exception {
        try (var producer = port.proxies.producer(client)) {
            producer.send(new ProducerRecord<>(topic, 1, "key", "value")).get();
        }
    }

    /** Reads one record, in a group if {@code group} has its settings. */
    private static void consume(String topic, Map<String, String> group) {
        Map<String, Object> client = port.proxies.settings(settings);
        client.putAll(group);
        client.putAll(Map.of("auto.offset.reset", "earliest", "fetch.max.wait.ms", 20, "enable.auto.commit", false));
        try (var consumer = port.proxies.consumer(client)) {
            if (group.isEmpty()) {
                consumer.assign(List.of(last(topic)));
            } else {
                consumer.subscribe(List.of(topic));
            }
            boolean received = false;
            while (!received) {
                received = !consumer.poll(POLL).isEmpty();
            }
        }
    }
}
