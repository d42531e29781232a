package io.daybook.admin;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.tls.LoadedCertificates;
import io.daybook.micrometer.MetricsBinder;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.lang.ref.Reference;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Serves {@code /metrics} in the Prometheus text format: the bound Daybook metrics, the expiry of certificates, and the
 * metrics of the JVM. The query {@code legacy=false} leaves out the names that break the Prometheus conventions.
 */
final class MetricsPage implements HttpService, AutoCloseable {
    private static final MediaType TEXT = MediaType.parse("text/plain; version=0.0.4; charset=utf-8");

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    // Listens for garbage collections until it is closed.
    private final JvmGcMetrics gcMetrics = new JvmGcMetrics();

    private final BlockingResponder responder = new BlockingResponder("metrics");
    private final List<Consumer<Metrics>> snapshots;
    private final List<Supplier<String>> texts;

    /**
     * @param snapshots register the series that can differ from one scrape to the next
     * @param texts suppliers of lines with legacy names, in the Prometheus text format
     */
    MetricsPage(List<Consumer<Metrics>> snapshots, List<Supplier<String>> texts) {
        this.snapshots = List.copyOf(snapshots);
        this.texts = List.copyOf(texts);
        gcMetrics.bindTo(registry);
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        new FileDescriptorMetrics().bindTo(registry);
    }

    void add(MetricsBinder binder) {
        binder.bindTo(registry);
    }

    void remove(MetricsBinder binder) {
        binder.unbindFrom(registry);
    }

    @Override
    public HttpResponse serve(ServiceRequestContext context, HttpRequest request) {
        String legacy = context.queryParams().get("legacy", "true");
        if (!legacy.equals("true") && !legacy.equals("false")) {
            return Problem.of(HttpStatus.BAD_REQUEST, "the parameter legacy must be true or false");
        }
        return HttpResponse.of(responder.submit(
                () -> HttpResponse.of(HttpStatus.OK, TEXT, HttpData.ofUtf8(text(legacy.equals("true"))))));
    }

    private String text(boolean legacy) {
        StringBuilder all = new StringBuilder(MetricConventions.apply(registry.scrape(), legacy));
        all.append(snapshot());
        if (legacy) {
            texts.forEach(each -> all.append(each.get()));
        }
        return all.toString();
    }

    /** Renders the changing series from a new registry, so that a series disappears together with its subject. */
    private String snapshot() {
        Metrics current = new Metrics();
        LoadedCertificates.addTo(current);
        snapshots.forEach(source -> source.accept(current));
        PrometheusMeterRegistry once = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        try {
            new MetricsBinder(current).bindTo(once);
            return once.scrape();
        } finally {
            // Micrometer refers to the series only weakly.
            Reference.reachabilityFence(current);
            once.close();
        }
    }

    @Override
    public void close() {
        gcMetrics.close();
        registry.close();
    }
}
