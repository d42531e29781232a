package io.daybook.cli;

import io.daybook.cli.access.AccessCommand;
import io.daybook.cli.bench.BenchCommand;
import io.daybook.cli.bookie.BookieCommand;
import io.daybook.cli.cluster.ClusterCommand;
import io.daybook.cli.config.ConfigCommand;
import io.daybook.cli.dev.DemoCommand;
import io.daybook.cli.dev.DevCommand;
import io.daybook.cli.dev.PackageCommand;
import io.daybook.cli.dev.SimulateCommand;
import io.daybook.cli.dev.TestCommand;
import io.daybook.cli.dev.TutorialCommand;
import io.daybook.cli.dev.ZooKeeperCommand;
import io.daybook.cli.input.StandardInput;
import io.daybook.cli.ledger.LedgerCommand;
import io.daybook.cli.output.StandardOutput;
import io.daybook.cli.proxy.ProxyCommand;
import io.daybook.cli.stream.StreamCommand;
import io.daybook.cli.support.CommandGroup;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.ProgramInfo;
import io.daybook.cli.tls.TlsCommand;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The entry point of {@code daybook}: parses the command line and exits with the command's code. */
@Command(
        name = "daybook",
        description = "Keeps log streams: replicated, durable, in order.",
        mixinStandardHelpOptions = true,
        versionProvider = ProgramInfo.class,
        synopsisSubcommandLabel = "COMMAND",
        scope = CommandLine.ScopeType.INHERIT,
        footer = {
            "",
            "Exit codes: 0 done, 1 failed, 2 wrong usage, 3 not found, 4 conflict or fenced, 5 unavailable or timed out,",
            "6 refused, 7 a check found problems, 130 interrupted,",
            "141 the reader of its output went away.",
            "",
            "Example: daybook demo"
        })
public final class Main extends CommandGroup {

    private static final List<Class<?>> COMMANDS = List.of(
            DemoCommand.class,
            TestCommand.class,
            PackageCommand.class,
            DevCommand.class,
            StreamCommand.class,
            LedgerCommand.class,
            BookieCommand.class,
            ProxyCommand.class,
            AccessCommand.class,
            ClusterCommand.class,
            ZooKeeperCommand.class,
            ConfigCommand.class,
            TlsCommand.class,
            SimulateCommand.class,
            BenchCommand.class,
            TutorialCommand.class,
            HelpCommand.class);

    private Main() {}

    public static void main(String[] args) {
        Locale.setDefault(Locale.ROOT); // scripts read what is printed: its digits and names are the same everywhere
        StandardInput.install();
        StandardOutput.install();
        System.exit(execute(args));
    }

    /** Runs one command; returns its exit code. */
    public static int execute(String... args) {
        for (String word : args) {
            if (word.indexOf('\ufffd') >= 0) { // two such words may have been different ones
                System.err.println(
                        "daybook: '%s' is not UTF-8 text; convert it, for example with iconv -t UTF-8".formatted(word));
                return ExitCode.USAGE;
            }
        }
        return commandLine(args.length == 0 ? "" : args[0]).execute(args);
    }

    /** All commands, with their converters and handlers. */
    static CommandLine commandLine() {
        return commandLine("");
    }

    /** The command {@code name} alone, because reading what all of them take is a good part of a short one's time; all if there is none of that name. */
    private static CommandLine commandLine(String name) {
        FailureReporter problems = new FailureReporter();
        List<Class<?>> named = COMMANDS.stream()
                .filter(command -> !command.equals(HelpCommand.class)
                        && command.getAnnotation(Command.class).name().equals(name))
                .toList();
        CommandLine program = new CommandLine(new Main());
        (named.isEmpty() ? COMMANDS : named).forEach(program::addSubcommand);
        program.setExpandAtFiles(false) // '@orders' is a name, whatever files are in the current folder
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setParameterExceptionHandler(problems)
                .setExecutionExceptionHandler(problems)
                .setExecutionStrategy(problems::execute);
        Converters.register(program);
        return program;
    }
}
