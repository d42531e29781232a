package io.daybook.proxy.kafka.api;

import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiKeys;

/** The APIs that a port announces, with their versions and handlers. It is filled before the port serves requests. */
public final class ApiRegistry {
    private final Map<ApiKeys, Api> apis = new EnumMap<>(ApiKeys.class);

    /** An API with the range of versions that is announced. */
    public record Api(short minVersion, short maxVersion, ApiHandler handler) {}

    /** Adds an API. */
    public void add(ApiKeys key, int minVersion, int maxVersion, ApiHandler handler) {
        apis.put(key, new Api((short) minVersion, (short) maxVersion, handler));
    }

    /** Returns all APIs, in the order of their keys. */
    public Map<ApiKeys, Api> all() {
        return Collections.unmodifiableMap(apis);
    }
}
