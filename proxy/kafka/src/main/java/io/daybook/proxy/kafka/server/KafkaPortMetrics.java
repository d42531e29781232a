package io.daybook.proxy.kafka.server;

import io.daybook.base.metrics.Counter;
import io.daybook.base.metrics.Gauge;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.metrics.Timer;
import io.daybook.proxy.kafka.server.Disconnect.Reason;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.jspecify.annotations.Nullable;

/**
 * The metrics of the connections of one event loop.
 *
 * <p>Thread safety: confined to that loop.
 */
final class KafkaPortMetrics {
    final Gauge connections;
    final Counter throttled;

    private final Metrics metrics;
    private final Map<ApiKeys, Timer> durations = new EnumMap<>(ApiKeys.class);
    private final Map<ApiKeys, Map<Errors, Counter>> errors = new EnumMap<>(ApiKeys.class);
    private final Map<Reason, Counter> disconnects = new EnumMap<>(Reason.class);

    KafkaPortMetrics(Metrics metrics) {
        this.metrics = metrics;
        this.connections = metrics.gauge("daybook.proxy.kafka.connections");
        this.throttled = metrics.counter("daybook.proxy.kafka.throttled");
        for (Reason reason : Reason.values()) {
            disconnects.put(reason, metrics.counter("daybook.proxy.kafka.disconnects", "reason", reason.tag()));
        }
    }

    void onServed(ApiKeys api, @Nullable AbstractResponse response, long nanos) {
        durations
                .computeIfAbsent(api, key -> metrics.timer("daybook.proxy.kafka.request.seconds", "api", key.name))
                .record(nanos);
        if (response != null) {
            response.errorCounts().forEach((error, count) -> {
                if (error != Errors.NONE) {
                    errors(api, error).add(count);
                }
            });
        }
    }

    private Counter errors(ApiKeys api, Errors error) {
        return errors.computeIfAbsent(api, key -> new EnumMap<>(Errors.class))
                .computeIfAbsent(
                        error,
                        key -> metrics.counter("daybook.proxy.kafka.errors", "api", api.name, "error", key.name()));
    }

    void onDisconnect(Reason reason) {
        Objects.requireNonNull(disconnects.get(reason)).add(1);
    }
}
