package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.namespace.Namespace;
import io.daybook.stream.AppendResult;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Crashes a process right after its n-th write to metadata or to a ledger, for every n between taking a stream over and
 * releasing it. Another process then takes over. No acknowledged record may be missing or duplicated, and the segments
 * must have no gap.
 */
class CrashPointTest {
    private static final StreamConfig SMALL_SEGMENTS =
            StreamConfig.DEFAULT.withSegmentSizeMax(DataSize.kibibytes(64)).withCodec(Codec.NONE);
    // The number of records that the first owner writes.
    private static final int FIRST_OWNER_RECORDS = 10;
    // The total number of records, including those of the second owner, which rolls twice.
    private static final int TOTAL_RECORDS = 60;

    private StreamWorld world;
    private final List<CompletableFuture<AppendResult>> results = new ArrayList<>();
    // The number of writes until the process crashes.
    private int writesLeft;
    // The index of the record during which the ledger fails, or -1.
    private int ledgerFailureIndex = -1;

    @Test
    @Tag("extended")
    void survivesWriterCrashAtAnyPoint() {
        crashAtEveryWrite(1);
    }

    @Test
    @Tag("extended")
    void survivesWriterCrashDuringRepair() {
        ledgerFailureIndex = 25;
        crashAtEveryWrite(1);
    }

    @Tag("process")
    @ParameterizedTest
    @ValueSource(longs = {2, 3, 4, 5})
    void survivesWriterCrashInOtherSchedules(long seed) {
        crashAtEveryWrite(seed);
        ledgerFailureIndex = 25;
        crashAtEveryWrite(seed);
    }

    private void crashAtEveryWrite(long seed) {
        int stops = 0;
        while (crashesAfter(stops + 1, seed)) {
            stops++;
            takeOverAndCheck(stops, seed);
        }

        assertThat(stops).as("writes of the process").isGreaterThan(TOTAL_RECORDS - FIRST_OWNER_RECORDS);
    }

    /**
     * Crashes a process after each of its writes while it truncates or deletes a stream that another process is
     * writing. A third process then repeats the operation.
     */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void repeatsInterruptedTruncationOrDeletion(boolean delete) {
        int stops = 0;
        while (crashesOperatorAfter(stops + 1, delete)) {
            stops++;
        }
        assertThat(stops).as("writes of the process").isPositive();
    }

    private boolean crashesOperatorAfter(int writes, boolean delete) {
        world = new StreamWorld(writes);
        results.clear();
        writesLeft = Integer.MAX_VALUE;
        Namespace owner = world.process("owner");
        world.await(owner.create("s", SMALL_SEGMENTS));
        append(world.await(owner.openWriter("s")), TOTAL_RECORDS);
        Namespace victim = world.process("victim", () -> {
            if (--writesLeft == 0) {
                world.sim.node("victim").kill();
            }
        });
        writesLeft = writes;
        CompletableFuture<?> call = delete ? victim.delete("s") : victim.truncate("s", StartPosition.offset(40));
        world.sim.runUntil(() -> writesLeft <= 0 || call.isDone(), Duration.ofMinutes(5));
        boolean stopped = writesLeft <= 0;
        writesLeft = Integer.MAX_VALUE;

        Namespace next = world.process("next");
        world.janitor();
        if (delete) {
            // This fails if the first attempt has already removed the name, which is fine.
            next.delete("s");
            world.sim.runFor(Duration.ofHours(3));
            assertThat(world.ledgers.ids()).as("stopped after write %d", writes).isEmpty();
        } else {
            assertThat(world.await(next.truncate("s", StartPosition.offset(40))).head())
                    .isEqualTo(40);
            assertThat(world.readAll(next, "s")).hasSize(TOTAL_RECORDS - 40);
        }
        return stopped;
    }

    /** Returns false if the process finished with fewer than {@code writes} writes, and so did not crash. */
    private boolean crashesAfter(int writes, long seed) {
        world = new StreamWorld(seed);
        results.clear();
        writesLeft = Integer.MAX_VALUE;
        world.await(world.process("reader").create("s", SMALL_SEGMENTS));
        StreamWriter first = world.await(world.process("first").openWriter("s"));
        append(first, FIRST_OWNER_RECORDS);
        Namespace victim = world.process("victim", () -> {
            if (--writesLeft == 0) {
                world.sim.node("victim").kill();
            }
        });
        writesLeft = writes;
        CompletableFuture<StreamWriter> opening = victim.openWriter("s", WriterOptions.takingOver());
        if (!world.sim.runUntil(() -> writesLeft <= 0 || opening.isDone(), Duration.ofMinutes(5))) {
            throw new AssertionError("the process neither stopped nor took the stream over");
        }
        world.sim.node("first").kill();
        if (writesLeft > 0) {
            StreamWriter writer = world.await(opening);
            append(writer, TOTAL_RECORDS);
            CompletableFuture<Void> closed = writer.close();
            world.sim.runUntil(() -> writesLeft <= 0 || closed.isDone(), Duration.ofMinutes(5));
        }
        return writesLeft <= 0;
    }

    private void append(StreamWriter writer, int upTo) {
        while (results.size() < upTo && writesLeft > 0) {
            results.add(writer.append(record(results.size())));
            if (results.size() == ledgerFailureIndex) {
                world.ledgers.breakNewestHandle(results.size() % 2 == 0);
            }
            world.sim.runFor(Duration.ofMillis(2));
        }
    }

    private void takeOverAndCheck(int stops, long seed) {
        String where = "seed %d, stopped after write %d".formatted(seed, stops);
        Namespace next = world.process("next");
        StreamWriter writer = world.await(next.openWriter("s", WriterOptions.waiting(Duration.ofMinutes(2))));
        long offset = world.await(writer.append(LogRecord.of("after"))).firstOffset();
        world.await(writer.close());

        List<ReadRecord> all = world.readAll(next, "s");
        assertThat(all).as(where).hasSize((int) offset + 1);
        for (int i = 0; i < results.size(); i++) {
            CompletableFuture<AppendResult> result = results.get(i);
            if (result.isDone() && !result.isCompletedExceptionally()) {
                assertThat(result.getNow(null).firstOffset()).as(where).isEqualTo(i);
                assertThat(offset).as(where).isGreaterThan(i);
            }
        }
        for (int i = 0; i < offset; i++) {
            // Unacknowledged records may be present, but only at their correct offsets.
            assertThat(all.get(i).value()).as(where).isEqualTo(record(i).value());
        }
        assertThat(all.get((int) offset).text()).as(where).isEqualTo("after");
        StreamInfo info = world.await(next.describe("s"));
        long end = 0;
        for (StreamInfo.Segment segment : info.segments()) {
            assertThat(segment.state()).as(where).isEqualTo("CLOSED");
            assertThat(segment.startOffset()).as(where).isEqualTo(end);
            assertThat(segment.endOffset()).as(where).isGreaterThanOrEqualTo(end);
            end = segment.endOffset();
        }
        assertThat(end).as(where).isEqualTo(offset + 1);
        assertThat(info.owner()).as(where).isNull();
        world.janitor();
        world.sim.runFor(Duration.ofHours(4));
        assertThat(world.ledgers.ids())
                .as(where)
                .containsExactlyElementsOf(
                        info.segments().stream().map(StreamInfo.Segment::ledger).toList());
    }

    private static LogRecord record(int i) {
        byte[] value = new byte[3_000];
        value[0] = (byte) i;
        value[2_999] = (byte) (i >> 8);
        return LogRecord.of(value);
    }
}
