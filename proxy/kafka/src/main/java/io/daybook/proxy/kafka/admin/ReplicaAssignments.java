package io.daybook.proxy.kafka.admin;

import io.daybook.namespace.TopicInfo;
import java.util.HashSet;
import java.util.List;
import java.util.function.Supplier;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;

/**
 * Validates lists of replicas as Kafka does. Every proxy can serve every partition, so only the length of valid lists
 * has an effect. Thread-safe.
 */
record ReplicaAssignments(Supplier<List<Node>> brokers) {

    /** Checks one or more lists of broker ids, and returns their common length. */
    int factor(List<List<Integer>> assignments) {
        List<Integer> known = brokers.get().stream().map(Node::id).toList();
        int factor = assignments.get(0).size();
        for (List<Integer> ids : assignments) {
            if (ids.isEmpty() || ids.size() != factor || new HashSet<>(ids).size() != factor) {
                throw new InvalidReplicaAssignmentException(
                        "the replica assignment is not valid; give each partition the same number of different brokers");
            }
            for (int id : ids) {
                if (!known.contains(id)) {
                    throw new InvalidReplicaAssignmentException(
                            "the replica assignment names broker %d, which is not a running proxy; choose from %s"
                                    .formatted(id, known));
                }
            }
        }
        return factor;
    }

    /** Checks the one or more lists of a request that grows {@code topic} to a total of {@code partitions}. */
    void checkGrowth(TopicInfo topic, int partitions, List<List<Integer>> assignments) {
        int added = partitions - topic.partitions().size();
        // Clients see no more replicas than there are brokers.
        int listed = Math.min(topic.config().replicationFactor(), brokers.get().size());
        if (factor(assignments) != listed || assignments.size() != added) {
            throw new InvalidReplicaAssignmentException(
                    "the replica assignment does not match the topic; give each of the %d new partitions %d replicas"
                            .formatted(added, listed));
        }
    }
}
