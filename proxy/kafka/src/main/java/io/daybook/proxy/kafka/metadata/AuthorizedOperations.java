package io.daybook.proxy.kafka.metadata;

import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.Caller;
import java.util.List;
import org.apache.kafka.common.acl.AclOperation;

/** Reports the permissions of a caller as a bit set of Kafka's ACL operations. */
final class AuthorizedOperations {
    /** The value for a client that has not asked for the operations. */
    static final int NOT_REQUESTED = Integer.MIN_VALUE;

    private record Mapping(AclOperation operation, Action action) {}

    private static final List<Mapping> ON_TOPIC = List.of(
            new Mapping(AclOperation.READ, Action.READ),
            new Mapping(AclOperation.WRITE, Action.APPEND),
            new Mapping(AclOperation.CREATE, Action.CREATE),
            new Mapping(AclOperation.DELETE, Action.DELETE),
            // Kafka requires ALTER to add partitions.
            new Mapping(AclOperation.ALTER, Action.CREATE),
            new Mapping(AclOperation.DESCRIBE, Action.DESCRIBE),
            new Mapping(AclOperation.DESCRIBE_CONFIGS, Action.DESCRIBE),
            new Mapping(AclOperation.ALTER_CONFIGS, Action.CONFIGURE));

    private static final List<Mapping> ON_CLUSTER = List.of(
            // On the cluster, CREATE means that the caller may create a topic of any name.
            new Mapping(AclOperation.CREATE, Action.SET_DEFAULTS),
            new Mapping(AclOperation.DESCRIBE, Action.LIST_PROXIES),
            new Mapping(AclOperation.DESCRIBE_CONFIGS, Action.LIST_PROXIES),
            new Mapping(AclOperation.IDEMPOTENT_WRITE, Action.LIST_PROXIES));

    private AuthorizedOperations() {}

    static int onTopic(Caller caller, String topic) {
        return bits(caller, topic, ON_TOPIC);
    }

    static int onCluster(Caller caller) {
        return bits(caller, "", ON_CLUSTER);
    }

    private static int bits(Caller caller, String name, List<Mapping> mappings) {
        int bits = 0;
        for (Mapping mapping : mappings) {
            if (caller.permits(mapping.action(), name)) {
                bits |= 1 << mapping.operation().code();
            }
        }
        return bits;
    }
}
