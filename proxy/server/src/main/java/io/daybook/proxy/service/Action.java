package io.daybook.proxy.service;

import io.daybook.namespace.access.Permission;
import io.daybook.proxy.access.RequiredPermission;
import java.util.List;

/** The operations that a caller can request from a proxy, and the permissions that each requires. */
public enum Action {
    /** Lists streams. The permission is required for all streams with the requested prefix. */
    LIST(Scope.PREFIX, Permission.DESCRIBE),
    /**
     * Watches for changes of stream names. The notifications contain no names, so any authenticated caller may watch.
     */
    WATCH(Scope.NAMESPACE),
    CREATE(Scope.STREAM, Permission.CREATE),
    DESCRIBE(Scope.STREAM, Permission.DESCRIBE),
    /**
     * Changes a stream's settings. This also requires the permission to truncate, because retention and compaction
     * delete records.
     */
    CONFIGURE(Scope.STREAM, Permission.CREATE, Permission.TRUNCATE),
    GET_DEFAULTS(Scope.NAMESPACE),
    SET_DEFAULTS(Scope.NAMESPACE, Permission.CREATE),
    /** Also requires {@link #CREATE} for the new name. */
    RENAME(Scope.STREAM, Permission.DELETE),
    DELETE(Scope.STREAM, Permission.DELETE),
    TRUNCATE(Scope.STREAM, Permission.TRUNCATE),
    COMPACT(Scope.STREAM, Permission.TRUNCATE),
    FORCE_CLOSE(Scope.STREAM, Permission.OWN),

    APPEND(Scope.STREAM, Permission.APPEND),
    FENCE(Scope.STREAM, Permission.APPEND),
    TAKE_OVER(Scope.STREAM, Permission.APPEND),
    LAST_SEQUENCE(Scope.STREAM, Permission.APPEND),
    RESOLVE_APPEND(Scope.STREAM, Permission.APPEND),
    TAIL(Scope.STREAM, Permission.DESCRIBE),
    SEAL(Scope.STREAM, Permission.OWN),

    /** Reads a page, follows a stream, or resolves a position. */
    READ(Scope.STREAM, Permission.READ),
    /** Any operation on a cursor. */
    CURSOR(Scope.STREAM, Permission.CURSOR),

    LIST_PROXIES(Scope.NAMESPACE),
    LIST_OWNED(Scope.NAMESPACE, Permission.DESCRIBE),
    DRAIN(Scope.NAMESPACE, Permission.OWN),
    MOVE(Scope.STREAM, Permission.OWN);

    private enum Scope {
        STREAM,
        PREFIX,
        NAMESPACE
    }

    private final Scope scope;

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
    private final List<Permission> permissions;

    Action(Scope scope, Permission... permissions) {
        this.scope = scope;
        this.permissions = List.of(permissions);
    }

    List<RequiredPermission> requiredPermissions(String stream) {
        return permissions.stream()
                .map(permission -> switch (scope) {
                    case STREAM -> RequiredPermission.of(permission, stream);
                    case PREFIX -> RequiredPermission.ofAll(permission, stream);
                    case NAMESPACE -> RequiredPermission.ofAll(permission, "");
                })
                .toList();
    }
}
