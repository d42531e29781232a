package io.daybook.proxy.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.ConfigProblems;
import io.daybook.base.exec.Awaiting;
import io.daybook.base.metrics.Metrics;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.namespace.Namespace;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** The contract of settings, metrics, threads and closing, for both clients. */
class LifecycleContractTest extends ClientContract {

    @Test
    void rejectsUnknownKeysAndInvalidValues() {
        Map.of(
                        "nonsense", "x",
                        "client.add-timout", "5s",
                        "client.proxy.tls.authority", "x",
                        "client.stream.queue-size-max", "lots",
                        "client.tls.mode", "required")
                .forEach((key, value) -> assertThatThrownBy(() -> kind.connect(Map.of(key, value)))
                        .as(key)
                        .isInstanceOf(ConfigProblems.class));
    }

    @Test
    void spreadsStreamsOverConfiguredLoops() {
        try (Daybook client = kind.connect(Map.of("client.loops", "3"))) {
            Set<Thread> threads = new HashSet<>();
            // Stream ids are random. Two of three loops remain unused by 40 streams less than once in 10^18 runs.
            for (int i = 0; i < 40 && threads.size() < 2; i++) {
                LogStream stream = await(client.async().create(newName()));
                Thread first = await(onStreamThread(stream, Thread::currentThread));
                assertThat(await(onStreamThread(stream, Thread::currentThread))).isSameAs(first);
                threads.add(first);
            }

            assertThat(threads).hasSize(2);
            assertThat(client.async().metrics().series())
                    .filteredOn(series -> series.name().equals("daybook.client.loop.cpu.milliseconds"))
                    .extracting(series -> series.tags().get(1))
                    .containsExactly("0", "1", "2");
        }
    }

    @Test
    void rejectsInvalidNumberOfLoops() {
        for (String loops : List.of("0", "65", "many")) {
            assertThatThrownBy(() -> kind.connect(Map.of("client.loops", loops)))
                    .hasMessageContaining("client.loops");
        }
    }

    @Test
    void limitsWriterQueueToConfiguredSize() {
        try (Daybook small = kind.connect(Map.of("client.stream.queue-size-max", "8KiB"))) {
            small.createIfMissing(name);
            StreamWriter writer = await(small.async().openWriter(name));
            List<LogRecord> large = List.of(LogRecord.of(new byte[5_000]));

            // On the stream's thread, nothing can be sent between these calls.
            List<CompletableFuture<?>> results = await(onStreamThread(
                    await(small.async().open(name)),
                    () -> List.of(
                            writer.append(large, AppendOptions.DEFAULT),
                            writer.append(large, AppendOptions.DEFAULT),
                            writer.append(large, AppendOptions.DEFAULT.withMayWait(true)),
                            writer.writable())));

            assertThatFailureOf(results.get(0)).isNull();
            assertThatFailureOf(results.get(1)).isInstanceOf(StreamException.Throttled.class);
            assertThatFailureOf(results.get(2)).isNull();
            assertThatFailureOf(results.get(3)).isNull();

            if (kind == ClientKind.DIRECT) {
                // This client is in the default namespace, which CompatibilityWithB5f88e7Test needs empty.
                small.list("contract-").forEach(small::delete);
            }
        }
    }

    /** Runs {@code stage} on the thread that completes the futures of {@code client}. */
    private <T> CompletableFuture<T> onClientThread(Namespace client, Supplier<T> stage) {
        return onStreamThread(await(client.create(newName())), stage);
    }

    /** Runs {@code stage} on the loop of an empty stream. */
    private static <T> CompletableFuture<T> onStreamThread(LogStream stream, Supplier<T> stage) {
        StreamReader idle = await(stream.openReader(StartPosition.head()));
        CompletableFuture<T> result = idle.next().handle((records, closed) -> stage.get());
        idle.close();
        return result;
    }

    @Test
    void usesSameMetricNamesInBothClients() {
        try (Daybook own = kind.connect()) {
            own.createIfMissing(name);
            try (LogWriter writer = own.openWriter(name)) {
                writer.append(records("a", "b"), AppendOptions.DEFAULT);
            }
            StreamReader reader = await(own.async().openReader(name, StartPosition.head()));
            await(reader.next());
            Metrics metrics = own.metrics();

            assertThat(own.async().metrics()).isSameAs(metrics);
            assertThat(value(metrics, "daybook.stream.readers")).isEqualTo(1);
            assertThat(value(metrics, "daybook.stream.reads")).isEqualTo(1);
            assertThat(value(metrics, "daybook.stream.append.records")).isEqualTo(2);
            assertThat(List.of(
                            "daybook.client.connections",
                            "daybook.client.append.seconds",
                            "daybook.client.append.bytes",
                            "daybook.stream.append.batches",
                            "daybook.stream.append.bytes",
                            "daybook.stream.read.lag.seconds"))
                    .allSatisfy(metric ->
                            assertThat(value(metrics, metric)).as(metric).isPositive());
            reader.close();
            Awaiting.until("the reader is not counted", () -> value(metrics, "daybook.stream.readers") == 0);
            assertThat(value(metrics, "daybook.stream.read.ahead.bytes")).isZero();
        }
    }

