package io.daybook.benchmarks.micro;

import io.daybook.base.time.SystemClock;
import io.netty.buffer.ByteBuf;
import java.io.BufferedReader;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Runs the hot paths alternately for a fixed number of short rounds, and reports the lowest time and allocation per
 * operation of each path. The minimum is reported because it is least affected by other load on the machine.
 */
final class HotPaths {
    private static final int OPERATIONS_PER_ROUND = 256;

    private static final com.sun.management.ThreadMXBean THREADS =
            (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();

    private final List<Path> paths = new ArrayList<>();
    // Consumes the results, so that the JIT compiler cannot eliminate the work.
    private long sink;

    private HotPaths() {}

    /** The cost of one operation. */
    record Cost(double nanos, double bytes) {}

    /** Measures in a new JVM, because earlier tests would change what the JIT compiler does. */
    static Map<String, Cost> measureInAnotherJvm(int rounds) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(List.of(
                        System.getProperty("java.home") + "/bin/java",
                        "-Xmx256m",
                        "-XX:MaxDirectMemorySize=512m",
                        "-XX:+UseSerialGC",
                        // Make threads wait for JIT compilation, so that a given round runs the same compiled code even
                        // on a busy machine.
                        "-Xbatch",
                        LoopThreads.OPEN_NIO,
                        LoopThreads.NETTY_REFLECTION,
                        // Like the launcher, let Netty use Unsafe, which it avoids by default.
                        "-Dio.netty.noUnsafe=false",
                        // Leak detection allocates.
                        "-Dio.netty.leakDetection.level=disabled",
                        "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
                        "-cp",
                        System.getProperty("java.class.path"),
                        HotPaths.class.getName(),
                        Integer.toString(rounds)))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        Map<String, Cost> costs = new HashMap<>();
        try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
            output.lines()
                    .map(line -> line.split(" ", -1))
                    .forEach(fields -> costs.put(
                            fields[0], new Cost(Double.parseDouble(fields[1]), Double.parseDouble(fields[2]))));
        }
        if (process.waitFor() != 0) {
            throw new IOException("the measuring JVM exited with status " + process.exitValue());
        }
        return costs;
    }

    public static void main(String[] arguments) throws Exception {
        int rounds = Integer.parseInt(arguments[0]);
        LoopThreads threads = new LoopThreads(1, "hot");
        threads.submit(() -> new HotPaths().run(rounds)).get();
        threads.shutdown();
    }

    private void run(int rounds) {
        addCodecs("v2", "V2");
        addCodecs("v3", "V3");
        GroupCodecsBenchmark group = new GroupCodecsBenchmark();
        group.encode();
        add("group-add-decode", GroupCodecsBenchmark.GROUP, group::decodeAdds);
        add("group-response-encode", GroupCodecsBenchmark.GROUP, group::encodeResponse);
        add(
                "group-response-decode",
                GroupCodecsBenchmark.GROUP,
                () -> group.decodeResponse().status().ordinal());
        DigestsBenchmark digests = new DigestsBenchmark();
        digests.pack();
        add("crc32c", digests::plainCrc32c);
        add("pack", digests::packEntry);
        add("unpack", digests::unpackEntry);
        AppendWindowBenchmark window = new AppendWindowBenchmark();
        window.fill();
        add("append-window", window::appendAndConfirm);
        AppendWindowBenchmark groups = new AppendWindowBenchmark();
        groups.fill();
        add("append-window-group", AppendWindowBenchmark.GROUP_SIZE, groups::appendAndConfirmGroup);
        JournalGroupBenchmark journal = new JournalGroupBenchmark();
        journal.fill();
        add("journal", JournalGroupBenchmark.GROUP, journal::appendAndSync);
        add("journal-group", JournalGroupBenchmark.GROUP, journal::appendAllAndSync);
        WriteCacheBenchmark cache = new WriteCacheBenchmark();
        cache.fill();
        add("write-cache-put", () -> cache.put() ? 1 : 0);
        BatchBenchmark batch = new BatchBenchmark();
        batch.fill();
        add("batch-encode", BatchBenchmark.RECORDS, batch::encode);
        add("batch-decode", BatchBenchmark.RECORDS, () -> batch.decode().size());
        StreamAppendBenchmark streams = new StreamAppendBenchmark();
        streams.open();
        add("stream-append", StreamAppendBenchmark.APPENDS_PER_PASS, streams::append);
        addPlanted(digests);
        measure(rounds);
    }

    private void addCodecs(String name, String wire) {
        CodecsBenchmark codecs = new CodecsBenchmark();
        codecs.wire = wire;
        codecs.encode();
        add(name + "-add-encode", codecs::encodeAdd);
        add(name + "-add-decode", codecs::decodeAdd);
        add(name + "-response-encode", codecs::encodeResponse);
        add(name + "-response-decode", () -> codecs.decodeResponse().status().ordinal());
    }

    /**
     * Adds deliberate regressions, which prove that the tests' bounds detect an extra copy of each entry and repeated
     * checksums.
     */
    private void addPlanted(DigestsBenchmark digests) {
        CodecsBenchmark codecs = new CodecsBenchmark();
        codecs.encode();
        ByteBuf body = Bytes.direct(codecs.size);
        add("planted-copy", () -> {
            byte[] copy = new byte[body.readableBytes()];
            body.getBytes(0, copy);
            return codecs.decodeAdd() + copy[7];
        });
        add("planted-checksums", () -> {
            long sum = codecs.decodeAdd();
            for (int i = 0; i < 20; i++) {
                sum += digests.plainCrc32c();
            }
            return sum;
        });
    }

    private void add(String name, LongSupplier work) {
        add(name, 1, work);
    }

    private void add(String name, int operations, LongSupplier work) {
        paths.add(new Path(name, operations, work));
    }

    private void measure(int rounds) {
        for (int round = 0; round < rounds; round++) {
            for (Path path : paths) {
                sink += path.round();
            }
        }
        for (Path path : paths) {
            System.out.printf(Locale.ROOT, "%s %.2f %.2f%n", path.name, path.nanos, path.bytes);
        }
        System.out.println("sink " + sink + " 0");
    }

    private static final class Path {
        private final String name;
        // The number of operations that one call performs.
        private final int operations;
        private final LongSupplier work;
        private double nanos = Double.MAX_VALUE;
        private double bytes = Double.MAX_VALUE;

        Path(String name, int operations, LongSupplier work) {
            this.name = name;
            this.operations = operations;
            this.work = work;
        }

        long round() {
            int calls = Math.max(1, OPERATIONS_PER_ROUND / operations);
            long sum = 0;
            long allocated = THREADS.getCurrentThreadAllocatedBytes();
            long startNanos = SystemClock.INSTANCE.nanos();
            for (int i = 0; i < calls; i++) {
                sum += work.getAsLong();
            }
            long elapsedNanos = SystemClock.INSTANCE.nanos() - startNanos;
            allocated = THREADS.getCurrentThreadAllocatedBytes() - allocated;
            int all = calls * operations;
            nanos = Math.min(nanos, (double) elapsedNanos / all);
            bytes = Math.min(bytes, (double) allocated / all);
            return sum;
        }
    }
}
