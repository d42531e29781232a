package io.daybook.proxy.service;

import io.daybook.namespace.access.Acl.Operation;
import io.daybook.namespace.access.Permission;
import io.daybook.proxy.access.RequiredPermission;
import io.daybook.proxy.access.RequiredPermission.OnCluster;
import io.daybook.proxy.access.RequiredPermission.OnGroup;
import io.daybook.proxy.access.RequiredPermission.OnSecurity;
import io.daybook.proxy.access.RequiredPermission.OnStream;
import io.daybook.proxy.access.RequiredPermission.OrCluster;
import java.util.List;

/** The operations that a caller can request from a proxy, and the permissions that each requires. */
public enum Action {
    /** Lists streams. The permission is required for all streams with the requested prefix. */
    LIST,
    /**
     * Watches for changes of stream names. The notifications contain no names, so any authenticated caller may watch.
     */
    WATCH,
    CREATE,
    /** Describes a stream or topic, without its settings. */
    DESCRIBE,
    /** Describes a stream with its settings and offsets. */
    INSPECT,
    /**
     * Changes a stream's settings. This also requires the permission to truncate, because retention and compaction
     * delete records.
     */
    CONFIGURE,
    GET_DEFAULTS,
    SET_DEFAULTS,
    /** Also requires {@link #RENAME_TO} for the new name. */
    RENAME,
    RENAME_TO,
    DELETE,
    TRUNCATE,
    COMPACT,
    FORCE_CLOSE,

    APPEND,
    FENCE,
    TAKE_OVER,
    LAST_SEQUENCE,
    RESOLVE_APPEND,
    TAIL,
    SEAL,

    /** Reads a page, follows a stream, or resolves a position. */
    READ,
    /** Any operation on a cursor. */
    CURSOR,

    LIST_PROXIES,
    LIST_OWNED,
    DRAIN,
    MOVE,

    // The remaining operations exist only on the Kafka port.

    DESCRIBE_TOPIC_CONFIGS,
    ADD_PARTITIONS,
    DELETE_TOPIC,
    /** Unlike {@link #DELETE_TOPIC}, this does not reveal whether a name exists, so it needs no permission to describe. */
    DELETE_TOPIC_BY_ID,
    /** Sets the replication factor of a topic. Also requires {@link #ALTER_CLUSTER}. */
    REASSIGN,
    /** Reports the sizes of a topic's partitions. Also requires {@link #DESCRIBE_CLUSTER}. */
    MEASURE_TOPIC,

    /** Joins a group, or commits its offsets. */
    CONSUME_IN_GROUP,
    DESCRIBE_GROUP,
    /** Includes a group in a listing. */
    LIST_GROUP,
    /** Deletes a group, or some of its offsets. */
    DELETE_GROUP,

    GET_PRODUCER_ID,
    DESCRIBE_CLUSTER,
    ALTER_CLUSTER,
    DESCRIBE_CLUSTER_CONFIGS,
    ALTER_CLUSTER_CONFIGS,
    /** Creates a topic of any name. */
    CREATE_ANY_TOPIC,
    /** The part of {@link #CREATE} that is granted for one name, which Kafka reports for a topic. */
    CREATE_NAMED_TOPIC,

    /** Lists ACLs or users. */
    DESCRIBE_SECURITY,
    /** Changes ACLs or users. */
    ALTER_SECURITY;

