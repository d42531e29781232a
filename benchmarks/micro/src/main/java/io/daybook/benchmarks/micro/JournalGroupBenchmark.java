package io.daybook.benchmarks.micro;

import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.bookie.DurableLog;
import io.daybook.bookie.DurableLog.Kind;
import io.daybook.bookie.journal.Journal;
import io.daybook.bookie.journal.JournalConfig;
import io.daybook.bookie.journal.JournalGroupAccess;
import io.daybook.bookie.journal.JournalPosition;
import io.daybook.bookie.journal.JournalReplay;
import io.netty.buffer.ByteBuf;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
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
 * Measures journal writes in groups of {@value #GROUP} entries, on a disk that completes immediately. One operation is
 * one entry.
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
public class JournalGroupBenchmark {
    static final int GROUP = 128;

    @Param("1024")
    public int size = 1024;

    private final ManualLoop loop = ManualLoop.withTimers();
    private final JournalConfig config = JournalConfig.in(Path.of("/journal"));
    private final JournalGroupAccess group =
            new JournalGroupAccess(config.groupSizeMax().intBytes(), loop);

    private ByteBuf entry = Bytes.direct(0);
    private ByteBuf entries = Bytes.direct(0);
    private long groups;
    private Journal journal = open(config, loop);
    private long id;
    private long durable;
    private final DurableLog.Completion completion = failure -> {
        if (failure != null) {
            throw failure;
        }
        durable++;
    };

    @Setup
    public void fill() {
        entry.release();
        entry = Bytes.direct(size + 36);
        entries.release();
        entries = GroupCodecsBenchmark.group(size + 36, 0);
    }

    @TearDown
    public void release() {
        journal.close(loop);
        loop.runPending();
        entry.release();
        entries.release();
    }

    /** Measures only the encoding: the copy, header and checksum of each record, and the header of the group. */
    @Benchmark
    @OperationsPerInvocation(GROUP)
    public int encodeGroup() {
        for (int i = 0; i < GROUP; i++) {
            group.add(7, ++id, entry.retain());
        }
        return group.seal();
    }

    /** Measures the full round trip: queueing, grouping, write, sync and completion callback. */
    @Benchmark
    @OperationsPerInvocation(GROUP)
    public long appendAndSync() {
        for (int i = 0; i < GROUP; i++) {
            journal.append(Kind.ENTRY, 7, ++id, entry.retain(), loop, completion);
        }
        loop.runPending();
        if (id % (GROUP * 1024) < GROUP) {
            journal.release(journal.writtenPosition(), loop);
            loop.runPending();
        }
        return durable;
    }

    /** Measures the full round trip for entries that arrive as two group adds. */
    @Benchmark
    @OperationsPerInvocation(GROUP)
    public long appendAllAndSync() {
        for (int i = 0; i < GROUP / GroupCodecsBenchmark.GROUP; i++) {
            journal.appendAll(entries.retain(), GroupCodecsBenchmark.GROUP, loop, completion);
        }
        loop.runPending();
        if (++groups % 1024 == 0) {
            journal.release(journal.writtenPosition(), loop);
            loop.runPending();
        }
        return durable;
    }

    static Journal open(JournalConfig config, ManualLoop loop) {
        DiscardingDisk disk = new DiscardingDisk();
        Journal[] opened = new Journal[1];
        JournalReplay.run(config, disk, loop, JournalGroupBenchmark::unexpected)
                .thenCompose(replayed -> Journal.open(
                        config,
                        disk,
                        new SecureEntropy(),
                        loop,
                        loop,
                        replayed,
                        stop -> {
                            throw stop;
                        },
                        new Metrics()))
                .thenAccept(journal -> opened[0] = journal);
        loop.runPending();
        return Objects.requireNonNull(opened[0], "the journal did not open");
    }

    private static CompletableFuture<Void> unexpected(
            JournalPosition group, Kind kind, long ledgerId, long entryId, ByteBuf payload) {
        throw new AssertionError("replay found a record on an empty disk");
    }
}
