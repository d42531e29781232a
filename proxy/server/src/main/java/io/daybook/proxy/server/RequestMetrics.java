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
    private final Set<String> calls;
    private final MetricsByLoop<Meters> meters;

    /** @param calls full names of the calls that are served, such as {@code daybook.Data/Append} */
    RequestMetrics(Metrics metrics, Set<String> calls) {
        this.metrics = metrics;
        this.calls = calls;
        this.meters = new MetricsByLoop<>(Meters::new);
    }

    /** A request has come; its session, if it begins one, counts until it ends. On the thread of its connection. */
    void begins(ServiceRequestContext context, HttpRequest request) {
        EventLoop loop = context.eventLoop().withoutContext();
        Meters its = meters.of(loop);
        String kind = kind(context, request);
        Gauge open = its.open(kind);
        open.add(1);
        context.log().whenComplete().thenAccept(log -> {
            Runnable count = () -> {
                open.add(-1);
                its.ended(kind, status(log)).record(log.totalDurationNanos());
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
        if (calls.contains(path.substring(1))) {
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
        return code == null ? log.responseHeaders().get("grpc-status") : code; // there if nothing else was answered
    }

    private final class Meters {
        private final Map<String, Gauge> open = new HashMap<>();
        private final Map<String, Timer> ended = new HashMap<>(); // by kind and status

        Gauge open(String kind) {
            return open.computeIfAbsent(kind, first -> metrics.gauge("daybook.proxy.requests.open", "kind", kind));
        }

        Timer ended(String kind, String status) {
            return ended.computeIfAbsent(
                    kind + ' ' + status,
                    first -> metrics.timer("daybook.proxy.request.seconds", "kind", kind, "status", status));
        }
    }
}
