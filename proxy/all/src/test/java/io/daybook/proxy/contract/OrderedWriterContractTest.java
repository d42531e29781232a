package io.daybook.proxy.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.Threads;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** An ordered writer leaves no holes, and slows its caller down instead of refusing appends. */
class OrderedWriterContractTest extends ClientContract {
    private static final Map<String, String> SMALL_QUEUE = Map.of("client.stream.queue-size-max", "16KiB");
    private static final AppendOptions WRONG_OFFSET = AppendOptions.DEFAULT.withExpectedOffset(99);

    private static AppendOptions numbered(long producer, long sequence) {
        return AppendOptions.DEFAULT.withProducer(new ProducerSequence(producer, 0, sequence));
    }

    @Test
    void nothingIsStoredAfterAFailedCondition() {
        assertNothingIsStoredAfter(records("b"), WRONG_OFFSET, StreamException.ConditionFailed.class);
    }

    @Test
    void nothingIsStoredAfterARejectedAppendOfANamedProducer() {
        assertNothingIsStoredAfter(records("b"), numbered(7, 5), StreamException.UnknownProducer.class);
    }

    @Test
    void nothingIsStoredAfterARecordThatIsTooLarge() {
        assertNothingIsStoredAfter(
                List.of(LogRecord.of(new byte[2 << 20])), AppendOptions.DEFAULT, StreamException.TooLarge.class);
    }

    /** Checks the writer of {@code Daybook}, and the underlying writer of the direct or proxy client. */
    private void assertNothingIsStoredAfter(List<LogRecord> records, AppendOptions options, Class<?> failure) {
        for (boolean recovering : new boolean[] {true, false}) {
            String stream = newName();
            daybook.create(stream);
            StreamWriter writer =
                    await((recovering ? daybook.namespace() : namespace).openWriter(stream, WriterOptions.ORDERED));
            CompletableFuture<AppendResult> before = writer.append(LogRecord.of("a"));
            CompletableFuture<AppendResult> failed = writer.append(records, options);
            List<CompletableFuture<AppendResult>> later = new ArrayList<>();
            later.add(writer.append(records("c"), numbered(8, 0)));
            later.add(writer.append(LogRecord.of("d")));

            assertThat(await(before).firstOffset()).isZero();
            assertThatFailureOf(failed).isInstanceOf(failure);
            later.add(writer.append(LogRecord.of("e")));
            later.forEach(append -> assertThatFailureOf(append)
                    .isInstanceOfSatisfying(
                            StreamException.Closed.class,
                            closed -> assertThat(closed.outcome()).isEqualTo(StreamException.Outcome.NOT_APPLIED))
                    .hasMessageContaining("an earlier append failed"));
            assertThat(await(writer.barrier())).isEqualTo(1);
            await(writer.close());
        }
    }

    @Test
    void appendsOfSeveralProducersKeepTheirOrder() {
        createWith();
        try (LogWriter writer = daybook.openWriter(name, WriterOptions.ORDERED)) {
            writer.appendAsync("a");
            writer.appendAsync(records("b"), numbered(7, 0));
            writer.appendAsync(records("c"), numbered(7, 1));
            writer.appendAsync(records("d"), numbered(8, 0));
            writer.appendAsync(LogRecord.of("e"));
        }
        try (LogReader reader = daybook.openReader(name)) {
            assertThat(texts(reader.toTail())).containsExactly("a", "b", "c", "d", "e");
        }
    }

    @Test
    void aFastCallerIsSlowedDownInsteadOfRefused() {
        try (Daybook narrow = kind.connect(SMALL_QUEUE)) {
            narrow.create(name);
            try (LogWriter writer = narrow.openWriter(name, WriterOptions.ORDERED)) {
                for (int i = 0; i < 500; i++) {
                    writer.appendAsync(new byte[1_000]);
                }
                CompletableFuture<AppendResult> largerThanTheQueue = writer.appendAsync(new byte[100_000]);

                assertThat(await(largerThanTheQueue).firstOffset()).isEqualTo(500);
            }
        }
    }

