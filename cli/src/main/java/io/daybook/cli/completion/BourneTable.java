package io.daybook.cli.completion;

import static java.util.stream.Collectors.joining;

import io.daybook.cli.completion.CompletedCommand.Flag;
import io.daybook.cli.completion.CompletedCommand.Values;
import java.util.List;
import java.util.stream.Stream;

/** Writes the table of commands as functions that both bash and zsh can run. */
final class BourneTable {
    private BourneTable() {}

    /** @param described whether each candidate is written as NAME:DESCRIPTION, which zsh displays */
    static String of(CompletedCommand program, boolean described) {
        StringBuilder steps = new StringBuilder();
        StringBuilder candidates = new StringBuilder();
        StringBuilder values = new StringBuilder();
        for (CompletedCommand command : program.all().toList()) {
            for (CompletedCommand below : command.subcommands()) {
                steps.append(branch(command, below.names(), "command=" + quote(below.path())));
            }
            Stream<String> words = Stream.concat(
                    command.subcommands().stream()
                            .flatMap(below -> candidates(below.names(), below.summary(), described)),
                    command.arguments().words().stream().map(BourneTable::quote));
            Stream<String> options = command.options().stream()
                    .flatMap(option -> candidates(option.names(), option.summary(), described));
            candidates.append("        %s) choices=%s flags=%s files=%s ;;\n"
                    .formatted(
                            quote(command.path()),
                            array(words),
                            array(options),
                            command.arguments().files()));
            command.options().stream()
                    .filter(Flag::needsValue)
                    .forEach(option -> values.append(branch(command, option.names(), assignments(option.values()))));
        }
        return """
                # Moves $command to its subcommand $1, if there is one.
                _daybook_step() {
                    case "$command $1" in
                %s    esac
                }

                # Sets the candidates for a word after $command.
                _daybook_candidates() {
                    case $command in
                %s    esac
                }

                # Sets the candidates for the value of option $1, or fails if it needs no value.
                _daybook_values() {
                    case "$command $1" in
                %s        *) return 1 ;;
                    esac
                }
                """.formatted(steps, candidates, values);
    }

    private static String branch(CompletedCommand command, List<String> words, String action) {
        String patterns =
                words.stream().map(word -> quote(command.path() + " " + word)).collect(joining(" | "));
        return "        %s) %s ;;\n".formatted(patterns, action);
    }

    private static String assignments(Values values) {
        return "choices=%s files=%s".formatted(array(values.words().stream().map(BourneTable::quote)), values.files());
    }

    private static Stream<String> candidates(List<String> names, String summary, boolean described) {
        return names.stream().map(name -> quote(described ? name + ":" + summary : name));
    }

    private static String array(Stream<String> quoted) {
        return quoted.collect(joining(" ", "(", ")"));
    }

    private static String quote(String text) {
        return "'" + text.replace("'", "'\\''") + "'";
    }
}
