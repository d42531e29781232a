package io.daybook.cli.completion;

import static java.util.stream.Collectors.joining;

import io.daybook.cli.completion.CompletedCommand.Flag;
import io.daybook.cli.completion.CompletedCommand.Values;

/** Writes the table of commands for fish. */
final class FishTable {
    private FishTable() {}

    static String of(CompletedCommand program) {
        StringBuilder steps = new StringBuilder();
        StringBuilder rules = new StringBuilder();
        for (CompletedCommand command : program.all().toList()) {
            String rule = "complete -c daybook -n \"__daybook_at %s\"".formatted(quote(command.path()));
            for (CompletedCommand below : command.subcommands()) {
                String patterns = below.names().stream()
                        .map(name -> quote(command.path() + " " + name))
                        .collect(joining(" "));
                steps.append("        case %s\n            echo %s\n".formatted(patterns, quote(below.path())));
                rules.append("%s -a %s -d %s\n"
                        .formatted(rule, quote(String.join(" ", below.names())), quote(below.summary())));
            }
            for (Flag option : command.options()) {
                String names = option.names().stream()
                        .map(name -> name.startsWith("--") ? "-l " + name.substring(2) : "-s " + name.substring(1))
                        .collect(joining(" "));
                String value = option.needsValue() ? " -r" + values(option.values()) : "";
                rules.append("%s %s%s -d %s\n".formatted(rule, names, value, quote(option.summary())));
            }
            rules.append(rule).append(values(command.arguments())).append('\n');
        }
        return """
                # Prints the subcommand $argv[2] of the command $argv[1], or that command if there is none.
                function __daybook_step
                    switch "$argv"
                %s        case '*'
                            echo $argv[1]
                    end
                end

                %s""".formatted(steps, rules);
    }

    private static String values(Values values) {
        return (values.files() ? " -F" : " -f")
                + (values.words().isEmpty() ? "" : " -a " + quote(String.join(" ", values.words())));
    }

    private static String quote(String text) {
        return "'" + text.replace("\\", "\\\\").replace("'", "\\'") + "'";
    }
}
