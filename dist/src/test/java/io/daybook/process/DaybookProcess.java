package io.daybook.process;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The program in a JVM of its own, run with the class path of the tests. Its standard error goes to a file. */
final class DaybookProcess implements AutoCloseable {
    /** Name of a variable in its environment: the size of its heap, if that is not to be 256 MiB. */
    static final String HEAP = "TEST_HEAP";

    private final Process process;
    private final BufferedReader out;
    private final Path errors;
    private final String words;

    private DaybookProcess(Process process, Path errors, String words) {
        this.process = process;
        this.out = new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
        this.errors = errors;
        this.words = words;
    }

    /** Starts {@code daybook words…}; {@code errors} collects standard error. */
    static DaybookProcess start(Path errors, List<String> words) throws IOException {
        return start(errors, Map.of(), words);
    }

    /** Starts a bookie that keeps all it has in {@code home}; {@code settings} are of the form KEY=VALUE. */
    static DaybookProcess bookie(Path home, String metadata, String... settings) throws IOException {
        return start(logOf(home), bookieWords(home, metadata, settings));
    }

    /** As {@link #bookie}, by the launcher: with its options for Java and {@code options}, as users have it. */
    static DaybookProcess launchedBookie(String options, Path home, String metadata, String... settings)
            throws IOException {
        Path launcher = home.resolveSibling("installed/bin/daybook");
        if (!Files.exists(launcher)) {
            Files.createDirectories(launcher.getParent());
            Files.copy(Path.of("../daybook"), launcher); // tests run in their module's folder
            LauncherTest.copyJvmOptions(home.resolveSibling("installed/conf"));
            LauncherTest.program(
                    Files.createDirectory(home.resolveSibling("installed/lib")).resolve("daybook-tests.jar"));
        }
        return start(
                List.of(launcher.toString()),
                logOf(home),
                Map.of("JAVA_HOME", System.getProperty("java.home"), "DAYBOOK_JAVA_OPTS", options),
                ProcessBuilder.Redirect.PIPE,
                bookieWords(home, metadata, settings));
    }

    private static Path logOf(Path home) {
        return home.resolveSibling(home.getFileName() + ".log");
    }

    private static List<String> bookieWords(Path home, String metadata, String... settings) {
        List<String> words = new ArrayList<>(List.of("bookie", "start", "--metadata", metadata, "--port", "0"));
        words.addAll(List.of("--journal", home.resolve("journal").toString()));
        words.addAll(List.of("--data", home.resolve("data").toString()));
        for (String setting : settings) {
            words.addAll(List.of("--set", setting));
        }
        return words;
    }

    /** As {@link #start(Path, List)}, with {@code input} as its standard input. */
    static DaybookProcess start(Path errors, Path input, List<String> words) throws IOException {
        return start(errors, Map.of(), ProcessBuilder.Redirect.from(input.toFile()), words);
    }

    /** As {@link #start(Path, List)} with {@code environment} over that of the tests. */
    static DaybookProcess start(Path errors, Map<String, String> environment, List<String> words) throws IOException {
        return start(errors, environment, ProcessBuilder.Redirect.PIPE, words);
    }

    private static DaybookProcess start(
            Path errors, Map<String, String> environment, ProcessBuilder.Redirect input, List<String> words)
            throws IOException {
        List<String> java = new ArrayList<>(ClassArchive.java());
        java.addAll(List.of(
                "-Xmx" + environment.getOrDefault(HEAP, "256m"),
                "-XX:MaxDirectMemorySize=256m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + System.getProperty("java.io.tmpdir"),
                "-Dio.netty.tryReflectionSetAccessible=true",
                "--add-opens=java.base/java.nio=ALL-UNNAMED",
                "io.daybook.cli.Main"));
        return start(java, errors, environment, input, words);
    }

    private static DaybookProcess start(
            List<String> program,
            Path errors,
            Map<String, String> environment,
            ProcessBuilder.Redirect input,
            List<String> words)
            throws IOException {
        List<String> command = new ArrayList<>(program);
        command.addAll(words);
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectInput(input)
                .redirectError(ProcessBuilder.Redirect.appendTo(errors.toFile()));
        builder.environment().putAll(environment);
        Process process = builder.start();
        return new DaybookProcess(process, errors, String.join(" ", words));
    }

    /** Waits for the first line of output, which a server prints when it can be used. */
    String awaitReady() throws IOException {
        String line = out.readLine();
        if (line == null || !line.startsWith("ready ")) {
            throw new IOException("'daybook %s' said '%s' instead of being ready: %s"
                    .formatted(words, line, Files.readString(errors)));
        }
        return line;
    }

    Process process() {
        return process;
    }

    /** The next line it prints; null at its end. */
    @Nullable
    String line() throws IOException {
        return out.readLine();
    }

    /** Puts one line on its standard input. */
    void type(String line) throws IOException {
        process.getOutputStream().write((line + "\n").getBytes(StandardCharsets.UTF_8));
        process.getOutputStream().flush();
    }

    /** What it has said on standard error, except that something was slow: a machine that runs tests is. */
    String errors() throws IOException {
        return Files.readString(errors).replaceAll("(?m)^.* SlowCalls: .*\\R", "");
    }

    /** Waits until it has said {@code words} on standard error, or has ended. */
    void awaitError(String words) throws IOException, InterruptedException {
        while (!errors().contains(words) && !process.waitFor(20, TimeUnit.MILLISECONDS)) {}
        if (!errors().contains(words)) {
            throw new IOException("it ended without '%s': %s".formatted(words, errors()));
        }
    }

    /** What Ctrl-C sends. */
    void interrupt() throws IOException, InterruptedException {
        signal("INT");
    }

    /** Sends a signal such as {@code STOP}. Uses the shell's command, because not every system has a kill program. */
    void signal(String name) throws IOException, InterruptedException {
        Process kill = new ProcessBuilder("sh", "-c", "kill -%s %s".formatted(name, process.pid())).start();
        if (kill.waitFor() != 0) {
            throw new IOException("cannot send SIG%s to 'daybook %s'".formatted(name, words));
        }
    }

    /** Everything it still prints, until it ends. */
    String output() throws IOException {
        StringBuilder all = new StringBuilder();
        for (String line = out.readLine(); line != null; line = out.readLine()) {
            all.append(line).append('\n');
        }
        return all.toString();
    }

    int exitCode() throws InterruptedException {
        return process.waitFor();
    }

    /** kill -9, and waits until it is gone. */
    void kill() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }

    /** Ends it in an orderly way, or not so orderly after a while. */
    @Override
    public void close() throws InterruptedException {
        process.destroy();
        if (!process.waitFor(20, TimeUnit.SECONDS)) {
            kill();
        }
    }

    /** Returns the arguments of a {@code daybook dev} that does not try to use the standard ports. */
    static List<String> devOnFreePorts(String... options) {
        List<String> arguments = new ArrayList<>(List.of("dev", "--zookeeper-port", "0", "--http-port", "0"));
        arguments.addAll(List.of(options));
        return arguments;
    }
}
