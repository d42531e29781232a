package io.daybook.cli;

import io.daybook.base.error.DaybookException;
import io.daybook.base.error.FileReason;
import io.daybook.base.exec.Futures;
import io.daybook.cli.config.ClientOptions;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.RewrittenErrors;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.FailureCodes;
import io.daybook.stream.MissingStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.RunLast;
import picocli.CommandLine.UnmatchedArgumentException;

/** Reports the failure of a command as one line on standard error, and returns the documented exit code. */
final class FailureReporter implements IParameterExceptionHandler, IExecutionExceptionHandler {
    private static final Pattern CHOICE =
            Pattern.compile("expected one of \\[(.*)] \\(case-insensitive\\) but was '(.*)'");
    private static final Set<String> BOOLEAN_WORDS = Set.of("true", "false", "yes", "no", "on", "off");

    /** The commands that run a server, whose log is read on other machines and with other settings. */
    private static final Set<String> SERVERS = Set.of("start", "janitor", "dev", "zookeeper");

    private final Function<List<String>, CommandLine> model;

    /** @param model returns a model of the program that includes the command with the given arguments */
    FailureReporter(Function<List<String>, CommandLine> model) {
        this.model = model;
    }

    @Override
    public int handleParseException(ParameterException problem, String[] arguments) {
        CommandLine command = problem.getCommandLine();
        String message = String.valueOf(problem.getMessage());
        if (problem instanceof UnmatchedArgumentException unmatched
                && !unmatched.getUnmatched().isEmpty()) {
            String argument = unmatched.getUnmatched().get(0);
            message =
                    (argument.startsWith("-") ? "unknown option '" : "unknown command or argument '") + argument + "'";
            List<String> suggestions = unmatched.getSuggestions();
            String hint = flagHint(command, List.of(arguments));
            if (hint.isEmpty()) {
                hint = hint(command, argument);
            }
            if (!hint.isEmpty()) {
                message += "; " + hint;
            } else if (!suggestions.isEmpty()) {
                message += "; did you mean " + String.join(" or ", suggestions) + "?";
            }
        }
        System.err.println("daybook: " + reword(message) + " (see '"
                + command.getCommandSpec().qualifiedName() + " --help')");
        return ExitCode.USAGE;
    }

    /** Returns a hint if a boolean option is followed by a word that was meant as its value, or an empty string. */
    private static String flagHint(CommandLine command, List<String> arguments) {
        for (int i = 0; i + 1 < arguments.size(); i++) {
            OptionSpec option = command.getCommandSpec().optionsMap().get(arguments.get(i));
            String word = arguments.get(i + 1).toLowerCase(Locale.ROOT);
            if (option == null || !option.typeInfo().isBoolean() || !BOOLEAN_WORDS.contains(word)) {
                continue;
            }
            if (option.arity().max() == 0) {
                return arguments.get(i) + " takes no value: give it alone, or omit it";
            }
            if (!word.equals("true") && !word.equals("false")) {
                return arguments.get(i) + " takes true or false";
            }
        }
        return "";
    }

    /** Returns a hint for a common mistake that leads to the unexpected {@code argument}, or an empty string. */
    private static String hint(CommandLine command, String argument) {
        if (argument.equals("version")) {
            return "did you mean --version?";
        }
        if (argument.equals("help")) {
            return "did you mean --help?";
        }
        if (!command.getSubcommands().isEmpty() && (argument.startsWith("-o") || argument.startsWith("--output"))) {
            return "it needs a format and a command, as in 'daybook -o json stream list'";
        }
        if (argument.contains("://")) {
            return "select a cluster with --metadata " + argument;
        }
        if (command.getCommandName().equals("append") && !argument.startsWith("-")) {
            return "the data to append is read from standard input, for example with <FILE";
        }
        return "";
    }

    /** Rewords picocli's messages that mention Java types or enum constants. */
    private static String reword(String message) {
        Matcher choice = CHOICE.matcher(message);
        String plain = choice.find()
                ? choice.replaceFirst(Matcher.quoteReplacement(
                        "'%s' is not one of %s".formatted(choice.group(2), choices(choice.group(1)))))
                : message;
        return plain.replace('\n', ' ')
                .replaceFirst("^Error: ", "")
                .replaceFirst("option option", "option")
                .replaceFirst("is not an? (int|long)$", "is not a whole number, or is out of range")
                .replaceFirst("is not a boolean$", "is not true or false")
                .replaceFirst("is not a double$", "is not a number");
    }

