package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.namespace.Namespace;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.Codec;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.TxidMode;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests readers that start at a time, a txid or a cursor, and the leases of cursors. */
class PositionsTest {
    private static final StreamConfig SMALL_SEGMENTS =
            StreamConfig.DEFAULT.withSegmentSizeMax(DataSize.kibibytes(64)).withCodec(Codec.NONE);

    private final StreamWorld world = new StreamWorld(5);
    private final Namespace namespace = world.process("a");

    private long offsetAt(StartPosition start) {
        try (StreamReader reader = world.await(namespace.openReader("s", start))) {
            return reader.offset();
        }
    }

    @Test
    void findsTheFirstRecordAtOrAfterATime() {
        world.await(namespace.create("s", SMALL_SEGMENTS));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        List<AppendResult> results = new ArrayList<>();
        for (int i = 0; i < 120; i++) {
            results.add(world.await(writer.append(LogRecord.of(new byte[3_000]))));
            world.sim.runFor(Duration.ofMillis(i % 5 == 0 ? 0 : 10));
        }
        world.await(writer.barrier());

        for (int i = 0; i < 120; i++) {
            long time = results.get(i).timestamp();
            long first = results.stream()
                    .filter(r -> r.timestamp() >= time)
                    .findFirst()
                    .orElseThrow()
                    .firstOffset();
            assertThat(offsetAt(StartPosition.time(Instant.ofEpochMilli(time)))).isEqualTo(first);
        }
        assertThat(offsetAt(StartPosition.time(Instant.EPOCH))).isZero();
        assertThat(offsetAt(
                        StartPosition.time(Instant.ofEpochMilli(results.get(119).timestamp() + 1))))
                .isEqualTo(120);
        world.await(writer.close());
        assertThat(offsetAt(
                        StartPosition.time(Instant.ofEpochMilli(results.get(60).timestamp() + 1))))
                .isEqualTo(61);
    }

    @Test
    void findsTheFirstRecordWithATxid() {
        world.await(namespace.create("s", SMALL_SEGMENTS.withTxidMode(TxidMode.APPLICATION)));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        for (int i = 0; i < 60; i++) {
            // Uses only every second txid, and each of those twice.
            LogRecord record = LogRecord.of(new byte[3_000]);
            world.await(
                    writer.append(List.of(record.withTxid(2L * i), record.withTxid(2L * i)), AppendOptions.DEFAULT));
        }
        world.await(writer.barrier());

        for (int txid = 0; txid < 119; txid++) {
            assertThat(offsetAt(StartPosition.txid(txid))).as("txid %d", txid).isEqualTo((txid + 1) / 2 * 2);
        }
        assertThat(offsetAt(StartPosition.txid(119))).isEqualTo(120);
    }

    @Test
    @Tag("extended")
    void searchesAThousandSegmentsWithFewReads() {
        int perSegment = 20;
        world.await(namespace.create("s", SMALL_SEGMENTS.withTxidMode(TxidMode.APPLICATION)));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        List<AppendResult> results = new ArrayList<>();
        for (int segment = 0; segment < 1_000; segment++) {
            for (int i = 0; i < perSegment; i++) {
                results.add(world.await(writer.append(LogRecord.of("x").withTxid(results.size()))));
            }
            world.await(writer.roll());
        }
        assertThat(world.await(namespace.describe("s")).segments()).hasSizeGreaterThanOrEqualTo(1_000);

        for (int at = 0; at < results.size(); at += 1_111) {
            int before = world.ledgers.requestCount();
            assertThat(offsetAt(StartPosition.txid(at))).isEqualTo(at);
            int between = world.ledgers.requestCount();
            Instant time = Instant.ofEpochMilli(results.get(at).timestamp());
            assertThat(offsetAt(StartPosition.time(time))).isLessThanOrEqualTo(at);
            assertThat(between - before).isLessThanOrEqualTo(20);
            assertThat(world.ledgers.requestCount() - between).isLessThanOrEqualTo(20);
        }
    }

