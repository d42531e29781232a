package io.daybook.fuzz;

import io.daybook.suite.Programs;
import io.daybook.suite.Soak;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Runs {@link GuidedFuzz} for each target in a separate process, two at a time. The corpus of a target is kept in
 * {@code target/fuzz/NAME} and seeds the next run. The output is written to {@code target/fuzz/NAME.log}.
 */
final class GuidedRuns {
    private static final String ENGINE = "com.code_intelligence.jazzer.Jazzer";
    static final int PARALLELISM = 2;

    /** The Kafka port parses requests and SCRAM messages with Kafka's classes. */
    private static final List<String> INSTRUMENTED = List.of(
            "io.daybook.**",
            "org.apache.kafka.common.message.**",
            "org.apache.kafka.common.requests.**",
            "org.apache.kafka.common.security.scram.**");

    private final String jazzer;
    private final String provider;
    private final int seconds;
    private final Path directory = Path.of("target", "fuzz").toAbsolutePath();
    private final Map<String, CompletableFuture<Integer>> exits = new HashMap<>();
    private final Iterator<Target> waiting;
    private boolean started;

    GuidedRuns(Targets targets, List<Target> chosen, int seconds) throws IOException, InterruptedException {
        this.jazzer = Programs.classPath("com.code-intelligence:jazzer:0.30.0");
        this.provider = targets.getClass().getName();
        this.seconds = seconds;
        this.waiting = chosen.iterator();
        chosen.forEach(target -> exits.put(target.name(), new CompletableFuture<>()));
    }

    /** Waits for the run of {@code target}, and fails with Jazzer's report if the run found a defect. */
    void await(Target target) throws IOException {
        if (!started) {
            started = true;
            for (int i = 0; i < PARALLELISM; i++) {
                next();
            }
        }
        int exit = exits.get(target.name()).join();
        List<String> lines = Files.readAllLines(log(target));
        if (exit != 0) {
            throw new AssertionError("%s: exit code %d; the full output is in %s%n%s"
                    .formatted(target.name(), exit, log(target), finding(lines)));
        }
        lines.stream()
                .filter(line -> line.startsWith("Done "))
                .forEach(line -> System.out.println("Soak: decoder " + target.name() + ": " + line));
    }

    private synchronized void next() {
        if (!waiting.hasNext()) {
            return;
        }
        Target target = waiting.next();
        CompletableFuture<Integer> exit = exits.get(target.name());
        try {
            start(target).onExit().thenAccept(ended -> {
                exit.complete(ended.exitValue());
                next();
            });
        } catch (IOException | UncheckedIOException notStarted) {
            exit.completeExceptionally(notStarted);
        }
    }

    private Process start(Target target) throws IOException {
        Path samples = Files.createDirectories(directory.resolve(target.name() + ".samples"));
        Path found = Files.createDirectories(directory.resolve(target.name()));
        List<byte[]> inputs = new ArrayList<>(target.samples());
        inputs.addAll(target.regressions());
        for (int i = 0; i < inputs.size(); i++) {
            Files.write(samples.resolve(Integer.toString(i)), inputs.get(i));
        }
        List<String> command = List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                // GuidedFuzz leaves 64 MiB of this heap to the decoder.
                "-Xmx512m",
                "-Xmn16m",
                "-XX:MaxDirectMemorySize=64m",
                "-XX:+UseSerialGC",
                "--add-opens=java.base/java.nio=ALL-UNNAMED",
                "-Dio.netty.tryReflectionSetAccessible=true",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=off",
                "-cp",
                System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"))
                        + File.pathSeparator
                        + jazzer,
                ENGINE,
                "--target_class=" + GuidedFuzz.class.getName(),
                "--target_args=" + provider + " " + target.name(),
                "--instrumentation_includes=" + String.join(File.pathSeparator, INSTRUMENTED),
                "--custom_hook_includes=io.daybook.**",
                // These hooks copy the input at every step of a regular expression, which takes quadratic time.
                "--disabled_hooks=com.code_intelligence.jazzer.sanitizers.RegexRoadblocks",
                "--reproducer_path=" + directory,
                "-artifact_prefix=" + directory.resolve(target.name()) + ".",
                "-max_total_time=" + seconds,
                // The seed has 32 bits, and 0 would select a random one.
                "-seed=" + (1 + Soak.seed() % Integer.MAX_VALUE),
                "-max_len=65536",
                "-rss_limit_mb=0",
                "-timeout=10",
                "-print_final_stats=1",
                found.toString(),
                samples.toString());
        return new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log(target).toFile())
                .start();
    }

    private Path log(Target target) {
        return directory.resolve(target.name() + ".log");
    }

    /** Returns up to 20 log lines from the start of the error report, or the last 20 lines if there is no report. */
    private static String finding(List<String> lines) {
        int from = 0;
        while (from < lines.size()
                && !lines.get(from).contains("Java Exception")
                && !lines.get(from).contains("ERROR")) {
            from++;
        }
        List<String> about = lines.subList(from == lines.size() ? Math.max(0, from - 20) : from, lines.size());
        return String.join(System.lineSeparator(), about.subList(0, Math.min(20, about.size())));
    }
}
