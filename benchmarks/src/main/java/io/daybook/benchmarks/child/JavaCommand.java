package io.daybook.benchmarks.child;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The command line of a child JVM, which uses the same Java installation as this process.
 *
 * @param options the JVM options
 * @param classPath the class path, which must include {@link ExitWithParent}
 * @param main the name of the main class
 * @param args the program arguments
 */
public record JavaCommand(List<String> options, String classPath, String main, List<String> args) {
    /** The options that Netty needs. They are repeated here for a program that runs without its launcher. */
    private static final List<String> NETTY_OPTIONS = List.of(
            "-Dio.netty.leakDetection.level=disabled",
            "-Dio.netty.tryReflectionSetAccessible=true",
            "--add-opens=java.base/java.nio=ALL-UNNAMED");

    /** The options that the launcher adds. Without them, Netty uses slower buffers. */
    private static final List<String> NATIVE_ACCESS =
            List.of("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow");

    /**
     * System properties that a child inherits. They say where native libraries are found and where they are unpacked.
     */
    private static final List<String> INHERITED_PROPERTIES =
            List.of("java.library.path", "ZstdNativePath", "java.io.tmpdir", "daybook.commit");

    /**
     * A shell prefix that makes the child ignore SIGINT. Ctrl-C signals every process of the terminal, but the children
     * must keep running until the parent has cleaned up and stops them.
     */
    private static final List<String> IGNORE_SIGINT = List.of("/bin/sh", "-c", "trap '' INT; exec \"$@\"", "sh");

    public JavaCommand {
        options = List.copyOf(options);
        args = List.copyOf(args);
    }

    /**
     * Returns a command that runs {@code main} with this process's class path. The JVM options of the launcher come
     * before {@code options}.
     */
    public static JavaCommand withCurrentClassPath(List<String> options, String main, List<String> args) {
        List<String> all = new ArrayList<>(NETTY_OPTIONS);
        all.addAll(LauncherOptions.find().common());
        all.addAll(options);
        for (String property : INHERITED_PROPERTIES) {
            String value = System.getProperty(property);
            if (value != null) {
                all.add("-D" + property + "=" + value);
            }
        }
        return new JavaCommand(all, System.getProperty("java.class.path"), main, args);
    }

    /** Returns the full command line to pass to the operating system. */
    List<String> line() {
        List<String> line = new ArrayList<>(IGNORE_SIGINT);
        line.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        line.addAll(NATIVE_ACCESS);
        line.addAll(options);
        line.addAll(List.of("-cp", classPath, ExitWithParent.class.getName(), main));
        line.addAll(args);
        return line;
    }
}