    @Test
    void keepsCursorOffsetForNextHolder() {
        world.await(namespace.create("s", SMALL_SEGMENTS));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        for (int i = 0; i < 10; i++) {
            world.await(writer.append(LogRecord.of("x")));
        }
        StreamCursor cursor = world.await(namespace.openCursor("s", "c", CursorOptions.DEFAULT));
        assertThat(cursor.offset()).isZero();
        world.await(cursor.commit(4));
        assertThatThrownBy(() -> world.await(cursor.commit(3))).isInstanceOf(StreamException.Invalid.class);
        assertThat(offsetAt(StartPosition.cursor("c"))).isEqualTo(4);
        assertThatThrownBy(() -> offsetAt(StartPosition.cursor("other"))).isInstanceOf(StreamException.NotFound.class);

        Namespace other = world.process("b");
        long started = world.sim.now();
        // The holder dies without releasing the cursor.
        world.sim.node("a").kill();
        StreamCursor next = world.await(other.openCursor("s", "c", CursorOptions.DEFAULT));
        assertThat(Duration.ofNanos(world.sim.now() - started)).isGreaterThan(Duration.ofSeconds(29));
        assertThat(next.offset()).isEqualTo(4);
        world.await(next.reset(2));
        world.await(next.release());

        assertThat(world.await(other.cursors("s")))
                .extracting(CursorInfo::offset)
                .containsExactly(2L);
        assertThat(world.await(other.deleteCursor("s", "c"))).isTrue();
        assertThat(world.await(other.deleteCursor("s", "c"))).isFalse();
    }

    @Test
    void allowsOnlyOneCursorHolder() {
        world.await(namespace.create("s", SMALL_SEGMENTS));
        StreamCursor old = world.await(namespace.openCursor("s", "c", CursorOptions.DEFAULT));
        Namespace other = world.process("b");
        StreamCursor taken = world.await(other.openCursor("s", "c", CursorOptions.DEFAULT.withTakeOver(true)));
        // The holder stays alive for this time and renews its lease.
        world.sim.runFor(Duration.ofMinutes(5));

        assertThatThrownBy(() -> world.await(old.commit(0))).isInstanceOf(StreamException.CursorFenced.class);
        world.await(taken.commit(0));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void givesRecreatedCursorToLatestHolder(int commits) {
        world.await(namespace.create("s", SMALL_SEGMENTS));
        TestCursors.fill(world, namespace, 20);
        StreamCursor old = world.await(namespace.openCursor("s", "c", CursorOptions.DEFAULT));
        for (int i = 0; i < commits; i++) {
            world.await(old.commit(10));
        }
        Namespace other = world.process("b");
        world.await(other.deleteCursor("s", "c"));
        StreamCursor taken = world.await(other.openCursor("s", "c", CursorOptions.DEFAULT));
        world.sim.runFor(Duration.ofMinutes(5));

        assertThatThrownBy(() -> world.await(old.commit(20))).isInstanceOf(StreamException.CursorFenced.class);
        world.await(taken.commit(1));
        assertThat(world.await(other.cursors("s")))
                .extracting(CursorInfo::offset)
                .containsExactly(1L);
    }

    @Test
    void keepsRecordsAfterRename() {
        world.await(namespace.create("s", SMALL_SEGMENTS));
        world.await(namespace.create("taken", SMALL_SEGMENTS));
        StreamWriter writer = world.await(namespace.openWriter("s"));

        assertThatThrownBy(() -> world.await(namespace.rename("s", "taken")))
                .isInstanceOf(StreamException.AlreadyExists.class);
        world.await(namespace.rename("s", "t"));

        world.await(writer.append(LogRecord.of("x")));
        assertThat(world.readAll(namespace, "t")).hasSize(1);
        assertThat(world.await(namespace.describe("t")).name()).isEqualTo("t");
        assertThat(world.await(namespace.list(""))).containsExactly("t", "taken");
        assertThatThrownBy(() -> world.await(namespace.rename("s", "u"))).isInstanceOf(StreamException.NotFound.class);
    }

    @Test
    void truncatesNothingForCursorBeyondTail() {
        world.await(namespace.create("s", SMALL_SEGMENTS));
        world.await(world.await(namespace.openWriter("s")).append(LogRecord.of("x")));
        TestCursors.storeBeyondTail(world, namespace, 1_000);

        assertThatThrownBy(() -> world.await(namespace.truncate("s", StartPosition.cursor("c"))))
                .isInstanceOf(StreamException.OffsetBeyondTail.class);
        assertThat(world.readAll(namespace, "s")).hasSize(1);
    }
}