    @Test
    void anIoThreadIsRefusedInsteadOfBlocked() {
        try (Daybook narrow = kind.connect(SMALL_QUEUE)) {
            narrow.create(name);
            StreamWriter writer = await(narrow.namespace().openWriter(name, WriterOptions.ORDERED));
            List<CompletableFuture<AppendResult>> appends = new ArrayList<>();

            onIoThread(narrow, writer, () -> {
                for (int i = 0; i < 100; i++) {
                    appends.add(writer.append(LogRecord.of(new byte[1_000])));
                }
            });

            assertThatFailureOf(writer.flush()).isInstanceOf(StreamException.Closed.class);
            int stored = (int) appends.stream()
                    .takeWhile(append -> !append.isCompletedExceptionally())
                    .count();
            assertThatFailureOf(appends.get(stored)).isInstanceOf(StreamException.Throttled.class);
            assertThat(appends.subList(stored, 100)).allMatch(CompletableFuture::isCompletedExceptionally);
            assertThat(await(writer.barrier())).isEqualTo(stored + 1);
        }
    }

    @Test
    void anInterruptWhileWaitingForSpaceStopsTheWriter() {
        try (Daybook narrow = kind.connect(SMALL_QUEUE)) {
            narrow.create(name);
            try (LogWriter writer = narrow.openWriter(name, WriterOptions.ORDERED)) {
                Thread.currentThread().interrupt();
                CompletableFuture<AppendResult> append;
                do {
                    append = writer.appendAsync(new byte[10_000]);
                } while (!append.isCompletedExceptionally());

                assertThat(Thread.interrupted()).isTrue();
                assertThatFailureOf(append).isInstanceOf(StreamException.Interrupted.class);
                assertThatThrownBy(() -> writer.append("later")).isInstanceOf(StreamException.Closed.class);
            }
        }
    }

    @Test
    void closingTheWriterWakesABlockedProducer() {
        try (Daybook narrow = kind.connect(SMALL_QUEUE)) {
            narrow.create(name);
            StreamWriter writer = await(narrow.namespace().openWriter(name, WriterOptions.ORDERED));
            CompletableFuture<CompletableFuture<AppendResult>> blocked = new CompletableFuture<>();
            Thread producer = new Thread(() -> blocked.complete(writer.append(LogRecord.of("blocked"))));

            // The queue cannot drain while this callback occupies the writer's loop.
            onIoThread(narrow, writer, () -> {
                writer.append(LogRecord.of(new byte[12_000]));
                producer.start();
                Awaiting.until("the producer blocks", () -> producer.getState() == Thread.State.WAITING);
                writer.close();

                assertThat(blocked).succeedsWithin(Duration.ofSeconds(10));
                assertThat(blocked.join()).isDone();
            });

            assertThatFailureOf(blocked.join())
                    .isInstanceOfSatisfying(
                            StreamException.Closed.class,
                            closed -> assertThat(closed.outcome()).isEqualTo(StreamException.Outcome.NOT_APPLIED));
            await(writer.closed());
            assertThat(narrow.describe(name).tail()).isEqualTo(2);
        }
    }

    @Test
    void aBlockingCallThatIsRefusedOnAnIoThreadHasNoEffect() {
        createWith();
        String other = newName();
        try (LogWriter writer = daybook.openWriter(name, WriterOptions.ORDERED);
                LogReader reader = daybook.openReader(name, "cursor")) {
            List<Runnable> calls = List.of(
                    () -> writer.append("refused"),
                    writer::seal,
                    writer::close,
                    reader::next,
                    reader::commit,
                    reader::close,
                    () -> daybook.create(other));

            onIoThread(
                    daybook,
                    writer.async(),
                    () -> calls.forEach(call -> assertThatThrownBy(call::run)
                            .isInstanceOf(IllegalStateException.class)
                            .hasMessageContaining("I/O thread")));

            writer.append("next");
            assertThat(texts(reader.toTail())).containsExactly("trigger", "next");
            assertThat(daybook.createIfMissing(other)).isTrue();
        }
    }

    @Test
    void anArrayMayBeReusedAfterAppendAsync() {
        createWith();
        try (LogWriter writer = daybook.openWriter(name, WriterOptions.ORDERED)) {
            // The loop cannot encode a record before this callback returns.
            onIoThread(daybook, writer.async(), () -> {
                byte[] value = {'a'};
                writer.appendAsync(value);
                value[0] = 'b';
                writer.appendAsync(value);
            });
        }
        try (LogReader reader = daybook.openReader(name)) {
            assertThat(texts(reader.toTail())).containsExactly("trigger", "a", "b");
        }
    }

    /** Runs {@code work} in the callback of a read, which is registered before the record is appended. */
    private void onIoThread(Daybook client, StreamWriter writer, Runnable work) {
        CompletableFuture<Void> done = await(client.namespace().openReader(name, StartPosition.head()))
                .next()
                .thenRun(() -> {
                    assertThat(Threads.onIoThread()).isTrue();
                    work.run();
                });
        await(writer.append(LogRecord.of("trigger")));
        await(done);
    }
}
