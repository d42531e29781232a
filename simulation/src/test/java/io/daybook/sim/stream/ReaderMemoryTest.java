package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.Namespace;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Records;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.memory.ClientMemory;
import io.daybook.stream.memory.ReaderAccount;
import java.time.Duration;
import java.util.Collections;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A direct reader discards what it has read ahead when the client's memory runs out, and still misses no record. */
class ReaderMemoryTest {
    private static final int BATCHES = 40;
    private static final int BATCH_RECORDS = 100;

    static LongStream seeds() {
        return LongStream.range(320, 350);
    }

    @Test
    void releasesTheMemoryOfAFailedFetch() {
        StreamWorld world = new StreamWorld(1);
        Namespace namespace = world.process("a");
        world.await(namespace.create("s"));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        world.await(writer.append(LogRecord.of(new byte[500])));
        world.await(writer.roll());
        world.ledgers.lose(world.ledgers.ids().get(0), 1);

        world.await(namespace.openReader("s"));
        world.sim.runFor(Duration.ofSeconds(5));

        assertThat(namespace.memory().usedBytes()).isZero();
    }

    @Test
    void chargesTheMetadataOfABacklogAsItIsPrefetched() {
        StreamWorld world = new StreamWorld(1);
        Namespace namespace = world.process("a");
        world.await(namespace.create("s"));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        for (int i = 0; i < 140; i++) {
            world.await(writer.append(LogRecord.of("r")));
            world.await(writer.roll());
        }
        StreamReader reader = world.await(namespace.openReader("s"));
        world.sim.runFor(Duration.ofSeconds(5));
        world.await(reader.next(1, 1, Duration.ZERO));
        world.await(reader.next(1, 1, Duration.ZERO));
        world.sim.runFor(Duration.ofSeconds(1));
        long afterFirstRound = namespace.memory().usedBytes();

        world.sim.runFor(Duration.ofSeconds(2));
        assertThat(namespace.memory().usedBytes()).isGreaterThan(afterFirstRound);

        reader.close();
        world.sim.runFor(Duration.ofSeconds(1));
        assertThat(namespace.memory().usedBytes()).isZero();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void deliversEveryRecordWhileFreeMemoryVaries(long seed) {
        StreamWorld world = new StreamWorld(seed);
        Random random = new Random(seed);
        Namespace namespace = world.process("a");
        world.await(namespace.create("s"));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        for (int i = 0; i < BATCHES; i++) {
            world.await(writer.append(
                    Collections.nCopies(BATCH_RECORDS, LogRecord.of(new byte[500])), AppendOptions.DEFAULT));
            if (random.nextInt(20) == 0) {
                world.await(writer.roll());
            }
        }
        ClientMemory memory = namespace.memory();
        ReaderAccount others = memory.newReader();
        StreamReader reader = world.await(namespace.openReader("s"));

        for (long offset = 0; offset < BATCHES * BATCH_RECORDS; ) {
            others.set(memory.bytesMax() - (1L << random.nextInt(12, 22)));
            CompletableFuture<Records> read =
                    reader.next(1 + random.nextInt(40), 1 << 20, Duration.ofMillis(random.nextInt(3)));
            if (random.nextInt(10) == 0 && read.cancel(false)) {
                continue;
            }
            Records records = world.await(read);
            assertThat(records.gaps()).isEmpty();
            for (ReadRecord record : records) {
                assertThat(record.offset()).isEqualTo(offset++);
            }
            if (random.nextInt(5) == 0) {
                world.sim.runFor(Duration.ofMillis(random.nextInt(10)));
            }
        }

        reader.close();
        others.set(0);
        world.sim.runFor(Duration.ofSeconds(1));
        assertThat(memory.usedBytes()).isZero();
    }
}
