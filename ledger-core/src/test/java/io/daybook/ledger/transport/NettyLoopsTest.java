package io.daybook.ledger.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.LoopContract;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Conn;
import io.daybook.base.seam.ConnHandler;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.Transport;
import io.daybook.base.time.Clock;
import io.daybook.base.time.SystemClock;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class NettyLoopsTest extends LoopContract {
    private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
    private final NettyLoops loops =
            NettyLoops.start("test", 2, SystemClock.INSTANCE, (name, failed) -> failure.complete(failed));

    @AfterEach
    void close() {
        loops.close();
    }

    @Override
    protected Loop loop() {
        return loops.loops().all().get(0);
    }

    @Override
    protected Loop otherLoop() {
        return loops.loops().all().get(1);
    }

    @Override
    protected <T> T await(CompletionStage<T> stage) {
        return Awaiting.real(stage);
    }

    @Override
    protected void closeLoop() {
        loops.close();
    }

    @Test
    void stopsLoopAndReportsUnhandledExceptionOnce() {
        var bug = new IllegalStateException("a bug");

        loop().execute(() -> {
            throw bug;
        });

        assertThat(await(failure)).isSameAs(bug);
        assertThatThrownBy(() -> loop().execute(() -> {})).isInstanceOf(RejectedExecutionException.class);
        CompletableFuture<Void> other = new CompletableFuture<>();
        otherLoop().execute(() -> other.complete(null));
        await(other);
    }

    @Test
    void failsOpenPromisesWhenExceptionStopsLoop() {
        var bug = new IllegalStateException("a bug");
        Promise<String> fromElsewhere = loop().promise();
        CompletableFuture<Promise<String>> fromTheLoop = new CompletableFuture<>();
        loop().execute(() -> fromTheLoop.complete(loop().promise()));
        CompletableFuture<Integer> stage = await(fromTheLoop).thenApply(String::length);
        CompletableFuture<Void> both = CompletableFuture.allOf(fromElsewhere, stage);

        loop().execute(() -> {
            throw bug;
        });

        for (CompletableFuture<?> waiting : List.of(fromElsewhere, stage, both, loop().<String>promise())) {
            assertThatThrownBy(() -> await(waiting)).isInstanceOf(RejectedExecutionException.class);
        }
        assertThatThrownBy(() -> await(fromElsewhere)).hasCause(bug);
    }

    @Test
    void failsOpenPromisesWhenLoopIsClosed() {
        Promise<String> waiting = loop().promise();
        Promise<String> done = loop().promise();
        done.complete("in time");

        closeLoop();

        assertThatThrownBy(() -> await(waiting)).isInstanceOf(RejectedExecutionException.class);
        assertThat(await(done)).isEqualTo("in time");
    }

    @Test
    void refusesToWaitOnItselfAndOnAnotherLoop() {
        Promise<String> never = loop().promise();
        Promise<String> there = loop().promise();
        there.complete("there");
        await(there);
        List<Runnable> waits = List.of(
                never::join,
                () -> get(never),
                () -> getSoon(never),
                () -> never.thenApply(String::length).join(),
                () -> never.orTimeout(1, TimeUnit.HOURS).join());

        for (Loop where : List.of(loop(), otherLoop())) {
            for (Runnable wait : waits) {
                assertThatThrownBy(() -> await(CompletableFuture.runAsync(wait, where)))
                        .isInstanceOf(IllegalStateException.class)
                        .hasMessageContaining(where.name())
                        .hasMessageContaining("thenCompose");
            }
            assertThat(await(CompletableFuture.supplyAsync(there::join, where))).isEqualTo("there");
        }
    }

    @Test
    void doesNotLetTasksStarveTimersAndConnections() {
        NettyTransport transport = NettyTransport.open(loops, DataSize.kibibytes(1));
        HostPort anywhere = new HostPort("127.0.0.1", 0);
        CompletableFuture<Integer> firstFramePass = new CompletableFuture<>();
        AtomicInteger passes = new AtomicInteger();
        Transport.Listener listener =
                await(transport.listen(anywhere, accepted -> new FirstFrameRecorder(firstFramePass, passes), loop()));
        Conn conn = await(transport.connect(
                listener.address(),
                loop(),
                new FirstFrameRecorder(new CompletableFuture<>(), passes),
                Duration.ofSeconds(10)));
        CompletableFuture<Integer> fired = new CompletableFuture<>();

        loop().execute(() -> {
            conn.send(Unpooled.copiedBuffer(new byte[1]));
            loop().schedule(0, () -> fired.complete(passes.get()));
            new Runnable() {
                @Override
                public void run() {
                    if (passes.incrementAndGet() < 100_000_000 && !(firstFramePass.isDone() && fired.isDone())) {
                        loop().execute(this);
                    }
                }
            }.run();
        });

        assertThat(await(fired)).isLessThan(10);
        // The operating system needs some time to deliver the byte. A second of starvation would be about a million
        // passes.
        assertThat(await(firstFramePass)).isLessThan(20_000);
        transport.close();
    }

    /** Records the pass in which the first frame arrived. */
    private record FirstFrameRecorder(CompletableFuture<Integer> firstFramePass, AtomicInteger passes)
            implements ConnHandler {
        @Override
        public void onFrame(Conn conn, ByteBuf frame) {
            frame.release();
            firstFramePass.complete(passes.get());
        }

        @Override
        public void onWritable(Conn conn, boolean writable) {}

        @Override
        public void onClosed(Conn conn, @Nullable Throwable cause) {}
    }

    private static void get(CompletableFuture<?> future) {
        try {
            future.get();
        } catch (InterruptedException | ExecutionException unexpected) {
            throw new AssertionError(unexpected);
        }
    }

    private static void getSoon(CompletableFuture<?> future) {
        try {
            future.get(1, TimeUnit.HOURS);
        } catch (InterruptedException | ExecutionException | TimeoutException unexpected) {
            throw new AssertionError(unexpected);
        }
    }

    @Test
    void neverBlocks() {
        assertThat(loop().mayBlock()).isFalse();
    }

    @Test
    void interruptsLongPassAndKeepsOrderOfTasks() {
        AtomicLong now = new AtomicLong();
        Clock clock = new Clock() {
            @Override
            public long nanos() {
                return now.get();
            }

            @Override
            public long millis() {
                return 0;
            }
        };
        List<Integer> order = new ArrayList<>();
        CompletableFuture<Integer> tasksBeforeTimer = new CompletableFuture<>();
        CompletableFuture<Void> finished = new CompletableFuture<>();
        try (NettyLoops slow = NettyLoops.start("slow", 1, clock, (name, failed) -> failure.complete(failed))) {
            Loop loop = slow.loops().of(0);
            loop.execute(() -> IntStream.range(0, 1_000)
                    .forEach(i -> loop.execute(() -> {
                        now.addAndGet(1_000_000);
                        order.add(i);
                        if (i == 0) {
                            loop.schedule(0, () -> tasksBeforeTimer.complete(order.size()));
                            loop.execute(() -> finished.complete(null));
                        }
                    })));

            await(finished);
            assertThat(order).hasSize(1_000).isSorted();
            assertThat(await(tasksBeforeTimer)).isLessThan(1_000);
        }
    }
}
