package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Loops;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.namespace.ownership.Instances;
import io.daybook.sim.SimNode;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.reader.ReaderConfig;
import io.daybook.stream.reader.StreamReaders;
import io.daybook.stream.writer.StreamWriters;
import io.daybook.stream.writer.WriterConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the state that writers and readers report, when they complete their futures, and that an invalid call affects
 * no other caller.
 */
class StreamHandlesTest {
    // Long enough for a few storage round trips, but too short to wait for the metadata store.
    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(50);
    private static final Duration NEGATIVE_DURATION = Duration.ofSeconds(Long.MIN_VALUE);
    private static final Duration ENDLESS_DURATION = Duration.ofSeconds(Long.MAX_VALUE);

    private final StreamWorld world = new StreamWorld(1);
    private final Namespace namespace = world.process("a");
    private LogStream stream;
    private StreamWriter writer;

    @BeforeEach
    void open() {
        stream = world.await(namespace.create("s", StreamConfig.DEFAULT));
        writer = world.await(namespace.openWriter("s"));
    }

    // ---- reported state includes every completed call

    @Test
    void includesAcknowledgedAppendsInWriterTail() {
        List<Long> behind = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            writer.append(LogRecord.of("x")).thenAccept(result -> {
                if (writer.committedTail() <= result.lastOffset() || writer.assignedTail() <= result.lastOffset()) {
                    behind.add(result.lastOffset());
                }
            });
        }

        world.await(writer.flush()
                .thenAccept(flushed -> assertThat(writer.committedTail()).isEqualTo(50)));

