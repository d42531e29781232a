package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.suite.Programs;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Builds an earlier commit of this repository, once, for tests that run its servers. */
final class EarlierRelease {
    private EarlierRelease() {}

    /**
     * Returns the directory with the jars of {@code commit}. The property {@code daybook.earlier.COMMIT} names a
     * directory that has them already. Skips the test without Git, Maven or the commit.
     */
    static synchronized Path jars(String commit) throws IOException, InterruptedException {
        String given = System.getProperty("daybook.earlier." + commit);
        if (given != null) {
            return Path.of(given);
        }
        Path tree = Path.of(System.getProperty("java.io.tmpdir"), "release-" + commit)
                .toAbsolutePath();
        Files.createDirectories(tree);
        // Tests in several JVMs can need the same commit. Closing the channel releases the lock.
        try (FileChannel lock =
                FileChannel.open(tree.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            lock.lock();
            buildOnce(commit, tree);
        }
        return tree.resolve("dist/target/quick/stage/lib");
    }

    private static void buildOnce(String commit, Path tree) throws IOException, InterruptedException {
        Path built = tree.resolve("built");
        if (!Files.exists(built)) {
            Programs.require(
                    Programs.installed("git") != null && Programs.installed("mvn") != null, "git and mvn are needed");
            String archive = tree.resolve("source.tar").toString();
            Programs.require(
                    run(new File(".."), "git", "archive", "-o", archive, commit) == 0, "the history lacks " + commit);
            assertThat(run(tree.toFile(), "tar", "-xf", archive)).isZero();
            assertThat(run(tree.toFile(), "mvn", "-B", "-q", "-Dquick", "-DskipTests", "-pl", "dist", "-am", "package"))
                    .isZero();
            Files.createFile(built);
        }
    }

    private static int run(File directory, String... command) throws IOException, InterruptedException {
        return new ProcessBuilder(command)
                .directory(directory)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start()
                .waitFor();
    }
}
