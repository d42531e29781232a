package io.daybook.benchmarks.micro;

import io.daybook.base.config.DataSize;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.client.Namespaces;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.reader.ReaderConfig;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/** Measures paths whose cost lies in their number of requests, with three bookies in this JVM. One operation is one record. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(
        value = 1,
        jvmArgsAppend = {LoopThreads.OPEN_NIO, LoopThreads.NETTY_REFLECTION, LoopThreads.NO_LEAK_DETECTION})
@SuppressWarnings("NullAway.Init") // JMH calls start()
public class EmbeddedClusterBenchmark {
    private static final int BACKLOG_RECORDS = 32_000;
    private static final int WRITERS = 128;

    private final LogRecord record = LogRecord.of(Bytes.array(1024));
    private EmbeddedBookies bookies;
    private Namespace namespace;
    private LogStream backlog;
    private List<StreamWriter> writers;

    @Setup
    public void start() {
        bookies = EmbeddedBookies.start(3);
        // A proxy has the same read-ahead.
        namespace = Namespaces.connect(
                        bookies.uri().toString(),
                        NamespaceConfig.DEFAULT.withReader(
                                ReaderConfig.DEFAULT.withReadAheadSize(DataSize.mebibytes(1))))
                .join();
        backlog = create("backlog");
        StreamWriter writer = backlog.openWriter(WriterOptions.DEFAULT).join();
        for (int i = 0; i < BACKLOG_RECORDS; i += 100) {
            writer.append(Collections.nCopies(100, record), AppendOptions.DEFAULT)
                    .join();
        }
        writer.close().join();
        writers = IntStream.range(0, WRITERS)
                .mapToObj(i ->
                        create("idle-" + i).openWriter(WriterOptions.DEFAULT).join())
                .toList();
    }

    private LogStream create(String name) {
        return namespace
                .create(name, StreamConfig.DEFAULT.withCodec(Codec.NONE))
                .join();
    }

    /** Reads stored batches, as a proxy does for a consumer that catches up. */
    @Benchmark
    @OperationsPerInvocation(BACKLOG_RECORDS)
    public void catchUp() {
        try (StreamReader reader = backlog.openReader(StartPosition.offset(0), ReaderOptions.DEFAULT.withStored(true))
                .join()) {
            while (reader.offset() < BACKLOG_RECORDS) {
                reader.next(Integer.MAX_VALUE, 1 << 20, Duration.ofMinutes(1)).join();
            }
        }
    }

    /** Each writer is idle after its append, and so sends an explicit LAC. */
    @Benchmark
    @OperationsPerInvocation(WRITERS)
    public void appendInTurns() {
        writers.forEach(writer -> writer.append(record).join());
    }

    @TearDown
    public void stop() {
        namespace.close();
        bookies.close();
    }
}
