package io.daybook.cli.bench;

import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.ProgramInfo;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/** Describes the program and the command line that produced a benchmark's result. */
final class BenchProvenance {
    private static final String UNKNOWN = "unknown";

    private BenchProvenance() {}

    /** Returns the version and the commit of this program, by label. */
    static Map<String, String> program() {
        Map<String, String> facts = new LinkedHashMap<>();
        facts.put("Daybook", version());
        facts.put("source", source());
        return facts;
    }

    private static String version() {
        return Objects.requireNonNullElse(ProgramInfo.version(), "not packaged");
    }

    /** Returns the Git commit of the source tree, if the program runs from one. */
    private static String source() {
        String home = System.getProperty("daybook.home");
        if (home == null) {
            return UNKNOWN;
        }
        try {
            Process git = new ProcessBuilder("git", "-C", home, "describe", "--always", "--dirty")
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            String commit = new String(git.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
            return git.waitFor() == 0 && !commit.isEmpty() ? commit : UNKNOWN;
        } catch (IOException noGit) {
            return UNKNOWN;
        } catch (InterruptedException e) {
            throw new CommandFailure(ExitCode.INTERRUPTED, "interrupted", e);
        }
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
