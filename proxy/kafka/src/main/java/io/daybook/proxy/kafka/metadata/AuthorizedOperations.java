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
            new Mapping(AclOperation.CREATE, Action.CREATE_NAMED_TOPIC),
            new Mapping(AclOperation.DELETE, Action.DELETE),
            new Mapping(AclOperation.ALTER, Action.ADD_PARTITIONS),
            new Mapping(AclOperation.DESCRIBE, Action.DESCRIBE),
            new Mapping(AclOperation.DESCRIBE_CONFIGS, Action.DESCRIBE_TOPIC_CONFIGS),
            new Mapping(AclOperation.ALTER_CONFIGS, Action.CONFIGURE));

    private static final List<Mapping> ON_CLUSTER = List.of(
            new Mapping(AclOperation.CREATE, Action.CREATE_ANY_TOPIC),
            new Mapping(AclOperation.DESCRIBE, Action.DESCRIBE_CLUSTER),
            new Mapping(AclOperation.DESCRIBE_CONFIGS, Action.DESCRIBE_CLUSTER_CONFIGS),
            new Mapping(AclOperation.IDEMPOTENT_WRITE, Action.GET_PRODUCER_ID));

    /** Consoles offer to edit ACLs if the caller has this operation, which a port without authentication refuses. */
    private static final List<Mapping> ON_SECURITY = List.of(new Mapping(AclOperation.ALTER, Action.ALTER_SECURITY));

    private AuthorizedOperations() {}

    static int onTopic(Caller caller, String topic) {
        return bits(caller, topic, ON_TOPIC);
    }

    static int onCluster(Caller caller) {
        if (!caller.permits(Action.DESCRIBE_CLUSTER, "")) {
            return 0;
        }
        return bits(caller, "", ON_CLUSTER) | (caller.isAuthenticated() ? bits(caller, "", ON_SECURITY) : 0);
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
