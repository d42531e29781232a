package io.daybook.process;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Starts the processes of tests from a class data sharing archive, as the launcher does. Creating the archive pays off
 * only with the many processes of the long tests, so the default run does without it.
 */
final class ClassArchive {
    private static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();

    private static final String CLASS_PATH =
            System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));

    private static List<String> java = List.of(); // guarded by the class

    private ClassArchive() {}

    /** The start of a command: Java with the class path of the tests, and the archive, which the first call makes. */
    static synchronized List<String> java() throws IOException {
        if (java.isEmpty()) {
            java = System.getProperty("long") == null
                    ? List.of(JAVA, "-cp", CLASS_PATH)
                    : make(Files.createTempDirectory("classes"));
        }
        return java;
    }

    /** Only classes of jars can be kept, and these jars must lead the class path. */
    private static List<String> make(Path folder) throws IOException {
        String[] entries = CLASS_PATH.split(":");
        List<String> path = new ArrayList<>(
                Stream.of(entries).filter(entry -> entry.endsWith(".jar")).toList());
        String jars = String.join(":", path);
        Stream.of(entries).filter(entry -> !entry.endsWith(".jar")).forEach(path::add);
        String all = String.join(":", path);

        Path used = folder.resolve("used.txt");
        Path archive = folder.resolve("classes.jsa");
        archive.toFile().deleteOnExit();
        String kept = "-XX:SharedArchiveFile=" + archive;
        run(folder, "-XX:DumpLoadedClassList=" + used, "-cp", all, "io.daybook.cli.ClassArchiveWarmup");
        run(folder, "-Xshare:dump", "-XX:SharedClassListFile=" + used, kept, "-cp", jars);
        return List.of(JAVA, kept, "-Xlog:cds*=off", "-cp", all);
    }

    private static void run(Path folder, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(JAVA, "-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=" + folder));
        command.addAll(List.of(arguments));
        Path log = folder.resolve("java.log");
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            if (process.waitFor() != 0) {
                throw new IOException("the archive of classes cannot be made: " + Files.readString(log));
            }
        } catch (InterruptedException interrupted) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("while the archive of classes was made");
        }
    }
}