    /** Picocli lists both the name and the string form of an enum constant. This keeps the one with hyphens. */
    private static String choices(String listed) {
        List<String> all = List.of(listed.toLowerCase(Locale.ROOT).split(", ", -1));
        return all.stream()
                .filter(name -> !name.contains("_") || !all.contains(name.replace('_', '-')))
                .distinct()
                .collect(Collectors.joining(", "));
    }

    @Override
    public int handleExecutionException(Exception thrown, CommandLine command, ParseResult parsed) throws Exception {
        Remedies remedies = new Remedies(parsed, model);
        Throwable problem =
                Futures.cause(MissingStream.withAdvice(thrown, "list the streams with 'daybook stream list'"));
        if (!(problem instanceof CommandFailure known && known.quiet())) {
            // The cause may be that the command has used the settings of another cluster than the user meant.
            for (CommandSpec mixin : command.getCommandSpec().mixins().values()) {
                if (mixin.userObject() instanceof ClientOptions client) {
                    client.reportVariable();
                }
            }
        }
        if (problem instanceof CommandFailure failure) {
            return report(failure, remedies);
        }
        if (problem instanceof DaybookException known) {
            return report(remedies.complete(String.valueOf(known.getMessage())), FailureCodes.exitCode(known));
        }
        Throwable io = problem instanceof UncheckedIOException ? problem.getCause() : problem;
        if (io instanceof IOException failure) {
            return report(FileReason.of(failure), ExitCode.FAILED);
        }
        // Any other exception is a bug, so let picocli print its stack trace.
        throw thrown;
    }

    /** Runs a command or prints its help. Also handles a failure while the help is printed, such as a closed pipe. */
    int execute(ParseResult parsed) {
        rejectUnknownCommand(parsed);
        rejectMisleadingBooleans(parsed);
        Remedies remedies = new Remedies(parsed, model);
        List<CommandLine> commands = parsed.asCommandLineList();
        CommandSpec command = commands.getLast().getCommandSpec();
        for (CommandSpec mixin : command.mixins().values()) {
            if (mixin.userObject() instanceof OutputOptions output) {
                output.rewriteText(remedies::complete);
            }
        }
        try (RewrittenErrors ignored =
                SERVERS.contains(command.name()) ? null : RewrittenErrors.install(remedies::complete)) {
            return new RunLast().execute(parsed);
        } catch (CommandFailure failure) {
            return report(failure, remedies);
        }
    }

    /** Picocli ignores unmatched arguments next to --help or --version, and would print the help of the parent. */
    private static void rejectUnknownCommand(ParseResult parsed) {
        for (ParseResult level = parsed; level != null; level = level.subcommand()) {
            List<String> unmatched = level.unmatched();
            if (!level.commandSpec().subcommands().isEmpty()
                    && !unmatched.isEmpty()
                    && !unmatched.get(0).startsWith("-")) {
                throw new UnmatchedArgumentException(level.commandSpec().commandLine(), unmatched);
            }
        }
    }

    /**
     * Rejects two forms that picocli reads as false. An empty value, as in {@code --dry-run=$UNSET}, would run the
     * command for real. A negated alternative, such as {@code --off=false}, would count as chosen.
     */
    private static void rejectMisleadingBooleans(ParseResult parsed) {
        for (ParseResult level = parsed; level != null; level = level.subcommand()) {
            CommandLine command = level.commandSpec().commandLine();
            for (OptionSpec option : level.matchedOptions()) {
                if (!option.typeInfo().isBoolean()) {
                    continue;
                }
                String name = option.longestName();
                if (parsed.originalArgs().contains(name + "=")) {
                    throw new ParameterException(
                            command, name + "= has an empty value; give true or false, or omit the option");
                }
                if (option.group() != null && option.group().exclusive() && Boolean.FALSE.equals(option.getValue())) {
                    throw new ParameterException(
                            command,
                            name + " is one of several alternatives and cannot be false; give the one you mean");
                }
            }
        }
    }

    private static int report(CommandFailure failure, Remedies remedies) {
        return failure.quiet()
                ? failure.exitCode()
                : report(remedies.complete(String.valueOf(failure.getMessage())), failure.exitCode());
    }

    private static int report(String message, int code) {
        System.err.println("daybook: " + message);
        return code;
    }
}
