package io.daybook.benchmarks.child;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The JVM options that the launcher script reads from {@code conf/*.options}. Child JVMs get the same files, so a
 * benchmark measures the configuration that a deployment has.
 *
 * @param directory the directory of the files, or null if this program runs without its launcher, as in a test
 */
public record LauncherOptions(@Nullable Path directory) {
    private static final String COMMON_FILE = "jvm.options";
    private static final String BOOKIE_FILE = "bookie.options";
    private static final Pattern HEAP_OR_COLLECTOR = Pattern.compile("-Xm|-XX:\\+Use\\w*GC");

    /** The environment variables from which a JVM takes options. Child JVMs inherit them. */
    private static final List<String> OPTION_VARIABLES =
            List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS");

    /** Finds the files where the launcher does: in the source tree, or beside the directory of the program's jars. */
    public static LauncherOptions find() {
        return find(System.getProperty("daybook.home"), System.getProperty("java.class.path"));
    }

    static LauncherOptions find(@Nullable String sourceTree, String classPath) {
        if (sourceTree != null) {
            return new LauncherOptions(Path.of(sourceTree, "deploy", "conf"));
        }
        Path jars = Path.of(classPath.split(File.pathSeparator, 2)[0])
                .toAbsolutePath()
                .getParent();
        Path conf = jars == null ? null : jars.resolveSibling("conf");
        return new LauncherOptions(conf != null && Files.exists(conf.resolve(COMMON_FILE)) ? conf : null);
    }

    /** Returns the options of every command. */
    public List<String> common() {
        return directory == null ? List.of() : List.of("@" + directory.resolve(COMMON_FILE));
    }

    /**
     * Returns the additional options of a bookie. Like the launcher, it returns none if the user has chosen a heap size
     * or a garbage collector.
     *
     * @param environment the environment that the bookie inherits
     * @throws IOException if the file of the common options cannot be read
     */
    public List<String> bookie(Map<String, String> environment) throws IOException {
        if (directory == null) {
            return List.of();
        }
        StringBuilder chosen =
                new StringBuilder(Files.readString(directory.resolve(COMMON_FILE), StandardCharsets.UTF_8)
                        .replaceAll("#.*", ""));
        OPTION_VARIABLES.forEach(name -> chosen.append(' ').append(environment.getOrDefault(name, "")));
        return HEAP_OR_COLLECTOR.matcher(chosen).find() ? List.of() : List.of("@" + directory.resolve(BOOKIE_FILE));
    }
}
