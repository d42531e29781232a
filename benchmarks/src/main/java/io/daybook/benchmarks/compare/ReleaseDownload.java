package io.daybook.benchmarks.compare;

import io.daybook.base.file.Directories;
import io.daybook.benchmarks.compare.StockRelease.Product;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;

/**
 * Downloads the release of a peer with Maven. A POM in {@code benchmarks/releases} lists the artifacts. The jars are
 * kept in {@code benchmarks/target/releases}, with a copy of the POM that marks the download as complete and current.
 */
public final class ReleaseDownload {
    private final Product product;
    private final Path pom;
    private final Path jars;

    /** Describes the download of {@code product} into the source tree at {@code sourceTree}, without starting it. */
    public ReleaseDownload(Path sourceTree, Product product) {
        Path module = sourceTree.toAbsolutePath().resolve("benchmarks");
        this.product = product;
        this.pom = module.resolve(Path.of("releases", product.release(), "pom.xml"));
        this.jars = module.resolve(Path.of("target", "releases", product.release()));
    }

    /** Returns whether the jars of the current POM have been downloaded. */
    public boolean isComplete() throws IOException {
        Path marker = jars.resolve("pom.xml");
        return Files.exists(marker) && Files.mismatch(pom, marker) < 0;
    }

    /**
     * Replaces the jars with those of the current POM.
     *
     * @param mavenOptions additional options for Maven, separated by white space
     * @throws IOException if Maven is not installed or fails
     */
    public void run(String mavenOptions) throws IOException {
        try (DirectoryStream<Path> outdated = Files.newDirectoryStream(Directories.create(jars))) {
            for (Path file : outdated) {
                Files.delete(file);
            }
        }
        List<String> command = new ArrayList<>(List.of("mvn", "-q", "-B", "-f", pom.toString()));
        command.add("-DoutputDirectory=" + jars);
        if (!mavenOptions.isBlank()) {
            command.addAll(List.of(mavenOptions.strip().split("\\s+", -1)));
        }
        Path log = jars.resolve("maven.log");
        Process maven;
        try {
            maven = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(log.toFile())
                    .start();
        } catch (IOException notInstalled) {
            throw new IOException(
                    "cannot download %s, because mvn does not start; install Maven".formatted(product.release()),
                    notInstalled);
        }
        if (maven.onExit().join().exitValue() != 0) {
            throw new IOException("cannot download %s; Maven's log is %s".formatted(product.release(), log));
        }
        Files.copy(pom, jars.resolve("pom.xml"), StandardCopyOption.REPLACE_EXISTING);
    }

    /** Returns the release. Call this method after the download is complete. */
    public StockRelease release() {
        return StockRelease.fromClassPath(product, jars + "/*");
    }
}
