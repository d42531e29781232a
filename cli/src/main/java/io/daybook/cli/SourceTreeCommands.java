package io.daybook.cli;

import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/**
 * The commands that only the launcher script of the source tree can run. An installed program omits them from its help
 * and its completion scripts, but still knows them, so that it can say where to run them.
 */
final class SourceTreeCommands {
    private static final Set<String> NAMES = Set.of("daybook test", "daybook package", "daybook bench micro");

    private SourceTreeCommands() {}

    /** Hides these commands in the model, unless the launcher script has passed the path of a source tree. */
    static void hideIfInstalled(CommandLine program) {
        if (System.getProperty("daybook.home") == null) {
            hideBelow(program);
        }
    }

    private static void hideBelow(CommandLine group) {
        for (CommandLine command : group.getSubcommands().values()) {
            CommandSpec spec = command.getCommandSpec();
            if (NAMES.contains(spec.qualifiedName())) {
                spec.usageMessage().hidden(true);
            }
            hideBelow(command);
        }
    }
}
