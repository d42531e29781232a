package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A host of a {@link HostNetwork} with its own {@code /etc}, {@code /var/lib} and users, on which the tarball is
 * installed. systemd cannot run there, so this class starts the enabled units: with their command, user, directories
 * and restart policy, but without their sandbox.
 *
 * <p>Thread safety: thread-safe.
 */
final class ServiceHost implements AutoCloseable {
    private final Path directory;
    // The units that are to be running. Guarded by this.
    private final Map<String, Process> services = new HashMap<>();

    /** Creates the host in {@code directory}. Its script {@code enter} runs a command there, as ssh would. */
    ServiceHost(int number, Path directory, HostNetwork network, Path tarball) throws Exception {
        this.directory = directory;
        // An empty /run hides this machine's systemd, if it has one.
        Files.writeString(directory.resolve("enter"), """
                exec %s unshare --mount sh -ec '
                  for each in etc opt run usr/local/bin var/lib; do mount --bind "$0/root/$each" "/$each"; done
                  cd "$0/home"
                  exec env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin DAYBOOK_JAVA_OPTS="%s" sh -ec "$1"
                ' '%s' "$1"
                """.formatted(
                String.join(" ", network.on(number)),
                // All hosts share this machine's processors, so their optimizing compilers would starve each other.
                "-XX:TieredStopAtLevel=1 -XX:-UsePerfData",
                directory));
        LauncherTest.ScriptResult created =
                LauncherTest.run(directory, """
                set -e
                umask 022
                mkdir -p home root/opt/daybook root/run root/usr/local/bin root/var/lib
                tar -C / --exclude='*shadow*' --exclude=etc/ssh --exclude=etc/ssl/private --exclude='*daybook*' -c etc | tar -C root -x
                tar -xzf '%s' -C root/opt/daybook --strip-components=1
                ln -s /opt/daybook/bin/daybook '%s/bin/java' root/usr/local/bin
                """.formatted(tarball, System.getProperty("java.home")));
        assertThat(created.code()).as(created.errors()).isZero();
    }

    /** Returns where a file of the host is on this machine. */
    Path file(String path) {
        return directory.resolve("root" + path);
    }

    /** Starts the enabled units, and those that they want. */
    synchronized void boot() throws IOException {
        for (String unit : wantedBy("multi-user.target")) {
            start(unit);
            for (String wanted : wantedBy(unit)) {
                start(wanted);
            }
        }
    }

    List<String> wantedBy(String unit) {
        String[] names = file("/etc/systemd/system/" + unit + ".wants")
                .toFile()
                .list((parent, name) -> name.startsWith("daybook-"));
        return names == null ? List.of() : List.of(names);
    }

    private void start(String unit) throws IOException {
        Properties settings = settings(unit);
        Process process = launch(unit);
        services.put(unit, process);
        List<String> fatal =
                List.of(settings.getProperty("RestartPreventExitStatus", "").split(" ", -1));
        Executor later =
                CompletableFuture.delayedExecutor(Long.parseLong(settings.getProperty("RestartSec")), TimeUnit.SECONDS);
        var _ignored = process.onExit()
                .thenRunAsync(
                        () -> {
                            if (process.exitValue() != 0 && !fatal.contains(Integer.toString(process.exitValue()))) {
                                restart(unit, process);
                            }
                        },
                        later);
    }

    private synchronized void restart(String unit, Process failed) {
        try {
            if (failed.equals(services.get(unit))) {
                start(unit);
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Runs the command of a service once. Its output is appended to a log that is named after the unit. */
    Process launch(String unit) throws IOException {
        Properties settings = settings(unit);
        String script = """
                install -d -o %1$s -g %1$s -m %2$s /var/lib/%3$s
                cd %4$s
                umask %5$s
                exec setpriv --reuid %1$s --regid %1$s --init-groups %6$s
                """.formatted(Stream.of(
                        "User", "StateDirectoryMode", "StateDirectory", "WorkingDirectory", "UMask", "ExecStart")
                .map(settings::getProperty)
                .toArray());
        return new ProcessBuilder("sh", directory.resolve("enter").toString(), script)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        directory.resolve(unit + ".log").toFile()))
                .start();
    }

    private Properties settings(String unit) throws IOException {
        Properties settings = new Properties();
        settings.load(new StringReader(Files.readString(file("/etc/systemd/system/" + unit))));
        return settings;
    }

    /** Sends SIGKILL to all services. */
    synchronized void kill() throws InterruptedException {
        services.values().forEach(Process::destroyForcibly);
        for (Process service : services.values()) {
            service.waitFor();
        }
        services.clear();
    }

    @Override
    public void close() throws InterruptedException {
        kill();
    }
}
