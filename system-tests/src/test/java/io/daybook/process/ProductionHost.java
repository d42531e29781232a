package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** One machine of a {@link HostNetwork}: an unpacked tarball, and a shell in a network namespace. */
final class ProductionHost {
    private final int number;
    private final Path home;
    private final List<String> shell;
    private final String variables;
    // The servers of this host, by the command line that starts them.
    private final Map<String, Process> servers = new LinkedHashMap<>();

    /** @param variables the shell commands that precede every script */
    ProductionHost(int number, Path home, HostNetwork network, String variables) {
        this.number = number;
        this.home = home;
        this.shell = network.on(number);
        this.variables = "set -e\nN=%d\n%s".formatted(number, variables);
    }

    int number() {
        return number;
    }

    Path home() {
        return home;
    }

    /** Runs a script of the manual. If its last line ends in {@code &}, starts that line as a server. */
    void follow(String script) throws IOException, InterruptedException {
        String commands = script.strip();
        if (!commands.endsWith(" &")) {
            run(commands);
            return;
        }
        int lastLine = commands.lastIndexOf('\n') + 1;
        run(commands.substring(0, lastLine));
        startServer(commands.substring(lastLine, commands.length() - 2));
    }

    private void run(String script) throws IOException, InterruptedException {
        assertThat(exitCode(script)).as("%s%n%s", script, lastOutput()).isZero();
    }

    int exitCode(String script) throws IOException, InterruptedException {
        return command(script)
                .redirectErrorStream(true)
                .redirectOutput(home.resolve("last.log").toFile())
                .start()
                .waitFor();
    }

    String lastOutput() throws IOException {
        return Files.readString(home.resolve("last.log"));
    }

    ProcessBuilder command(String script) {
        List<String> command = new ArrayList<>(shell);
        command.addAll(List.of("sh", "-c", variables + script));
        ProcessBuilder builder = new ProcessBuilder(command).directory(home.toFile());
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().put("XDG_RUNTIME_DIR", home.toString());
        // All hosts share this machine's processors, so their optimizing compilers would starve each other.
        builder.environment().put("DAYBOOK_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
        return builder;
    }

    private void startServer(String line) throws IOException {
        Process server = command("exec " + line)
                .redirectOutput(file(line, ".out").toFile())
                .redirectError(
                        ProcessBuilder.Redirect.appendTo(file(line, ".log").toFile()))
                .start();
        servers.put(line, server);
    }

    private Path file(String line, String extension) {
        return home.resolve(line.split(" ", -1)[1] + extension);
    }

    /** Waits until all servers of this host have printed their ready line. */
    void awaitReady() throws IOException {
        for (Map.Entry<String, Process> server : servers.entrySet()) {
            Path output = file(server.getKey(), ".out");
            Awaiting.until(
                    server.getKey() + " is ready",
                    () -> !server.getValue().isAlive()
                            || Files.readString(output).contains("ready"));
            assertThat(server.getValue().isAlive())
                    .as("%s on host %d: %s", server.getKey(), number, Files.readString(file(server.getKey(), ".log")))
                    .isTrue();
        }
    }

    /** Sends SIGKILL to all servers of this host. */
    void kill() throws InterruptedException {
        servers.values().forEach(Process::destroyForcibly);
        for (Process server : servers.values()) {
            server.waitFor();
        }
    }

    /** Starts all servers at the same time, as after a reboot. */
    void restart() throws IOException {
        for (String line : List.copyOf(servers.keySet())) {
            startServer(line);
        }
    }
}
