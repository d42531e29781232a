package io.daybook.namespace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.metrics.Metrics;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.Replication;
import io.daybook.stream.AppendOptions;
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
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Tests the blocking API on a real cluster. */
class DaybookTest {
    private static EmbeddedBookies cluster;
    private static Daybook daybook;

    @BeforeAll
    static void start() {
        cluster = EmbeddedBookies.start(3);
        daybook = Daybook.connect(cluster.uri().toString(), Map.of("client.stream.read-grace", "1s"));
    }

    @AfterAll
    static void stop() {
        daybook.close();
        cluster.close();
    }

    @Test
    void readsBackAppendedRecords() {
        assertThat(daybook.createIfMissing("greetings")).isTrue();
        assertThat(daybook.createIfMissing("greetings")).isFalse();
        try (LogWriter writer = daybook.openWriter("greetings")) {
            assertThat(writer.append("hello").firstOffset()).isZero();
            assertThat(writer.append(List.of(LogRecord.of("a"), LogRecord.of("b")), AppendOptions.DEFAULT)
                            .lastOffset())
                    .isEqualTo(2);
        }
        List<String> texts = new ArrayList<>();
        try (LogReader reader = daybook.openReader("greetings")) {
            reader.toTail().forEach(record -> texts.add(record.text()));
        }
        assertThat(texts).containsExactly("hello", "a", "b");
    }

    @Test
    void reportsItsMetrics() {
        daybook.createIfMissing("measured");
        try (LogWriter writer = daybook.openWriter("measured");
                LogReader reader = daybook.openReader("measured")) {
            writer.append("hello");
            reader.toTail().forEach(record -> {});
        }

        assertThat(daybook.metrics().read())
                .filteredOn(reading -> !(reading instanceof Metrics.Reading.Durations durations)
                        || durations.distribution().count() > 0)
                .extracting(Metrics.Reading::name)
                .contains(
                        "daybook.stream.append.batches",
                        "daybook.stream.takeover.seconds",
                        "daybook.stream.read.lag.seconds",
                        "daybook.client.append.seconds",
                        "daybook.client.connections",
                        "daybook.metadata.seconds");
    }

    @Test
    void endsIterationAtEndOfSealedStream() {
        daybook.createIfMissing("sealed");
        try (LogReader reader = daybook.openReader("sealed");
                LogWriter writer = daybook.openWriter("sealed")) {
            for (int i = 0; i < 10; i++) {
                writer.append("record " + i);
            }
            writer.async().seal().join();
            long expected = 0;
            for (ReadRecord record : reader) {
                assertThat(record.offset()).isEqualTo(expected++);
            }
            assertThat(expected).isEqualTo(10);
            assertThatThrownBy(() -> writer.append("late")).isInstanceOf(StreamException.SealedStream.class);
        }
    }

    @Test
    void resumesAfterLastCommit() {
        daybook.createIfMissing("orders");
        try (LogWriter writer = daybook.openWriter("orders")) {
            for (int i = 0; i < 5; i++) {
                writer.append("order " + i);
            }
        }
        try (LogReader reader = daybook.openReader("orders", "billing")) {
            for (ReadRecord order : reader.toTail()) {
                if (order.offset() == 2) {
                    reader.commit();
                    break;
                }
            }
        }
        try (LogReader reader = daybook.openReader("orders", "billing")) {
            assertThat(reader.next().text()).isEqualTo("order 3");
        }
    }

