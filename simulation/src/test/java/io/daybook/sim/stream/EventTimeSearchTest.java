package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.namespace.Namespace;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.RecordCursor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Compares the search by event time with a linear search, after each event that changes a stream's segments. */
class EventTimeSearchTest {
    private static final StreamConfig ONE_SEGMENT =
            StreamConfig.DEFAULT.withEventTimes(true).withCodec(Codec.NONE);
    private static final StreamConfig SMALL_SEGMENTS = ONE_SEGMENT.withSegmentSizeMax(DataSize.kibibytes(64));
    private static final long FAR_FUTURE = Long.MAX_VALUE / 2;

    private final StreamWorld world = new StreamWorld(5);
    private final Namespace namespace = world.process("a");
    private final Random random = new Random(5);
    private long now = 1_000;

    private StreamWriter create(StreamConfig config) {
        world.await(namespace.create("s", config));
        return world.await(namespace.openWriter("s"));
    }

    /** Returns a record whose event time tends to rise, but is often below that of earlier records. */
    private LogRecord next(int bytes) {
        now += 10;
        return LogRecord.of(new byte[bytes]).withEventTime(now - random.nextInt(100));
    }

    /** Appends objects, small encoded records that are merged, and large ones that are stored unchanged. */
    private void append(StreamWriter writer, int appends) {
        for (int i = 0; i < appends; i++) {
            int bytes = i % 3 == 2 ? 6_000 : 1_000;
            List<LogRecord> records = List.of(next(bytes), next(bytes), next(bytes));
            world.await(writer.append(
                    i % 3 == 0 ? records : EncodedRecords.encode(records, Codec.NONE), AppendOptions.DEFAULT));
        }
        world.await(writer.barrier());
    }

    private StreamInfo info() {
        return world.await(namespace.describe("s"));
    }

    private void assertSearchIsExact() {
        world.sim.runFor(Duration.ofSeconds(1));
        List<ReadRecord> records = world.readAll(namespace, "s");
        long tail = info().tail();
        LongStream around = records.stream()
                .mapToLong(ReadRecord::eventTimeOrTimestamp)
                .flatMap(time -> LongStream.of(time, time + 1));
        LongStream.concat(LongStream.of(0, FAR_FUTURE, Long.MAX_VALUE), around)
                .distinct()
                .forEach(time -> {
                    long expected = records.stream()
                            .filter(record -> record.eventTimeOrTimestamp() >= time)
                            .mapToLong(ReadRecord::offset)
                            .findFirst()
                            .orElse(tail);
                    try (StreamReader reader = world.await(namespace.openReader("s", StartPosition.eventTime(time)))) {
                        assertThat(reader.offset())
                                .as("the first record at or after %d", time)
                                .isEqualTo(expected);
                    }
                });
    }

    @Test
    void findsTheFirstMatchInOpenClosedAndRecoveredSegments() {
        StreamWriter first = create(SMALL_SEGMENTS);
        assertSearchIsExact();
        append(first, 16);
        assertSearchIsExact();
        world.await(first.close());

        now -= 300;
        append(world.await(world.process("crashing").openWriter("s")), 10);
        world.sim.node("crashing").kill();
        world.sim.runFor(Duration.ofMinutes(1));
        now -= 200;
        append(world.await(namespace.openWriter("s")), 10);

        assertThat(info().segments()).hasSizeGreaterThan(4);
        assertSearchIsExact();
    }

    @Test
    void countsARecordWithoutEventTimeWithItsTimestamp() {
        StreamWriter writer = create(SMALL_SEGMENTS);
        for (int i = 0; i < 4; i++) {
            append(writer, 4);
            world.sim.runFor(Duration.ofSeconds(1));
            world.await(writer.append(List.of(next(1), LogRecord.of("none")), AppendOptions.DEFAULT));
        }

        assertSearchIsExact();
    }

    @Test
    void ignoresTruncatedRecordsWithLaterEventTimes() {
        StreamWriter writer = create(SMALL_SEGMENTS);
        world.await(writer.append(List.of(next(1).withEventTime(FAR_FUTURE), next(1), next(1)), AppendOptions.DEFAULT));
        append(writer, 16);

        for (long head : new long[] {1, 29, info().tail()}) {
            world.await(namespace.truncate("s", StartPosition.offset(head)));
            assertSearchIsExact();
        }
    }

    @Test
    void findsTheFirstMatchInAndAfterARewrittenSegment() {
        StreamWriter writer = create(ONE_SEGMENT);
        for (int i = 0; i < 100; i++) {
            world.await(writer.append(next(16 << 10)));
        }
        world.await(writer.close());
        world.await(namespace.configure("s", config -> config.withRetention(Retention.of(DataSize.kibibytes(512)))));
        world.janitor();
        world.sim.runFor(Duration.ofMinutes(3));
        assertThat(info().segments().get(0).startOffset()).isPositive();
        assertSearchIsExact();

        now -= 200;
        append(world.await(namespace.openWriter("s")), 9);
        assertSearchIsExact();
    }

    @Test
    void keepsTheLargestEventTimeExactInBatchesThatAreSplitAndResent() {
        StreamWriter writer = create(ONE_SEGMENT);
        world.await(writer.append(next(1)));
        world.ledgers.holdAcks(true);
        List<CompletableFuture<AppendResult>> results = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            results.add(writer.append(next(90_000)));
        }
        world.sim.runFor(Duration.ofMillis(100));
        world.ledgers.payloadBytesMax(200_000);
        world.ledgers.breakNewestHandle(true);
        world.ledgers.holdAcks(false);
        results.forEach(world::await);

        long max = 0;
        ReaderOptions stored = ReaderOptions.DEFAULT.withStored(true);
        try (StreamReader reader = world.await(namespace.openReader("s", StartPosition.head(), stored))) {
            while (reader.offset() < 41) {
                for (StoredBatch batch : world.await(reader.next()).batches()) {
                    RecordCursor records = RecordCursor.of(batch);
                    while (records.next()) {
                        max = Math.max(max, records.eventTime());
                    }
                    assertThat(records.header().maxEventTime()).isEqualTo(max);
                }
            }
        }
        assertSearchIsExact();
    }

    @Test
    void searchesTimestampsInAStreamWithoutEventTimes() {
        StreamWriter writer = create(SMALL_SEGMENTS.withEventTimes(false));
        for (int i = 0; i < 12; i++) {
            world.await(writer.append(LogRecord.of(new byte[16 << 10])));
            world.sim.runFor(Duration.ofMillis(10));
        }

        assertSearchIsExact();
    }
}
