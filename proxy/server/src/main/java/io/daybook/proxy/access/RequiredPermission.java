package io.daybook.proxy.access;

import io.daybook.namespace.access.Identity;
import io.daybook.namespace.access.Permission;
import io.daybook.namespace.access.StreamRules;

/**
 * A permission that an operation requires.
 *
 * @param stream the name of the stream, or a prefix of names
 * @param below whether {@code stream} is a prefix, and the permission is required for all streams that have it
 */
public record RequiredPermission(Permission permission, String stream, boolean below) {

    /** Requires {@code permission} for one stream. */
    public static RequiredPermission of(Permission permission, String stream) {
        return new RequiredPermission(permission, stream, false);
    }

    /** Requires {@code permission} for all streams whose names start with {@code prefix}. */
    public static RequiredPermission ofAll(Permission permission, String prefix) {
        return new RequiredPermission(permission, prefix, true);
    }

    boolean isMet(StreamRules rules, Identity who) {
        return below ? rules.permitAll(who, permission, stream) : rules.permit(who, permission, stream);
    }

    /** Returns a phrase for error messages, such as {@code read stream 'orders'}. */
    @Override
    public String toString() {
        String which = below && stream.isEmpty()
                ? "all streams"
                : below ? "all streams that begin with '%s'".formatted(stream) : "stream '%s'".formatted(stream);
        return "%s %s".formatted(permission.word(), which);
    }
}