    /** @param name the stream, topic, group or prefix, or empty if the operation has none */
    List<RequiredPermission> requiredPermissions(String name) {
        return switch (this) {
            case WATCH, GET_DEFAULTS, LIST_PROXIES -> List.of();
            case LIST -> List.of(RequiredPermission.ofAll(Permission.DESCRIBE, name));
            case LIST_OWNED -> List.of(RequiredPermission.ofAll(Permission.DESCRIBE, ""));
            case SET_DEFAULTS -> List.of(RequiredPermission.ofAll(Permission.CREATE, ""));
            case DRAIN -> List.of(RequiredPermission.ofAll(Permission.OWN, ""));

            case APPEND, LAST_SEQUENCE, RESOLVE_APPEND -> List.of(RequiredPermission.of(Permission.APPEND, name));
            case READ -> List.of(RequiredPermission.of(Permission.READ, name));
            case DESCRIBE, TAIL -> List.of(RequiredPermission.of(Permission.DESCRIBE, name));
            case TRUNCATE, COMPACT -> List.of(RequiredPermission.of(Permission.TRUNCATE, name));
            case FORCE_CLOSE, SEAL, MOVE -> List.of(RequiredPermission.of(Permission.OWN, name));
            case CURSOR -> List.of(RequiredPermission.of(Permission.CURSOR, name));
            case CREATE -> List.of(new OrCluster(RequiredPermission.of(Permission.CREATE, name), Operation.CREATE));
            case DELETE -> List.of(RequiredPermission.of(Permission.DELETE, name));
            case INSPECT ->
                List.of(
                        RequiredPermission.of(Permission.DESCRIBE, name),
                        new OnStream(Permission.DESCRIBE, name, Operation.DESCRIBE_CONFIGS, true));
            case CONFIGURE ->
                List.of(
                        new OnStream(Permission.CREATE, name, Operation.ALTER_CONFIGS, false),
                        new OnStream(Permission.TRUNCATE, name, Operation.ALTER_CONFIGS, false));
            // Unlike a Kafka producer, the caller can shut other writers out.
            case FENCE, TAKE_OVER -> List.of(new OnStream(Permission.APPEND, name, Operation.WRITE, false));
            // Any denial prevents a rename, which would move the records out of its reach, or into it.
            case RENAME -> List.of(new OnStream(Permission.DELETE, name, Operation.ALL, false));
            case RENAME_TO -> List.of(new OnStream(Permission.CREATE, name, Operation.ALL, false));

            case DESCRIBE_TOPIC_CONFIGS ->
                List.of(new OnStream(Permission.DESCRIBE, name, Operation.DESCRIBE_CONFIGS, false));
            case ADD_PARTITIONS -> List.of(new OnStream(Permission.CREATE, name, Operation.ALTER, false));
            case DELETE_TOPIC ->
                List.of(
                        new OrCluster(RequiredPermission.of(Permission.DELETE, name), Operation.DELETE),
                        new OrCluster(RequiredPermission.of(Permission.DESCRIBE, name), Operation.DELETE));
            case DELETE_TOPIC_BY_ID -> orCluster(DELETE, name, Operation.DELETE);
            case REASSIGN -> orCluster(CONFIGURE, name, Operation.ALTER);
            case MEASURE_TOPIC -> orCluster(DESCRIBE, name, Operation.DESCRIBE);

            case CONSUME_IN_GROUP -> List.of(new OnGroup(name, Operation.READ));
            case DESCRIBE_GROUP -> List.of(new OnGroup(name, Operation.DESCRIBE));
            case LIST_GROUP -> orCluster(DESCRIBE_GROUP, name, Operation.DESCRIBE);
            case DELETE_GROUP -> List.of(new OnGroup(name, Operation.DELETE));

            case GET_PRODUCER_ID -> List.of(new OnCluster(Operation.IDEMPOTENT_WRITE));
            case DESCRIBE_CLUSTER -> List.of(new OnCluster(Operation.DESCRIBE));
            case ALTER_CLUSTER -> List.of(new OnCluster(Operation.ALTER));
            case DESCRIBE_CLUSTER_CONFIGS -> List.of(new OnCluster(Operation.DESCRIBE_CONFIGS));
            case ALTER_CLUSTER_CONFIGS -> List.of(new OnCluster(Operation.ALTER_CONFIGS));
            case CREATE_NAMED_TOPIC -> List.of(RequiredPermission.of(Permission.CREATE, name));
            case CREATE_ANY_TOPIC -> orCluster(SET_DEFAULTS, name, Operation.CREATE);

            case DESCRIBE_SECURITY -> List.of(new OnSecurity(Operation.DESCRIBE));
            case ALTER_SECURITY -> List.of(new OnSecurity(Operation.ALTER));
        };
    }

    private static List<RequiredPermission> orCluster(Action action, String name, Operation operation) {
        return action.requiredPermissions(name).stream()
                .<RequiredPermission>map(permission -> new OrCluster(permission, operation))
                .toList();
    }
}
