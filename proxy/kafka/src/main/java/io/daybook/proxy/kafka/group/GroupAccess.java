package io.daybook.proxy.kafka.group;

import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.Caller;
import org.apache.kafka.common.acl.AclOperation;

/** Reports the permissions of a caller on a group. */
final class GroupAccess {
    private GroupAccess() {}

    /** Returns the permitted operations as a bit set of Kafka's ACL operations. */
    static int operations(Caller caller, String group) {
        return bit(AclOperation.READ, caller.permits(Action.CONSUME_IN_GROUP, group))
                | bit(AclOperation.DESCRIBE, caller.permits(Action.DESCRIBE_GROUP, group))
                | bit(AclOperation.DELETE, caller.permits(Action.DELETE_GROUP, group));
    }

    private static int bit(AclOperation operation, boolean permitted) {
        return permitted ? 1 << operation.code() : 0;
    }
}
