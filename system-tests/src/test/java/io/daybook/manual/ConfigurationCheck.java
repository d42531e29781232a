package io.daybook.manual;

import static io.daybook.manual.ManualProblems.require;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.daybook.base.config.ConfigTree;
import io.daybook.cli.config.ConfigFile;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.config.ConfigDef;

/** Checks Daybook's settings, the Helm chart's values and the properties of Kafka's clients. */
final class ConfigurationCheck {
    private static final YAMLMapper YAML = new YAMLMapper();
    private static final JsonSchema CHART = JsonSchema.read("values.schema.json");

    /** An example may leave out required settings. */
    private static final Pattern INCOMPLETE = Pattern.compile("' is missing; |is set, but \\S+ is empty");

    private final Path directory;

    ConfigurationCheck(Path temporaryDirectory) {
        this.directory = temporaryDirectory;
    }

    /** Checks a file in YAML or in BookKeeper's format, as {@code daybook config check} does. */
    void checkFile(String text) throws IOException {
        check(ConfigFile.open(Files.writeString(directory.resolve("example"), text), Map.of())
                .tree());
    }

    /** Checks settings of the form {@code KEY=VALUE}. */
    void checkSettings(List<String> settings) {
        if (!settings.isEmpty()) {
            check(ConfigTree.of(
                    "example",
                    settings.stream()
                            .map(ConfigurationCheck::keyAndValue)
                            .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]))));
        }
    }

    void checkHelmValues(String yaml) throws IOException {
        JsonNode values = YAML.readTree(yaml);
        CHART.check("values", values, CHART.document());
        for (Map.Entry<String, JsonNode> component : values.properties()) {
            if (component.getValue().has("settings")) {
                checkFile(YAML.writeValueAsString(
                        Map.of(component.getKey(), component.getValue().get("settings"))));
            }
        }
    }

    /** Checks the arguments of Helm's {@code --set}, such as {@code a.b=1,c=2}. */
    void checkHelmOptions(List<String> options) throws IOException {
        for (String option : options) {
            for (String assignment : option.split(",", -1)) {
                String[] pair = keyAndValue(assignment);
                String[] keys = pair[0].split("\\.", -1);
                checkHelmValues("{" + String.join(": {", keys) + ": " + pair[1] + "}".repeat(keys.length));
            }
        }
    }

    /** Checks client properties. A file that a test has executed may also have others, such as MirrorMaker's. */
    static void checkKafkaProperties(String text, boolean executed) throws IOException {
        Map<String, ConfigDef.ConfigKey> known =
                new HashMap<>(AdminClientConfig.configDef().configKeys());
        known.putAll(ConsumerConfig.configDef().configKeys());
        known.putAll(ProducerConfig.configDef().configKeys());
        Properties properties = new Properties();
        properties.load(new StringReader(text));
        for (String name : properties.stringPropertyNames()) {
            if (known.containsKey(name)) {
                new ConfigDef().define(known.get(name)).parse(properties);
            } else {
                require(executed, "Kafka's clients have no property " + name);
            }
        }
    }

    private static String[] keyAndValue(String assignment) {
        require(assignment.contains("="), "expected KEY=VALUE: " + assignment);
        return assignment.split("=", 2);
    }

    private static void check(ConfigTree tree) {
        ConfigFile.settings(tree);
        List<String> problems = tree.problems().stream()
                .filter(INCOMPLETE.asPredicate().negate())
                .toList();
        require(problems.isEmpty(), String.join("; ", problems));
    }
}
