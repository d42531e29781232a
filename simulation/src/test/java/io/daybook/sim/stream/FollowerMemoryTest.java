package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.follow.SharedTails;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that followers stay within the proxy's memory budgets, and miss no records when they have to wait for memory.
 */
class FollowerMemoryTest {
    private static final Duration LONG_WAIT = Duration.ofMinutes(5);

    private final StreamWorld world = new StreamWorld(3);
    private final Namespace readerNamespace = world.process("b");
    private final Loop loop = world.sim.node("b").loop("proxy");
    // This budget is enough for two private readers.
    private final ProxyMemory memory = ProxyMemory.of(DataSize.mebibytes(12), loop.clock());
    private final SharedTails tails = new SharedTails(readerNamespace, loop, memory);
    private StreamWriter writer;
    private LogStream stream;

    @BeforeEach
    void createStream() {
        Namespace writing = world.process("a");
        world.await(writing.create("s"));
        writer = world.await(writing.openWriter("s"));
        stream = world.await(readerNamespace.open("s"));
    }

    private void append(int count) {
        for (int i = 0; i < count; i++) {
            world.await(writer.append(LogRecord.of(new byte[1_000])));
        }
        world.sim.runFor(Duration.ofSeconds(1));
    }

    private ResponseMemory response() {
        return new ResponseMemory(memory.responses().newReservation(), record -> 5_000);
    }

    private StreamReader follow(StartPosition start, ResponseMemory response) {
        return world.await(tails.open(stream, start, ReaderOptions.DEFAULT, response));
    }

    @Test
    void holdsNoMemoryForIdleFollowers() {
        append(1);
        for (int i = 0; i < 20; i++) {
            follow(StartPosition.tail(), response()).next(10, 1 << 20, LONG_WAIT);
        }
        world.sim.runFor(Duration.ofSeconds(3));

        assertThat(memory.responses().used()).isZero();
        assertThat(memory.readers().used()).isZero();
    }

    @Test
    void keepsALargeStoredBatchOffTheHeapWhileCatchingUp() {
        byte[] incompressible = new byte[20_000];
        new Random(1).nextBytes(incompressible);
        world.await(writer.append(LogRecord.of(incompressible)));
        append(1);
        StreamReader follower = tails.follow(stream, 0, ReaderOptions.DEFAULT.withStored(true), response());

        Records records = world.await(follower.next(1, 1, LONG_WAIT));

        assertThat(records.batches().getFirst().lease()).isNotNull();
        follower.close();
    }

    @Test
    void deliversEveryRecordAfterWaitingForMemory() {
        append(2);
        Reservation other = memory.responses().newReservation();
        other.resize(memory.responses().capacity());
        ResponseMemory behindResponse = response();
        StreamReader behind = follow(StartPosition.head(), behindResponse);
        StreamReader current = follow(StartPosition.tail(), response());
        append(1);
        assertThat(world.await(behind.next(1, 1, Duration.ofSeconds(5)))).isEmpty();
        assertThat(world.await(current.next(1, 1, Duration.ofSeconds(5)))).isEmpty();
        CompletableFuture<Records> old = behind.next(1, 1, LONG_WAIT);
        CompletableFuture<Records> newest = current.next(1, 1, LONG_WAIT);
        world.sim.runFor(Duration.ofSeconds(20));

        other.close();

        assertThat(world.await(old)).extracting(ReadRecord::offset).containsExactly(0L);
        assertThat(world.await(newest)).extracting(ReadRecord::offset).containsExactly(2L);
        assertThat(behindResponse.reservation().bytes()).isGreaterThan(6_000);
    }

    @Test
    void sharesLimitedReadersAmongLaggingFollowers() {
        append(20);
        List<StreamReader> followers = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            followers.add(follow(StartPosition.head(), response()));
        }

        for (long offset = 0; offset < 20; offset++) {
            for (StreamReader follower : followers) {
                assertThat(world.await(follower.next(1, 1, LONG_WAIT)))
                        .extracting(ReadRecord::offset)
                        .containsExactly(offset);
                assertThat(memory.readers().used()).isLessThanOrEqualTo(2 * ProxyMemory.READER_BYTES);
            }
        }
        followers.forEach(StreamReader::close);
        world.sim.runFor(Duration.ofMillis(1));
        assertThat(memory.readers().used()).isZero();
    }

    @Test
    void opensFollowerWithoutWaitingForTheTurnsOfAllOthers() {
        append(2);
        List<Reservation> turns =
                Stream.generate(memory.readers()::newReservation).limit(20).toList();
        turns.forEach(turn -> turn.reserve(ProxyMemory.READER_BYTES, LONG_WAIT, loop));
        CompletableFuture<StreamReader> opening =
                tails.open(stream, StartPosition.offset(1), ReaderOptions.DEFAULT, response());

        turns.get(0).close();

        StreamReader follower = world.await(opening);
        assertThat(turns.get(2).bytes()).as("the next turn").isEqualTo(ProxyMemory.READER_BYTES);
        turns.forEach(Reservation::close);
        assertThat(world.await(follower.next(1, 1, LONG_WAIT)))
                .extracting(ReadRecord::offset)
                .containsExactly(1L);
    }

    @Test
    void endsTheTurnOfAnIdleFollowerAfterATimeSlice() {
        append(2);
        List<CompletableFuture<Records>> reads = Stream.generate(
                        () -> tails.follow(stream, 0, ReaderOptions.DEFAULT, response())
                                .next(1, 1, LONG_WAIT))
                .limit(10)
                .toList();

        world.sim.runFor(Duration.ofSeconds(2));

        assertThat(reads)
                .allSatisfy(read -> assertThat(read.getNow(Records.NONE))
                        .extracting(ReadRecord::offset)
                        .containsExactly(0L));
    }

    @Test
    void endsWaitingReadImmediatelyOnClose() {
        StreamReader leaving = follow(StartPosition.tail(), response());
        CompletableFuture<Records> left = leaving.next(1, 1, LONG_WAIT);
        CompletableFuture<Records> stopped =
                follow(StartPosition.tail(), response()).next(1, 1, LONG_WAIT);
        world.sim.runFor(Duration.ofSeconds(3));

        leaving.close();
        world.sim.runFor(Duration.ofMillis(1));
        assertThat(left.handle((records, failure) -> failure).getNow(null)).isInstanceOf(StreamException.Closed.class);

        tails.close();
        world.sim.runFor(Duration.ofMillis(1));
        assertThat(stopped.handle((records, failure) -> failure).getNow(null))
                .isInstanceOf(StreamException.Unavailable.class);
    }
}
