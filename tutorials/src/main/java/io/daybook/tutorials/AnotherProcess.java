package io.daybook.tutorials;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Starts the second process of a tutorial, with this process's JVM and class path. */
public final class AnotherProcess {
    private AnotherProcess() {}

    /** Runs {@code main} in a new process that shares this one's standard error. The caller reads its output. */
    public static Process start(Class<?> main, String... args) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                System.getProperty("java.home") + "/bin/java",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
        command.addAll(List.of(args));
        return new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }
}
