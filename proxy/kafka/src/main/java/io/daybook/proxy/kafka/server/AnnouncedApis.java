package io.daybook.proxy.kafka.server;

import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.ApiRegistry;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;

/** The APIs of the port: those with a handler, and those that a connection serves before authentication. Immutable. */
final class AnnouncedApis {
    private final Map<ApiKeys, ApiVersion> versions = new EnumMap<>(ApiKeys.class);
    private final Map<ApiKeys, ApiHandler> handlers = new EnumMap<>(ApiKeys.class);

    AnnouncedApis(ApiRegistry registry) {
        announce(ApiKeys.API_VERSIONS, 0, 4);
        announce(ApiKeys.SASL_HANDSHAKE, 0, 1);
        announce(ApiKeys.SASL_AUTHENTICATE, 0, 2);
        registry.all().forEach((key, api) -> {
            announce(key, api.minVersion(), api.maxVersion());
            handlers.put(key, api.handler());
        });
    }

    private void announce(ApiKeys key, int min, int max) {
        versions.put(
                key,
                new ApiVersion().setApiKey(key.id).setMinVersion((short) min).setMaxVersion((short) max));
    }

    /**
     * Returns whether a version of an API is served. Produce 0 to 2 are only announced, because librdkafka infers
     * from them that compression is available.
     */
    boolean serves(ApiKeys key, short version) {
        ApiVersion range = versions.get(key);
        return range != null
                && version >= Math.max(range.minVersion(), key.oldestVersion())
                && version <= range.maxVersion();
    }

    ApiHandler handler(ApiKeys key) {
        return Objects.requireNonNull(handlers.get(key), key.name);
    }

    ApiVersionsResponse respond(ApiVersionsRequest request) {
        ApiVersionsResponseData response = new ApiVersionsResponseData();
        versions.values().forEach(range -> response.apiKeys().add(range.duplicate()));
        if (request.hasUnsupportedRequestVersion()) {
            response.setErrorCode(Errors.UNSUPPORTED_VERSION.code());
        } else if (!request.isValid()) {
            response.setErrorCode(Errors.INVALID_REQUEST.code());
        }
        return new ApiVersionsResponse(response);
    }
}
