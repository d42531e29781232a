package io.daybook.benchmarks.micro;

import io.daybook.bookie.disk.FileDisk;
import io.daybook.bookie.entrylog.AlignedBuffer;
import io.daybook.bookie.entrylog.EntryLogWriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletionStage;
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

/** Measures writing an entry log to the disk of the temporary directory. One operation is one entry of 1 KiB. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(
        value = 1,
        jvmArgsAppend = {LoopThreads.OPEN_NIO, LoopThreads.NETTY_REFLECTION, LoopThreads.NO_LEAK_DETECTION})
@SuppressWarnings("NullAway.Init") // JMH calls start()
public class EntryLogFileBenchmark {
    private static final int ENTRIES = 64 << 10;

    /** Whether the previous file is overwritten, or deleted. */
    @Param({"false", "true"})
    public boolean reuse;

    private final ManualLoop loop = new ManualLoop();
    private final FileDisk disk = new FileDisk(List.of(loop));
    private final AlignedBuffer buffer = new AlignedBuffer(EntryLogWriter.BUFFER_BYTES);
    private final ByteBuf entry = Unpooled.wrappedBuffer(Bytes.array(1024));
    private Path directory;
    private long number = 1;

    @Setup
    public void start() throws IOException {
        directory = Files.createTempDirectory("daybook-entry-logs");
        Files.createFile(path());
    }

    @Benchmark
    @OperationsPerInvocation(ENTRIES)
    public EntryLogWriter.Finished write() {
        Path previous = path();
        number++;
        EntryLogWriter writer = await(
                reuse
                        ? EntryLogWriter.reuse(disk, previous, path(), number, buffer, loop)
                        : disk.delete(previous, loop)
                                .thenCompose(deleted -> EntryLogWriter.create(disk, path(), number, buffer, loop)));
        for (int id = 0; id < ENTRIES; id++) {
            writer.add(1, id, entry, 0, entry.readableBytes());
            if (writer.isBufferFull()) {
                await(writer.write());
            }
        }
        return await(writer.finish());
    }

    private Path path() {
        return directory.resolve(number + ".log");
    }

    private <T> T await(CompletionStage<T> step) {
        loop.runPending();
        return step.toCompletableFuture().join();
    }

    @TearDown
    public void stop() throws IOException {
        Files.delete(path());
        Files.delete(directory);
    }
}
