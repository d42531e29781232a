package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.cli.config.ClientOptions;
import io.daybook.cli.config.ConfigOptions;
import io.daybook.cli.connection.MetadataOption;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.output.OutputOptions;
import java.io.IOException;
import java.lang.reflect.Member;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Generates docs/reference/commands.md from the picocli model, and checks that the page is current. The page's
 * introduction, up to {@link #MARKER}, is written by hand. With {@code -Dpages.update=true} the test rewrites the rest.
 */
final class CommandReferenceTest {
    private static final Path PAGE = Path.of("../docs/reference/commands.md");
    private static final String REGENERATE =
            "mvn -B -Dquick -pl cli -am package -Dtest=CommandReferenceTest -Dpages.update=true";
    private static final String MARKER =
            "<!-- The rest of this page is generated from the --help texts. To regenerate it, run:\n     " + REGENERATE
                    + " -->\n";

    /** The classes of options that many commands share. The page lists each group once, under the name given here. */
    private static final Map<Class<?>, String> SHARED_OPTIONS = Map.of(
            MetadataOption.class, "Cluster",
            ClientOptions.class, "Client",
            ConfigOptions.class, "Configuration",
            NamespaceOptions.class, "Namespace",
            OutputOptions.class, "Output");

    private final StringBuilder commandSections = new StringBuilder();
    private final SortedMap<String, SortedMap<String, ArgSpec>> sharedOptions = new TreeMap<>();

    @Test
    void thePageMatchesTheHelpTexts() throws IOException {
        String page = Files.readString(PAGE);
        assertThat(page).contains(MARKER);
        String expected = page.substring(0, page.indexOf(MARKER)) + MARKER + generate();
        if (Boolean.getBoolean("pages.update")) {
            Files.writeString(PAGE, expected);
        }

        assertThat(Files.readString(PAGE).lines().toList())
                .as("docs/reference/commands.md; regenerate it with: " + REGENERATE)
                .containsExactlyElementsOf(expected.lines().toList());
    }

    private String generate() {
        CommandSpec program = Main.commandLine().getCommandSpec();
        subcommands(program).forEach(this::addCommand);
        StringBuilder text = new StringBuilder("\n## Commands\n").append(commandTable(program));
        text.append(commandSections).append("\n## Shared options\n");
        sharedOptions.forEach((name, options) ->
                text.append("\n### %s options\n".formatted(name)).append(argumentTable(List.copyOf(options.values()))));
        return text.toString();
    }

    private void addCommand(CommandSpec command) {
        boolean topLevel = command.parent() == command.root();
        commandSections.append("\n%s %s\n".formatted(topLevel ? "##" : "###", command.qualifiedName()));
        Arrays.stream(command.usageMessage().description()).forEach(this::addParagraph);
        for (String alias : command.aliases()) {
            addParagraph("Alias: `%s`.".formatted(alias));
        }
        if (!command.subcommands().isEmpty()) {
            commandSections.append(commandTable(command));
            subcommands(command).forEach(this::addCommand);
            return;
        }
        List<String> examples = new ArrayList<>();
        for (String line : command.usageMessage().footer()) {
            if (HelpLayout.isExample(line)) {
                examples.add("    " + line.replaceFirst("^Examples?:", "").strip() + "\n");
            } else if (!line.isEmpty()) {
                addParagraph(line);
            }
        }
        commandSections.append("\n").append(String.join("", examples));
        addArguments(command);
    }

    private void addArguments(CommandSpec command) {
        List<ArgSpec> own = new ArrayList<>();
        SortedMap<String, String> links = new TreeMap<>();
        List<ArgSpec> all = new ArrayList<>(command.positionalParameters());
        all.addAll(HelpLayout.options(command));
        for (ArgSpec argument : all) {
            String group = argument.userObject() instanceof Member member
                    ? SHARED_OPTIONS.get(member.getDeclaringClass())
                    : null;
            if (group != null) {
                sharedOptions
                        .computeIfAbsent(group, absent -> new TreeMap<>())
                        .put(HelpLayout.label(argument), argument);
                links.put(group, "[%1$s](#%1$s-options)".formatted(group.toLowerCase(Locale.ROOT)));
            } else if (!(argument instanceof OptionSpec option && (option.usageHelp() || option.versionHelp()))) {
                own.add(argument);
            }
        }
        commandSections.append(argumentTable(own));
        if (!links.isEmpty()) {
            addParagraph("Shared options: " + String.join(", ", links.values()) + ".");
        }
    }

    private void addParagraph(String text) {
        commandSections.append("\n").append(text).append("\n");
    }

    /** Returns each subcommand once, although picocli lists it under its aliases too. */
    private static Stream<CommandSpec> subcommands(CommandSpec command) {
        return command.subcommands().values().stream().distinct().map(CommandLine::getCommandSpec);
    }

    private static String commandTable(CommandSpec parent) {
        return subcommands(parent)
                .map(command -> "| [`%s`](#%s) | %s |\n"
                        .formatted(command.name(), command.qualifiedName("-"), HelpLayout.summary(command)))
                .collect(Collectors.joining("", "\n| command | description |\n|---|---|\n", ""));
    }

    private static String argumentTable(List<ArgSpec> arguments) {
        return arguments.isEmpty()
                ? ""
                : arguments.stream()
                        .map(argument -> "| `%s` | %s%s |\n"
                                .formatted(
                                        HelpLayout.label(argument).replace("|", "\\|"),
                                        String.join(" ", argument.description()).replace("*", "\\*"),
                                        argument.isOption() && argument.required() && argument.group() == null
                                                ? " (required)"
                                                : ""))
                        .collect(Collectors.joining("", "\n| argument | description |\n|---|---|\n", ""));
    }
}
