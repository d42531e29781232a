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
 * The jars of a stock (unmodified) release of another system, which form the class path of its child JVMs.
 *
 * @param product the system that the jars contain
 * @param jars the jars in class path order
 */
public record StockRelease(Product product, List<Path> jars) {

    /** A system whose released jars a comparison can run. */
    public enum Product {
        BOOKKEEPER("bookkeeper", "bookkeeper-server", "BookKeeperAdapter"),
        DISTRIBUTEDLOG("bookkeeper", "distributedlog-core", "DistributedLogAdapter"),
        KAFKA("kafka", "kafka-clients", "KafkaAdapter");

        private final String release;
        private final String artifact;
        private final String adapter;

        Product(String release, String artifact, String adapter) {
            this.release = release;
            this.artifact = artifact;
            this.adapter = adapter;
        }

        /** Returns the name of the release that contains this product, a directory of {@code benchmarks/releases}. */
        public String release() {
            return release;
        }

        /** Returns the name of the class that adapts this product's client to the load generator. */
        String adapter() {
            return adapter;
        }
    }

    public StockRelease {
        jars = List.copyOf(jars);
    }

    /**
     * Parses a class path, in which {@code dir/*} stands for all jars in a directory.
     *
     * @throws IllegalArgumentException if the class path does not contain {@code product}
     */
    public static StockRelease fromClassPath(Product product, String classPath) {
        List<Path> jars = new ArrayList<>();
        for (String entry : classPath.split(File.pathSeparator, -1)) {
            if (entry.endsWith("*")) {
                jars.addAll(jarsIn(Path.of(entry.substring(0, entry.length() - 1))));
            } else if (!entry.isBlank()) {
                jars.add(Path.of(entry));
            }
        }
        StockRelease release = new StockRelease(product, jars);
        if (release.productJarName() == null) {
            throw new IllegalArgumentException(
                    "there is no %s jar on the class path %s".formatted(product.artifact, classPath));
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

    /** Returns the version of the release, taken from the name of the product's jar. */
    public String version() {
        String name = productJarName();
        return name == null ? "" : name.substring(product.artifact.length() + 1, name.length() - ".jar".length());
    }

    private @Nullable String productJarName() {
        for (Path jar : jars) {
            // BookKeeper's binary distribution starts the name of each jar with its group id.
            String name = jar.getFileName().toString().replaceFirst("^org\\.apache\\.\\w+-", "");
            if (name.startsWith(product.artifact + "-") && name.endsWith(".jar")) {
                return name;
            }
        }
        return null;
    }

    /** Returns the value for {@code -cp}: the jars of the release followed by {@code extraEntries}. */
    public String classPath(List<Path> extraEntries) {
        StringBuilder path = new StringBuilder();
        Stream.concat(jars.stream(), extraEntries.stream())
                .forEach(jar ->
                        path.append(path.isEmpty() ? "" : File.pathSeparator).append(jar.toAbsolutePath()));
        return path.toString();
    }
}
