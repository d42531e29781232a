package io.daybook.benchmarks.micro;

import io.daybook.ledger.Replication;
import io.daybook.ledger.write.AppendProtocolDriver;
import io.netty.buffer.ByteBuf;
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
import org.openjdk.jmh.annotations.TearDown;

/**
 * Measures the ledger writer's state machine with a full window of unacknowledged entries. Each operation appends one
 * entry, and delivers the acknowledgements of three bookies for the oldest entry.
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
public class AppendWindowBenchmark {
    static final int GROUP_SIZE = 64;

    @Param({"1", "1000"})
    public int window = 1000;

    private final Object waiter = new Object();
    private final ByteBuf body = Bytes.direct(1064);

    private AppendProtocolDriver writer = new AppendProtocolDriver(Replication.DEFAULT);

    @Setup
    public void fill() {
        writer = new AppendProtocolDriver(Replication.DEFAULT);
        for (int i = 1; i < window; i++) {
            writer.append(body.retain(), 1024, waiter);
        }
    }

    @TearDown
    public void release() {
        writer.close();
        body.release();
    }

    @Benchmark
    public long appendAndConfirm() {
        writer.append(body.retain(), 1024, waiter);
        long oldest = writer.nextEntry() - window;
        writer.acknowledge(0, oldest);
        writer.acknowledge(1, oldest);
        writer.acknowledge(2, oldest);
        return writer.acknowledged();
    }

    /**
     * Measures the same path for bookies that support group adds, which acknowledge {@value #GROUP_SIZE} entries at a time.
     */
    @Benchmark
    @OperationsPerInvocation(GROUP_SIZE)
    public long appendAndConfirmGroup() {
        for (int i = 0; i < GROUP_SIZE; i++) {
            writer.append(body.retain(), 1024, waiter);
        }
        long oldest = writer.nextEntry() - window - GROUP_SIZE + 1;
        // The real connection also allocates one array for each group that it sends.
        long[] entries = new long[GROUP_SIZE];
        for (int i = 0; i < GROUP_SIZE; i++) {
            entries[i] = oldest + i;
        }
        writer.acknowledge(0, entries);
        writer.acknowledge(1, entries);
        writer.acknowledge(2, entries);
        return writer.acknowledged();
    }
}