    private static long value(Metrics metrics, String name) {
        return metrics.series().stream()
                .filter(series -> series.name().equals(name))
                .mapToLong(Metrics.Series::value)
                .sum();
    }

    @Test
    void failsBlockingCallOnClientThreadImmediately() {
        createWith();
        LogWriter writer = daybook.openWriter(name);
        StreamCursor cursor = await(namespace.openCursor(name, "c", CursorOptions.DEFAULT));
        StreamReader reader = await(namespace.openReader(name, StartPosition.tail()));
        List<Supplier<?>> calls = List.of(
                () -> reader.next().join(),
                () -> daybook.describe(name),
                () -> writer.append("a"),
                () -> writer.async().barrier().join(),
                () -> writer.async().closed().join(),
                () -> cursor.commit(0).join());

        assertThat(calls)
                .allSatisfy(call -> assertThatFailureOf(onClientThread(namespace, call))
                        .hasCauseInstanceOf(IllegalStateException.class)
                        .hasMessageContaining("cannot wait here"));
    }

    @Test
    void continuesAppendsWhileSubscriberBlocks() {
        createWith("a");
        String copy = newName();
        daybook.createIfMissing(copy);
        LogWriter writer = daybook.openWriter(copy);
        CompletableFuture<AppendResult> copied = new CompletableFuture<>();
        CompletableFuture<Void> proceed = new CompletableFuture<>();
        CompletableFuture<Void> completed = new CompletableFuture<>();

        Flow.Subscriber<Records> subscriber = new Flow.Subscriber<>() {
            @Override
            public void onSubscribe(Flow.Subscription subscription) {
                subscription.request(Long.MAX_VALUE);
            }

            @Override
            public void onNext(Records records) {
                copied.complete(writer.append(records.records().get(0).content()));
                proceed.join();
            }

            @Override
            public void onError(Throwable failure) {
                completed.completeExceptionally(failure);
            }

            @Override
            public void onComplete() {
                completed.complete(null);
            }
        };
        StreamReader reader = await(namespace.openReader(name, StartPosition.head()));
        await(onClientThread(namespace, () -> {
            reader.publisher().subscribe(subscriber);
            return reader;
        }));

        assertThat(await(copied).firstOffset()).isZero();
        assertThat(writer.append("while the subscriber blocks").firstOffset()).isEqualTo(1);
        proceed.complete(null);
        daybook.seal(name);
        await(completed);
    }

    @Test
    void finishesPendingWorkOnCloseAndRejectsLaterCalls() {
        createWith();
        Namespace own = kind.connect().async();
        LogStream stream = await(own.open(name));
        StreamWriter writer = await(own.openWriter(name));
        StreamReader reader = await(await(own.create(newName())).openReader(StartPosition.head()));
        StreamCursor cursor = await(own.openCursor(name, "c", CursorOptions.DEFAULT));
        await(writer.append(LogRecord.of("first")));
        CompletableFuture<Records> waiting = reader.next();
        List<CompletableFuture<?>> earlier = new ArrayList<>(List.of(cursor.commit(1)));
        for (int i = 0; i < 500; i++) {
            earlier.add(writer.append(LogRecord.of("" + i)));
        }

        own.close();
        own.close();

        assertThat(earlier).allSatisfy(call -> assertThat(call).isCompleted());
        assertThat(await(namespace.cursors(name)).get(0).holder()).isEmpty();
        assertThatFailureOf(waiting).isInstanceOf(StreamException.Closed.class);
        assertThat(List.of(
                        own.describe(name),
                        own.list(""),
                        own.openWriter(name),
                        stream.tail(),
                        writer.append(LogRecord.of("late")),
                        reader.next(),
                        cursor.commit(2)))
                .allSatisfy(call -> assertThatFailureOf(call)
                        .isInstanceOfSatisfying(
                                StreamException.Closed.class,
                                closed -> assertThat(closed.outcome()).isEqualTo(Outcome.NOT_APPLIED)));
        await(writer.close());
        await(cursor.release());
        reader.close();
    }

    @Test
    void stopsDaemonThreadEvenIfCloseIsCalledOnIt() {
        Daybook own = Daybook.of(kind.connect().async());

        Thread thread = await(onClientThread(own.async(), () -> {
            own.close();
            return Thread.currentThread();
        }));

        assertThat(thread.isDaemon()).isTrue();
        Awaiting.until("the thread ends", () -> !thread.isAlive());
    }
}
