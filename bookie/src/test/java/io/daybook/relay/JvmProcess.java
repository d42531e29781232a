package io.daybook.relay;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs a main class of the tests in a separate JVM. That JVM does not use the tests' buffer leak detection, which would
 * distort measurements.
 */
public final class JvmProcess implements AutoCloseable {
    private final Process process;
    private final BufferedReader out;
    private final Path errors;

    private JvmProcess(Process process, Path errors) {
        this.process = process;
        this.errors = errors;
        this.out = new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
    }

    /**
     * Starts {@code main}, which must exit when its standard input is closed. Standard error is written to a file in
     * {@code directory}.
     */
    static JvmProcess start(Path directory, Class<?> main, List<String> arguments) throws IOException {
        return start(List.of(), directory, main, arguments);
    }

    /**
     * Starts {@code main} at the lowest CPU priority. Use this for a process that simulates other machines, so that it
     * does not take CPU time from the code under test.
     */
    public static JvmProcess startNice(Path directory, Class<?> main, List<String> arguments) throws IOException {
        return start(List.of("nice", "-n", "19"), directory, main, arguments);
    }

    private static JvmProcess start(List<String> commandPrefix, Path directory, Class<?> main, List<String> arguments)
            throws IOException {
        Path errors = Files.createTempFile(directory, main.getSimpleName(), ".log");
        List<String> command = new ArrayList<>(commandPrefix);
        command.addAll(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx768m",
                "-XX:MaxDirectMemorySize=1g",
                "-XX:+UseSerialGC",
                // By default a full collection leaves up to 5% of the old generation as garbage, and counts it as used.
                "-XX:MarkSweepDeadRatio=0",
                "-Dio.netty.tryReflectionSetAccessible=true",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-Djava.io.tmpdir=" + directory,
                "--add-opens=java.base/java.nio=ALL-UNNAMED",
                "-cp",
                System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                main.getName()));
        command.addAll(arguments);
        return new JvmProcess(
                new ProcessBuilder(command).redirectError(errors.toFile()).start(), errors);
    }

    /** Reads the next output line, which must start with {@code prefix}, and returns the rest of the line. */
    String readResponse(String prefix) throws IOException {
        String line = out.readLine();
        if (line == null || !line.startsWith(prefix)) {
            throw new IOException(
                    "the process printed '%s' instead of '%s': %s".formatted(line, prefix, Files.readString(errors)));
        }
        return line.substring(prefix.length()).strip();
    }

    /**
     * Sends a command line to the process. The response must start with the first word of the command; the rest of the
     * response is returned.
     */
    public String request(String line) throws IOException {
        process.getOutputStream().write((line + "\n").getBytes(StandardCharsets.UTF_8));
        process.getOutputStream().flush();
        return readResponse(line.split(" ", 2)[0]);
    }

    /** Kills the process with SIGKILL and waits for it to exit. */
    void kill() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }

    @Override
    public void close() throws IOException, InterruptedException {
        process.getOutputStream().close();
        process.waitFor();
    }
}