    @Test
    void throwsFailuresUnwrapped() {
        assertThatThrownBy(() -> daybook.openReader("nothing")).isInstanceOf(StreamException.NotFound.class);
        assertThatThrownBy(() -> daybook.describe("/")).isInstanceOf(StreamException.Invalid.class);
        assertThatThrownBy(() -> Daybook.connect("kafka://somewhere"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("zk");
    }

    @Test
    void interruptsBlockedRead() {
        daybook.createIfMissing("quiet");
        try (LogReader reader = daybook.openReader("quiet")) {
            Thread.currentThread().interrupt();
            assertThatThrownBy(reader::next).isInstanceOf(StreamException.Interrupted.class);
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    @Test
    void deliversAsManyElementsAsSubscriberRequests() {
        daybook.createIfMissing("flow");
        try (LogWriter writer = daybook.openWriter("flow")) {
            writer.append("one");
            writer.append("two");
            writer.async().seal().join();
        }
        CompletableFuture<List<String>> all = new CompletableFuture<>();
        daybook.async()
                .openReader("flow", StartPosition.head())
                .join()
                .publisher()
                .subscribe(new Flow.Subscriber<Records>() {
                    private final List<String> texts = new ArrayList<>();
                    private Flow.Subscription subscription;

                    @Override
                    public void onSubscribe(Flow.Subscription given) {
                        subscription = given;
                        subscription.request(1);
                    }

                    @Override
                    public void onNext(Records records) {
                        records.forEach(record -> texts.add(record.text()));
                        subscription.request(1);
                    }

                    @Override
                    public void onError(Throwable failure) {
                        all.completeExceptionally(failure);
                    }

                    @Override
                    public void onComplete() {
                        all.complete(texts);
                    }
                });

        assertThat(all.join()).containsExactly("one", "two");
    }

    @Test
    void losesNoRecordsWhenReadIsInterrupted() throws Exception {
        daybook.createIfMissing("interrupted");
        try (LogReader reader = daybook.openReader("interrupted")) {
            Thread waiting =
                    new Thread(() -> assertThatThrownBy(reader::next).isInstanceOf(StreamException.Interrupted.class));
            waiting.start();
            waiting.interrupt();
            waiting.join();
            try (LogWriter writer = daybook.openWriter("interrupted")) {
                writer.append("one");
            }
            assertThat(reader.next().text()).isEqualTo("one");
        }
    }

    @Test
    void delaysAppendsWhileLedgerWindowIsFull() {
        try (Daybook narrow = Daybook.connect(cluster.uri().toString(), Map.of("client.window-size", "1MiB"))) {
            narrow.create("narrow", StreamConfig.DEFAULT.withCodec(Codec.NONE));
            try (LogWriter writer = narrow.openWriter("narrow")) {
                List<CompletableFuture<AppendResult>> all = new ArrayList<>();
                for (int i = 0; i < 300; i++) {
                    all.add(writer.async()
                            .append(List.of(LogRecord.of(new byte[100_000])), AppendOptions.DEFAULT.withMayWait(true)));
                }
                for (int i = 0; i < all.size(); i++) {
                    assertThat(all.get(i).join().firstOffset()).isEqualTo(i);
                }
            }
            assertThat(narrow.describe("narrow").segments()).hasSize(1);
        }
    }

    @Test
    void failsAppendWithTooFewBookies() {
        try (Daybook shortTimeout =
                Daybook.connect(cluster.uri().toString(), Map.of("client.stream.repair-give-up", "100ms"))) {
            shortTimeout
                    .async()
                    .create("wide", StreamConfig.DEFAULT.withReplication(new Replication(5, 5, 3)))
                    .join();
            try (LogWriter writer = shortTimeout.openWriter("wide")) {
                assertThatThrownBy(() -> writer.append("x")).isInstanceOf(StreamException.Unavailable.class);
            }
        }
    }

    @Test
    void keepsWritersAndReadersWorkingAfterRename() {
        try (Daybook shortTimeout =
                Daybook.connect(cluster.uri().toString(), Map.of("client.stream.repair-give-up", "100ms"))) {
            shortTimeout.create("draft", StreamConfig.DEFAULT.withReplication(new Replication(5, 5, 3)));
            try (LogWriter writer = shortTimeout.openWriter("draft");
                    LogReader reader = shortTimeout.openReader("draft")) {
                shortTimeout.rename("draft", "final");
                assertThat(reader.toTail()).isEmpty();
                shortTimeout.createIfMissing("draft");

                // The cluster has too few bookies for this stream, so the append fails and the writer reopens the
                // stream.
                assertThatThrownBy(() -> writer.append("x")).isInstanceOf(StreamException.Unavailable.class);
                assertThat(shortTimeout.describe("draft").tail()).isZero();
            }
        }
    }

    @Test
    void endsReadToTailIfAllRecordsWereSkipped() {
        daybook.createIfMissing("emptied");
        try (LogWriter writer = daybook.openWriter("emptied")) {
            writer.append("one");
            writer.append("two");
        }
        daybook.truncate("emptied", StartPosition.offset(2));
        try (LogReader reader =
                daybook.openReader("emptied", StartPosition.offset(0), ReaderOptions.skipping(Gap.Reason.TRUNCATED))) {
            assertThat(reader.toTail()).isEmpty();
            assertThat(reader.offset()).isEqualTo(2);
        }
    }
}
