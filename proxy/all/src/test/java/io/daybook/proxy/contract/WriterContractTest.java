package io.daybook.proxy.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.TxidMode;
import io.daybook.stream.WriterOptions;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** The contract of writers, for both clients. */
class WriterContractTest extends ClientContract {

    private StreamWriter newWriter() {
        return newWriter(StreamConfig.DEFAULT);
    }

    private StreamWriter newWriter(StreamConfig config) {
        return await(await(namespace.create(name, config)).openWriter(WriterOptions.DEFAULT));
    }

    private static CompletableFuture<AppendResult> append(StreamWriter writer, AppendOptions options) {
        return writer.append(records("x"), options);
    }

    @Test
    void appendsEveryKindOfRecordWithBlockingWriter() {
        createWith();
        try (LogWriter writer = daybook.openWriter(name, WriterOptions.DEFAULT)) {
            assertThat(writer.append("a").firstOffset()).isZero();
            assertThat(writer.append("b".getBytes(StandardCharsets.UTF_8)).timestamp())
                    .isPositive();
            assertThat(writer.append(LogRecord.of("c")).duplicate()).isFalse();
            assertThat(writer.append(records("d", "e"), AppendOptions.DEFAULT).lastOffset())
                    .isEqualTo(4);
            assertThat(writer.async().stream()).isEqualTo(daybook.describe(name).id());
            assertThat(writer.async().epoch()).isNotNegative();
            assertThat(writer.async().committedTail())
                    .isEqualTo(writer.async().assignedTail())
                    .isEqualTo(5);
        }
        try (LogReader reader = daybook.openReader(name)) {
            assertThat(texts(reader.toTail())).containsExactly("a", "b", "c", "d", "e");
        }
    }

    @Test
    void keepsOrderAndContentOfPipelinedAppends() {
        StreamWriter writer = newWriter();
        List<LogRecord> written = new ArrayList<>();
        List<CompletableFuture<AppendResult>> results = new ArrayList<>();
        for (int i = 0; i < 20_000; i++) {
            written.add(
                    i % 100 == 0
                            ? LogRecord.tombstone(new byte[] {(byte) i})
                            : LogRecord.of("record " + i)
                                    .withKey(new byte[] {(byte) i})
                                    .withHeader(RecordHeader.of("n", "" + i)));
            results.add(writer.append(List.of(written.get(i)), AppendOptions.DEFAULT.withMayWait(true)));
        }
        await(writer.close());

        int offset = 0;
        try (LogReader reader = daybook.openReader(name)) {
            for (ReadRecord record : reader.toTail()) {
                assertThat(results.get(offset).join().firstOffset())
                        .isEqualTo(record.offset())
                        .isEqualTo(offset);
                assertThat(record.content()).isEqualTo(written.get(offset++));
            }
        }
        assertThat(offset).isEqualTo(written.size());
    }

    @Test
    void storesAndReadsLargestAllowedAppend() {
        StreamWriter writer = newWriter();
        byte[] incompressible = new byte[(1 << 20) - 100];
        new Random(1).nextBytes(incompressible);
        int count = (int) (StreamConfig.DEFAULT.batchSizeMax().bytes() >> 20);
        List<LogRecord> largest = Collections.nCopies(count, LogRecord.of(incompressible));

        assertThatFailureOf(writer.append(Collections.nCopies(count + 1, largest.get(0)), AppendOptions.DEFAULT))
                .isInstanceOf(StreamException.TooLarge.class);
        await(writer.append(largest, AppendOptions.DEFAULT));
        try (LogReader reader = daybook.openReader(name)) {
            assertThat(reader.toTail()).extracting(ReadRecord::content).isEqualTo(largest);
        }
    }

    @Test
    void rejectsMalformedAppendImmediately() {
        StreamWriter writer = newWriter();

        assertThatFailureOf(done(writer.append(List.of(), AppendOptions.DEFAULT)))
                .isInstanceOf(StreamException.Invalid.class);
        assertThatFailureOf(done(writer.append(LogRecord.of("a").withTxid(1))))
                .isInstanceOf(StreamException.Invalid.class);
        assertThatFailureOf(done(writer.append(LogRecord.of(new byte[2 << 20]))))
                .isInstanceOf(StreamException.TooLarge.class);
        assertThatFailureOf(done(writer.append(Collections.nCopies(200_000, LogRecord.of("")), AppendOptions.DEFAULT)))
                .isInstanceOf(StreamException.TooLarge.class);
        assertThatFailureOf(done(writer.fence(-1))).isInstanceOf(StreamException.Invalid.class);
    }

    private static CompletableFuture<?> done(CompletableFuture<?> future) {
        assertThat(future).isDone();
        return future;
    }

