package io.daybook.benchmarks.micro;

import io.daybook.base.exec.Loops;
import io.daybook.base.seam.Entropy;
import io.daybook.base.time.SystemClock;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.writer.StreamWriters;
import io.daybook.stream.writer.WriterConfig;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

/**
 * Measures stream appends in the worst case for batching: {@value #APPENDS_PER_PASS} streams each append one record per
 * loop pass, so every record becomes its own batch and entry. One operation is one record, from the append call to its
 * result. The ledger client only completes a promise.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(
        value = 1,
        jvmArgsAppend = {
            LoopThreads.CUSTOM_EXECUTOR,
            LoopThreads.EXECUTOR_CLASS,
            LoopThreads.OPEN_NIO,
            LoopThreads.NETTY_REFLECTION,
            LoopThreads.NO_LEAK_DETECTION
        })
public class StreamAppendBenchmark {
    static final int APPENDS_PER_PASS = 64;

    @Param({"64", "1024"})
    public int streams = 64;

    @Param("1024")
    public int size = 1024;

    private final ManualLoop loop = new ManualLoop();
    private final DiscardingLedgerClient ledgers = new DiscardingLedgerClient(loop);
    private StreamWriter[] writers = new StreamWriter[0];
    private LogRecord record = LogRecord.of(new byte[0]);
    private int nextWriter;
    private long offsetSum;

    @Setup
    public void open() {
        record = LogRecord.of(Bytes.array(size));
        InMemoryStreams metadata = new InMemoryStreams();
        StreamWriters factory = new StreamWriters(
                metadata,
                ledgers,
                metadata,
                WriterConfig.DEFAULT,
                new Loops(List.of(loop)),
                new FastEntropy(),
                SystemClock.INSTANCE,
                PooledByteBufAllocator.DEFAULT);
        writers = new StreamWriter[streams];
        for (int i = 0; i < streams; i++) {
            int at = i;
            factory.open(metadata.create(i + 1, StreamConfig.DEFAULT.withCodec(Codec.NONE)), WriterOptions.DEFAULT)
                    .thenAccept(writer -> writers[at] = writer);
        }
        loop.runPending();
        for (int i = 0; i < streams; i += APPENDS_PER_PASS) {
            // The first append to a stream opens its segment.
            append();
        }
    }

    @Benchmark
    @OperationsPerInvocation(APPENDS_PER_PASS)
    public long append() {
        for (int i = 0; i < APPENDS_PER_PASS; i++) {
            writers[nextWriter].append(record).thenAccept(result -> offsetSum += result.lastOffset());
            nextWriter = nextWriter + 1 == streams ? 0 : nextWriter + 1;
        }
        loop.runPending();
        ledgers.acknowledge();
        loop.runPending();
        return offsetSum;
    }

    /** A fast source of random numbers. The benchmark only needs them to be distinct. */
    private static final class FastEntropy implements Entropy {
        private final SplittableRandom random = new SplittableRandom(7);

        @Override
        public long nextLong() {
            return random.nextLong();
        }

        @Override
        public void nextBytes(byte[] into) {
            random.nextBytes(into);
        }
    }
}
