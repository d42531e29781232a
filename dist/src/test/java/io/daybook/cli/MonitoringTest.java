package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.micrometer.MetricsBinder;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;

/** Checks that the shipped dashboards and alerts query only metrics that exist. */
class MonitoringTest {
    // Tests run in their module's directory.
    private static final Path DEPLOY = Path.of("..", "deploy");
    private static final Pattern METRIC = Pattern.compile("\\bdaybook_[a-z_]+");

    @Test
    void everyMetricOfEveryQueryExists() throws IOException {
        List<String> queries = new ArrayList<>();
        for (String file : new String[] {"grafana/bookies.json", "prometheus/alerts.yaml"}) {
            collect(new Yaml().load(Files.readString(DEPLOY.resolve(file))), queries);
        }
        Set<String> asked = new TreeSet<>();
        queries.forEach(query -> METRIC.matcher(query).results().forEach(name -> asked.add(name.group())));

        assertThat(queries).hasSizeGreaterThan(15);
        assertThat(asked).isNotEmpty().isSubsetOf(exportedMetrics());
    }

    /** Collects every {@code expr} value in a parsed dashboard or alert file. */
    private static void collect(Object node, List<String> queries) {
        if (node instanceof Map<?, ?> map) {
            map.forEach((key, value) -> {
                if (key.equals("expr")) {
                    queries.add(value.toString());
                } else {
                    collect(value, queries);
                }
            });
        } else if (node instanceof List<?> list) {
            list.forEach(value -> collect(value, queries));
        }
    }

    /** Returns the names of the metrics that a bookie exports after it has stored an entry. */
    private static Set<String> exportedMetrics() {
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        try (EmbeddedBookies cluster = EmbeddedBookies.start(1)) {
            new MetricsBinder(cluster.bookie(0).metrics()).bindTo(registry);
            CommandOutcome stored = CommandOutcome.daybook(
                    "one\n".getBytes(StandardCharsets.UTF_8),
                    "ledger",
                    "append",
                    "--replication",
                    "1/1/1",
                    "--metadata",
                    cluster.uri().toString());
            assertThat(stored.code()).as(stored.err()).isZero();
            return registry.scrape()
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .map(line -> line.split("[{ ]", 2)[0])
                    .collect(Collectors.toSet());
        }
    }
}