    @Test
    void failsOnlyTheRejectedAppendAndKeepsCompletionOrder() {
        StreamWriter writer = newWriter();
        CompletableFuture<AppendResult> before = writer.append(LogRecord.of("a"));
        CompletableFuture<AppendResult> rejected = append(writer, AppendOptions.DEFAULT.withExpectedOffset(7));
        CompletableFuture<Boolean> inTurn = rejected.handle((result, failure) -> before.isDone());
        List<CompletableFuture<AppendResult>> behind = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            behind.add(writer.append(LogRecord.of("b" + i)));
        }

        assertThatFailureOf(rejected)
                .isInstanceOfSatisfying(
                        StreamException.ConditionFailed.class,
                        e -> assertThat(e.actual()).isEqualTo(1));
        assertThat(await(inTurn)).isTrue();
        for (int i = 0; i < 100; i++) {
            assertThat(await(behind.get(i)).firstOffset()).isEqualTo(i + 1);
        }
        assertThat(writer.assignedTail()).isEqualTo(101);
    }

    @Test
    void storesNothingAfterRefusalWithStopOnRefusal() {
        createWith();
        StreamWriter writer = await(namespace.openWriter(name, WriterOptions.DEFAULT.withStopOnRefusal(true)));
        writer.append(LogRecord.of("a"));
        writer.append(LogRecord.of(new byte[2 << 20]));

        assertThatFailureOf(writer.append(LogRecord.of("c"))).isInstanceOf(StreamException.Closed.class);
        assertThat(await(writer.barrier())).isEqualTo(1);
    }

    @Test
    void rejectsDecreasingTxids() {
        StreamWriter writer = newWriter(StreamConfig.DEFAULT.withTxidMode(TxidMode.APPLICATION));
        writer.append(LogRecord.of("a").withTxid(5));

        assertThatFailureOf(writer.append(LogRecord.of("b").withTxid(4)))
                .isInstanceOf(StreamException.TxidOutOfOrder.class);
        assertThatFailureOf(writer.append(LogRecord.of("c"))).isInstanceOf(StreamException.Invalid.class);
        assertThat(await(writer.append(LogRecord.of("d").withTxid(5))).firstOffset())
                .isEqualTo(1);
    }

    @Test
    void completesFlushAfterEarlierAppends() {
        StreamWriter writer = newWriter();
        for (int i = 0; i < 20; i++) {
            CompletableFuture<AppendResult> append = writer.append(LogRecord.of("a"));
            await(writer.flush().thenRun(() -> assertThat(append).isDone()));
        }
        await(writer.writable());
    }

    @Test
    void appliesFenceToLaterAppendsAndReturnsTailFromBarrier() {
        StreamWriter writer = newWriter();
        CompletableFuture<AppendResult> before = append(writer, AppendOptions.DEFAULT.withFence(6));
        CompletableFuture<Long> fenced = writer.fence(7);
        CompletableFuture<AppendResult> stale = append(writer, AppendOptions.DEFAULT.withFence(6));
        CompletableFuture<AppendResult> current = append(writer, AppendOptions.DEFAULT.withFence(7));

        assertThat(await(writer.barrier())).isEqualTo(2);
        assertThat(await(before).firstOffset()).isZero();
        assertThat(await(fenced)).isEqualTo(1);
        assertThatFailureOf(stale)
                .isInstanceOfSatisfying(
                        StreamException.FenceRejected.class,
                        e -> assertThat(e.actual()).isEqualTo(7));
        assertThat(await(current).firstOffset()).isEqualTo(1);
        assertThatFailureOf(writer.fence(1)).isInstanceOf(StreamException.FenceRejected.class);
    }

    @Test
    void deduplicatesAndFencesNamedProducer() {
        StreamWriter writer = newWriter();
        long id = ProducerSequence.idOf("import");
        assertThat(await(writer.lastSequence(id))).isEqualTo(-1);
        assertThatFailureOf(append(writer, producer(id, 1, 3))).isInstanceOf(StreamException.UnknownProducer.class);
        for (int i = 0; i < 3; i++) {
            append(writer, producer(id, 1, i));
        }

        assertThat(await(writer.lastSequence(id))).isEqualTo(2);
        assertThat(await(append(writer, producer(id, 1, 1)))).isEqualTo(new AppendResult(1, 1, 0, true));
        assertThatFailureOf(append(writer, producer(id, 1, 9)))
                .isInstanceOfSatisfying(
                        StreamException.SequenceGap.class,
                        e -> assertThat(e.expected()).isEqualTo(3));
        assertThatFailureOf(append(writer, producer(id, 0, 0))).isInstanceOf(StreamException.ProducerFenced.class);
    }

    private static AppendOptions producer(long id, int epoch, long sequence) {
        return AppendOptions.DEFAULT.withProducer(new ProducerSequence(id, epoch, sequence));
    }

    @Test
    void resolvesAppendAttempt() {
        StreamWriter writer = newWriter();
        await(writer.append(LogRecord.of("a")));
        long epoch = daybook.describe(name).epoch();

        assertThat(await(writer.resolve(new AppendAttempt(writer.stream(), epoch, 0, 1))))
                .hasValueSatisfying(stored -> assertThat(stored.firstOffset()).isZero());
        assertThatFailureOf(writer.resolve(new AppendAttempt(writer.stream(), epoch + 9, 0, 1)))
                .isInstanceOf(StreamException.Invalid.class);
    }

    @Test
    void keepsWritingToSameStreamWhenNameIsReused() {
        StreamWriter writer = newWriter();
        await(writer.append(LogRecord.of("old")));
        daybook.rename(name, name + "-2");
        StreamWriter next = newWriter();

        assertThat(await(writer.append(LogRecord.of("late"))).firstOffset()).isEqualTo(1);
        await(writer.fence(9));
        assertThat(await(append(next, AppendOptions.DEFAULT.withFence(1))).firstOffset())
                .isZero();
    }

    @Test
    void endsWriterWhenStreamIsDeleted() {
        StreamWriter writer = newWriter();
        await(writer.append(LogRecord.of("a")));
        daybook.delete(name);

        assertThatFailureOf(writer.append(LogRecord.of("b"))).isInstanceOf(StreamException.Deleted.class);
        assertThatFailureOf(writer.closed()).isInstanceOf(StreamException.Deleted.class);
        assertThatFailureOf(writer.append(LogRecord.of("c"))).isInstanceOf(StreamException.Deleted.class);
    }

    @Test
    void storesPendingAppendsOnCloseAndRejectsLaterCalls() {
        StreamWriter writer = newWriter();
        CompletableFuture<AppendResult> before = writer.append(LogRecord.of("a"));
        CompletableFuture<Void> closed = writer.close();
        List<CompletableFuture<?>> later = List.of(
                writer.append(LogRecord.of("b")),
                writer.flush(),
                writer.barrier(),
                writer.fence(1),
                writer.lastSequence(1),
                writer.seal());

        await(closed);
        assertThat(before).isCompleted();
        assertThat(later).allSatisfy(call -> assertThatFailureOf(call).isInstanceOf(StreamException.Closed.class));
        await(writer.close());
        await(writer.writable());
        assertThat(daybook.describe(name).tail()).isEqualTo(1);
    }

    @Test
    void sealsStreamAfterEarlierAppends() {
        StreamWriter writer = newWriter();
        CompletableFuture<AppendResult> last = writer.append(LogRecord.of("a"));
        await(writer.seal());

        assertThat(last).isCompleted();
        assertThat(daybook.describe(name).sealed()).isTrue();
        assertThatFailureOf(writer.append(LogRecord.of("b"))).isInstanceOf(StreamException.SealedStream.class);
        await(writer.seal());
        await(writer.closed());
    }

    @Test
    void completesEveryAppendOnAbort() {
        StreamWriter writer = newWriter();
        List<Throwable> failures = new CopyOnWriteArrayList<>();
        CompletableFuture<?> pending = writer.append(LogRecord.of("a")).exceptionally(failure -> {
            failures.add(failure);
            return null;
        });
        writer.abort();

        await(writer.closed());
        await(pending);
        assertThat(failures).allMatch(StreamException.Closed.class::isInstance);
        assertThatFailureOf(writer.append(LogRecord.of("b"))).isInstanceOf(StreamException.Closed.class);
    }

    @Test
    void isolatesCancelledFutureFromOtherCallers() {
        StreamWriter writer = newWriter();
        writer.append(LogRecord.of("a")).cancel(true);
        writer.closed().cancel(true);
        assertThat(await(writer.barrier())).isEqualTo(1);

        CompletableFuture<AppendResult> second = writer.append(LogRecord.of("b"));
        writer.close().cancel(true);
        await(writer.closed());
        assertThat(second).isCompletedWithValueMatching(result -> result.firstOffset() == 1);
    }

    @Test
    void givesOwnershipOnlyToDirectWriter() {
        StreamWriter writer = newWriter();
        await(writer.append(LogRecord.of("a")));
        CompletableFuture<StreamWriter> second = namespace.openWriter(name, WriterOptions.DEFAULT);

        if (kind == ClientKind.DIRECT) {
            assertThatFailureOf(second).isInstanceOf(StreamException.Owned.class);
            await(writer.roll());
        } else {
            assertThat(await(await(second).append(LogRecord.of("b"))).firstOffset())
                    .isEqualTo(1);
            assertThatFailureOf(writer.roll()).isInstanceOf(StreamException.Unsupported.class);
        }
    }
}
