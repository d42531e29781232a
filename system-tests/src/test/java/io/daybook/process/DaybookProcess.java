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

/** Runs {@code daybook} in a separate JVM with the tests' class path. Its standard error goes to a file. */
final class DaybookProcess implements AutoCloseable {
    /** The environment variable that sets the process's heap size. The default is 256 MiB. */
    static final String HEAP = "TEST_HEAP";

    /** The environment variable that sets the process's limit for direct memory. The default is 256 MiB. */
    static final String DIRECT_MEMORY = "TEST_DIRECT_MEMORY";

    private final Process process;
    private final BufferedReader out;
    private final Path errors;
    private final String arguments;

    private DaybookProcess(Process process, Path errors, String arguments) {
        this.process = process;
        this.out = new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
        this.errors = errors;
        this.arguments = arguments;
    }

    /** Starts {@code daybook} with the given arguments. Standard error is appended to the file {@code errors}. */
    static DaybookProcess start(Path errors, List<String> arguments) throws IOException {
        return start(errors, Map.of(), arguments);
    }

    /** Starts a bookie with its directories under {@code home}. The {@code settings} have the form KEY=VALUE. */
    static DaybookProcess bookie(Path home, String metadata, String... settings) throws IOException {
        return start(logOf(home), bookieArguments(home, metadata, settings));
    }

    /**
     * Starts a bookie through the launcher script, as users do, with the launcher's JVM options plus {@code options}.
     */
    static DaybookProcess launchedBookie(String options, Path home, String metadata, String... settings)
            throws IOException {
        Path launcher = home.resolveSibling("installed/bin/daybook");
        if (!Files.exists(launcher)) {
            Files.createDirectories(launcher.getParent());
            // Tests run in their module's directory.
            Files.copy(Path.of("../daybook"), launcher);
            LauncherTest.copyJvmOptions(home.resolveSibling("installed/conf"));
            LauncherTest.program(
                    Files.createDirectory(home.resolveSibling("installed/lib")).resolve("daybook-tests.jar"));
        }
        return start(
                List.of(launcher.toString()),
                logOf(home),
                Map.of("JAVA_HOME", System.getProperty("java.home"), "DAYBOOK_JAVA_OPTS", options),
                ProcessBuilder.Redirect.PIPE,
                bookieArguments(home, metadata, settings));
    }

    private static Path logOf(Path home) {
        return home.resolveSibling(home.getFileName() + ".log");
    }

    private static List<String> bookieArguments(Path home, String metadata, String... settings) {
        List<String> arguments = new ArrayList<>(List.of("bookie", "start", "--metadata", metadata, "--port", "0"));
        arguments.addAll(List.of("--journal", home.resolve("journal").toString()));
        arguments.addAll(List.of("--data", home.resolve("data").toString()));
        for (String setting : settings) {
            arguments.addAll(List.of("--set", setting));
        }
        return arguments;
    }

    /** Starts {@code daybook} with the file {@code input} as its standard input. */
    static DaybookProcess start(Path errors, Path input, List<String> arguments) throws IOException {
        return start(errors, Map.of(), ProcessBuilder.Redirect.from(input.toFile()), arguments);
    }

    /** Starts {@code daybook} with {@code environment} added to the environment of the tests. */
    static DaybookProcess start(Path errors, Map<String, String> environment, List<String> arguments)
            throws IOException {
        return start(errors, environment, ProcessBuilder.Redirect.PIPE, arguments);
    }

    private static DaybookProcess start(
            Path errors, Map<String, String> environment, ProcessBuilder.Redirect input, List<String> arguments)
            throws IOException {
        return start(withOptions(ClassArchive.java(), environment), errors, environment, input, arguments);
    }

    /** Starts a process that receives SIGINT even if the tests ignore it, as the background jobs of a script do. */
    static DaybookProcess startInterruptible(Path errors, Map<String, String> environment, List<String> arguments)
            throws IOException {
        List<String> java = new ArrayList<>(List.of("env", "--default-signal=INT"));
        java.addAll(ClassArchive.java());
        return start(withOptions(java, environment), errors, environment, ProcessBuilder.Redirect.PIPE, arguments);
    }

