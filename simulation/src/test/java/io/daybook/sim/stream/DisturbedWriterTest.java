package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.error.BrokenInvariantException;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.OpenOptions;
import io.daybook.namespace.Namespace;
import io.daybook.sim.SimNode;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.metadata.StreamMetadataFormat;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a writer which is disrupted by another process or by a bug either continues or releases its stream, and
 * does not affect other streams.
 */
class DisturbedWriterTest {
    /** Longer than the interval between two renewals of the owner's lease. */
    private static final Duration RENEWAL_WAIT = Duration.ofMinutes(3);

    private StreamWorld world;
    private Namespace namespace;
    private StreamWriter writer;
    private LedgerClient operator;

    @BeforeEach
    void open() {
        open(29);
    }

    private void open(long seed) {
        world = new StreamWorld(seed);
        namespace = world.process("a");
        operator = world.ledgers.client(world.sim.node("operator").loops("ledgers", 1));
        world.await(namespace.create("s", StreamConfig.DEFAULT));
        writer = world.await(namespace.openWriter("s"));
        world.await(append(0));
    }

    private CompletableFuture<AppendResult> append(int number) {
        return writer.append(LogRecord.of(Integer.toString(number)));
    }

    private StreamInfo info() {
        return world.await(namespace.describe("s"));
    }

    private LedgerId lastLedger() {
        List<StreamInfo.Segment> segments = info().segments();
        return new LedgerId(segments.getLast().ledger());
    }

    private void recoverLastLedger() {
        world.await(operator.openAndRecover(lastLedger(), OpenOptions.DEFAULT)).close();
    }

