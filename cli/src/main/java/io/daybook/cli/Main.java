package io.daybook.cli;

import io.daybook.cli.access.AccessCommand;
import io.daybook.cli.archive.ArchiveCommand;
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
import io.daybook.cli.group.GroupCommand;
import io.daybook.cli.input.StandardInput;
import io.daybook.cli.ledger.LedgerCommand;
import io.daybook.cli.migrate.MigrateCommand;
import io.daybook.cli.output.StandardOutput;
import io.daybook.cli.proxy.ProxyCommand;
import io.daybook.cli.stream.StreamCommand;
import io.daybook.cli.stream.TopicCommand;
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
        description =
                "Daybook is a replicated, durable log store. This program runs its servers, and reads, writes and administers its streams and ledgers.",
        mixinStandardHelpOptions = true,
        versionProvider = ProgramInfo.class,
        synopsisSubcommandLabel = "COMMAND",
        scope = CommandLine.ScopeType.INHERIT,
        footer = {
            "",
            "Exit codes: 0 success, 1 failure, 2 usage error, 3 not found, 4 conflict or fenced, 5 unavailable or timed out, 6 refused, 7 a check found problems, 130 interrupted, 141 standard output was closed by its reader.",
            "",
            "Example: daybook demo"
        })
public final class Main extends CommandGroup {

    private static final List<CommandSection> SECTIONS = List.of(
            CommandSection.of("Get started", DemoCommand.class, DevCommand.class, TutorialCommand.class),
            CommandSection.of(
                    "Work with data",
                    StreamCommand.class,
                    TopicCommand.class,
                    GroupCommand.class,
                    ArchiveCommand.class,
                    LedgerCommand.class,
                    MigrateCommand.class),
            CommandSection.of(
                    "Run a cluster",
                    ClusterCommand.class,
                    BookieCommand.class,
                    ProxyCommand.class,
                    ZooKeeperCommand.class),
            CommandSection.of("Configure and secure", ConfigCommand.class, TlsCommand.class, AccessCommand.class),
            CommandSection.of(
                    "Tools", BenchCommand.class, SimulateCommand.class, CompletionCommand.class, HelpCommand.class),
            CommandSection.of("Develop Daybook", TestCommand.class, PackageCommand.class));

    private static final List<Class<?>> COMMANDS =
            SECTIONS.stream().flatMap(section -> section.commands().stream()).toList();

    private Main() {}

    public static void main(String[] args) {
        // Scripts parse the output, so numbers and names must be formatted the same way in every locale.
        Locale.setDefault(Locale.ROOT);
        // Otherwise picocli searches for Groovy, which opens every jar on the class path.
        System.setProperty("picocli.disable.closures", "true");
        StandardInput.install();
        StandardOutput.install();
        System.exit(execute(args));
    }

    /** Runs one command and returns its exit code. */
    public static int execute(String... args) {
        for (String argument : args) {
            if (argument.indexOf('\ufffd') >= 0) {
                // Java replaces invalid bytes with U+FFFD, so two different arguments could become the same name.
                System.err.println("daybook: '%s' is not UTF-8 text; convert it, for example with iconv -t UTF-8"
                        .formatted(argument));
                return ExitCode.USAGE;
            }
        }
        List<String> arguments = ArgumentOrder.withOutputAfterCommand(List.of(args));
        return commandLine(arguments).execute(arguments.toArray(String[]::new));
    }

    /** Returns the model of all commands, with their converters and exception handlers. */
    public static CommandLine commandLine() {
        return commandLine(List.of());
    }

    /** Returns a model with the commands that are needed to run {@code arguments}. */
    private static CommandLine commandLine(List<String> arguments) {
        FailureReporter reporter = new FailureReporter(Main::commandLine);
        CommandLine program = new CommandLine(new Main());
        CommandTree.addSubcommands(program, COMMANDS, arguments);
        CommandTree.addStandardAliases(program);
        SourceTreeCommands.hideIfInstalled(program);
        // Disable picocli's @file arguments: '@orders' is a name, even if a file called 'orders' exists.
        program.setExpandAtFiles(false)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setParameterExceptionHandler(reporter)
                .setExecutionExceptionHandler(reporter)
                .setExecutionStrategy(reporter::execute);
        Converters.register(program);
        HelpLayout.install(program, SECTIONS);
        return program;
    }
}
