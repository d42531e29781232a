package io.daybook;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks the compiler commands in {@code jvm.options}. The JVM silently ignores a command that matches no method. */
class JvmOptionsTest {
    private static final String COMMAND = "-XX:CompileCommand=";
    private static final String QUIET = COMMAND + "quiet";

    @Test
    void namesOnlyMethodsThatExist() throws Exception {
        for (String command : compilerCommands()) {
            if (command.equals(QUIET)) {
                continue;
            }
            String[] pattern = command.split(",", -1)[1].split("::", -1);
            Class<?> type = Class.forName(pattern[0], false, getClass().getClassLoader());
            if (!pattern[1].equals("*")) {
                assertThat(type.getDeclaredMethods())
                        .as(command)
                        .extracting(Method::getName)
                        .contains(pattern[1]);
            }
        }
    }

    @Test
    void keepsCompilerCommandsOffStandardOutput() throws IOException {
        assertThat(compilerCommands()).first().isEqualTo(QUIET);
    }

    private static List<String> compilerCommands() throws IOException {
        // Tests run in their module's directory.
        return Files.readAllLines(Path.of("../deploy/conf/jvm.options")).stream()
                .filter(line -> line.startsWith(COMMAND))
                .toList();
    }
}
