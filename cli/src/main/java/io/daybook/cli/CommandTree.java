package io.daybook.cli;

import io.daybook.cli.support.CommandGroup;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Builds the part of picocli's command model that a command line needs. Picocli inspects the options of a command and
 * of all its subcommands by reflection, which for the whole model takes longer than a short command itself.
 *
 * <p>A command that is only passed through or listed gets an <i>outline</i>: a model with the name and the texts of its
 * annotation, but without options or subcommands. Arguments that are not plainly a command or a request for help get
 * the whole model of their group, so that errors can suggest any command.
 */
final class CommandTree {
    private static final Set<String> HELP_OPTIONS = Set.of("-h", "--help", "-V", "--version");

    /** The aliases that a command of this name has in every group. */
    private static final Map<String, String> STANDARD_ALIASES = Map.of("list", "ls", "info", "describe");

    /** The commands that work with the model of all other commands. */
    private static final Set<Class<?>> NEED_WHOLE_MODEL = Set.of(HelpCommand.class, CompletionCommand.class);

    private CommandTree() {}

    /** Adds {@code ls} and {@code describe} to the matching commands below {@code group}, at any depth. */
    static void addStandardAliases(CommandLine group) {
        for (CommandLine command : Set.copyOf(group.getSubcommands().values())) {
            CommandSpec spec = command.getCommandSpec();
            String alias = STANDARD_ALIASES.get(spec.name());
            if (alias != null) {
                spec.aliases(Stream.concat(Stream.of(spec.aliases()), Stream.of(alias))
                        .distinct()
                        .toArray(String[]::new));
            }
            addStandardAliases(command);
        }
    }

    /** Adds to {@code group} those of its {@code commands} that are needed for the arguments after its name. */
    static void addSubcommands(CommandLine group, List<Class<?>> commands, List<String> arguments) {
        Class<?> named = arguments.isEmpty() ? null : find(commands, arguments.get(0));
        if (named != null && !NEED_WHOLE_MODEL.contains(named)) {
            add(group, named, arguments.subList(1, arguments.size()));
            return;
        }
        boolean onlyListed = asksForHelp(arguments);
        for (Class<?> command : commands) {
            group.addSubcommand(onlyListed ? outline(command) : command);
        }
    }

    private static void add(CommandLine parent, Class<?> command, List<String> arguments) {
        List<Class<?>> subcommands = List.of(annotation(command).subcommands());
        boolean passedThrough = CommandGroup.class.isAssignableFrom(command)
                && !arguments.isEmpty()
                && (asksForHelp(arguments) || find(subcommands, arguments.get(0)) != null);
        if (passedThrough) {
            CommandLine group = outline(command);
            addSubcommands(group, subcommands, arguments);
            parent.addSubcommand(group);
        } else {
            parent.addSubcommand(command);
        }
    }

    private static boolean asksForHelp(List<String> arguments) {
        return !arguments.isEmpty() && HELP_OPTIONS.containsAll(arguments);
    }

    private static @Nullable Class<?> find(List<Class<?>> commands, String name) {
        for (Class<?> command : commands) {
            Command declared = annotation(command);
            if (declared.name().equals(name)
                    || name.equals(STANDARD_ALIASES.get(declared.name()))
                    || List.of(declared.aliases()).contains(name)) {
                return command;
            }
        }
        return null;
    }

    private static CommandLine outline(Class<?> command) {
        CommandSpec spec = CommandSpec.create();
        spec.updateCommandAttributes(annotation(command), CommandLine.defaultFactory());
        return new CommandLine(spec);
    }

    private static Command annotation(Class<?> command) {
        return command.getAnnotation(Command.class);
    }
}
