package io.daybook.cli.bench;

import io.daybook.base.config.Release;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Describes the program and the command line that produced a benchmark's result. */
final class BenchProvenance {
    private static final String UNKNOWN = "unknown";

    private BenchProvenance() {}

    /** Returns the version and the commit of this program, by label. */
    static Map<String, String> program() {
        Map<String, String> facts = new LinkedHashMap<>();
        facts.put("Daybook", Release.VERSION);
        facts.put("source", Release.COMMIT.isEmpty() ? UNKNOWN : Release.COMMIT);
        return facts;
    }

    /**
     * Returns the command line that repeats this benchmark. For a temporary cluster it includes {@code --local}, so
     * that the repetition does not pick up another cluster.
     */
    static String command(List<String> arguments, boolean temporary) {
        List<String> all = new ArrayList<>(arguments);
        if (temporary
                && arguments.stream()
                        .noneMatch(argument -> argument.equals("--local") || argument.startsWith("--data"))) {
            all.add("--local");
        }
        return commandLine(all);
    }

    /** Returns the shell command that runs this program with {@code arguments}. */
    static String commandLine(List<String> arguments) {
        return "./daybook " + arguments.stream().map(BenchProvenance::quoted).collect(Collectors.joining(" "));
    }

    private static String quoted(String argument) {
        return argument.matches("[\\w./:=+,@%-]+") ? argument : "'" + argument.replace("'", "'\\''") + "'";
    }
}
