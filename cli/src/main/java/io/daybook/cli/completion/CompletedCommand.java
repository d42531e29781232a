package io.daybook.cli.completion;

import java.util.List;
import java.util.stream.Stream;

/**
 * What a shell needs to know about a command.
 *
 * @param path the words that run the command, such as {@code daybook stream list}
 * @param names the last of these words, followed by its aliases
 * @param arguments what its positional arguments may be
 */
public record CompletedCommand(
        String path,
        List<String> names,
        String summary,
        List<Flag> options,
        Values arguments,
        List<CompletedCommand> subcommands) {

    /**
     * An option of a command.
     *
     * @param needsValue whether the next word is always the option's value
     */
    public record Flag(List<String> names, String summary, boolean needsValue, Values values) {}

    /** The candidates for a value: some fixed words, file names, or nothing. */
    public record Values(List<String> words, boolean files) {}

    /** Returns this command and all commands below it. */
    Stream<CompletedCommand> all() {
        return Stream.concat(Stream.of(this), subcommands.stream().flatMap(CompletedCommand::all));
    }
}
