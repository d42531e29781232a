package io.daybook.proxy.kafka.group;

import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.Caller;
import io.daybook.stream.StreamException;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.utils.Utils;

/** Checks the permissions of group requests. */
final class GroupAccess {
    private static final String GROUP_PREFIX = ".groups/";

    /** The permission for a group covers all of Kafka's operations on it. */
    static final int GROUP_OPERATIONS = Utils.to32BitField(
            Set.of(AclOperation.READ.code(), AclOperation.DESCRIBE.code(), AclOperation.DELETE.code()));

    private GroupAccess() {}

    /** Returns whether the caller may use a group that it has named. A denial is audited. */
    static boolean mayUse(Caller caller, String group) {
        return may(caller, Action.CURSOR, GROUP_PREFIX + group);
    }

    /** Returns whether a list for the caller includes a group. */
    static boolean maySee(Caller caller, String group) {
        return caller.permits(Action.CURSOR, GROUP_PREFIX + group);
    }

    /** Returns whether the caller may perform an action on a topic that it has named. A denial is audited. */
    static boolean may(Caller caller, Action action, String name) {
        try {
            caller.authorize(action, name);
            return true;
        } catch (StreamException.Denied denied) {
            return false;
        }
    }
}
