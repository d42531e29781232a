package io.daybook.benchmarks.compare;

import io.daybook.base.file.Directories;
import io.daybook.base.time.Clock;
import io.daybook.benchmarks.child.Child;
import io.daybook.benchmarks.child.Children;
import io.daybook.benchmarks.child.JavaCommand;
import io.daybook.benchmarks.floor.FloorAdapter;
import io.daybook.benchmarks.floor.FloorReadAdapter;
import io.daybook.benchmarks.load.VerificationException;
import io.daybook.benchmarks.peer.PeerClient;
import io.daybook.benchmarks.peer.PeerResult;
import io.daybook.benchmarks.peer.PeerTask;
import io.daybook.ledger.Replication;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;
import org.HdrHistogram.Histogram;

/** Runs a workload with a peer's client, each time in a new {@link PeerClient} process. Not thread-safe. */
public final class PeerRun {
    /**
     * One class of each jar that the load generator needs. Daybook's other libraries stay off the client's class path,
     * because they would clash with the peer's versions.
     */
    private static final List<Class<?>> LOAD_GENERATOR =
            List.of(PeerClient.class, Clock.class, Replication.class, Histogram.class);

    private final Path directory;
    private final String classPath;
    private final String adapter;

    private PeerRun(Path directory, String classPath, String adapter) {
        this.directory = directory;
        this.classPath = classPath;
        this.adapter = adapter;
    }

    /**
     * Prepares the client of the floor.
     *
     * @param directory an existing directory for the client's files
     */
    public static PeerRun ofFloor(Path directory) {
        return new PeerRun(directory, System.getProperty("java.class.path"), FloorAdapter.class.getName());
    }

    /** Prepares the client of the read floor, whose files are in the existing {@code directory}. */
    static PeerRun ofReadFloor(Path directory) {
        return new PeerRun(directory, System.getProperty("java.class.path"), FloorReadAdapter.class.getName());
    }

    /**
     * Prepares the client of {@code release}, by compiling its adapter.
     *
     * @param directory an existing directory for the client's files
     * @throws IOException if there is no compiler, or the adapter does not compile against this release
     */
    public static PeerRun of(StockRelease release, Path directory) throws IOException {
        return of(release, release.product().adapter(), directory);
    }

    /**
     * Prepares a client of {@code release}, by compiling one of the sources in the resource directory {@code adapters}.
     *
     * @throws IOException if there is no compiler, or the source does not compile against this release
     */
    public static PeerRun of(StockRelease release, String adapter, Path directory) throws IOException {
        return of(release, adapter, List.of(), directory);
    }

    /** Prepares a client whose source needs others from the same directory. */
    static PeerRun of(StockRelease release, String adapter, List<String> needed, Path directory) throws IOException {
        Path classes = Directories.create(directory.resolve("adapter"));
        for (String name : needed) {
            // The compiler finds sources on the class path.
            extract(name, classes);
        }
        List<Path> entries = new ArrayList<>(List.of(classes));
        for (Class<?> type : LOAD_GENERATOR) {
            entries.add(location(type));
        }
        String classPath = release.classPath(entries);
        compile(adapter, classPath, classes);
        return new PeerRun(directory, classPath, adapter);
    }

    /**
     * Compiles an adapter against this program's own class path, and returns a loader that runs it in this process.
     *
     * @throws IOException if there is no compiler, or the source does not compile
     */
    public static URLClassLoader loaderOf(String adapter, Path directory) throws IOException {
        Path classes = Directories.create(directory.resolve("adapter"));
        compile(adapter, System.getProperty("java.class.path"), classes);
        return new URLClassLoader(new URL[] {classes.toUri().toURL()}, PeerRun.class.getClassLoader());
    }

    private static void compile(String adapter, String classPath, Path classes) throws IOException {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        if (compiler == null) {
            throw new IOException(
                    "cannot compile %s: this Java installation has no compiler; use a JDK".formatted(adapter));
        }
        Path source = extract(adapter, classes);
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        String[] args = {"-proc:none", "-nowarn", "-cp", classPath, "-d", classes.toString(), source.toString()};
        if (compiler.run(null, output, output, args) != 0) {
            throw new IOException("%s does not compile against this release: %s"
                    .formatted(
                            adapter,
                            output.toString(StandardCharsets.UTF_8)
                                    .lines()
                                    .findFirst()
                                    .orElse("the compiler printed no message")));
        }
    }

    private static Path extract(String name, Path directory) throws IOException {
        Path source = directory.resolve(name + ".java");
        try (InputStream resource = PeerRun.class.getResourceAsStream("/adapters/" + source.getFileName())) {
            if (resource == null) {
                throw new IOException(
                        "resource /adapters/%s is missing from the class path".formatted(source.getFileName()));
            }
            return Files.write(source, resource.readAllBytes());
        }
    }

    private static Path location(Class<?> type) throws IOException {
        try {
            return Path.of(
                    type.getProtectionDomain().getCodeSource().getLocation().toURI());
        } catch (URISyntaxException notAFile) {
            throw new IOException(
                    "cannot locate the jar of %s: %s".formatted(type.getName(), notAFile.getMessage()), notAFile);
        }
    }

    /**
     * Runs {@code task}, and returns the figures under the keys that {@code daybook bench write} uses.
     *
     * @param clients the group in which the client's process runs; closing the group aborts the run
     * @throws IOException if the client fails
     * @throws VerificationException if the records that were read back differ from the acknowledged ones
     */
    public Map<String, Object> run(PeerTask task, Children clients) throws IOException {
        PeerResult result =
                PeerResult.parse(run(PeerClient.class.getName(), List.of(adapter), task.arguments(), clients));
        String problem = result.problem();
        if (problem != null) {
            throw new VerificationException(problem);
        }
        return result.figures();
    }

    /**
     * Runs the compiled source as a program whose first argument is its result file, and returns the lines of that file.
     *
     * @throws IOException if the program fails
     */
    public List<String> runProgram(List<String> arguments, Children clients) throws IOException {
        return run(adapter, List.of(), arguments, clients);
    }

    private List<String> run(
            String mainClass, List<String> beforeResultFile, List<String> afterResultFile, Children clients)
            throws IOException {
        Path resultFile = directory.resolve("result");
        List<String> args = new ArrayList<>(beforeResultFile);
        args.add(resultFile.toString());
        args.addAll(afterResultFile);
        Child client = clients.startLogged(
                "the client",
                new JavaCommand(PeerJvmOptions.client(directory), classPath, mainClass, args),
                directory.resolve("client.log"));
        if (client.exitCode() != 0) {
            throw new IOException("the client exited without a result: " + client.lastLogLine());
        }
        return Files.readAllLines(resultFile);
    }
}
