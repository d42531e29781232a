package io.daybook.cli.dev;

import io.daybook.base.config.DataSize;
import io.daybook.base.time.SystemClock;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.config.ClientOptions;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.input.InFlightAppends;
import io.daybook.cli.output.JsonOutput;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Progress;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.ShutdownSignal;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.proxy.ProxyClient;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code daybook demo}: starts a temporary cluster, appends lines of text to a stream while a reader tails it, crashes
 * a bookie halfway, and verifies that the reader received exactly the appended records.
 */
@Command(
        name = "demo",
        description =
                "Runs a demonstration on a temporary cluster. It writes and tails 300,000 records, crashes a bookie halfway, and verifies the records.",
        footer = {"", "Example: daybook demo"})
public final class DemoCommand implements Callable<Integer> {
    private static final int BOOKIES = 4;
    private static final int RECORDS = 300_000;
    private static final DataSize SEGMENT_SIZE = DataSize.mebibytes(8);
    private static final String STREAM = "demo";

    @Mixin
    private final ClientOptions client = new ClientOptions();

    @Mixin
    private final OutputOptions output = new OutputOptions();

    @Option(names = "--proxy", description = "write and tail through a proxy")
    private boolean proxy;

    @Override
    public Integer call() throws Exception {
        ClientConfig config = client.readWithoutVariable().client();
        DemoRecords input = DemoRecords.find();
        // The ShutdownSignal is closed last, so that the cluster's files are deleted before the process exits.
        try (ShutdownSignal shutdown = new ShutdownSignal();
                EmbeddedBookies cluster = EmbeddedBookies.start(BOOKIES);
                Connection connection = Connection.open(cluster.uri().toString(), config);
                @Nullable
                        ProxyProcess server = proxy
                                ? Connection.startProxy(
                                        cluster.uri().toString(), config, NamespaceConfig.DEFAULT, ProxyConfig.DEFAULT)
                                : null;
                Namespace namespace = server == null
                        ? connection.namespace(NamespaceOptions.DEFAULT_ROOT, NamespaceOptions.DEFAULT_NAME)
                        : ProxyClient.connect("daybook://" + server.address()).join()) {
            cluster.ended().exceptionally(failure -> {
                // Only print the reason. Operations that depend on the cluster fail on their own.
                printStatus(String.valueOf(failure.getMessage()));
                return null;
            });
            printStatus("%d bookies%s and ZooKeeper run in this process; records are %s"
                    .formatted(BOOKIES, proxy ? ", a proxy" : "", input.source()));
            Result result = run(shutdown, cluster, connection, namespace, input);
            print(result);
            return result.verified() ? ExitCode.OK : ExitCode.PROBLEMS;
        }
    }

    private Result run(
            ShutdownSignal shutdown,
            EmbeddedBookies cluster,
            Connection connection,
            Namespace namespace,
            DemoRecords input)
            throws Exception {
        // Compression is off, so that segments fill at the rate of the input.
        StreamConfig config =
                StreamConfig.DEFAULT.withSegmentSizeMax(SEGMENT_SIZE).withCodec(Codec.NONE);
        namespace.create(STREAM, config).join();
        StreamWriter writer =
                namespace.openWriter(STREAM, WriterOptions.DEFAULT).join();
        StreamReader reader = namespace.openReader(STREAM, StartPosition.head()).join();
        RecordDigest readDigest = new RecordDigest();
        CompletableFuture<Long> readNanos = new CompletableFuture<>();
        long start = SystemClock.INSTANCE.nanos();
        follow(reader, readDigest, start, readNanos);

        RecordDigest writtenDigest = new RecordDigest();
        InFlightAppends inFlight = new InFlightAppends();
        List<byte[]> lines = input.lines();
        String crashedBookie = "";
        try (Progress progress = new Progress("writing", "records", RECORDS, SystemClock.INSTANCE)) {
            for (int i = 0; i < RECORDS; i++) {
                if (shutdown.received()) {
                    throw CommandFailure.quiet(ExitCode.INTERRUPTED, "interrupted");
                }
                byte[] line = lines.get(i % lines.size());
                inFlight.awaitCapacity(line.length);
                writtenDigest.add(line);
                inFlight.add(line.length, writer.append(LogRecord.of(line)));
                progress.step(1);
                if (i == RECORDS / 2) {
                    crashedBookie = crashOneBookie(cluster, connection, namespace);
                }
            }
            inFlight.drain();
        }
        double writeSeconds = (SystemClock.INSTANCE.nanos() - start) / 1e9;
        writer.close().join();
        double readSeconds = readNanos.join() / 1e9;
        reader.close();
        StreamInfo info = namespace.describe(STREAM).join();

        String digestIn = writtenDigest.finish();
        String digestOut = readDigest.finish();
        return new Result(
                writtenDigest.records() == readDigest.records() && digestIn.equals(digestOut),
                writtenDigest.records(),
                readDigest.records(),
                writtenDigest.bytes(),
                info.segments().size(),
                crashedBookie,
                writeSeconds,
                readSeconds,
                digestIn,
                digestOut);
    }

