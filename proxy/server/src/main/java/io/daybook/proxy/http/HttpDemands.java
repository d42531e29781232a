package io.daybook.proxy.http;

import com.linecorp.armeria.common.HttpMethod;
import io.daybook.namespace.access.Permission;
import io.daybook.proxy.access.Demand;

/** What each request below {@code /v1/streams} demands of its caller. */
final class HttpDemands {
    private HttpDemands() {}

    /** @param prefix of a list of streams */
    static Demand of(HttpMethod method, Target target, String prefix) {
        String stream = target.stream();
        if (stream == null) {
            return Demand.ofAll(Permission.DESCRIBE, prefix);
        }
        return Demand.of(permission(method, target.part()), stream);
    }

    private static Permission permission(HttpMethod method, String part) {
        return switch (part) {
            case "records" -> method == HttpMethod.POST ? Permission.APPEND : Permission.READ;
            case ":truncate" -> Permission.TRUNCATE;
            case ":seal" -> Permission.OWN;
            case "" ->
                switch (method) {
                    case GET -> Permission.DESCRIBE;
                    case PUT -> Permission.CREATE;
                    case DELETE -> Permission.DELETE;
                    default -> throw new IllegalArgumentException("nobody may %s a stream".formatted(method));
                };
            default -> throw new IllegalArgumentException("nobody has said who may do '%s'".formatted(part));
        };
    }
}
