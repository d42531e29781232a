package io.daybook.proxy.kafka.server;

import static io.daybook.proxy.kafka.server.SecuredPort.HOUR;
import static io.daybook.proxy.kafka.server.SecuredPort.rule;
import static io.daybook.proxy.kafka.server.SecuredPort.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.namespace.access.Permission;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("kafka")
final class TopicVisibilityTest {

    @Test
    void revealsAndCreatesOnlyTheTopicsThatTheRulesPermit(@TempDir Path directory) throws Exception {
        try (SecuredPort port = new SecuredPort(
                        directory,
                        rule("alice", "visible", Permission.READ),
                        rule("alice", "missing", Permission.APPEND),
                        rule("owner", "", Permission.values()));
                Admin owner = Admin.create(port.plain(token("owner", HOUR)));
                Admin alice = Admin.create(port.plain(token("alice", HOUR)));
                var producer = new KafkaProducer<>(
                        port.plain(token("alice", HOUR)), new StringSerializer(), new StringSerializer())) {
            Awaiting.until(
                    "the last rule is in effect",
                    () -> owner.createTopics(List.of(topic("visible")))
                            .all()
                            .toCompletionStage()
                            .handle((created, denied) -> denied == null)
                            .toCompletableFuture()
                            .get());
            Uuid hidden = owner.createTopics(List.of(topic("hidden")))
                    .topicId("hidden")
                    .get();

            assertThat(alice.listTopics().names().get()).containsExactly("visible");
            assertThat(alice.alterPartitionReassignments(Map.of(
                                    new TopicPartition("hidden", 0),
                                    Optional.of(new NewPartitionReassignment(List.of(1, 2)))))
                            .all())
                    .failsWithin(Duration.ofMinutes(1))
                    .withThrowableThat()
                    .withCauseInstanceOf(TopicAuthorizationException.class);
            int broker = alice.describeCluster().controller().get().id();
            assertThat(alice.describeLogDirs(List.of(broker))
                            .allDescriptions()
                            .get()
                            .values())
                    .flatMap(directories -> directories.values())
                    .flatMap(each -> each.replicaInfos().keySet())
                    .containsExactly(new TopicPartition("visible", 0));
            assertThat(alice.describeTopics(
                                    List.of("visible"), new DescribeTopicsOptions().includeAuthorizedOperations(true))
                            .allTopicNames()
                            .get()
                            .values())
                    .flatMap(topic -> topic.authorizedOperations())
                    .containsExactlyInAnyOrder(AclOperation.READ, AclOperation.DESCRIBE, AclOperation.DESCRIBE_CONFIGS);
            assertThatThrownBy(alice.describeTopics(List.of("unknown")).allTopicNames()::get)
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
            // The response withholds the name, which this client reports as an unknown id.
            assertThatThrownBy(alice.describeTopics(TopicCollection.ofTopicIds(List.of(hidden)))
                            .allTopicIds()::get)
                    .hasCauseInstanceOf(UnknownTopicIdException.class);
            assertThatThrownBy(() -> producer.partitionsFor("missing")).isInstanceOf(TopicAuthorizationException.class);
            assertThat(owner.listTopics().names().get()).containsExactlyInAnyOrder("hidden", "visible");
        }
    }

    private static NewTopic topic(String name) {
        return new NewTopic(name, 1, (short) 1);
    }
}
