package io.daybook.manual;

import static io.daybook.manual.ManualProblems.require;
import static io.daybook.manual.ShellWords.values;

import io.daybook.cli.ArgumentParser;
import io.daybook.cli.Main;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;

/** Parses the arguments of {@code daybook} with the program's own model and converters. */
final class DaybookCommandCheck {
    private static final CommandLine PROGRAM = Main.commandLine();

    /** Values for the placeholders that the parser would reject. */
    private static final Map<String, String> PLACEHOLDERS = Map.of(
            "COMMAND",
            "stream",
            "HOST:PORT",
            "host:1",
            "ID",
            "1",
            "LEDGER",
            "1",
            "N",
            "1",
            "OFFSET",
            "1",
            "SEQ",
            "1",
            "E/Qw/Qa",
            "1/1/1");

    private final ConfigurationCheck configuration;

    DaybookCommandCheck(ConfigurationCheck configuration) {
        this.configuration = configuration;
    }

    /** Checks a complete command. */
    void check(List<String> arguments) {
        // The launcher script handles these two itself.
        if (!String.join(" ", arguments).matches("--archive-classes|bench micro .*")) {
            CommandLine command = parse(arguments);
            require(
                    command.getSubcommands().isEmpty()
                            || command.isUsageHelpRequested()
                            || command.isVersionHelpRequested(),
                    "missing subcommand after " + arguments);
        }
    }

    /** Checks a command in a sentence, which may leave out required arguments. */
    void checkMention(List<String> arguments) {
        try {
            parse(arguments);
        } catch (MissingParameterException incomplete) {
            requireAllMatched(incomplete.getCommandLine());
        }
    }

    /** Returns whether the text is the name of a command group, such as {@code stream}, followed by a word. */
    static boolean startsWithGroup(String text) {
        return PROGRAM.getSubcommands().values().stream()
                        .anyMatch(group ->
                                !group.getSubcommands().isEmpty() && text.startsWith(group.getCommandName() + " "))
                && text.matches("\\w+ [a-z].*");
    }

    static void checkTestName(String selector) {
        Pattern file = Pattern.compile("/" + selector.replaceFirst("#.*", "").replace("*", "\\w*") + "\\.java");
        require(Manual.FILES.stream().anyMatch(file.asPredicate()), "there is no test " + selector);
    }

    private CommandLine parse(List<String> arguments) {
        List<String> words = arguments.stream()
                .filter(word -> !word.equals("…"))
                .map(word -> PLACEHOLDERS.getOrDefault(word, word))
                .toList();
        configuration.checkSettings(values(words, "--set"));
        List<CommandLine> commands = ArgumentParser.parse(PROGRAM, words).asCommandLineList();
        CommandLine command = commands.getLast();
        requireAllMatched(command);
        if (command.getCommandName().equals("test")) {
            command.getParseResult()
                    .matchedPositionalValue(0, List.<String>of())
                    .forEach(DaybookCommandCheck::checkTestName);
        }
        return command;
    }

    /** Picocli does not report unknown arguments next to {@code --help} or a missing argument. */
    private static void requireAllMatched(CommandLine command) {
        for (CommandLine level = command; level != null; level = level.getParent()) {
            require(level.getUnmatchedArguments().isEmpty(), "unknown arguments " + level.getUnmatchedArguments());
        }
    }
}
