package io.daybook.benchmarks.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.benchmarks.compare.StockRelease.Product;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class StockReleaseTest {
    @TempDir
    private Path directory;

    @Test
    void wildcardExpandsToAllJarsInADirectory() throws IOException {
        Path server = Files.createFile(directory.resolve("bookkeeper-server-4.17.3.jar"));
        Path guava = Files.createFile(directory.resolve("guava.jar"));
        Files.createFile(directory.resolve("NOTICE"));

        StockRelease release = StockRelease.fromClassPath(Product.BOOKKEEPER, directory + "/*");

        assertThat(release.jars()).containsExactly(server, guava);
        assertThat(release.version()).isEqualTo("4.17.3");
    }

    @Test
    void extraClassPathEntriesFollowTheListedJars() {
        StockRelease release = StockRelease.fromClassPath(
                Product.BOOKKEEPER, "/a/bookkeeper-server-4.16.0.jar" + File.pathSeparator + "/b/x.jar");

        assertThat(release.version()).isEqualTo("4.16.0");
        assertThat(release.classPath(List.of(Path.of("/c/y.jar"))))
                .isEqualTo(String.join(File.pathSeparator, "/a/bookkeeper-server-4.16.0.jar", "/b/x.jar", "/c/y.jar"));
    }

    @Test
    void recognizesTheJarsOfTheBinaryDistribution() {
        assertThat(StockRelease.fromClassPath(
                                Product.BOOKKEEPER, "/lib/org.apache.bookkeeper-bookkeeper-server-4.17.3.jar")
                        .version())
                .isEqualTo("4.17.3");
    }

    @Test
    void rejectsClassPathWithoutServerJar() {
        assertThatThrownBy(() -> StockRelease.fromClassPath(Product.BOOKKEEPER, directory + "/*"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("no bookkeeper-server jar")
                .hasMessageContaining(directory.toString());
    }
}