    /** The counts, durations and checksums of the records that were written and read. */
    private record Result(
            boolean verified,
            long recordsIn,
            long recordsOut,
            long bytes,
            int segments,
            String stoppedBookie,
            double writeSeconds,
            double readSeconds,
            String digestIn,
            String digestOut) {}

    /** Crashes a bookie in the ensemble of the open segment: nothing is flushed, and its connections are reset. */
    private String crashOneBookie(EmbeddedBookies cluster, Connection connection, Namespace namespace) {
        List<StreamInfo.Segment> segments = namespace.describe(STREAM).join().segments();
        LedgerId open = new LedgerId(segments.getLast().ledger());
        BookieId bookie = connection
                .ledgers()
                .metadata(open)
                .join()
                .lastFragment()
                .bookies()
                .get(0);
        cluster.crash(cluster.numberOf(bookie));
        printStatus("crashed bookie %s, which was in the ensemble of the open ledger %s".formatted(bookie, open));
        return bookie.value();
    }

    /**
     * Reads records on the stream's loop until all have arrived, then completes {@code done} with the elapsed
     * nanoseconds.
     */
    private static void follow(StreamReader reader, RecordDigest readDigest, long start, CompletableFuture<Long> done) {
        reader.next(10_000, 1 << 20, Duration.ofMinutes(1)).whenComplete((records, failure) -> {
            if (failure != null) {
                done.completeExceptionally(failure);
                return;
            }
            for (ReadRecord record : records) {
                readDigest.add(record.value());
            }
            if (readDigest.records() >= RECORDS) {
                done.complete(SystemClock.INSTANCE.nanos() - start);
            } else {
                follow(reader, readDigest, start, done);
            }
        });
    }

    private void print(Result result) {
        if (output.json()) {
            JsonOutput.print(result);
            return;
        }
        double megabytes = result.bytes() / 1e6;
        System.out.printf(
                "wrote  %,d records, %.1f MB, in %.2f s: %,.0f records/s, %.1f MB/s%n",
                result.recordsIn(),
                megabytes,
                result.writeSeconds(),
                result.recordsIn() / result.writeSeconds(),
                megabytes / result.writeSeconds());
        System.out.printf(
                "tailed %,d records meanwhile, the last one after %.2f s%n", result.recordsOut(), result.readSeconds());
        System.out.printf(
                "%s: %,d records in, %,d records out, %d segments, bookie %s stopped halfway, sha256 %s%n",
                result.verified() ? "verified" : "DIFFERENT",
                result.recordsIn(),
                result.recordsOut(),
                result.segments(),
                result.stoppedBookie(),
                result.digestOut());
    }

    private void printStatus(String message) {
        System.err.println(message);
    }
}
