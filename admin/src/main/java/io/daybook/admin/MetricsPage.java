package io.daybook.admin;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.micrometer.MetricsBinder;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.List;
import java.util.function.Supplier;

/** Serves {@code /metrics} in the Prometheus text format: the bound Daybook metrics, and those of the JVM. */
final class MetricsPage implements HttpService, AutoCloseable {
    private static final MediaType TEXT = MediaType.parse("text/plain; version=0.0.4; charset=utf-8");

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    // Listens for garbage collections until it is closed.
    private final JvmGcMetrics gcMetrics = new JvmGcMetrics();

    private final BlockingResponder responder = new BlockingResponder("metrics");
    private final List<Supplier<String>> texts;

    /**
     * @param texts suppliers of additional lines in the Prometheus text format
     */
    MetricsPage(List<Supplier<String>> texts) {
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
        return HttpResponse.of(responder.submit(() -> HttpResponse.of(HttpStatus.OK, TEXT, HttpData.ofUtf8(text()))));
    }

    private String text() {
        StringBuilder all = new StringBuilder(registry.scrape());
        texts.forEach(each -> all.append(each.get()));
        return all.toString();
    }

    @Override
    public void close() {
        gcMetrics.close();
        registry.close();
    }
}
