package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.namespace.Namespace;
import io.daybook.stream.AppendResult;
import io.daybook.stream.Codec;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what the writers and readers of a stream observe when ledgers, metadata, clocks or other processes fail. */
class FailuresTest {
    private static final StreamConfig SMALL_SEGMENTS =
            StreamConfig.DEFAULT.withSegmentSizeMax(DataSize.kibibytes(64)).withCodec(Codec.NONE);

    private StreamWorld world = new StreamWorld(23);
    private Namespace namespace;
    private StreamWriter writer;

    @BeforeEach
    void open() {
        namespace = world.process("a");
        world.await(namespace.create("s", SMALL_SEGMENTS));
        writer = world.await(namespace.openWriter("s"));
    }

    private List<AppendResult> append(int count) {
        List<AppendResult> results = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            results.add(world.await(writer.append(LogRecord.of(new byte[4_000]))));
        }
        return results;
    }

    @Test
    void reportsNewOwnerAfterPauseOutlastsSession() {
        append(3);
        world.sim.node("a").pause(Duration.ofMinutes(2));
        world.sim.metadata().expireSession("a");
        Namespace other = world.process("b");
        StreamWriter next = world.await(other.openWriter("s", WriterOptions.waiting(Duration.ofMinutes(1))));
        assertThat(world.await(next.append(LogRecord.of("x"))).firstOffset()).isEqualTo(3);
        CompletableFuture<AppendResult> late = writer.append(LogRecord.of("late"));

        assertThatThrownBy(() -> world.await(late))
                .isInstanceOfSatisfying(
                        StreamException.OwnershipLost.class,
                        e -> assertThat(e.owner().address()).isEqualTo("b"));
        assertThat(world.readAll(other, "s")).hasSize(4);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void letsOneOfTwoConcurrentTakeoversWin(long seed) {
        world = new StreamWorld(seed);
        open();
        append(5);
        CompletableFuture<StreamWriter> first = world.process("b").openWriter("s", WriterOptions.takingOver());
        CompletableFuture<StreamWriter> second = world.process("c").openWriter("s", WriterOptions.takingOver());
        world.sim.runFor(Duration.ofMinutes(2));

        int appended = 0;
        for (CompletableFuture<StreamWriter> each : List.of(first, second)) {
            try {
                world.await(world.await(each).append(LogRecord.of("x")));
                appended++;
            } catch (StreamException.OwnershipLost | StreamException.Owned lost) {
                assertThat(lost.outcome()).isEqualTo(StreamException.Outcome.NOT_APPLIED);
            }
        }
        assertThat(appended).isEqualTo(1);
        // Waits until the record is visible to readers in other processes.
        world.sim.runFor(Duration.ofSeconds(1));
        assertThat(world.readAll(namespace, "s")).hasSize(6);
    }

    @Test
    void readsClosedSegmentsWhileRecoveryIsUnavailable() {
        append(40);
        world.sim.node("a").kill();
        world.ledgers.recoveriesFail(true);
        Namespace other = world.process("b");
        StreamInfo info = world.await(other.describe("s"));
        long closed = info.segments().get(1).endOffset();

        assertThatThrownBy(() -> world.await(other.openWriter("s", WriterOptions.takingOver())))
                .isInstanceOf(StreamException.Unavailable.class);
        StreamReader reader = world.await(other.openReader("s", StartPosition.head()));
        while (reader.offset() < closed) {
            assertThat(world.await(reader.next()).size()).isPositive();
        }
        world.ledgers.recoveriesFail(false);
        StreamWriter next = world.await(other.openWriter("s", WriterOptions.takingOver()));
        assertThat(world.await(next.append(LogRecord.of("x"))).firstOffset()).isEqualTo(40);
    }

    @Test
    void releasesStreamOfFailedWriterAfterMetadataOutage() {
        append(3);
        Namespace other = world.process("b");
        world.ledgers.recoveriesFail(true);
        world.ledgers.breakNewestHandle(false);
        world.sim.metadata().outage(true);
        CompletableFuture<AppendResult> lost = writer.append(LogRecord.of("lost"));
        world.sim.runFor(Duration.ofMinutes(5));
        assertThat(lost).isCompletedExceptionally();
        world.ledgers.recoveriesFail(false);
        world.sim.metadata().outage(false);

        StreamWriter next = world.await(other.openWriter("s", WriterOptions.waiting(Duration.ofMinutes(1))));
        assertThat(world.await(next.append(LogRecord.of("x"))).firstOffset()).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void releasesStreamOfFailedTakeoverAfterMetadataOutage(boolean replyLost) {
        for (int moment = 0; moment < 30; moment++) {
            world = new StreamWorld(moment);
            open();
            append(2);
            Namespace hasty = world.process("b");
            Namespace patient = world.process("c");
            world.sim.node("a").kill();
            if (replyLost) {
                world.sim.metadata().loseNextReply(true);
            }
            CompletableFuture<StreamWriter> taking = hasty.openWriter("s", WriterOptions.takingOver());
            world.sim.runFor(Duration.ofNanos(moment * 500_000L));
            world.sim.metadata().outage(true);
            world.sim.runFor(Duration.ofMinutes(5));
            assertThat(taking).as("moment %d", moment).isDone();
            world.sim.metadata().outage(false);
            if (!taking.isCompletedExceptionally()) {
                world.await(world.await(taking).close());
            }

            writer = world.await(patient.openWriter("s", WriterOptions.waiting(Duration.ofMinutes(1))));
            assertThat(append(1).get(0).firstOffset()).as("moment %d", moment).isEqualTo(2);
        }
    }

    @Test
    void toleratesConcurrentMetadataChangesDuringRoll() {
        Namespace other = world.process("b");
        List<CompletableFuture<?>> all = new ArrayList<>();
        for (int i = 1; i <= 30; i++) {
            append(2);
            all.add(writer.roll());
            all.add(other.truncate("s", StartPosition.offset(i)));
            all.add(namespace.configure("s", config -> config.withSegmentAgeMax(Duration.ofHours(3))));
        }
        all.forEach(world::await);

        StreamInfo info = world.await(other.describe("s"));
        assertThat(info.head()).isEqualTo(30);
        assertThat(info.config().segmentAgeMax()).hasHours(3);
        assertThat(world.readAll(other, "s")).hasSize(30);
    }

    /**
     * The writer is aborted at every stage of a roll, while its first attempt to add a segment conflicts with a
     * metadata change by another process. Every ledger that the metadata lists afterwards must exist.
     */
    @Test
    void keepsStreamWritableAfterAbortDuringRoll() {
        for (int moment = 0; moment < 400; moment++) {
            world = new StreamWorld(moment);
            open();
            append(2);
            Namespace other = world.process("b");
            world.await(other.configure("s", config -> config.withSegmentAgeMax(Duration.ofHours(3))));
            writer.roll();
            world.sim.runFor(Duration.ofNanos(moment * 20_000L));
            writer.abort();
            world.sim.runFor(Duration.ofSeconds(2));

            StreamWriter next = world.await(other.openWriter("s", WriterOptions.takingOver()));
            assertThat(world.await(next.append(LogRecord.of("y"))).firstOffset())
                    .as("moment %d", moment)
                    .isEqualTo(2);
            world.await(next.close());
            assertThat(world.readAll(other, "s")).as("moment %d", moment).hasSize(3);
        }
    }

    @Test
    void findsNewSegmentWithoutNotification() {
        world.sim.faults().metaLateWatch = 1_000_000;
        StreamReader reader = world.await(world.process("b").openReader("s", StartPosition.head()));
        append(100);

        int read = 0;
        while (read < 100) {
            Records some = world.await(reader.next(100, 1 << 20, Duration.ofSeconds(20)));
            assertThat(some.size()).isPositive();
            read += some.size();
        }
    }

    @Test
    void skipsUndecodableBatchAtTail() {
        append(3);
        world.ledgers.corruptBatch(world.ledgers.ids().get(0), 1);
        StreamReader reader = world.await(
                namespace.openReader("s", StartPosition.head(), ReaderOptions.skipping(Gap.Reason.CORRUPT)));
        world.sim.runFor(Duration.ofSeconds(1));

        CompletableFuture<Records> first = reader.next();
        world.sim.runFor(Duration.ofMillis(100));

        assertThat(first).isDone();
        assertThat(world.await(first).gaps()).containsExactly(new Gap(0, 1, Gap.Reason.CORRUPT));
        assertThat(world.await(reader.next())).extracting(ReadRecord::offset).containsExactly(1L, 2L);
    }

    @Test
    void stopsWriterIfLedgerIsDeletedBeforeClose() {
        append(1);
        world.ledgers.failCloses();
        world.ledgers.recoveriesFail(true);
        CompletableFuture<?> closed = writer.close();
        world.sim.runFor(Duration.ofSeconds(1));
        assertThat(closed).isNotDone();
        world.sim.node("a").pause(Duration.ofHours(3));
        world.ledgers.recoveriesFail(false);

        world.janitor();
        world.await(world.process("b").delete("s"));
        world.sim.runFor(Duration.ofMinutes(181));

        assertThat(world.ledgers.ids()).isEmpty();
        assertThat(closed).isDone();
    }

    @Test
    void failsOrSkipsOnCorruptBatch() {
        append(40);
        StreamInfo.Segment damaged =
                world.await(namespace.describe("s")).segments().get(1);
        world.ledgers.damage(damaged.ledger(), 3);

        StreamReader strict = world.await(namespace.openReader("s", StartPosition.head()));
        assertThatThrownBy(() -> {
                    while (true) {
                        world.await(strict.next());
                    }
                })
                .isInstanceOf(StreamException.Corrupt.class);
        assertThat(strict.offset()).isBetween(damaged.startOffset(), damaged.endOffset());
        StreamReader lenient = world.await(
                namespace.openReader("s", StartPosition.head(), ReaderOptions.skipping(Gap.Reason.CORRUPT)));
        long next = 0;
        List<Gap> gaps = new ArrayList<>();
        while (next < 40) {
            Records records = world.await(lenient.next());
            for (Gap gap : records.gaps()) {
                assertThat(gap.from()).isEqualTo(next);
                next = gap.to();
            }
            gaps.addAll(records.gaps());
            for (ReadRecord record : records) {
                assertThat(record.offset()).isEqualTo(next++);
            }
        }
        assertThat(gaps).singleElement().satisfies(gap -> {
            assertThat(gap.reason()).isEqualTo(Gap.Reason.CORRUPT);
            assertThat(gap.from()).isEqualTo(strict.offset());
            assertThat(gap.to()).isLessThanOrEqualTo(damaged.endOffset());
        });
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void keepsRecordOrderWithSmallLedgerWindow(long seed) {
        world = new StreamWorld(seed);
        world.ledgers.windowBytes(10_000);
        open();
        List<CompletableFuture<AppendResult>> all = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            all.add(writer.append(LogRecord.of(new byte[4_000])));
            if (i % 50 == 25) {
                world.sim.runFor(Duration.ofMillis(seed));
                world.ledgers.breakNewestHandle(i < 100);
            }
        }

        for (int i = 0; i < 200; i++) {
            assertThat(world.await(all.get(i)).firstOffset()).isEqualTo(i);
        }
        world.await(writer.close());
        assertThat(world.readAll(namespace, "s")).hasSize(200);
    }

    @Test
    void skipsManyLostEntriesInFewRequests() {
        world.await(namespace.create("many", StreamConfig.DEFAULT));
        writer = world.await(namespace.openWriter("many"));
        for (int i = 0; i < 2_000; i++) {
            world.await(writer.append(LogRecord.of("x")));
        }
        world.await(writer.close());
        long ledger = world.await(namespace.describe("many")).segments().get(0).ledger();
        for (int entry = 200; entry < 2_000; entry += 200) {
            world.ledgers.lose(ledger, entry);
        }
        StreamReader reader = world.await(
                namespace.openReader("many", StartPosition.head(), ReaderOptions.skipping(Gap.Reason.LOST)));
        int before = world.ledgers.requestCount();
        int gaps = 0;
        int read = 0;
        while (reader.offset() < 2_000) {
            Records records = world.await(reader.next());
            gaps += records.gaps().size();
            read += records.size();
        }

        assertThat(gaps).isEqualTo(9);
        assertThat(read).isEqualTo(1_991);
        assertThat(world.ledgers.requestCount() - before).isLessThan(400);
    }

    @Test
    void keepsTimestampsMonotonicWhenAllClocksStepBack() {
        long before = append(1).get(0).timestamp();
        world.sim.node("a").clock().step(Duration.ofHours(-1));
        world.sim.metadata().stepClock(Duration.ofHours(-1));
        world.sim.runFor(Duration.ofMinutes(2));

        assertThat(append(3)).extracting(AppendResult::timestamp).containsOnly(before);
        world.sim.runFor(Duration.ofMinutes(61));
        assertThat(append(1).get(0).timestamp()).isGreaterThan(before);
    }

    @Test
    void keepsFutureTimestampsAcrossOwners() {
        world.sim.node("a").clock().step(Duration.ofHours(5));
        world.sim.metadata().stepClock(Duration.ofHours(5));
        world.sim.runFor(Duration.ofMinutes(2));
        long ahead = append(1).get(0).timestamp();
        world.await(writer.close());
        world.sim.metadata().stepClock(Duration.ofHours(-5));

        writer = world.await(world.process("b").openWriter("s"));

        assertThat(append(2)).extracting(AppendResult::timestamp).containsOnly(ahead);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
    void appliesEitherDeleteOrRenameWhenTheyRace(long seed) {
        world = new StreamWorld(seed);
        open();
        append(3);
        Namespace other = world.process("b");
        CompletableFuture<StreamInfo> deleted = other.delete("s");
        CompletableFuture<Void> renamed = namespace.rename("s", "t");
        world.sim.runFor(Duration.ofMinutes(1));

        assertThat(deleted.isCompletedExceptionally()).isNotEqualTo(renamed.isCompletedExceptionally());
        boolean gone = renamed.isCompletedExceptionally();
        assertThat(world.await(other.list(""))).isEqualTo(gone ? List.of() : List.of("t"));
        if (!gone) {
            assertThat(append(1).get(0).firstOffset()).isEqualTo(3);
        }
        CompletableFuture<?> refused = gone ? renamed : deleted;
        assertThatThrownBy(() -> world.await(refused)).isInstanceOf(StreamException.NotFound.class);
    }

    @Test
    void isolatesFailingSubscriber() {
        append(3);
        StreamReader reader = world.await(namespace.openReader("s", StartPosition.head()));
        reader.publisher().subscribe(new Flow.Subscriber<>() {
            @Override
            public void onSubscribe(Flow.Subscription subscription) {
                subscription.request(10);
            }

            @Override
            public void onNext(Records records) {
                throw new IllegalStateException("a bug of the subscriber");
            }

            @Override
            public void onError(Throwable failure) {}

            @Override
            public void onComplete() {}
        });
        world.sim.runFor(Duration.ofSeconds(10));

        assertThatThrownBy(() -> world.await(reader.next())).isInstanceOf(StreamException.Closed.class);
        append(1);
        assertThat(world.readAll(namespace, "s")).hasSize(4);
    }
}
