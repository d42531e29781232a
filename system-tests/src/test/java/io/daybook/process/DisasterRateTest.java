package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.cli.CommandOutcome;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.metadata.proto.ArchiveIndex;
import io.daybook.stream.metadata.proto.ArchiveStreamInfo;
import io.daybook.suite.NumberProperty;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;

/** Measures a restore from an archive in a directory, and what a maximum exposure costs. */
@Tag("benchmark")
@Timeout(value = 1, unit = TimeUnit.HOURS)
class DisasterRateTest extends JanitorBenchmark {
    private static final int STREAMS = NumberProperty.asInt("daybook.streams", 10_000);
    private static final int SEGMENTS = 10;
    private static final int LINKS_MAX = 10_000;
    private static final int CREATIONS_IN_FLIGHT = 64;
    private static final int BUSY_STREAMS = 100;
    private static final int APPENDS_IN_FLIGHT = 16;
    private static final Duration EXPOSURE = Duration.ofMinutes(1);

    private int clusters;

    private Path startWithArchive(String copyRate) throws IOException {
        start(copyRate);
        Path archive = directory.resolve("archive");
        run("archive", "init", archive.toString(), "--metadata", metadata);
        return archive;
    }

    /** Puts the archive below the directory in the property {@code daybook.archive.parent}, if that is set. */
    static final class ArchiveParent implements TempDirFactory {
        @Override
        public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext extension)
                throws IOException {
            String parent = System.getProperty("daybook.archive.parent", System.getProperty("java.io.tmpdir"));
            return Files.createTempDirectory(Path.of(parent), "archive");
        }
    }

    @Test
    void comparesRestoreWithCreation(@TempDir(factory = ArchiveParent.class) Path archive) throws Exception {
        Path source = startWithArchive(UNLIMITED);
        daybook.create("model", StreamConfig.DEFAULT.withArchive(ArchivePolicy.ON));
        StreamId model = daybook.describe("model").id();
        for (int i = 0; i < SEGMENTS; i++) {
            try (LogWriter writer = daybook.openWriter("model")) {
                writer.append("record");
            }
        }
        run("archive", "run", "--metadata", metadata);
        copyTree(source, archive);
        Map<String, byte[]> objects = readTree(source.resolve(ArchiveFormat.streamPrefix(model)));

        addClones(archive, objects, 1, STREAMS);
        creationSeconds();
        restoreSeconds(archive, STREAMS);
        double restore = 0;
        for (int round = 0; round < ROUNDS; round++) {
            double creation = creationSeconds();
            restore = restoreSeconds(archive, STREAMS);
            System.out.printf(
                    "round %d: creation %.1f s, restore %.1f s (ratio %.2f)%n",
                    round, creation, restore, restore / creation);
        }
        addClones(archive, objects, STREAMS, 10 * STREAMS);
        double large = restoreSeconds(archive, 10 * STREAMS);
        System.out.printf("ten times the streams: restore %.1f s (ratio %.1f)%n", large, large / restore);
    }

    /** A restore does not read the data objects, so the clones share them as hard links. */
    private static void addClones(Path archive, Map<String, byte[]> model, int from, int to) throws IOException {
        Map<String, Path> shared = new TreeMap<>();
        for (int number = from; number < to; number++) {
            StreamId id = new StreamId(new SplittableRandom(number).nextLong(1, Long.MAX_VALUE));
            if (number % LINKS_MAX == 0) {
                shared.clear();
            }
            for (Map.Entry<String, byte[]> object : model.entrySet()) {
                String name = object.getKey();
                Path file = archive.resolve(ArchiveFormat.streamPrefix(id) + name);
                byte[] content = object.getValue();
                if (name.equals("info")) {
                    ArchiveStreamInfo.Builder info =
                            ArchiveFormat.decode(name, content, ArchiveStreamInfo.parser()).toBuilder();
                    info.getStreamBuilder().setStreamId(id.value()).setName("stream-" + number);
                    content = ArchiveFormat.encode(info.build());
                } else if (name.endsWith(ArchiveFormat.INDEX)) {
                    content =
                            ArchiveFormat.encode(ArchiveFormat.decode(name, content, ArchiveIndex.parser()).toBuilder()
                                    .setStreamId(id.value())
                                    .build());
                } else if (shared.putIfAbsent(name, file) instanceof Path original) {
                    Files.createDirectories(file.getParent());
                    Files.createLink(file, original);
                    continue;
                }
                write(file, content);
            }
        }
    }

    private static Map<String, byte[]> readTree(Path root) throws IOException {
        Map<String, byte[]> files = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(root)) {
            for (Path file : paths.filter(Files::isRegularFile).toList()) {
                files.put(root.relativize(file).toString(), Files.readAllBytes(file));
            }
        }
        return files;
    }

    private static void copyTree(Path from, Path to) throws IOException {
        for (Map.Entry<String, byte[]> file : readTree(from).entrySet()) {
            write(to.resolve(file.getKey()), file.getValue());
        }
    }

    private static void write(Path file, byte[] content) throws IOException {
        Files.createDirectories(file.getParent());
        Files.write(file, content);
    }

    private double creationSeconds() throws Exception {
        try (InstalledCluster cluster = new InstalledCluster(directory.resolve("cluster-" + clusters++))) {
            String uri = cluster.start("");
            long start = System.nanoTime();
            try (Daybook client = Daybook.connect(uri)) {
                Semaphore inFlight = new Semaphore(CREATIONS_IN_FLIGHT);
                List<CompletableFuture<?>> creations = new ArrayList<>();
                for (int number = 0; number < STREAMS; number++) {
                    inFlight.acquire();
                    creations.add(client.namespace()
                            .create("stream-" + number)
                            .whenComplete((stream, failure) -> inFlight.release()));
                }
                creations.forEach(CompletableFuture::join);
            }
            return (System.nanoTime() - start) / 1e9;
        }
    }

    private double restoreSeconds(Path archive, int streams) throws Exception {
        try (InstalledCluster cluster = new InstalledCluster(directory.resolve("cluster-" + clusters++))) {
            String uri = cluster.start("");
            long start = System.nanoTime();
            CommandOutcome outcome = run("archive", "restore", archive.toString(), "--yes", "--metadata", uri);
            double seconds = (System.nanoTime() - start) / 1e9;
            assertThat(outcome.err()).contains("restored %d streams".formatted(streams));
            return seconds;
        }
    }

    /** Without a maximum, no segment closes during a measurement, so the ratio includes the cost of copying. */
    @Test
    void comparesAppendsWithAndWithoutAMaximumExposure() throws Exception {
        compareAppends(UNLIMITED);
    }

    /** Every record is copied sooner or later anyway. At the lowest rate, the ratio shows only the cost of segments. */
    @Test
    void measuresTheCostOfClosingSegments() throws Exception {
        compareAppends("64KiB");
    }

    private void compareAppends(String copyRate) throws IOException {
        startWithArchive(copyRate);
        appendRate("warm-up", ArchivePolicy.ON.withExposureMax(EXPOSURE));
        for (int round = 0; round < ROUNDS; round++) {
            double unbounded = appendRate("unbounded-" + round, ArchivePolicy.ON);
            double bounded = appendRate("bounded-" + round, ArchivePolicy.ON.withExposureMax(EXPOSURE));
            System.out.printf(
                    "round %d: %.0f appends/s, with a maximum exposure %.0f (ratio %.2f)%n",
                    round, unbounded, bounded, bounded / unbounded);
        }
    }

    /** Counts for the duration of the exposure, from shortly before the first segments close. */
    private double appendRate(String prefix, ArchivePolicy policy) {
        List<String> names = IntStream.range(0, BUSY_STREAMS)
                .mapToObj(index -> prefix + "-" + index)
                .toList();
        names.forEach(name -> daybook.create(name, StreamConfig.DEFAULT.withArchive(policy)));
        List<LogWriter> writers = names.stream().map(daybook::openWriter).toList();
        byte[] value = new byte[VALUE_BYTES];
        new SplittableRandom(1).nextBytes(value);
        long from = System.nanoTime() + EXPOSURE.toNanos() / 4;
        Load load = new Load(LogRecord.of(value), from, from + EXPOSURE.toNanos(), new LongAdder());
        writers.stream()
                .flatMap(writer ->
                        Stream.generate(() -> load.start(writer.async())).limit(APPENDS_IN_FLIGHT))
                .toList()
                .forEach(CompletableFuture::join);
        assertThat(daybook.describe(names.getFirst())
                        .segments()
                        .getFirst()
                        .state()
                        .equals("CLOSED"))
                .isEqualTo(policy.exposureMax() != null);
        // Truncated first, so that the janitor has nothing to copy during the next measurement.
        writers.forEach(writer -> writer.truncate(writer.committedTail()));
        writers.forEach(LogWriter::close);
        names.forEach(daybook::delete);
        return load.counted().sum() / (double) EXPOSURE.toSeconds();
    }

    /** Appends one record after another until {@code toNanos}, and counts those after {@code fromNanos}. */
    private record Load(LogRecord record, long fromNanos, long toNanos, LongAdder counted) {
        CompletableFuture<Void> start(StreamWriter writer) {
            CompletableFuture<Void> done = new CompletableFuture<>();
            next(writer, done);
            return done;
        }

        @SuppressWarnings("FutureReturnValueIgnored") // a failure completes `done`
        private void next(StreamWriter writer, CompletableFuture<Void> done) {
            writer.append(record).whenComplete((result, failure) -> {
                long now = System.nanoTime();
                if (failure != null) {
                    done.completeExceptionally(failure);
                } else if (now - toNanos >= 0) {
                    done.complete(null);
                } else {
                    counted.add(now - fromNanos >= 0 ? 1 : 0);
                    next(writer, done);
                }
            });
        }
    }

    private static CommandOutcome run(String... words) {
        CommandOutcome outcome = CommandOutcome.daybook(words);
        assertThat(outcome.code()).as(outcome.err()).isZero();
        return outcome;
    }
}
