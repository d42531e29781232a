package io.daybook.proxy.access;

import io.daybook.namespace.access.Identity;
import io.daybook.namespace.access.Permission;
import io.daybook.namespace.access.StreamRules;

/**
 * What somebody must be permitted for one request.
 *
 * @param permission to do what
 * @param stream with the stream of this name
 * @param below with all streams whose names begin like that instead
 */
public record Demand(Permission permission, String stream, boolean below) {

    public static Demand of(Permission permission, String stream) {
        return new Demand(permission, stream, false);
    }

    /** With all streams whose names begin with {@code beginning}. */
    public static Demand ofAll(Permission permission, String beginning) {
        return new Demand(permission, beginning, true);
    }

    boolean isMet(StreamRules rules, Identity who) {
        return below ? rules.permitAll(who, permission, stream) : rules.permit(who, permission, stream);
    }

    /** For messages. */
    @Override
    public String toString() {
        String which = below && stream.isEmpty()
                ? "all streams"
                : below ? "all streams that begin with '%s'".formatted(stream) : "stream '%s'".formatted(stream);
        return "%s %s".formatted(permission.word(), which);
    }
}
