package io.daybook.benchmarks.compare;

import io.daybook.base.time.Clock;
import io.daybook.benchmarks.child.Child;
import io.daybook.benchmarks.child.Children;
import io.daybook.benchmarks.child.ExitWithParent;
import io.daybook.benchmarks.child.JavaCommand;
import io.daybook.benchmarks.load.LoadPlan;
import io.daybook.benchmarks.load.Usage;
import io.daybook.ledger.Replication;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Runs write benchmarks with the stock (unmodified) BookKeeper client, each in a child JVM. The child runs a small
 * driver program, {@code StockLoad}, which is compiled against the BookKeeper release on first use. The results use the
 * same keys as those of {@code daybook bench write}.
 *
 * <p>Thread safety: {@link #run} blocks. Another thread may call {@link #close} to abort the run.
 */
public final class StockRun implements AutoCloseable {
    private static final String DRIVER = "StockLoad";

    private final StockRelease release;
    private final Path directory;
    private final List<String> memoryOptions;
    private final Children clients = new Children();
    // Null until the driver has been compiled. Accessed only by the thread that calls run().
    private @Nullable String classPath;

    /**
     * Creates a runner without starting a process.
     *
     * @param directory an existing directory for the compiled driver and its log
     * @param memoryOptions the JVM options that limit the memory of the client
     */
    public StockRun(StockRelease release, Path directory, List<String> memoryOptions) {
        this.release = release;
        this.directory = directory;
        this.memoryOptions = List.copyOf(memoryOptions);
    }

    /**
     * Runs {@code plan} against {@code cluster}, whose metadata is at {@code uri}, and returns the figures by key.
     *
     * @param settings configuration properties for the stock client
     */
    public Map<String, Object> run(
            StockCluster cluster,
            String uri,
            LoadPlan plan,
            Replication replication,
            Map<String, String> settings,
            Clock clock)
            throws IOException {
        List<String> args = new ArrayList<>(List.of(
                "metadata=" + uri,
                "size=" + plan.size(),
                "window=" + plan.window(),
                "rate=" + Math.round(plan.rate()),
                "ledgers=" + plan.logs(),
                "replication=" + replication,
                "warmup=" + plan.warmup().toMillis(),
                "duration=" + plan.duration().toMillis()));
        settings.forEach((key, value) -> args.add("client." + key + "=" + value));
        Path log = directory.resolve("stock-client.log");
        if (classPath == null) {
            classPath = compileDriver();
        }
        Child client = clients.start("the stock client", new JavaCommand(memoryOptions, classPath, DRIVER, args), log);
        List<Long> pids = List.of(client.pid());
        Usage before = null;
        Usage after = null;
        try (BufferedReader out = client.output()) {
            for (String line = out.readLine(); line != null; line = out.readLine()) {
                if (line.equals("begin")) {
                    before = Usage.of(cluster.pids(), pids, clock);
                } else if (line.equals("end")) {
                    after = Usage.of(cluster.pids(), pids, clock);
                } else if (line.startsWith("result ") && before != null && after != null) {
                    Map<String, Object> figures = new LinkedHashMap<>();
                    figures.put("peer", "bookkeeper-" + release.version());
                    figures.put("case", plan.caseName("ledger", "write"));
                    figures.putAll(figures(line));
                    after.put(figures, before, ((Number) figures.getOrDefault("entries", 0)).longValue());
                    return figures;
                }
            }
        } finally {
            clients.stop();
        }
        throw new IOException("the stock client exited without a result: " + errorMessage(client));
    }

    /** Compiles the driver against the BookKeeper release, and returns the class path to run it with. */
    private String compileDriver() throws IOException {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        if (compiler == null) {
            throw new IOException(
                    "cannot compile the driver for the stock client: this Java installation has no compiler; use a JDK");
        }
        Path source = directory.resolve(DRIVER + ".java");
        try (InputStream resource = StockRun.class.getResourceAsStream("/stock/" + source.getFileName())) {
            if (resource == null) {
                throw new IOException(
                        "resource /stock/%s is missing from the class path".formatted(source.getFileName()));
            }
            Files.write(source, resource.readAllBytes());
        }
        Path classes = ExitWithParent.copyTo(directory.resolve("classes"));
        String path = release.classPath(List.of(histogramJar(), classes));
        ByteArrayOutputStream compilerOutput = new ByteArrayOutputStream();
        int code = compiler.run(
                null,
                compilerOutput,
                compilerOutput,
                "-proc:none",
                "-nowarn",
                "-cp",
                path,
                "-d",
                classes.toString(),
                source.toString());
        if (code != 0) {
            throw new IOException("the driver for the stock client does not compile against this release: "
                    + compilerOutput
                            .toString(StandardCharsets.UTF_8)
                            .lines()
                            .findFirst()
                            .orElse("the compiler printed no message"));
        }
        return path;
    }

    /**
     * Returns the location of the HdrHistogram jar. The driver needs it, and it is the only jar that both clients
     * share.
     */
    private static Path histogramJar() throws IOException {
        try {
            return Path.of(Histogram.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
        } catch (URISyntaxException notAFile) {
            throw new IOException("cannot locate the HdrHistogram jar: " + notAFile.getMessage(), notAFile);
        }
    }

    /** Parses the driver's result line, which has the form {@code result name=number name=number …}. */
    static Map<String, Object> figures(String line) {
        Map<String, Object> figures = new LinkedHashMap<>();
        for (String field : line.substring(line.indexOf(' ') + 1).split(" ", -1)) {
            int at = field.indexOf('=');
            String value = field.substring(at + 1);
            figures.put(
                    field.substring(0, at), value.contains(".") ? Double.valueOf(value) : (Number) Long.valueOf(value));
        }
        return figures;
    }

    private static String errorMessage(Child client) throws IOException {
        for (String line : client.log()) {
            if (line.contains("Exception") || line.contains("Error")) {
                return line;
            }
        }
        return client.lastLogLine();
    }

    @Override
    public void close() {
        clients.close();
    }
}
