package io.daybook.benchmarks.micro;

import io.daybook.benchmarks.peer.TopicRecords;
import io.daybook.proxy.kafka.fetch.BatchBufferAccess;
import io.daybook.proxy.kafka.produce.ConversionAccess;
import io.daybook.stream.Codec;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.record.BatchStamp;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.OpenBatch;
import io.daybook.stream.record.RecordBatch;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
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

/** Measures the proxy's work for a Kafka batch of JSON with LZ4, and a native reader's. One operation is one record. */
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
public class KafkaBatchBenchmark {
    private static final int RECORDS = 400;
    private static final int BACKLOG_BATCHES = 32;
    private static final long TIME = 1_700_000_000_000L;
    private static final BatchStamp STAMP = new BatchStamp(7, 1, 3, 0, false, TIME, 0, 0, 0);

    @Param({"uncompressed", "producer"})
    public String compressionType = "producer";

    private final BatchBufferAccess fetches = new BatchBufferAccess();
    private ConversionAccess conversion = new ConversionAccess(compressionType);
    private MemoryRecords sent = MemoryRecords.EMPTY;
    private StoredBatch stored = new StoredBatch(0, 0, new byte[0]);
    private List<RecordBatch> backlog = List.of();

    @Setup
    public void fill() {
        TopicRecords json = TopicRecords.json();
        conversion = new ConversionAccess(compressionType);
        sent = MemoryRecords.withRecords(
                Compression.lz4().build(),
                IntStream.range(0, RECORDS)
                        .mapToObj(i -> new SimpleRecord(TIME, json.key(0, i), json.value(0, i)))
                        .toArray(SimpleRecord[]::new));
        try (RecordBatch batch = store(0)) {
            stored = batch.stored();
        }
        backlog = IntStream.range(0, BACKLOG_BATCHES)
                .mapToObj(index -> store((long) index * RECORDS))
                .toList();
    }

    @TearDown
    public void release() {
        backlog.forEach(RecordBatch::close);
    }

    @Benchmark
    @OperationsPerInvocation(RECORDS)
    public int produce() {
        try (RecordBatch batch = store(0)) {
            return batch.size();
        }
    }

    @Benchmark
    @OperationsPerInvocation(BACKLOG_BATCHES * RECORDS)
    public long fetch() {
        return fetches.send(backlog);
    }

    @Benchmark
    @OperationsPerInvocation(RECORDS)
    public List<ReadRecord> readNatively() {
        try (RecordBatch batch = RecordBatch.parse(Unpooled.wrappedBuffer(stored.bytes()))) {
            return batch.records(0);
        }
    }

    /** Converts the batch, and seals it as a writer does. */
    private RecordBatch store(long baseOffset) {
        EncodedRecords records = conversion.convert(sent);
        if (records.hasKafkaBody()) {
            return records.batch(baseOffset, null, STAMP, PooledByteBufAllocator.DEFAULT);
        }
        OpenBatch open = new OpenBatch(
                PooledByteBufAllocator.DEFAULT,
                baseOffset,
                false,
                true,
                false,
                records.body().plainLength() + 256);
        open.add(records);
        return open.seal(STAMP, Codec.LZ4);
    }
}
