package io.daybook.proxy.access;

import io.daybook.namespace.access.Identity;
import io.daybook.namespace.access.Permission;
import io.daybook.namespace.access.StreamRules;

/**
 * A permission that an operation requires.
 *
 * @param stream the name of the stream, or a prefix of names
 * @param isPrefix whether {@code stream} is a prefix; the permission is then required for all streams with that prefix
 */
public record RequiredPermission(Permission permission, String stream, boolean isPrefix) {

    /** Requires {@code permission} for one stream. */
    public static RequiredPermission of(Permission permission, String stream) {
        return new RequiredPermission(permission, stream, false);
    }

    /** Requires {@code permission} for all streams whose names start with {@code prefix}. */
    public static RequiredPermission ofAll(Permission permission, String prefix) {
        return new RequiredPermission(permission, prefix, true);
    }

    boolean isMet(StreamRules rules, Identity identity) {
        return isPrefix ? rules.permitAll(identity, permission, stream) : rules.permit(identity, permission, stream);
    }

    /** Returns a phrase for error messages, such as {@code read stream 'orders'}. */
    @Override
    public String toString() {
        String scope = isPrefix && stream.isEmpty()
                ? "all streams"
                : isPrefix ? "all streams that begin with '%s'".formatted(stream) : "stream '%s'".formatted(stream);
        return "%s %s".formatted(permission.word(), scope);
    }
}
