package io.daybook.proxy.server;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.logging.RequestLog;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.base.metrics.Gauge;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.metrics.MetricsByLoop;
import io.daybook.base.metrics.Timer;
import io.daybook.proxy.http.HttpApi;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.netty.channel.EventLoop;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Counts a proxy's requests by kind and status. Each event loop has its own metrics. */
final class RequestMetrics {
    private final Metrics metrics;
    private final Set<String> grpcMethods;
    private final MetricsByLoop<LoopMetrics> byLoop;

    /**
     * @param grpcMethods the full names of the gRPC methods that are served, such as {@code daybook.v1.Data/Append}
     */
    RequestMetrics(Metrics metrics, Set<String> grpcMethods) {
        this.metrics = metrics;
        this.grpcMethods = grpcMethods;
        this.byLoop = new MetricsByLoop<>(LoopMetrics::new);
    }

    /**
     * Counts a request or session as open, and records its duration when it ends. Must be called on the event loop of
     * its connection.
     */
    void onRequest(ServiceRequestContext context, HttpRequest request) {
        EventLoop loop = context.eventLoop().withoutContext();
        LoopMetrics loopMetrics = byLoop.of(loop);
        String kind = kind(context, request);
        if (kind.equals("Proxies/Ping")) {
            // Pings would hide the rates and the latencies of a proxy with few clients.
            return;
        }
        Gauge open = loopMetrics.open(kind);
        open.add(1);
        context.log().whenComplete().thenAccept(log -> {
            Runnable count = () -> {
                open.add(-1);
                loopMetrics.durations(kind, status(log)).record(log.totalDurationNanos());
            };
            if (loop.inEventLoop()) {
                count.run();
            } else {
                loop.execute(count);
            }
        });
    }

    private String kind(ServiceRequestContext context, HttpRequest request) {
        String path = context.path();
        if (grpcMethods.contains(path.substring(1))) {
            String service = String.valueOf(MethodDescriptor.extractFullServiceName(path.substring(1)));
            return service.substring(service.lastIndexOf('.') + 1) + path.substring(path.lastIndexOf('/'));
        }
        return HttpApi.kind(request.method(), context.rawPath());
    }

    private static String status(RequestLog log) {
        String code = grpcStatus(log);
        return code == null
                ? log.responseHeaders().status().codeAsText()
                : Status.fromCodeValue(Integer.parseInt(code)).getCode().name();
    }

    private static @Nullable String grpcStatus(RequestLog log) {
        String code = log.responseTrailers().get("grpc-status");
        // A response without any message has its status in the headers instead of the trailers.
        return code == null ? log.responseHeaders().get("grpc-status") : code;
    }

    private final class LoopMetrics {
        private final Map<String, Gauge> open = new HashMap<>();
        // The timers for request durations, by kind and status.
        private final Map<String, Timer> durations = new HashMap<>();

        Gauge open(String kind) {
            return open.computeIfAbsent(kind, key -> metrics.gauge("daybook.proxy.requests.open", "kind", kind));
        }

        Timer durations(String kind, String status) {
            return durations.computeIfAbsent(
                    kind + ' ' + status,
                    key -> metrics.timer("daybook.proxy.request.seconds", "kind", kind, "status", status));
        }
    }
}