    private void assertStored(int count) {
        assertThat(world.readAll(namespace, "s"))
                .extracting(record -> new String(record.value(), StandardCharsets.UTF_8))
                .isEqualTo(IntStream.range(0, count).mapToObj(Integer::toString).toList());
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6})
    void continuesWithoutLossOrDuplicatesAfterLedgerIsRecovered(long seed) {
        open(seed);
        CompletableFuture<?> recovered = operator.openAndRecover(lastLedger(), OpenOptions.DEFAULT);
        List<CompletableFuture<AppendResult>> appends = new ArrayList<>();
        for (int i = 1; i < 50; i++) {
            appends.add(append(i));
            world.sim.runFor(Duration.ofNanos(seed * 50_000));
        }
        world.await(recovered);
        appends.add(append(50));

        appends.forEach(world::await);
        assertStored(51);
    }

    @Test
    void opensNewSegmentAfterIdleLedgerIsRecovered() {
        LedgerId recovered = lastLedger();
        recoverLastLedger();
        world.sim.runFor(RENEWAL_WAIT);

        assertThat(lastLedger()).isNotEqualTo(recovered);
        world.await(append(1));
        assertStored(2);
    }

    @Test
    void releasesStreamOnCloseAfterLedgerIsRecovered() {
        recoverLastLedger();

        world.await(writer.close());

        assertThat(info().owner()).isNull();
        assertStored(1);
    }

    @Test
    void releasesIdleStreamAfterLedgerWithRecordsIsDeleted() {
        world.await(operator.delete(lastLedger(), OpenOptions.DEFAULT));
        world.sim.runFor(RENEWAL_WAIT);

        assertThat(writer.closed()).isDone();
        assertThatThrownBy(() -> world.await(writer.closed()))
                .hasMessageContaining("force-close s --segment 1 --accept-loss")
                .hasMessageNotContaining("cluster restore");
        world.await(namespace.forceClose("s", 1));
        world.await(world.await(world.process("b").openWriter("s")).append(LogRecord.of("x")));
    }

    @Test
    void acknowledgesNothingAfterForceClose() {
        world.await(world.process("b").forceClose("s", 1));

        assertThatThrownBy(() -> world.await(append(1))).isInstanceOf(StreamException.OwnershipLost.class);
    }

    @Test
    void continuesAfterEmptySegmentIsDeleted() {
        world.await(writer.roll());
        world.sim.runFor(Duration.ofSeconds(1));
        world.await(operator.delete(lastLedger(), OpenOptions.DEFAULT));

        world.await(append(1));

        assertStored(2);
    }

    @Test
    void releasesStreamIfRecoveryFails() {
        writer.abort();
        world.await(operator.delete(lastLedger(), OpenOptions.DEFAULT));
        world.sim.runFor(Duration.ofSeconds(1));

        assertThatThrownBy(() -> world.await(world.process("b").openWriter("s")))
                .isInstanceOf(StreamException.DataLost.class);
        world.sim.runFor(Duration.ofSeconds(1));

        assertThatThrownBy(() -> world.await(namespace.openWriter("s")))
                .as("the stream is not owned by b")
                .isInstanceOf(StreamException.DataLost.class);
    }

    @Test
    void rollsIdleWriterWhenLedgerAdvisesRoll() {
        for (int i = 0; i < 2; i++) { // the second segment is empty
            LedgerId degraded = lastLedger();
            world.ledgers.adviseRoll(degraded.value());
            world.sim.runFor(Duration.ofSeconds(5));
            assertThat(lastLedger()).isNotEqualTo(degraded);
        }

        world.await(append(1));
        assertStored(2);
    }

    /** The simulator fails the test if an exception reaches a loop. */
    @Test
    void stopsOnlyAffectedWriterOnBrokenInvariant() {
        world.sim.tolerate(BrokenInvariantException.class::isInstance);
        world.ledgers.skipEntryId(lastLedger().value());

        assertThatThrownBy(() -> world.await(append(1)))
                .isInstanceOf(StreamException.Unavailable.class)
                .hasMessageContainingAll("stream s", "internal error");

        world.sim.runFor(Duration.ofSeconds(1));
        assertThat(info().owner()).isNull();
        writer = world.await(namespace.openWriter("s"));
        world.await(append(2));
        assertStored(3);
    }

    @Test
    void stopsOnlyAffectedReaderOnUnexpectedException() {
        world.sim.tolerate(IllegalStateException.class::isInstance);
        world.sim.runFor(Duration.ofSeconds(1));
        world.ledgers.throwOnRead(lastLedger().value());

        assertThatThrownBy(() -> world.await(world.await(namespace.openReader("s", StartPosition.head()))
                        .next()))
                .isInstanceOf(StreamException.class)
                .hasMessageContaining("internal error");
        world.await(append(1));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void failsAppendsAndReadsIfMetadataIsUnreadable(boolean newerFormat) {
        StreamReader reader = world.await(namespace.openReader("s", StartPosition.head()));
        world.await(reader.next());
        CompletableFuture<Records> read = reader.next(1, 1 << 20, Duration.ofHours(1));
        SimNode node = world.sim.node("operator");
        Loop loop = node.loop("tool");
        String path = world.layout().stream(writer.stream());
        byte[] readable = world.await(node.metaStore().get(path, loop)).data();
        byte[] unreadable = newerFormat
                ? StreamMetadataFormat.parse(readable).toBuilder()
                        .setFormat(99)
                        .build()
                        .toByteArray()
                : new byte[] {1, 2, 3};
        world.await(node.metaStore().cas(path, unreadable, MetaStore.ANY_VERSION, loop));
        world.sim.runFor(Duration.ofMinutes(11));

        CompletableFuture<AppendResult> late = append(1);
        world.sim.runFor(Duration.ofSeconds(5));

        assertThat(read).isCompletedExceptionally();
        assertThat(late).isDone();
        assertThatThrownBy(() -> world.await(late)).hasMessageContaining("metadata cannot be read");
        world.await(node.metaStore().cas(path, readable, MetaStore.ANY_VERSION, loop));
        world.sim.runFor(Duration.ofMinutes(2));
        assertThat(info().owner()).isNull();
    }
}