        assertThat(behind).isEmpty();
    }

    @Test
    void includesLocalAppendsInTailQuery() {
        for (int i = 0; i < 20; i++) {
            CompletableFuture<AppendResult> first = writer.append(LogRecord.of("x"));
            world.sim.runFor(Duration.ofNanos(10_000));
            CompletableFuture<AppendResult> second = writer.append(LogRecord.of("y"));
            long next = world.await(first).lastOffset() + 1;
            // While another append is in flight, the LAC of the first is not announced to the bookies.
            world.ledgers.holdAcks(true);

            CompletableFuture<Long> tail = stream.tail();
            CompletableFuture<StreamReader> reader = stream.openReader(StartPosition.offset(next));

            assertThat(world.await(tail)).isGreaterThanOrEqualTo(next);
            assertThat(world.await(reader).offset()).isEqualTo(next);
            assertThat(world.await(stream.describe()).tail()).isGreaterThanOrEqualTo(next);
            world.ledgers.holdAcks(false);
            world.await(second);
        }
    }

    @Test
    void includesDeliveredRecordsInReaderOffset() {
        for (int i = 0; i < 50; i++) {
            writer.append(LogRecord.of("x"));
        }
        StreamReader reader = world.await(stream.openReader(StartPosition.head()));

        for (int i = 1; i <= 50; i++) {
            long expected = i;
            world.await(reader.next(1, 1, ENDLESS_DURATION).thenAccept(records -> {
                assertThat(reader.offset()).isEqualTo(expected);
                assertThat(reader.position().offset()).isEqualTo(expected);
            }));
        }
    }

    // ---- outcomes during a metadata outage

    @Test
    void failsAppendsImmediatelyOnAbortDuringMetadataOutage() {
        StreamWriter unused = world.await(
                world.await(namespace.create("t", StreamConfig.DEFAULT)).openWriter(WriterOptions.DEFAULT));
        world.await(writer.append(LogRecord.of("x")));
        world.sim.metadata().outage(true);
        world.ledgers.holdAcks(true);

        List<CompletableFuture<?>> all = new ArrayList<>();
        for (StreamWriter each : List.of(writer, unused)) {
            all.addAll(List.of(each.append(LogRecord.of("y")), each.flush(), each.roll(), each.close()));
            world.sim.runFor(Duration.ofMillis(5));
            each.abort();
            all.addAll(List.of(each.append(LogRecord.of("z")), each.writable(), each.closed()));
        }

        assertDone(all, SHORT_TIMEOUT);
    }

    @Test
    void failsAppendsImmediatelyOnAbortDuringOwnerLookup() {
        world.await(writer.append(LogRecord.of("x")));
        StreamWriter next = world.await(world.process("b").openWriter("s", WriterOptions.takingOver()));
        world.await(next.append(LogRecord.of("y")));
        world.sim.metadata().outage(true);
        CompletableFuture<AppendResult> fenced = writer.append(LogRecord.of("z"));
        world.sim.runFor(SHORT_TIMEOUT);
        assertThat(fenced).isNotDone();

        writer.abort();

        assertDone(List.of(fenced, writer.closed()), SHORT_TIMEOUT);
        assertThatThrownBy(() -> world.await(fenced))
                .isInstanceOfSatisfying(
                        StreamException.Closed.class,
                        e -> assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN));
    }

    @Test
    void failsFencedAppendSoonDuringMetadataOutage() {
        world.await(writer.append(LogRecord.of("x")));
        StreamWriter next = world.await(world.process("b").openWriter("s", WriterOptions.takingOver()));
        world.await(next.append(LogRecord.of("y")));
        world.sim.metadata().outage(true);

        CompletableFuture<AppendResult> fenced = writer.append(LogRecord.of("z"));

        assertDone(List.of(fenced), Duration.ofSeconds(6));
        assertThatThrownBy(() -> world.await(fenced)).isInstanceOf(StreamException.OwnershipLost.class);
    }

    @Test
    void rejectsAppendsAfterCloseInOrder() {
        CompletableFuture<AppendResult> before = writer.append(LogRecord.of("x"));
        CompletableFuture<Void> closed = writer.close();
        CompletableFuture<AppendResult> after = writer.append(LogRecord.of("y"));

        assertThatThrownBy(() -> world.await(after)).isInstanceOf(StreamException.Closed.class);
        assertThat(before).isCompletedWithValueMatching(result -> result.firstOffset() == 0);
        writer.close().cancel(true);
        world.await(closed);
        world.await(writer.close());
        assertThat(world.await(stream.tail())).isEqualTo(1);
    }

    // ---- invalid calls

    @Test
    @SuppressWarnings("NullAway")
    void rejectsInvalidCallWithoutAffectingOthers() {
        StreamReader reader = world.await(stream.openReader(StartPosition.head()));
        SimNode node = world.sim.node("a");
        StreamNodes records = new StreamNodes(node.metaStore(), world.layout());
        Loops loops = node.loops("more", 1);
        StreamReaders readers = new StreamReaders(records, world.ledgers.client(loops), ReaderConfig.DEFAULT, loops);
        StreamWriters writers = writers(node, records, loops);
        List<Callable<CompletableFuture<?>>> wrong = List.of(
                () -> writer.append(null),
                () -> writer.append(null, AppendOptions.DEFAULT),
                () -> writer.append(Arrays.asList(LogRecord.of("x"), null), AppendOptions.DEFAULT),
                () -> writer.append(List.of(LogRecord.of("x")), null),
                () -> writer.append(List.of(), AppendOptions.DEFAULT),
                () -> writer.append(LogRecord.of("x").withTxid(1)),
                () -> reader.next(0, 1, Duration.ZERO),
                () -> reader.next(Integer.MIN_VALUE, 1, Duration.ZERO),
                () -> reader.next(1, Long.MIN_VALUE, Duration.ZERO),
                () -> reader.next(1, 1, NEGATIVE_DURATION),
                () -> reader.next(1, 1, null),
                () -> writers.open(null, WriterOptions.DEFAULT),
                () -> writers.open(stream.id(), null),
                () -> writers.open(stream.id(), new WriterOptions(null, Duration.ZERO)),
                () -> writers.open(stream.id(), new WriterOptions(WriterOptions.Mode.WAIT, null)),
                () -> writers.open(stream.id(), WriterOptions.waiting(NEGATIVE_DURATION)),
                () -> readers.open(stream.id(), null),
                () -> readers.open(null, StartPosition.head()),
                () -> readers.open(stream.id(), new StartPosition(null, 0, null)),
                () -> readers.tail(null));

        for (int i = 0; i < wrong.size(); i++) {
            Throwable failure = failureOf(wrong.get(i));
            assertThat(failure)
                    .as("wrong call %d", i)
                    .isInstanceOfAny(
                            NullPointerException.class, IllegalArgumentException.class, StreamException.Invalid.class);
        }

        long offset = world.await(writer.append(LogRecord.of("x"))).firstOffset();
        assertThat(offset).isZero();
        assertThat(world.await(reader.next(Integer.MAX_VALUE, Long.MAX_VALUE, ENDLESS_DURATION))
                        .size())
                .isEqualTo(1);
    }

    @Test
    void isolatesCallersThatTamperWithTheirFutures() {
        StreamReader reader = world.await(stream.openReader(StartPosition.head()));
        writer.closed().cancel(true);
        writer.closed().complete(null);
        writer.writable().cancel(true);
        writer.append(LogRecord.of("x")).cancel(true);
        writer.flush().cancel(true);
        writer.roll().cancel(true);
        reader.next().cancel(true);
        world.sim.runFor(Duration.ofSeconds(1));

        assertThat(writer.closed()).isNotDone();
        assertThat(world.await(writer.append(LogRecord.of("y"))).firstOffset()).isEqualTo(1);
        assertThat(world.await(reader.next(1, 1, ENDLESS_DURATION))
                        .records()
                        .get(0)
                        .text())
                .isEqualTo("x");
        assertThat(world.await(reader.next()).records().get(0).text()).isEqualTo("y");
        writer.close().cancel(true);
        world.await(writer.closed());
        assertThat(world.await(stream.describe()).owner()).isNull();
    }

    @Test
    void releasesStreamAfterCancelledOpen() {
        world.await(writer.close());
        SimNode node = world.sim.node("b");
        Loops loops = node.loops("stream", 1);
        StreamWriters writers = writers(node, new StreamNodes(node.metaStore(), world.layout()), loops);

        writers.open(stream.id(), WriterOptions.DEFAULT).cancel(true);
        world.sim.runFor(Duration.ofSeconds(1));

        assertThat(world.await(stream.describe()).epoch()).isEqualTo(2);
        assertThat(world.await(stream.describe()).owner()).isNull();
    }

    @Test
    void preventsTakeoverBetweenConcurrentOpensInOneProcess() {
        world.await(writer.append(LogRecord.of("x")));
        // Leaves an open segment for the next owner to recover.
        writer.abort();
        world.await(writer.closed());
        CompletableFuture<StreamWriter> first = namespace.openWriter("s");
        CompletableFuture<StreamWriter> second = namespace.openWriter("s");
        CompletableFuture<StreamWriter> patient =
                namespace.openWriter("s", WriterOptions.waiting(Duration.ofMinutes(1)));

        StreamWriter owner = world.await(first);
        assertThatThrownBy(() -> world.await(second)).isInstanceOf(StreamException.Owned.class);
        world.await(owner.append(LogRecord.of("x")));
        assertThat(patient).isNotDone();
        world.await(owner.close());
        world.await(world.await(patient).append(LogRecord.of("x")));
    }

    @Test
    void supportsReadsChainedInCallbacks() {
        int count = 50_000;
        for (int i = 0; i < count; i++) {
            writer.append(LogRecord.of("x"));
        }
        world.await(writer.flush());
        StreamReader reader = world.await(stream.openReader(StartPosition.head()));

        followOneByOne(reader);

        assertThat(world.sim.runUntil(() -> reader.offset() == count, Duration.ofMinutes(1)))
                .as("the reader is at %d", reader.offset())
                .isTrue();
    }

    private static void followOneByOne(StreamReader reader) {
        reader.next(1, 1, Duration.ofDays(1)).thenAccept(records -> followOneByOne(reader));
    }

    @Test
    void failsCallsOnClosedHandles() {
        StreamReader reader = world.await(stream.openReader(StartPosition.head()));
        CompletableFuture<Records> waiting = reader.next();
        reader.close();
        reader.close();
        world.await(writer.close());
        writer.abort();

        for (CompletableFuture<?> refused : List.of(
                waiting,
                reader.next(),
                writer.append(LogRecord.of("x")),
                writer.append(List.of(LogRecord.of("x")), AppendOptions.DEFAULT.withMayWait(true)),
                writer.flush(),
                writer.roll())) {
            assertThatThrownBy(() -> world.await(refused)).isInstanceOf(StreamException.Closed.class);
        }
        world.await(writer.writable());
        world.await(writer.closed());
    }

    @Test
    void failsCallsAfterLoopHasEnded() {
        StreamReader reader = world.await(stream.openReader(StartPosition.head()));
        world.sim.node("a").kill();

        reader.close();
        writer.abort();
        for (int i = 0; i < 2; i++) {
            for (CompletableFuture<?> refused : List.of(
                    reader.next(), writer.append(LogRecord.of("x")), writer.flush(), writer.roll(), writer.close())) {
                assertThat(refused).isCompletedExceptionally();
                assertThatThrownBy(() -> world.await(refused)).isInstanceOf(StreamException.Closed.class);
            }
        }
    }

    private StreamWriters writers(SimNode node, StreamNodes records, Loops loops) {
        Instances instances = new Instances(
                node.metaStore(), world.layout(), node.entropy(), loops.all().get(0), "more", "");
        return new StreamWriters(
                records,
                world.ledgers.client(loops),
                instances,
                WriterConfig.DEFAULT,
                loops,
                node.entropy(),
                node.clock(),
                world.sim.allocator());
    }

    private void assertDone(List<? extends CompletableFuture<?>> all, Duration within) {
        assertThat(world.sim.runUntil(() -> all.stream().allMatch(CompletableFuture::isDone), within))
                .as("within %s: %s", within, all)
                .isTrue();
    }

    private @Nullable Throwable failureOf(Callable<CompletableFuture<?>> call) {
        try {
            CompletableFuture<?> response = call.call();
            assertDone(List.of(response), SHORT_TIMEOUT);
            world.await(response);
            return null;
        } catch (Exception failure) {
            return failure;
        }
    }
}
