package io.daybook.benchmarks.compare;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The jars of a stock (unmodified) Apache BookKeeper release, which form the class path of its child JVMs.
 *
 * @param jars the jars in class path order
 */
public record StockRelease(List<Path> jars) {
    private static final String SERVER_JAR_PREFIX = "bookkeeper-server-";

    public StockRelease {
        jars = List.copyOf(jars);
    }

    /**
     * Parses a class path, in which {@code dir/*} stands for all jars in a directory.
     *
     * @throws IllegalArgumentException if the class path contains no BookKeeper server jar
     */
    public static StockRelease fromClassPath(String classPath) {
        List<Path> jars = new ArrayList<>();
        for (String entry : classPath.split(File.pathSeparator, -1)) {
            if (entry.endsWith("*")) {
                jars.addAll(jarsIn(Path.of(entry.substring(0, entry.length() - 1))));
            } else if (!entry.isBlank()) {
                jars.add(Path.of(entry));
            }
        }
        StockRelease release = new StockRelease(jars);
        if (release.serverJarName() == null) {
            throw new IllegalArgumentException(
                    "there is no bookkeeper-server jar on the class path %s".formatted(classPath));
        }
        return release;
    }

    private static List<Path> jarsIn(Path directory) {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> all = Files.list(directory)) {
            return all.filter(path -> path.toString().endsWith(".jar")).sorted().toList();
        } catch (IOException unreadable) {
            throw new IllegalArgumentException(
                    "cannot read directory %s: %s".formatted(directory, unreadable), unreadable);
        }
    }

    /** Returns the version of the release, taken from the name of the server jar. */
    public String version() {
        String name = serverJarName();
        return name == null ? "" : name.substring(SERVER_JAR_PREFIX.length(), name.length() - ".jar".length());
    }

    private @Nullable String serverJarName() {
        for (Path jar : jars) {
            String name = jar.getFileName().toString();
            if (name.startsWith(SERVER_JAR_PREFIX) && name.endsWith(".jar")) {
                return name;
            }
        }
        return null;
    }

    /** Returns the value for {@code -cp}: the jars of the release followed by {@code extraEntries}. */
    String classPath(List<Path> extraEntries) {
        StringBuilder path = new StringBuilder();
        Stream.concat(jars.stream(), extraEntries.stream())
                .forEach(jar ->
                        path.append(path.isEmpty() ? "" : File.pathSeparator).append(jar.toAbsolutePath()));
        return path.toString();
    }
}
