package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;

/** Checks that the shipped dashboards and alerts agree with the servers, the rule tests and the manual. */
class MonitoringTest {
    // Tests run in their module's directory.
    private static final Path DEPLOY = Path.of("..", "deploy");
    private static final Path ALERTS = DEPLOY.resolve("prometheus/alerts.yaml");
    private static final Path RULE_TESTS = Path.of("src/test/resources/prometheus/alerts-test.yaml");
    private static final Pattern METRIC = Pattern.compile("\\bdaybook_[a-z_]+");

    @Test
    void everyMetricOfEveryQueryExists(@TempDir Path directory) throws IOException {
        List<String> queries = queries();
        Set<String> asked = new TreeSet<>();
        queries.forEach(query -> METRIC.matcher(query).results().forEach(name -> asked.add(name.group())));
        Set<String> exported = MetricsPages.scrape(directory).stream()
                .flatMap(String::lines)
                .filter(line -> !line.startsWith("#"))
                .map(line -> line.split("[{ ]", 2)[0])
                .collect(Collectors.toSet());

        assertThat(queries).hasSizeGreaterThan(100);
        assertThat(asked).isNotEmpty().isSubsetOf(exported);
    }

    @Test
    void computesRatesOverSeveralSamplesAtAScrapeIntervalOfOneMinute() throws IOException {
        assertThat(queries()).noneMatch(Pattern.compile("\\[(\\d+s|[12]m)]").asPredicate());
        for (Path dashboard : dashboards()) {
            // Grafana makes $__rate_interval four times the minimum step, which is only 15 s by default.
            assertThat(mapsWith("expr", dashboard))
                    .filteredOn(target -> target.get("expr").toString().contains("$__rate_interval"))
                    .allMatch(target -> "1m".equals(target.get("interval")));
        }
    }

    @Test
    void testsAndDocumentsEveryAlert() throws IOException {
        List<Map<?, ?>> rules = mapsWith("alert", ALERTS);
        Set<Object> names = rules.stream().map(rule -> rule.get("alert")).collect(Collectors.toSet());
        Map<Boolean, Set<Object>> testedByFiring = mapsWith("alertname", RULE_TESTS).stream()
                .collect(Collectors.partitioningBy(
                        test -> !((List<?>) test.get("exp_alerts")).isEmpty(),
                        Collectors.mapping(test -> test.get("alertname"), Collectors.toSet())));
        Set<Object> documented = Pattern.compile("\\bDaybook[A-Z]\\w+")
                .matcher(Files.readString(Path.of("..", "docs", "reference", "metrics.md")))
                .results()
                .map(MatchResult::group)
                .collect(Collectors.toSet());

        assertThat(testedByFiring.get(true)).as("tested while firing").isEqualTo(names);
        assertThat(testedByFiring.get(false)).as("tested while not firing").isEqualTo(names);
        assertThat(documented).as("documented").isEqualTo(names);
        assertThat(rules)
                .allMatch(rule -> ((Map<?, ?>) rule.get("annotations")).keySet().equals(Set.of("summary", "action")));
    }

    private static List<Path> dashboards() throws IOException {
        try (Stream<Path> files = Files.list(DEPLOY.resolve("grafana"))) {
            return files.toList();
        }
    }

    private static List<String> queries() throws IOException {
        List<Map<?, ?>> holders = mapsWith("expr", ALERTS);
        for (Path dashboard : dashboards()) {
            holders.addAll(mapsWith("expr", dashboard));
        }
        return holders.stream().map(holder -> holder.get("expr").toString()).toList();
    }

    /** Returns every map of a YAML or JSON file that has {@code key}. */
    private static List<Map<?, ?>> mapsWith(String key, Path file) throws IOException {
        List<Map<?, ?>> found = new ArrayList<>();
        collect(key, new Yaml().load(Files.readString(file)), found);
        return found;
    }

    private static void collect(String key, Object node, List<Map<?, ?>> found) {
        if (node instanceof Map<?, ?> map) {
            if (map.containsKey(key)) {
                found.add(map);
            }
            map.values().forEach(value -> collect(key, value, found));
        } else if (node instanceof List<?> list) {
            list.forEach(value -> collect(key, value, found));
        }
    }
}
