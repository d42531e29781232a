package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.Namespace;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that {@link Daybook}'s writers continue after an outage that outlasts the underlying writer's retries. */
class WriterRecoveryTest {
    private final StreamWorld world = new StreamWorld(7);
    private final Namespace direct = world.process("a");

    @SuppressWarnings("deprecation")
    private final Namespace namespace = Daybook.of(direct).namespace();

    private final List<CompletableFuture<AppendResult>> appends = new ArrayList<>();

    private StreamWriter open(WriterOptions options) {
        world.await(namespace.create("s"));
        StreamWriter writer = world.await(namespace.openWriter("s", options));
        world.await(append(writer));
        return writer;
    }

    /** Appends a record whose text is its index in {@link #appends}. */
    private CompletableFuture<AppendResult> append(StreamWriter writer) {
        CompletableFuture<AppendResult> append = writer.append(LogRecord.of(Integer.toString(appends.size())));
        appends.add(append);
        return append;
    }

    /** Fails the ledger, drops the entries on their way to it, and prevents its recovery. */
    private void startOutage() {
        world.ledgers.recoveriesFail(true);
        world.ledgers.breakNewestHandle(false);
    }

    private void appendInSeparateBatches(StreamWriter writer, int count) {
        for (int i = 0; i < count; i++) {
            append(writer);
            world.sim.runFor(Duration.ofNanos(20_000));
        }
    }

    private void runUntilReopening(StreamWriter writer) {
        for (int seconds = 0; writer.writable().isDone(); seconds++) {
            assertThat(seconds).as("seconds until the underlying writer fails").isLessThan(600);
            world.sim.runFor(Duration.ofSeconds(1));
        }
    }

    private List<String> stored() {
        world.sim.runFor(Duration.ofSeconds(1));
        return world.readAll(direct, "s").stream().map(ReadRecord::text).toList();
    }

    private void assertEachAppendIsStoredOnceAndInOrder() {
        for (int i = 0; i < appends.size(); i++) {
            assertThat(world.await(appends.get(i)).firstOffset()).isEqualTo(i);
        }
        assertThat(stored())
                .isEqualTo(IntStream.range(0, appends.size())
                        .mapToObj(Integer::toString)
                        .toList());
    }

    @ParameterizedTest
    @CsvSource({"true,true", "true,false", "false,true", "false,false"})
    void storesPipelinedAppendsOnceAndInOrder(boolean ordered, boolean firstArrives) {
        StreamWriter writer = open(WriterOptions.DEFAULT.withOrdered(ordered));
        long epoch = writer.epoch();
        if (firstArrives) {
            // The first append is stored without an acknowledgement, and the next ones are lost in flight.
            world.ledgers.holdAcks(true);
            append(writer);
            world.sim.runFor(Duration.ofSeconds(1));
            appendInSeparateBatches(writer, 4);
        }
        startOutage();
        world.ledgers.holdAcks(false);
        appendInSeparateBatches(writer, 21 - appends.size());
        CompletableFuture<Long> barrier = writer.barrier();
        runUntilReopening(writer);
        if (!ordered) {
            // An ordered writer would block this thread, which also runs the simulation.
            appendInSeparateBatches(writer, 5);
        }
        world.ledgers.recoveriesFail(false);

        assertThat(world.await(barrier)).isEqualTo(21);
        world.await(writer.writable());
        append(writer);
        assertEachAppendIsStoredOnceAndInOrder();
        assertThat(world.await(appends.get(1)).duplicate()).isEqualTo(firstArrives);
        assertThat(world.await(appends.get(4)).duplicate()).isFalse();
        assertThat(writer.epoch()).isGreaterThan(epoch);
        assertThat(writer.closed()).isNotDone();
    }

    @Test
    void storesEarlierAppendsAndReleasesStreamOnCloseDuringOutage() {
        StreamWriter writer = open(WriterOptions.ORDERED);
        startOutage();
        appendInSeparateBatches(writer, 3);
        CompletableFuture<Void> closed = writer.close();
        runUntilReopening(writer);
        world.ledgers.recoveriesFail(false);

        world.await(closed);
        world.await(writer.closed());
        assertEachAppendIsStoredOnceAndInOrder();
        assertThat(world.await(direct.describe("s")).owner()).isNull();
        assertThatThrownBy(() -> world.await(append(writer))).isInstanceOf(StreamException.Closed.class);
    }

    @Test
    void stopsRecoveryOnAbortDuringOutage() {
        StreamWriter writer = open(WriterOptions.DEFAULT);
        startOutage();
        CompletableFuture<AppendResult> append = append(writer);
        runUntilReopening(writer);
        writer.abort();
        world.ledgers.recoveriesFail(false);

        assertThatThrownBy(() -> world.await(append)).isInstanceOf(StreamException.class);
        world.await(writer.closed());
        assertThat(stored()).containsExactly("0");
    }

    @Test
    void stopsOrderedWriterAfterLongOutage() {
        StreamWriter writer = afterLongOutage(WriterOptions.ORDERED);

        assertThatThrownBy(() -> world.await(append(writer)))
                .isInstanceOf(StreamException.Closed.class)
                .hasMessageContaining("an earlier append failed");
    }

    @Test
    void reopensUnorderedWriterAtNextAppendAfterLongOutage() {
        StreamWriter writer = afterLongOutage(WriterOptions.DEFAULT);

        world.await(append(writer));
        assertThat(stored()).containsExactly("0", "2");
    }

    private StreamWriter afterLongOutage(WriterOptions options) {
        StreamWriter writer = open(options);
        startOutage();
        CompletableFuture<AppendResult> append = append(writer);
        world.sim.runFor(Duration.ofMinutes(10));
        assertThatThrownBy(() -> world.await(append)).isInstanceOf(StreamException.Unavailable.class);
        world.ledgers.recoveriesFail(false);
        return writer;
    }

    @Test
    void keepsStopOnRefusalAfterReopening() {
        StreamWriter writer = open(WriterOptions.DEFAULT.withStopOnRefusal(true));
        startOutage();
        append(writer);
        writer.append(List.of(), AppendOptions.DEFAULT);
        runUntilReopening(writer);
        world.ledgers.recoveriesFail(false);

        assertEachAppendIsStoredOnceAndInOrder();
        assertThatThrownBy(() -> world.await(append(writer))).isInstanceOf(StreamException.Closed.class);
    }

    @Test
    void doesNotReopenStreamAfterTakeover() {
        StreamWriter writer = open(WriterOptions.DEFAULT);
        world.await(world.await(world.process("b").openWriter("s", WriterOptions.takingOver()))
                .close());

        assertThatThrownBy(() -> world.await(append(writer))).isInstanceOf(StreamException.OwnershipLost.class);
        assertThatThrownBy(() -> world.await(writer.closed())).isInstanceOf(StreamException.OwnershipLost.class);
    }
}
