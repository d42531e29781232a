package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.Namespace;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Readers start with small fetches, and their large ones take turns. */
final class ReadAheadTest {
    private static final int RECORDS = 60;
    private static final int SMALL_FETCH_BYTES = 32 << 10;
    private static final int READERS = 30;

    private final StreamWorld world = new StreamWorld(1);
    private final List<Long> fetches = new ArrayList<>();
    private final CompletableFuture<Boolean> largeFetchesEnd = new CompletableFuture<>();
    private final byte[] incompressible = new byte[SMALL_FETCH_BYTES];
    private Namespace namespace;

    @BeforeEach
    void write() {
        // A fetch then has at most two batches, as one of the real size would.
        world.config = world.config.withReader(
                world.config.reader().toBuilder().readAheadEntries(8).build());
        namespace = world.process("a");
        world.await(namespace.create("s"));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        new Random(1).nextBytes(incompressible);
        for (int i = 0; i < RECORDS; i++) {
            world.await(writer.append(LogRecord.of(incompressible)));
        }
        world.await(writer.close());
        world.ledgers.gateBatchReads(world.ledgers.ids().get(0), bytes -> {
            fetches.add(bytes);
            return bytes > SMALL_FETCH_BYTES ? largeFetchesEnd : CompletableFuture.completedFuture(true);
        });
    }

    private CompletableFuture<List<Long>> readAll(StreamReader reader, List<Long> offsets) {
        return offsets.size() == RECORDS
                ? CompletableFuture.completedFuture(offsets)
                : reader.next().thenCompose(records -> {
                    records.forEach(record -> offsets.add(record.offset()));
                    return readAll(reader, offsets);
                });
    }

    private long largeFetches() {
        return fetches.stream().filter(bytes -> bytes > SMALL_FETCH_BYTES).count();
    }

    @Test
    void prefetchesLittleUntilRecordsAreConsumed() {
        largeFetchesEnd.complete(true);
        StreamReader reader = world.await(namespace.openReader("s"));
        world.sim.runFor(Duration.ofSeconds(1));
        assertThat(fetches).isNotEmpty().allMatch(bytes -> bytes <= SMALL_FETCH_BYTES);

        world.await(readAll(reader, new ArrayList<>()));

        assertThat(fetches).contains(2L << 20);
    }

    @Test
    void followsAWriterWithoutTurns() {
        world.await(namespace.create("live"));
        StreamWriter writer = world.await(namespace.openWriter("live"));
        world.await(writer.append(LogRecord.of(incompressible)));
        CompletableFuture<List<Long>> followed = readAll(world.await(namespace.openReader("live")), new ArrayList<>());
        for (int i = 0; i < 10 * READERS; i++) {
            namespace.openReader("s").thenCompose(reader -> readAll(reader, new ArrayList<>()));
        }
        world.sim.runFor(Duration.ofMillis(100));

        for (int i = 1; i < RECORDS; i++) {
            writer.append(LogRecord.of(incompressible));
            world.sim.runFor(Duration.ofNanos(200_000));
        }
        world.await(followed);

        assertThat(largeFetches())
                .as("large fetches before the follower had all")
                .isLessThan(2 * READERS);
    }

    @Test
    void servesASmallReadWhileLargeFetchesWaitForTheirTurns() {
        List<StreamReader> readers = Stream.generate(() -> world.await(namespace.openReader("s")))
                .limit(READERS)
                .toList();
        world.sim.runFor(Duration.ofSeconds(1));
        List<CompletableFuture<List<Long>>> backlogs = readers.stream()
                .map(reader -> readAll(reader, new ArrayList<>()))
                .toList();
        world.sim.runFor(Duration.ofMillis(40));
        assertThat(largeFetches()).isEqualTo(2L * world.loopCount);

        StreamReader quiet = world.await(namespace.openReader("s"));
        assertThat(world.await(quiet.next(1, 1, Duration.ofSeconds(1))))
                .extracting(ReadRecord::offset)
                .containsExactly(0L);
        assertThat(largeFetches()).as("large fetches before the small one").isLessThan(READERS / 2);

        world.sim.runFor(Duration.ofSeconds(1));
        assertThat(largeFetches())
                .as("fetches after slow ones have lost their turns")
                .isGreaterThanOrEqualTo(READERS);
        largeFetchesEnd.complete(true);
        for (CompletableFuture<List<Long>> backlog : backlogs) {
            assertThat(world.await(backlog))
                    .isEqualTo(LongStream.range(0, RECORDS).boxed().toList());
        }
    }
}
