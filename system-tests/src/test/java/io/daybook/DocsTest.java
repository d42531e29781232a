package io.daybook;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.ConfigSetting;
import io.daybook.base.config.ConfigTree;
import io.daybook.base.config.DataSize;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.cli.config.JanitorSettings;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.proxy.client.ProxyClientConfig;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.writer.WriterConfig;
import io.daybook.zookeeper.ZooKeeperConfig;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks that the pages in docs/ agree with the code: class names, protocol rule numbers, settings and metrics.
 */
final class DocsTest {
    private static final Path ROOT = root();

    private static final Pattern QUOTED = Pattern.compile("`((?:[a-z]+\\.)*[A-Z][A-Za-z0-9]*)`");
    private static final Pattern RULE =
            Pattern.compile("(?<![\\w.#/-])(R[1-9][0-9]{0,2}[a-e]?|LS[0-9]+|[IX][1-9][0-9]?)(?!\\w)");
    private static final Pattern ROW = Pattern.compile("^\\| (\\S+) \\| (.+) \\|$", Pattern.MULTILINE);

    private static final Pattern METRIC = Pattern.compile(
            "(?:\\.(?:counter|gauge|timer)\\(|new FailureCounter\\(metrics, )\\s*\"(daybook(?:\\.[a-z]+)+)\"");
    private static final Pattern METRIC_CELL = Pattern.compile("`([a-z.]+)`");

    // ---- class names

    @Test
    void architecturePageNamesOnlyExistingClasses() throws IOException {
        Map<String, TreeSet<String>> classes = mainClasses();
        List<String> missing = new ArrayList<>();

        for (String name : quoted(page("internals/architecture.md"))) {
            int dot = name.lastIndexOf('.');
            TreeSet<String> packages = classes.getOrDefault(name.substring(dot + 1), new TreeSet<>());
            if (dot < 0 ? packages.isEmpty() : !packages.contains("io.daybook." + name.substring(0, dot))) {
                missing.add(name);
            }
        }

        assertThat(missing)
                .as("classes that docs/internals/architecture.md names but that do not exist")
                .isEmpty();
    }

    // ---- protocol rule numbers

    @Test
    void everyCitedRuleIsDocumented() throws IOException {
        assertThat(citedButUndocumented(RULE, "internals/protocol.md"))
                .as("cited in the sources, without a row in docs/internals/protocol.md")
                .isEmpty();
    }

    // ---- settings

    /** One row of a table in docs/reference/configuration.md. */
    private record SettingRow(String description, String defaultValue, String range) {}

    @Test
    void theSettingsReferenceDescribesEverySettingWithItsDefaultAndRange() throws IOException {
        Map<String, SettingRow> rows = settingRows();
        List<ConfigSetting> settings = readSettings(Map.of()).settings();

        assertThat(rows.keySet())
                .as("the settings in docs/reference/configuration.md")
                .containsExactlyInAnyOrderElementsOf(
                        settings.stream().map(ConfigSetting::path).toList());
        for (ConfigSetting setting : settings) {
            SettingRow row = rows.get(setting.path());
            assertThat(row.description())
                    .as("description of %s", setting.path())
                    .matches("[A-Z].+\\.");
            assertThat(row.defaultValue()).as("default of %s", setting.path()).isEqualTo(expectedDefault(setting));
            if (row.range().startsWith("`")) {
                assertAllowedValues(setting, row.range().replace("`", "").split(", "));
            } else {
                assertThat(row.range()).as("range of %s", setting.path()).isEqualTo(bounds(setting));
            }
        }
    }

    /** Checks that the listed values include the default, that the parser accepts each, and that it rejects others. */
    private static void assertAllowedValues(ConfigSetting setting, String[] values) {
        String key = setting.path();
        assertThat(values).as("values of %s", key).contains(setting.byDefault());
        for (String value : values) {
            assertThat(readSettings(Map.of(key, value)).problems().toString()).doesNotContain(key);
        }
        assertThat(readSettings(Map.of(key, "unlisted")).problems().toString()).contains(key);
    }

    private static ConfigTree readSettings(Map<String, String> values) {
        ConfigTree tree = ConfigTree.of("no file", values);
        BookieConfig.from(tree);
        ClientConfig.from(tree.section("client"));
        WriterConfig.from(tree.section("client").section("stream"));
        ArchiveConfig.from(tree.section("client").section("archive"));
        ProxyClientConfig.from(tree.section("client"));
        ProxyConfig.from(tree.section("proxy"));
        ZooKeeperConfig.from(tree.section("zookeeper"));
        JanitorSettings.from(tree.section("janitor"));
        return tree;
    }

    /**
     * Returns the expected text of the default. A default that depends on another setting or on the machine is
     * documented as a formula; this method also verifies the formulas that depend on {@code memory}.
     */
    private static String expectedDefault(ConfigSetting setting) {
        String text = Objects.requireNonNullElse(setting.byDefault(), "none: choose one");
        return switch (setting.path()) {
            case "bookie.loops" -> "half the processors, 1 to 16";
            case "client.loops" -> "the processors, 1 to 16";
            case "bookie.storage.write-cache" -> ofMemory(40, text);
            case "bookie.storage.read-cache", "bookie.storage.index-cache" -> ofMemory(15, text);
            default -> text.isEmpty() ? "empty" : text;
        };
    }

