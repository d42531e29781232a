package io.daybook.proxy.kafka.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.proxy.kafka.KafkaProxies;
import io.daybook.proxy.kafka.group.GroupClients;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.NoReassignmentInProgressException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class ReassignmentsHandlerTest {
    private final String topic = KafkaProxies.uniqueName();

    @Test
    @Tag("kafka")
    void changesTheReplicationFactorAndKeepsItWhileAProxyIsMissing() throws Exception {
        try (KafkaProxies proxies = new KafkaProxies()) {
            proxies.start(KafkaProxies.CONFIG);
            var second = proxies.start(KafkaProxies.CONFIG);
            try (Admin admin = proxies.admin()) {
                admin.createTopics(List.of(new NewTopic(topic, 2, (short) 1)))
                        .all()
                        .get();

                List<Integer> both = awaitBrokers(admin, 2);
                assertThatThrownBy(admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(3, List.of(both))))
                                .all()::get)
                        .hasCauseInstanceOf(InvalidReplicaAssignmentException.class);

                reassignOnceKnown(admin, both);
                awaitReplicas(admin, 2);
                proxies.stop(second);
                awaitReplicas(admin, 1);
                proxies.start(KafkaProxies.CONFIG);
                awaitReplicas(admin, 2);
                reassignOnceKnown(admin, awaitBrokers(admin, 2).subList(0, 1));
                awaitReplicas(admin, 1);
            }
        }
    }

    @Test
    void refusesAnythingButOneFactorForAllPartitions() throws Exception {
        try (Admin admin = KafkaProxies.shared().admin()) {
            admin.createTopics(List.of(new NewTopic(topic, 2, (short) 1))).all().get();

            int id = awaitBrokers(admin, 1).get(0);
            for (List<List<Integer>> invalid : List.of(
                    List.of(List.of(id)),
                    List.of(List.of(id), List.of(id + 1)),
                    List.of(List.of(id, id), List.of(id, id)))) {
                assertThatThrownBy(() -> reassign(admin, invalid))
                        .hasCauseInstanceOf(InvalidReplicaAssignmentException.class);
            }
            assertThatThrownBy(admin.alterPartitionReassignments(Map.of(new TopicPartition(topic, 0), Optional.empty()))
                            .all()::get)
                    .hasCauseInstanceOf(NoReassignmentInProgressException.class);
        }
    }

    private static List<Integer> awaitBrokers(Admin admin, int count) {
        return GroupClients.eventually()
                .until(() -> admin.describeCluster().nodes().get(), nodes -> nodes.size() == count)
                .stream()
                .map(Node::id)
                .toList();
    }

    /** The proxies learn of a new one at different times. */
    private void reassignOnceKnown(Admin admin, List<Integer> ids) {
        GroupClients.eventually()
                .ignoreExceptionsMatching(failure -> failure.getCause() instanceof InvalidReplicaAssignmentException)
                .untilAsserted(() -> reassign(admin, List.of(ids, ids)));
    }

    private void reassign(Admin admin, List<List<Integer>> replicas) throws Exception {
        Map<TopicPartition, Optional<NewPartitionReassignment>> request = new HashMap<>();
        for (List<Integer> ids : replicas) {
            request.put(new TopicPartition(topic, request.size()), Optional.of(new NewPartitionReassignment(ids)));
        }
        admin.alterPartitionReassignments(request).all().get();
    }

    private void awaitReplicas(Admin admin, int count) {
        GroupClients.eventually()
                .untilAsserted(() -> assertThat(admin.describeTopics(List.of(topic))
                                .allTopicNames()
                                .get()
                                .values())
                        .flatMap(each -> each.partitions())
                        .hasSize(2)
                        .allSatisfy(partition ->
                                assertThat(partition.replicas()).hasSize(count).startsWith(partition.leader())));
    }
}
