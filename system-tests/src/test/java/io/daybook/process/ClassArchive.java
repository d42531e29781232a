package io.daybook.process;

import io.daybook.cli.WarmupWithProxy;
import java.io.File;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Starts the child processes of tests from a class data sharing archive, as the launcher does. Creating the archive is
 * only worthwhile for the suites, which start many processes, so the default run does not use it.
 */
final class ClassArchive {
    private static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();

    private static final String CLASS_PATH =
            System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));

    private static List<String> java = List.of(); // guarded by the class

    private ClassArchive() {}

    /**
     * Returns the start of a java command line, with the tests' class path. In a suite it uses the archive, which
     * the first call creates.
     */
    static synchronized List<String> java() throws IOException {
        if (java.isEmpty()) {
            java = System.getProperty("suite") == null ? List.of(JAVA, "-cp", CLASS_PATH) : withArchive();
        }
        return java;
    }

    /** An archive can hold only classes from jars, and those jars must come first on the class path. */
    private static List<String> withArchive() throws IOException {
        String[] entries = CLASS_PATH.split(":");
        List<String> path = new ArrayList<>(
                Stream.of(entries).filter(entry -> entry.endsWith(".jar")).toList());
        String jars = String.join(":", path);
        Stream.of(entries).filter(entry -> !entry.endsWith(".jar")).forEach(path::add);
        String all = String.join(":", path);

        // The test JVMs of one build share the archive, which fits only this JVM and these versions of the jars.
        Path directory = Files.createDirectories(Path.of(System.getProperty("java.io.tmpdir"), "class-archive"));
        String version = JAVA
                + path.stream()
                        .map(entry -> entry + new File(entry).lastModified())
                        .toList();
        Path archived = directory.resolve("version.txt");
        Path used = directory.resolve("used.txt");
        String archiveOption = "-XX:SharedArchiveFile=" + directory.resolve("classes.jsa");
        try (FileChannel lock =
                FileChannel.open(directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            lock.lock();
            if (!Files.exists(archived) || !Files.readString(archived).equals(version)) {
                run(directory, "-XX:DumpLoadedClassList=" + used, "-cp", all, WarmupWithProxy.class.getName());
                run(directory, "-Xshare:dump", "-XX:SharedClassListFile=" + used, archiveOption, "-cp", jars);
                Files.writeString(archived, version);
            }
        }
        return List.of(JAVA, archiveOption, "-Xlog:cds*=off", "-cp", all);
    }

    private static void run(Path directory, String... arguments) throws IOException {
        List<String> command =
                new ArrayList<>(List.of(JAVA, "-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=" + directory));
        command.addAll(List.of(arguments));
        Path log = directory.resolve("java.log");
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            if (process.waitFor() != 0) {
                throw new IOException("cannot create the class archive: " + Files.readString(log));
            }
        } catch (InterruptedException interrupted) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while creating the class archive");
        }
    }
}
