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

/** {@code /metrics}: all meters, and those of the process, as Prometheus reads them. */
final class MetricsPage implements HttpService, AutoCloseable {
    private static final MediaType TEXT = MediaType.parse("text/plain; version=0.0.4; charset=utf-8");

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final JvmGcMetrics collections = new JvmGcMetrics(); // listens to the collector until it is closed

    private final BlockingAnswers answers = new BlockingAnswers("metrics");
    private final List<Supplier<String>> texts;

    /** @param texts further lines, in the format of this page */
    MetricsPage(List<Supplier<String>> texts) {
        this.texts = List.copyOf(texts);
        collections.bindTo(registry);
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        new FileDescriptorMetrics().bindTo(registry);
    }

    void add(MetricsBinder meters) {
        meters.bindTo(registry);
    }

    void remove(MetricsBinder meters) {
        meters.unbindFrom(registry);
    }

    @Override
    public HttpResponse serve(ServiceRequestContext context, HttpRequest request) {
        return HttpResponse.of(answers.make(() -> HttpResponse.of(HttpStatus.OK, TEXT, HttpData.ofUtf8(text()))));
    }

    private String text() {
        StringBuilder all = new StringBuilder(registry.scrape());
        texts.forEach(each -> all.append(each.get()));
        return all.toString();
    }

    @Override
    public void close() {
        collections.close();
        registry.close();
    }
}
