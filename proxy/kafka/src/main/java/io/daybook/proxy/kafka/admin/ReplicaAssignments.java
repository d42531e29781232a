package io.daybook.proxy.kafka.admin;

import java.util.HashSet;
import java.util.List;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;

/** Interprets lists of replicas. Daybook places partitions itself, so only the length of the lists has an effect. */
final class ReplicaAssignments {
    private ReplicaAssignments() {}

    /** Checks one or more lists of broker ids, and returns their common length. */
    static int factor(List<List<Integer>> assignments) {
        check(assignments);
        return assignments.get(0).size();
    }

    /** Throws unless one or more lists of broker ids have the same valid length, and no list repeats an id. */
    static void check(List<List<Integer>> assignments) {
        int factor = assignments.get(0).size();
        if (factor < 1
                || factor > Short.MAX_VALUE
                || assignments.stream().anyMatch(ids -> ids.size() != factor || new HashSet<>(ids).size() != factor)) {
            throw new InvalidReplicaAssignmentException(
                    "the replica assignment is not valid; give each partition the same number of different brokers");
        }
    }
}
