package io.daybook.stream.writer;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.time.CheckedClock;
import io.daybook.base.time.SystemClock;
import io.daybook.stream.AcceptedLosses;
import io.daybook.stream.Codec;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamException;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.RecordParts;
import io.daybook.stream.record.proto.ProducerEntry;
import io.daybook.stream.record.proto.ProducerRange;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests snapshots with incomplete knowledge of a Kafka producer that has stored the numbers 10 to 12. */
class ProducerTableTest {
    private static final ProducerRange STORED =
            ProducerRange.newBuilder().setSequence(10).setCount(3).build();

    private final ProducerTable table = new ProducerTable(CheckedClock.of(SystemClock.INSTANCE));

    private static ProducerEntry.Builder entry(long id) {
        return ProducerEntry.newBuilder().setId(id).setCommittedSequence(12);
    }

    private void loadAndReload(List<ProducerEntry> entries) {
        table.load(entries);
        table.load(table.snapshot(List.of()));
    }

    private @Nullable StreamException refusal(long id, long sequence) {
        EncodedRecords one = EncodedRecords.encode(List.of(LogRecord.of("x")), Codec.NONE);
        return table.refusal(
                ProducerSequence.ofRecords(id, 0, sequence),
                new RecordParts(List.of(one), RecordParts.Standing.NONE),
                "s");
    }

    @Test
    void keepsStartOfProducerWhoseOffsetsDoNotFitIntoSnapshot() {
        loadAndReload(IntStream.rangeClosed(0, ProducerTable.PROTECTED_PRODUCERS)
                .mapToObj(id -> entry(id)
                        .addRanges(ProducerRange.newBuilder().setSequence(10))
                        .addRanges(STORED)
                        .build())
                .toList());

        for (long id : new long[] {0, ProducerTable.PROTECTED_PRODUCERS}) {
            assertThat(refusal(id, 9)).isInstanceOf(StreamException.SequenceGap.class);
            assertThat(refusal(id, 10)).isNull();
        }
    }

    @Test
    void acknowledgesNothingInGapOfProducerThatWasEvictedAfterSnapshot() {
        table.load(List.of(entry(1).addRanges(STORED).build()));
        table.assign(ProducerSequence.ofRecords(1, 0, 14), 3, 1);

        assertThat(refusal(1, 13)).isInstanceOf(StreamException.SequenceGap.class);
    }

    @Test
    void continuesAppendWithUnknownBoundariesOnlyIfProducerKeepsItsNumbers() {
        table.load(List.of(entry(1).addRanges(STORED).build()));
        ProducerSequence last = ProducerSequence.ofRecords(1, 0, 12);
        List<EncodedRecords> two =
                List.of(EncodedRecords.encode(List.of(LogRecord.of("x"), LogRecord.of("y")), Codec.NONE));

        assertThat(table.refusal(last, new RecordParts(two, new RecordParts.Standing(false, true)), "s"))
                .isNull();
        assertThat(table.refusal(last, new RecordParts(two, RecordParts.Standing.NONE), "s"))
                .isInstanceOf(StreamException.SequenceGap.class);
    }

    @Test
    void trustsOnlyListedRangesInSnapshotOfEarlierRelease() {
        loadAndReload(List.of(entry(1).addRanges(STORED).build(), entry(2).build()));

        assertThat(refusal(1, 9)).isInstanceOf(StreamException.SequenceGap.class);
        assertThat(refusal(1, 11)).isNull();
        assertThat(refusal(2, 9)).isInstanceOf(StreamException.Invalid.class);
        assertThat(refusal(2, 13)).isNull();
    }

    private @Nullable StreamException refusalAfterLoss(long sequence, RecordParts.Standing standing, Gap... losses) {
        EncodedRecords one = EncodedRecords.encode(List.of(LogRecord.of("x")), Codec.NONE);
        return table.refusal(
                ProducerSequence.ofRecords(1, 0, sequence),
                1,
                new RecordParts(List.of(one), standing),
                () -> new AcceptedLosses(List.of(losses)),
                "s");
    }

    @Test
    void acceptsAGapOnlyInTheOldestBatchAfterAnAcceptedLoss() {
        table.load(List.of(
                entry(1).addRanges(STORED.toBuilder().setFirstOffset(100)).build()));
        RecordParts.Standing oldest = new RecordParts.Standing(true, true);
        Gap later = new Gap(103, 200, Gap.Reason.LOST);

        assertThat(refusalAfterLoss(20, oldest)).isInstanceOf(StreamException.SequenceGap.class);
        assertThat(refusalAfterLoss(20, oldest, new Gap(0, 100, Gap.Reason.LOST)))
                .isInstanceOf(StreamException.SequenceGap.class);
        assertThat(refusalAfterLoss(20, RecordParts.Standing.NONE, later))
                .isInstanceOf(StreamException.UnknownProducer.class);
        assertThat(table.findDuplicate(ProducerSequence.ofRecords(1, 0, 12), 1)).isNotNull();
        assertThat(refusalAfterLoss(20, oldest, later)).isNull();
    }
}