    private static String ofMemory(int percent, String text) {
        assertThat(DataSize.parse(text).bytes())
                .isEqualTo(DataSize.mebibytes(256).bytes() / 100 * percent);
        return percent + " % of `memory`";
    }

    private static String bounds(ConfigSetting setting) {
        return setting.min() == null && setting.max() == null ? setting.kind() : setting.min() + " to " + setting.max();
    }

    private static Map<String, SettingRow> settingRows() throws IOException {
        Map<String, SettingRow> rows = new LinkedHashMap<>();
        page("reference/configuration.md")
                .lines()
                .filter(line -> line.startsWith("| `"))
                .forEach(line -> {
                    String[] cells = line.substring(1).split("\\|");
                    assertThat(cells).as(line).hasSize(5);
                    SettingRow row = new SettingRow(cells[1].strip(), cells[2].strip(), cells[3].strip());
                    assertThat(rows.put(cells[0].strip().replace("`", ""), row))
                            .as("an earlier row for %s", cells[0])
                            .isNull();
                });
        return rows;
    }

    // ---- metrics

    @Test
    void theMetricsPageListsExactlyTheRegisteredMetrics() throws IOException {
        TreeSet<String> registered = new TreeSet<>();
        for (Path file : sources("src/main/java")) {
            Matcher name = METRIC.matcher(Files.readString(file));
            while (name.find()) {
                registered.add(name.group(1));
            }
        }
        TreeSet<String> documented = new TreeSet<>();
        page("reference/metrics.md")
                .lines()
                .filter(line -> line.startsWith("| `"))
                .forEach(line -> {
                    Matcher name = METRIC_CELL.matcher(line.substring(0, line.indexOf(" | ")));
                    while (name.find()) {
                        documented.add(name.group(1));
                    }
                });

        assertThat(documented).as("the metrics in docs/reference/metrics.md").isEqualTo(registered);
    }

    // ---- helpers

    private static List<String> quoted(String page) {
        List<String> names = new ArrayList<>();
        Matcher name = QUOTED.matcher(page);
        while (name.find()) {
            names.add(name.group(1));
        }
        assertThat(names).isNotEmpty();
        return names;
    }

    /**
     * Returns the rule numbers that the sources cite but the page does not define, each with one file that cites it.
     */
    private static Map<String, String> citedButUndocumented(Pattern number, String page) throws IOException {
        TreeSet<String> documented = new TreeSet<>();
        Matcher row = ROW.matcher(page(page));
        while (row.find()) {
            documented.add(row.group(1));
        }
        Map<String, String> missing = new TreeMap<>();
        int cited = 0;
        for (Path file : sources("src")) {
            Matcher citation = number.matcher(Files.readString(file));
            while (citation.find()) {
                cited++;
                if (!documented.contains(citation.group(1))) {
                    missing.put(citation.group(1), ROOT.relativize(file).toString());
                }
            }
        }
        assertThat(cited).isPositive();
        return missing;
    }

    /** Maps each simple class name to the packages that contain a class of that name. */
    private static Map<String, TreeSet<String>> mainClasses() throws IOException {
        Map<String, TreeSet<String>> classes = new TreeMap<>();
        for (Path file : sources("src/main/java")) {
            String name = file.getFileName().toString().replace(".java", "");
            String inPackage = file.getParent()
                    .toString()
                    .replaceFirst(".*/src/main/java/", "")
                    .replace('/', '.');
            classes.computeIfAbsent(name, none -> new TreeSet<>()).add(inPackage);
        }
        return classes;
    }

    /** Returns the Java source files under the given directory of every module. */
    private static List<Path> sources(String directory) throws IOException {
        List<Path> files = new ArrayList<>();
        try (Stream<Path> modules = Files.walk(ROOT, 2)) {
            for (Path module : modules.filter(each -> Files.exists(each.resolve("pom.xml")))
                    .sorted()
                    .toList()) {
                if (Files.isDirectory(module.resolve(directory))) {
                    try (Stream<Path> found = Files.walk(module.resolve(directory))) {
                        found.filter(file -> file.toString().endsWith(".java")).forEach(files::add);
                    }
                }
            }
        }
        return files;
    }

    private static String page(String name) throws IOException {
        return Files.readString(ROOT.resolve("docs").resolve(name));
    }

    /**
     * Returns the root of the source tree: the nearest ancestor of this test's classes that contains both docs/ and a
     * POM.
     */
    private static Path root() {
        try {
            Path directory = Path.of(DocsTest.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
            while (!Files.exists(directory.resolve("docs")) || !Files.exists(directory.resolve("pom.xml"))) {
                directory =
                        Objects.requireNonNull(directory.getParent(), "the tests do not run inside the source tree");
            }
            return directory;
        } catch (URISyntaxException unusable) {
            throw new IllegalStateException(unusable);
        }
    }
}
