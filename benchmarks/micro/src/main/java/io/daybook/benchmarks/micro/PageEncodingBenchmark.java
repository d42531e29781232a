package io.daybook.benchmarks.micro;

import io.daybook.benchmarks.peer.TopicRecords;
import io.daybook.proxy.http.PageEncodingAccess;
import io.daybook.proxy.service.Page;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Records;
import io.daybook.stream.StreamId;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

/** Measures how a proxy encodes JSON records for an HTTP client. One operation is one page. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(
        value = 1,
        jvmArgsAppend = {LoopThreads.OPEN_NIO, LoopThreads.NETTY_REFLECTION, LoopThreads.NO_LEAK_DETECTION})
@SuppressWarnings("NullAway.Init") // JMH calls fill()
public class PageEncodingBenchmark {
    @Param({"1", "1000"})
    public int records;

    private PageEncodingAccess encoder;

    @Setup
    public void fill() {
        TopicRecords values = TopicRecords.json();
        List<ReadRecord> page = IntStream.range(0, records)
                .mapToObj(i -> new ReadRecord(i, 1, 1, LogRecord.of(values.value(0, i))))
                .toList();
        encoder = new PageEncodingAccess(new Page(new StreamId(1), new Records(page, false), records, records));
    }

    @Benchmark
    public Object json() {
        return encoder.json();
    }

    @Benchmark
    public Object events() {
        return encoder.events();
    }
}
