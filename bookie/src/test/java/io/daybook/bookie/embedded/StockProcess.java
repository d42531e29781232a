package io.daybook.bookie.embedded;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;

/**
 * A JVM of its own with stock BookKeeper 4.17.3 on its class path and nothing of ours but one small driver, compiled against it here. The
 * stock jars are fetched by the build into {@code target/stock-lib}.
 */
public final class StockProcess implements AutoCloseable {
    /** This module, for tests of others, too. */
    private static final Path MODULE =
            Path.of(System.getProperty("basedir", "")).toAbsolutePath().resolveSibling("bookie");

    private static final Path JARS = MODULE.resolve("target/stock-lib");
    private static final Path SOURCES = MODULE.resolve("src/test/stock");
    private static final String PACKAGE = "io/daybook/stock";

    private final Process process;
    private final BufferedReader out;
    private final Writer in;
    private final Path errors;

    private StockProcess(Process process, Path errors) {
        this.process = process;
        this.errors = errors;
        this.out = new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
        this.in = new OutputStreamWriter(process.getOutputStream(), StandardCharsets.UTF_8);
    }

    /** Runs the driver class {@code main}; compiled classes and what it says on standard error go to {@code folder}. */
    public static StockProcess start(Path folder, String main, List<String> arguments) throws IOException {
        Path classes = Files.createDirectories(folder.resolve("classes"));
        compile(main, classes);
        Path errors = Files.createTempFile(folder, main, ".log");
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx256m",
                "-XX:MaxDirectMemorySize=256m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                classes + File.pathSeparator + JARS.toAbsolutePath() + File.separator + "*",
                PACKAGE.replace('/', '.') + "." + main));
        command.addAll(arguments);
        Process process =
                new ProcessBuilder(command).redirectError(errors.toFile()).start();
        return new StockProcess(process, errors);
    }

    /** Ports of this machine that were free just now: a stock bookie is known by the one that it was told. */
    public static List<Integer> freePorts(int n) throws IOException {
        List<ServerSocket> taken = new ArrayList<>();
        List<Integer> ports = new ArrayList<>();
        for (int i = 0; i < n; i++) {
            ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
            taken.add(socket);
            ports.add(socket.getLocalPort());
        }
        for (ServerSocket socket : taken) {
            socket.close();
        }
        return ports;
    }

    private static void compile(String main, Path into) throws IOException {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        String jars;
        try (Stream<Path> all = Files.list(JARS)) {
            jars = String.join(
                    File.pathSeparator, all.map(Path::toString).sorted().toList());
        }
        int status = compiler.run(
                null,
                null,
                null,
                "-d",
                into.toString(),
                "-cp",
                jars,
                SOURCES.resolve(PACKAGE).resolve(main + ".java").toString());
        if (status != 0) {
            throw new IllegalStateException(main + " does not compile against the stock release");
        }
    }

    /** The next line it says; null when it has ended. */
    public @Nullable String line() throws IOException {
        return out.readLine();
    }

    public void say(String line) throws IOException {
        in.write(line + "\n");
        in.flush();
    }

    public boolean running() {
        return process.isAlive();
    }

    /** What it said on standard error. */
    public String errors() throws IOException {
        return Files.readString(errors);
    }

    @Override
    public void close() throws IOException {
        process.destroyForcibly();
        in.close();
        out.close();
    }
}
