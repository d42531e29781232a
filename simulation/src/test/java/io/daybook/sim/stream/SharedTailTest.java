package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loops;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.follow.SharedTails;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests that the followers of a stream share one read of its ledgers. */
class SharedTailTest {
    private final StreamWorld world = new StreamWorld(3);

    @Test
    void sharesOneReadAmongFollowersAndIsolatesSlowOne() {
        Namespace writing = world.process("a");
        world.await(writing.create(
                "s",
                StreamConfig.DEFAULT.withSegmentSizeMax(DataSize.mebibytes(64)).withCodec(Codec.NONE)));
        StreamWriter writer = world.await(writing.openWriter("s"));
        Namespace reading = world.process("b");
        SharedTails tails = new SharedTails(reading, world.sim.node("b").loop("proxy"));
        List<StreamReader> followers = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            followers.add(world.await(tails.open("s", StartPosition.tail(), ReaderOptions.DEFAULT)));
        }
        StreamReader slow = followers.get(0);
        world.await(slow.next(1, 1, Duration.ofMillis(1)));

        int before = world.ledgers.requestCount();
        long expected = 0;
        for (int round = 0; round < 30; round++) {
            for (int i = 0; i < 10; i++) {
                world.await(writer.append(LogRecord.of(new byte[40_000])));
            }
            expected += 10;
            world.sim.runFor(Duration.ofMillis(50));
            for (StreamReader follower : followers.subList(1, followers.size())) {
                while (follower.offset() < expected) {
                    assertThat(world.await(follower.next()).size()).isPositive();
                }
            }
        }
        assertThat(world.ledgers.requestCount() - before).isLessThan(1_000);

        long next = 0;
        while (next < expected) {
            // The slow follower is now behind the buffer of the shared tail.
            Records records = world.await(slow.next());
            for (ReadRecord record : records) {
                assertThat(record.offset()).isEqualTo(next++);
            }
        }
    }

    @Test
    void limitsBufferSizeAndStillDeliversEvictedRecords() {
        Namespace writing = world.process("a");
        SharedTails tails =
                new SharedTails(world.process("b"), world.sim.node("b").loop("proxy"), DataSize.mebibytes(2));
        List<StreamReader> followers = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            world.await(writing.create("s" + i, StreamConfig.DEFAULT.withCodec(Codec.NONE)));
            StreamWriter writer = world.await(writing.openWriter("s" + i));
            StreamReader follower = world.await(tails.open("s" + i, StartPosition.tail(), ReaderOptions.DEFAULT));
            followers.add(follower);
            assertThat(world.await(follower.next(1, 1, Duration.ofSeconds(1)))).isEmpty();
            for (int n = 0; n < 25; n++) {
                world.await(writer.append(LogRecord.of(new byte[40_000])));
            }
        }
        world.sim.runFor(Duration.ofSeconds(1));

        int before = world.ledgers.requestCount();
        for (StreamReader follower : followers) {
            while (follower.offset() < 25) {
                long next = follower.offset();
                for (ReadRecord record : world.await(follower.next())) {
                    assertThat(record.offset()).isEqualTo(next++);
                }
            }
        }
        assertThat(world.ledgers.requestCount())
                .as("of those who read by themselves")
                .isGreaterThan(before);
    }

    @Test
    void appliesBufferLimitToAllLoopsTogether() {
        Namespace writing = world.process("a");
        Namespace reading = world.process("b");
        Loops loops = world.loops("b");
        ProxyMemory ample =
                ProxyMemory.of(DataSize.mebibytes(256), world.sim.node("b").clock());
        SharedTails tails = new SharedTails(
                reading,
                loops,
                new ProxyMemory(ample.responses(), ample.requests(), ample.readers(), DataSize.mebibytes(2)));
        Map<Integer, String> nameByLoop = new TreeMap<>();
        for (int i = 0; nameByLoop.size() < 2; i++) {
            LogStream stream = world.await(writing.create("s" + i, StreamConfig.DEFAULT.withCodec(Codec.NONE)));
            nameByLoop.put(loops.indexOf(stream.id().value()), stream.name());
        }
        // The first stream fills most of the buffer. The second stays within its share, but exceeds the total.
        StreamReader large = followAndAppend(tails, writing, nameByLoop.get(0), 45);
        StreamReader small = followAndAppend(tails, writing, nameByLoop.get(1), 15);
        world.sim.runFor(Duration.ofSeconds(1));

        int before = world.ledgers.requestCount();
        assertThat(world.await(small.next()).records().get(0).offset()).isZero();
        assertThat(world.ledgers.requestCount())
                .as("requests for the small stream")
                .isEqualTo(before);
        assertThat(world.await(large.next()).records().get(0).offset()).isZero();
        assertThat(world.ledgers.requestCount())
                .as("requests for evicted records")
                .isGreaterThan(before);
    }

    private StreamReader followAndAppend(SharedTails tails, Namespace writing, String stream, int records) {
        StreamWriter writer = world.await(writing.openWriter(stream));
        StreamReader follower = world.await(tails.open(stream, StartPosition.tail(), ReaderOptions.DEFAULT));
        assertThat(world.await(follower.next(1, 1, Duration.ofSeconds(1)))).isEmpty();
        for (int n = 0; n < records; n++) {
            world.await(writer.append(LogRecord.of(new byte[40_000])));
        }
        return follower;
    }

    @Test
    void keepsIdleFollowerWorkingAfterRename() {
        Namespace writing = world.process("a");
        world.await(writing.create("old"));
        StreamWriter writer = world.await(writing.openWriter("old"));
        for (int i = 0; i < 10; i++) {
            world.await(writer.append(LogRecord.of("" + i)));
        }
        SharedTails tails =
                new SharedTails(world.process("b"), world.sim.node("b").loop("proxy"));
        StreamReader reader = world.await(tails.open("old", StartPosition.head(), ReaderOptions.DEFAULT));
        assertThat(world.await(reader.next(1, 1, Duration.ofSeconds(1))).size()).isEqualTo(1);

        world.await(writing.rename("old", "new"));
        world.await(writing.create("old"));
        world.sim.runFor(Duration.ofSeconds(5));

        while (reader.offset() < 10) {
            long next = reader.offset();
            for (ReadRecord record : world.await(reader.next())) {
                assertThat(record.text()).isEqualTo("" + next++);
            }
        }
    }
}
