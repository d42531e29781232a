package io.daybook.cli.bookie;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import picocli.CommandLine.Model.CommandSpec;

/** A command about the bookie of this machine that another command was asked about: that command's own options, and others in the place of some. */
final class SuggestedCommand {
    private static final Set<String> NOT_OF_START = Set.of("-o", "--output", "--ledger", "--into");
    private static final Pattern PLAIN = Pattern.compile("[\\w@%+=:,./-]+");

    private SuggestedCommand() {}

    /**
     * For a shell to run.
     *
     * @param asked the command that was run
     * @param command words after {@code daybook bookie}: the command, what it is about, and its own options
     * @param replaced options, each with a value, that those of {@code command} stand for
     */
    static String of(CommandSpec asked, List<String> command, Set<String> replaced) {
        List<String> given = asked.root().commandLine().getParseResult().originalArgs();
        List<String> words = new ArrayList<>(List.of("daybook", "bookie"));
        command.stream().takeWhile(word -> !word.startsWith("-")).forEach(words::add);
        for (int i = given.lastIndexOf(asked.name()) + 1; i < given.size(); i++) {
            String option = given.get(i).replaceFirst("=.*", "");
            if (option.equals("--set") && sets(command, given.subList(i, Math.min(i + 2, given.size())))) {
                i += given.get(i).equals(option) ? 1 : 0;
            } else if (!NOT_OF_START.contains(option) && !replaced.contains(option)) {
                words.add(given.get(i));
            } else if (option.equals(given.get(i))) {
                i++; // its value
            }
        }
        command.stream().dropWhile(word -> !word.startsWith("-")).forEach(words::add);
        return String.join(
                " ",
                words.stream()
                        .map(word -> PLAIN.matcher(word).matches() ? word : "'" + word.replace("'", "'\\''") + "'")
                        .toList());
    }

    /** Whether {@code command} has another value for the setting that {@code option} gives, which may be one word or two. */
    private static boolean sets(List<String> command, List<String> option) {
        String key = String.join("=", option).replaceFirst("^--set=", "").replaceFirst("=.*", "=");
        return command.stream().anyMatch(word -> word.startsWith(key));
    }
}
