package io.daybook.cli;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code daybook help}: {@code daybook help stream read} prints the same as {@code daybook stream read --help}. */
@Command(
        name = "help",
        description = "Prints the help of a command.",
        footer = {"", "Example: daybook help stream read"})
final class HelpCommand implements Runnable {

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli injects this field
    private CommandSpec spec;

    @Parameters(arity = "0..*", paramLabel = "COMMAND", description = "the command, such as 'stream read'")
    private List<String> names = new ArrayList<>();

    @Override
    public void run() {
        CommandLine command = spec.root().commandLine();
        for (String name : names) {
            CommandLine next = command.getSubcommands().get(name);
            if (next == null) {
                throw new ParameterException(
                        command,
                        "'%s' has no command '%s'"
                                .formatted(command.getCommandSpec().qualifiedName(), name));
            }
            command = next;
        }
        command.usage(System.out);
    }
}
