package io.daybook.benchmarks.micro;

import io.daybook.benchmarks.peer.TopicRecords;
import io.daybook.proxy.client.WaitingAppendsAccess;
import io.daybook.stream.LogRecord;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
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

/** Measures how the proxy client turns a burst of appends into requests. One operation is one record. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(
        value = 1,
        jvmArgsAppend = {LoopThreads.OPEN_NIO, LoopThreads.NETTY_REFLECTION, LoopThreads.NO_LEAK_DETECTION})
public class ProxyRequestBenchmark {
    private static final int RECORDS = 500;

    @Param({"false", "true"})
    public boolean compressible;

    private final WaitingAppendsAccess client = new WaitingAppendsAccess();
    private List<LogRecord> records = List.of();

    @Setup
    public void fill() {
        TopicRecords values = compressible ? TopicRecords.json() : TopicRecords.random(100);
        records = IntStream.range(0, RECORDS)
                .mapToObj(i -> LogRecord.of(values.value(0, i)))
                .toList();
    }

    @Benchmark
    @OperationsPerInvocation(RECORDS)
    public int send() {
        return client.send(records);
    }
}
