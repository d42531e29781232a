package io.daybook.suite;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds or downloads the external programs that some tests need. */
public final class Programs {
    private Programs() {}

    /** Returns the path of the program {@code name} on the PATH, or null if it is not there. */
    public static @Nullable Path installed(String name) {
        return Stream.of(System.getenv("PATH").split(File.pathSeparator))
                .map(directory -> Path.of(directory, name))
                .filter(Files::isExecutable)
                .findFirst()
                .orElse(null);
    }

    /**
     * Returns the path of a program. If it is not installed, micromamba downloads it once from conda-forge. If that
     * fails too, the test is skipped.
     */
    public static synchronized String fetched(String name, String condaPackage)
            throws IOException, InterruptedException {
        Path installed = installed(name);
        if (installed != null) {
            return installed.toString();
        }
        Path directory = Path.of(System.getProperty("java.io.tmpdir"), "conda-forge", condaPackage)
                .toAbsolutePath();
        Path program = directory.resolve("bin").resolve(name);
        Path fetcher = installed("micromamba");
        // Other test JVMs may be installing the same package.
        Files.createDirectories(directory.getParent());
        try (FileChannel lock = FileChannel.open(
                directory.resolveSibling("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            lock.lock();
            if (!Files.exists(program) && fetcher != null) {
                List<String> command = List.of(
                        fetcher.toString(),
                        "create",
                        "-y",
                        "-p",
                        directory.toString(),
                        "-c",
                        "conda-forge",
                        condaPackage);
                new ProcessBuilder(command)
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .redirectError(ProcessBuilder.Redirect.INHERIT)
                        .start()
                        .waitFor();
            }
        }
        require(Files.isExecutable(program), name + " is not installed, and micromamba could not fetch it");
        return program.toString();
    }

    /** Returns a jar from Maven Central, which Maven fetches once. Skips the test if that is not possible. */
    public static Path jar(String group, String artifact, String version) throws IOException, InterruptedException {
        Path directory = Path.of(System.getProperty("java.io.tmpdir"), "jars").toAbsolutePath();
        Path jar = directory.resolve(artifact + "-" + version + ".jar");
        Path maven = installed("mvn");
        if (!Files.exists(jar) && maven != null) {
            String coordinates = String.join(":", group, artifact, version);
            // The root POM selects the version of the plugin.
            new ProcessBuilder(
                            maven.toString(),
                            "-B",
                            "-q",
                            "-N",
                            "dependency:copy",
                            "-Dartifact=" + coordinates,
                            "-DoutputDirectory=" + directory)
                    .directory(new File(".."))
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start()
                    .waitFor();
        }
        require(Files.exists(jar), "Maven could not fetch " + jar.getFileName());
        return jar;
    }

    /**
     * Returns the class path of artifacts and their dependencies, which Maven resolves once.
     *
     * @param artifacts the coordinates, as {@code group:artifact:version}
     */
    public static String classPath(String... artifacts) throws IOException, InterruptedException {
        Path directory = Path.of(System.getProperty("java.io.tmpdir"), "class-paths", artifacts[0].replace(':', '_'))
                .toAbsolutePath();
        Path result = Files.createDirectories(directory).resolve("class-path");
        Path maven = installed("mvn");
        if (!Files.exists(result) && maven != null) {
            StringBuilder pom = new StringBuilder(
                    "<project><modelVersion>4.0.0</modelVersion><groupId>test</groupId><artifactId>test</artifactId><version>1</version><dependencies>");
            for (String artifact : artifacts) {
                String[] parts = artifact.split(":", -1);
                pom.append(
                        "<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>"
                                .formatted(parts[0], parts[1], parts[2]));
            }
            Files.writeString(directory.resolve("pom.xml"), pom + "</dependencies></project>");
            String goal = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath";
            new ProcessBuilder(maven.toString(), "-B", "-q", goal, "-Dmdep.outputFile=" + result)
                    .directory(directory.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(directory.resolve("maven.log").toFile())
                    .start()
                    .waitFor();
        }
        require(Files.exists(result), "Maven could not resolve " + List.of(artifacts) + "; see " + directory);
        return Files.readString(result).strip();
    }

    /** Skips the test unless its tool was {@code found}. In CI it fails instead, so that a run cannot silently test less. */
    public static void require(boolean found, String problem) {
        assertFalse(!found && System.getenv("CI") != null, problem);
        if (!found) {
            System.out.println("Missing tool: " + problem);
        }
        assumeTrue(found, problem);
    }
}