    /** Starts another release of {@code daybook}, whose jars are in the directory {@code jars}. */
    static DaybookProcess startRelease(Path jars, Path errors, List<String> arguments) throws IOException {
        List<String> java =
                List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-cp", jars + "/*");
        return start(withOptions(java, Map.of()), errors, Map.of(), ProcessBuilder.Redirect.PIPE, arguments);
    }

    /** Runs the Java file {@code source} on the release whose jars are in the directory {@code jars}. */
    static DaybookProcess startSource(Path jars, Path source, Path errors, List<String> arguments) throws IOException {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        List<String> command =
                List.of(java, "-Xmx512m", "-XX:TieredStopAtLevel=1", "-cp", jars + "/*", source.toString());
        return start(command, errors, Map.of(), ProcessBuilder.Redirect.PIPE, arguments);
    }

    /** Starts an application from the test classes with a heap of 256 MiB. It exits if it runs out of memory. */
    static DaybookProcess startProgram(Class<?> main, Path errors, String... arguments) throws IOException {
        List<String> java = new ArrayList<>(ClassArchive.java());
        java.addAll(List.of("-Xmx256m", "-XX:+ExitOnOutOfMemoryError", main.getName()));
        return start(java, errors, Map.of(), ProcessBuilder.Redirect.PIPE, List.of(arguments));
    }

    private static List<String> withOptions(List<String> command, Map<String, String> environment) {
        List<String> java = new ArrayList<>(command);
        java.addAll(List.of(
                "-Xmx" + environment.getOrDefault(HEAP, "256m"),
                "-XX:MaxDirectMemorySize=" + environment.getOrDefault(DIRECT_MEMORY, "256m"),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + System.getProperty("java.io.tmpdir"),
                "-Dio.netty.tryReflectionSetAccessible=true",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "--add-opens=java.base/java.nio=ALL-UNNAMED",
                "io.daybook.cli.Main"));
        return java;
    }

    private static DaybookProcess start(
            List<String> program,
            Path errors,
            Map<String, String> environment,
            ProcessBuilder.Redirect input,
            List<String> arguments)
            throws IOException {
        List<String> command = new ArrayList<>(program);
        command.addAll(arguments);
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectInput(input)
                .redirectError(ProcessBuilder.Redirect.appendTo(errors.toFile()));
        builder.environment().putAll(environment);
        Process process = builder.start();
        return new DaybookProcess(process, errors, String.join(" ", arguments));
    }

    /** Waits for the "ready" line that a server prints when it accepts requests, and returns it. */
    String awaitReady() throws IOException {
        String line = out.readLine();
        if (line == null || !line.startsWith("ready ")) {
            throw new IOException("'daybook %s' printed '%s' instead of its ready line: %s"
                    .formatted(arguments, line, Files.readString(errors)));
        }
        return line;
    }

    Process process() {
        return process;
    }

    /** Returns the next line of standard output, or null at its end. */
    @Nullable
    String line() throws IOException {
        return out.readLine();
    }

    /** Writes one line to the process's standard input. */
    void type(String line) throws IOException {
        process.getOutputStream().write((line + "\n").getBytes(StandardCharsets.UTF_8));
        process.getOutputStream().flush();
    }

    /** Returns standard error so far, without the warnings about slow calls, which are normal on a test machine. */
    String errors() throws IOException {
        return Files.readString(errors).replaceAll("(?m)^.* SlowCalls: .*\\R", "");
    }

    /** Waits until standard error contains the given text. Fails if the process exits first. */
    void awaitError(String text) throws IOException, InterruptedException {
        while (!errors().contains(text) && !process.waitFor(20, TimeUnit.MILLISECONDS)) {}
        if (!errors().contains(text)) {
            throw new IOException("the process exited without printing '%s': %s".formatted(text, errors()));
        }
    }

    /** Sends SIGINT, as Ctrl-C does, to a process from {@link #startInterruptible}. */
    void interrupt() throws IOException, InterruptedException {
        signal("INT");
    }

    /** Sends a signal such as {@code STOP}. Uses the shell's command, because not every system has a kill program. */
    void signal(String name) throws IOException, InterruptedException {
        Process kill = new ProcessBuilder("sh", "-c", "kill -%s %s".formatted(name, process.pid())).start();
        if (kill.waitFor() != 0) {
            throw new IOException("cannot send SIG%s to 'daybook %s'".formatted(name, arguments));
        }
    }

    /** Reads and returns the rest of standard output. */
    String output() throws IOException {
        StringBuilder all = new StringBuilder();
        for (String line = out.readLine(); line != null; line = out.readLine()) {
            all.append(line).append('\n');
        }
        return all.toString();
    }

    /** Returns the largest resident size that the running process has had. */
    long residentBytesMax() throws IOException {
        String status = Files.readString(Path.of("/proc/" + process.pid(), "status"));
        return Long.parseLong(status.replaceAll("(?s).*VmHWM:\\s*(\\d+) kB.*", "$1")) << 10;
    }

    int exitCode() throws InterruptedException {
        return process.waitFor();
    }

    /** Sends SIGKILL and waits for the process to exit. */
    void kill() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }

    /** Sends SIGTERM, and SIGKILL if the process has not exited after 20 seconds. */
    @Override
    public void close() throws InterruptedException {
        process.destroy();
        if (!process.waitFor(20, TimeUnit.SECONDS)) {
            kill();
        }
    }

    /** Returns the arguments of a {@code daybook dev} that does not try to use the standard ports. */
    static List<String> devOnFreePorts(String... options) {
        List<String> arguments =
                new ArrayList<>(List.of("dev", "--zookeeper-port", "0", "--http-port", "0", "--kafka-port", "0"));
        arguments.addAll(List.of(options));
        return arguments;
    }
}
