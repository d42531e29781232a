package io.daybook.cli;

import io.daybook.cli.completion.CompletedCommand;
import io.daybook.cli.completion.CompletedCommand.Flag;
import io.daybook.cli.completion.CompletedCommand.Values;
import io.daybook.cli.completion.Shell;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.support.ExitCode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code daybook completion}: prints a completion script, which is derived from picocli's model of all commands. */
@Command(
        name = "completion",
        description =
                "Prints a script that completes commands and options in bash, zsh or fish. The Debian package installs these scripts.",
        footer = {
            "",
            "Example: source <(daybook completion bash)",
            "         daybook completion zsh >~/.zsh/completions/_daybook",
            "         daybook completion fish >~/.config/fish/completions/daybook.fish"
        })
final class CompletionCommand implements Callable<Integer> {
    @Spec
    @SuppressWarnings("NullAway.Init") // picocli injects this field
    private CommandSpec spec;

    @Parameters(index = "0", paramLabel = "SHELL", description = "bash, zsh or fish")
    private Shell shell = Shell.BASH;

    @Mixin
    private final OutputOptions output = new OutputOptions();

    record CompletionScript(String shell, String script) {}

    @Override
    public Integer call() throws IOException {
        String script = shell.script(describe(spec.root()));
        output.print(new CompletionScript(shell.name().toLowerCase(Locale.ROOT), script), script.stripTrailing());
        return ExitCode.OK;
    }

    private CompletedCommand describe(CommandSpec command) {
        List<CompletedCommand> subcommands = command.subcommands().values().stream()
                .distinct()
                .map(CommandLine::getCommandSpec)
                .filter(subcommand -> !subcommand.usageMessage().hidden())
                .map(this::describe)
                .toList();
        List<OptionSpec> options = new ArrayList<>(HelpLayout.options(command));
        if (!subcommands.isEmpty()) {
            // A group accepts --output on behalf of its commands.
            options.add(spec.findOption("--output"));
        }
        return new CompletedCommand(
                command.qualifiedName(),
                List.copyOf(command.names()),
                HelpLayout.summary(command),
                options.stream().map(CompletionCommand::describe).toList(),
                values(command.positionalParameters()),
                subcommands);
    }

    private static Flag describe(OptionSpec option) {
        String summary = String.join(" ", option.description()).split("; |\\. | \\(default", 2)[0];
        return new Flag(List.of(option.names()), summary, option.arity().min() > 0, values(List.of(option)));
    }

    private static Values values(List<? extends ArgSpec> arguments) {
        List<String> words = new ArrayList<>();
        for (ArgSpec argument : arguments) {
            Iterable<String> candidates = argument.completionCandidates();
            if (candidates != null) {
                candidates.forEach(word -> words.add(word.toLowerCase(Locale.ROOT)));
            }
        }
        boolean files = arguments.stream()
                .flatMap(argument -> Stream.of(argument.auxiliaryTypes()))
                .anyMatch(Path.class::equals);
        return new Values(words, files);
    }
}
