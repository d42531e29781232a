package io.daybook.cli;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/**
 * Lays out the text of {@code --help}. It wraps lines only at spaces, and never wraps examples. By default, picocli
 * also wraps at punctuation, which splits URIs and timestamps so that they cannot be copied.
 */
final class HelpLayout {
    private static final int WIDTH = 80;
    private static final int OPTION_COLUMN = 26;
    private static final int COMMAND_COLUMN = 18;

    private HelpLayout() {}

    /**
     * Applies this layout to {@code program} and to the subcommands that it already has.
     *
     * @param topLevel the headings under which the help of {@code program} lists its commands
     */
    static void install(CommandLine program, List<CommandSection> topLevel) {
        Map<String, IHelpSectionRenderer> sections = new LinkedHashMap<>(program.getHelpSectionMap());
        sections.put(UsageMessageSpec.SECTION_KEY_DESCRIPTION, HelpLayout::description);
        sections.put(
                UsageMessageSpec.SECTION_KEY_PARAMETER_LIST,
                help -> argumentList("Arguments", help.commandSpec().positionalParameters()));
        sections.put(
                UsageMessageSpec.SECTION_KEY_OPTION_LIST, help -> argumentList("Options", options(help.commandSpec())));
        sections.put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING, help -> "");
        sections.put(
                UsageMessageSpec.SECTION_KEY_COMMAND_LIST,
                help -> help.commandSpec().parent() == null
                        ? sectionList(help, topLevel)
                        : commandList("Commands", help, name -> true));
        sections.put(UsageMessageSpec.SECTION_KEY_FOOTER, HelpLayout::footer);
        program.setHelpSectionMap(sections);
    }

    /** Returns the visible options of a command in alphabetical order. */
    static List<OptionSpec> options(CommandSpec command) {
        return command.options().stream()
                .filter(option -> !option.hidden())
                .sorted(Comparator.comparing(OptionSpec::longestName))
                .toList();
    }

    /** Returns how an option or a positional parameter is written, such as {@code -o, --output=FORMAT}. */
    static String label(ArgSpec argument) {
        if (argument instanceof OptionSpec option) {
            return String.join(", ", option.names()) + (option.arity().max() > 0 ? "=" + option.paramLabel() : "");
        }
        return argument.paramLabel();
    }

    /** Returns the first sentence of a command's description. */
    static String summary(CommandSpec command) {
        return command.usageMessage().description()[0].split("(?<=\\.) ", 2)[0];
    }

    /** Returns whether a line of a footer starts or continues the examples. */
    static boolean isExample(String footerLine) {
        return footerLine.startsWith("Example") || footerLine.startsWith(" ");
    }

    private static String description(Help help) {
        return Arrays.stream(help.commandSpec().usageMessage().description())
                .map(paragraph -> "\n" + wrap("", paragraph))
                .collect(Collectors.joining());
    }

    private static String argumentList(String heading, List<? extends ArgSpec> arguments) {
        return arguments.isEmpty()
                ? ""
                : arguments.stream()
                        .map(argument -> row(label(argument), OPTION_COLUMN, String.join(" ", argument.description())))
                        .collect(Collectors.joining("", "\n" + heading + ":\n", ""));
    }

    private static String sectionList(Help help, List<CommandSection> sections) {
        return sections.stream()
                .map(section -> commandList(section.heading(), help, section.names()::contains))
                .collect(Collectors.joining());
    }

    /** Lists the visible commands with the selected names. If there are none, the heading is omitted too. */
    private static String commandList(String heading, Help help, Predicate<String> selected) {
        String rows = help.subcommands().entrySet().stream()
                .filter(command ->
                        selected.test(command.getValue().commandSpec().name()))
                .map(command -> row(
                        command.getKey(),
                        COMMAND_COLUMN,
                        summary(command.getValue().commandSpec())))
                .collect(Collectors.joining());
        return rows.isEmpty() ? "" : "\n" + heading + ":\n" + rows;
    }

    private static String footer(Help help) {
        return Arrays.stream(help.commandSpec().usageMessage().footer())
                .map(line -> isExample(line) ? line + "\n" : wrap("", line))
                .collect(Collectors.joining());
    }

    /** Formats a label and its text, which starts at {@code column}. A long label gets a line of its own. */
    private static String row(String label, int column, String text) {
        String start = "  " + label + " ";
        return start.length() < column
                ? wrap(start + " ".repeat(column - start.length()), text)
                : "  " + label + "\n" + wrap(" ".repeat(column), text);
    }

    /** Wraps {@code text}. The first line starts with {@code prefix}, and the others are indented by its length. */
    private static String wrap(String prefix, String text) {
        List<String> lines = new ArrayList<>();
        String line = "";
        for (String word : text.split(" ", -1)) {
            if (!line.isEmpty() && prefix.length() + line.length() + 1 + word.length() > WIDTH) {
                lines.add(line);
                line = "";
            }
            line = line.isEmpty() ? word : line + " " + word;
        }
        lines.add(line);
        return prefix + String.join("\n" + " ".repeat(prefix.length()), lines) + "\n";
    }
}
