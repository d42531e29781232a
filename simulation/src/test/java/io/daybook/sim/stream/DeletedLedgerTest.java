package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.OpenOptions;
import io.daybook.namespace.Namespace;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests a stream after an operator has deleted one of its ledgers. The stream has three segments with one record each,
 * and the last segment is open.
 */
class DeletedLedgerTest {
    private static final Duration WAIT = Duration.ofSeconds(2);

    private final StreamWorld world = new StreamWorld(31);
    private final Namespace namespace = world.process("a");

    @BeforeEach
    void write() {
        world.await(namespace.create("s", StreamConfig.DEFAULT));
        for (int i = 0; i < 3; i++) {
            StreamWriter writer = world.await(namespace.openWriter("s"));
            world.await(writer.append(LogRecord.of("x")));
            if (i < 2) {
                world.await(writer.close());
            }
        }
    }

    private void deleteLedgerOfSegment(int index) {
        LedgerClient operator = world.ledgers.client(world.sim.node("operator").loops("ledgers", 1));
        long ledger = world.await(namespace.describe("s")).segments().get(index).ledger();
        world.await(operator.delete(new LedgerId(ledger), OpenOptions.DEFAULT));
    }

    @Test
    void deliversEarlierRecordsThenReportsLoss() {
        deleteLedgerOfSegment(1);
        StreamReader reader = world.await(namespace.openReader("s", StartPosition.head()));

        assertThat(world.await(reader.next(10, 1000, WAIT)).size()).isEqualTo(1);
        assertThatThrownBy(() -> world.await(reader.next(10, 1000, WAIT)))
                .isInstanceOf(StreamException.DataLost.class)
                .hasMessageContaining("continue reading at offset 2");
    }

    @Test
    void reportsGapToSkippingReader() {
        deleteLedgerOfSegment(1);
        StreamReader reader = world.await(
                namespace.openReader("s", StartPosition.offset(1), ReaderOptions.skipping(Gap.Reason.LOST)));

        assertThat(world.await(reader.next(10, 1000, WAIT)).gaps()).containsExactly(new Gap(1, 2, Gap.Reason.LOST));
    }

    @Test
    void describesStreamWhoseOpenLedgerWasDeleted() {
        deleteLedgerOfSegment(2);

        StreamInfo info = world.await(world.process("b").describe("s"));

        assertThat(info.segments()).hasSize(3);
        assertThat(info.tail()).isEqualTo(2);
    }
}
