package io.daybook.cli.config;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.daybook.base.config.ConfigSetting;
import io.daybook.base.config.ConfigTree;
import io.daybook.cli.output.JsonOutput;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandGroup;
import io.daybook.cli.support.ExitCode;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code daybook config …}: shows, validates and converts configuration files. */
@Command(
        name = "config",
        description = "Shows, validates and converts configuration files.",
        subcommands = {ConfigCommand.Show.class, ConfigCommand.Check.class, ConfigCommand.Convert.class})
public final class ConfigCommand extends CommandGroup {

    /** Base class of the {@code config} commands. */
    abstract static class Base implements Callable<Integer> {
        @Mixin
        final ConfigOptions config = new ConfigOptions();

        @Mixin
        final OutputOptions output = new OutputOptions();

        /** Loads the configuration and parses every setting, so that its tree has recorded all problems. */
        ConfigFile read() {
            ConfigFile opened = config.open(Map.of());
            opened.notes().forEach(System.err::println);
            ConfigFile.settings(opened.tree());
            return opened;
        }
    }

    @Command(
            name = "show",
            description =
                    "Prints every bookie, client, proxy and ZooKeeper setting, with its effective value and the source of that value.",
            footer = {"", "Example: daybook config show bookie.yaml"})
    static final class Show extends Base {
        record SettingRow(
                String key,
                String value,
                String from,
                @JsonProperty("default") String defaultValue,
                String bounds) {}

        @Override
        public Integer call() {
            ConfigTree tree = read().tree();
            tree.check();
            Table<SettingRow> table = new Table<>(SettingRow.class);
            for (ConfigSetting setting : tree.settings()) {
                String bounds = setting.min() == null && setting.max() == null
                        ? ""
                        : Objects.requireNonNullElse(setting.min(), "any") + " to "
                                + Objects.requireNonNullElse(setting.max(), "any");
                table.add(new SettingRow(
                        setting.path(),
                        Objects.requireNonNullElse(setting.value(), ""),
                        setting.origin(),
                        Objects.requireNonNullElse(setting.byDefault(), "none"),
                        bounds));
            }
            output.print(table);
            return ExitCode.OK;
        }
    }

    @Command(
            name = "check",
            description = "Validates a configuration and prints all its problems. Exits with 7 if there are any.",
            footer = {"", "Example: daybook config check bookie.yaml"})
    static final class Check extends Base {
        record Problems(List<String> problems) {}

        @Override
        public Integer call() {
            ConfigFile opened = read();
            opened.checkClientAuthentication();
            List<String> problems = opened.tree().problems();
            if (output.json()) {
                JsonOutput.print(new Problems(problems));
            } else if (problems.isEmpty()) {
                System.out.println("no problems");
            } else {
                problems.forEach(System.out::println);
            }
            return problems.isEmpty() ? ExitCode.OK : ExitCode.PROBLEMS;
        }
    }

    @Command(
            name = "convert",
            description =
                    "Converts a BookKeeper configuration file to Daybook's YAML. Keys that have no effect in Daybook are reported on standard error.",
            footer = {"", "Example: daybook config convert bk_server.conf >bookie.yaml"})
    static final class Convert extends Base {
        @Override
        public Integer call() throws IOException {
            ConfigFile opened = config.open(Map.of());
            ConfigTree tree = opened.tree();
            ConfigFile.settings(tree);
            opened.checkClientAuthentication();
            tree.check();
            opened.notes().forEach(System.err::println);
            if (opened.stock()) {
                System.err.println(
                        "bookie.bind and bookie.advertised are the addresses of this machine; change them if you use the file on another one");
            }
            List<ConfigSetting> given = tree.settings().stream()
                    .filter(setting ->
                            setting.value() != null && !setting.origin().equals("default"))
                    .toList();
            if (output.json()) {
                Map<String, Object> settings = new LinkedHashMap<>();
                given.forEach(setting -> settings.put(setting.path(), Objects.requireNonNull(setting.value())));
                JsonOutput.print(settings);
            } else {
                System.out.print(YamlFile.write(given));
            }
            return ExitCode.OK;
        }
    }
}
