package io.daybook.cli;

import java.util.List;
import picocli.CommandLine.Command;

/** The top-level commands that {@code daybook --help} lists under one heading. */
record CommandSection(String heading, List<Class<?>> commands) {

    static CommandSection of(String heading, Class<?>... commands) {
        return new CommandSection(heading, List.of(commands));
    }

    List<String> names() {
        return commands.stream()
                .map(command -> command.getAnnotation(Command.class).name())
                .toList();
    }
}
