package io.daybook.namespace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.daybook.base.exec.Threads;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.client.Namespaces;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Consumers on a real cluster. Each test has its own cursor on a stream of five records. */
class LogReaderTest {
    private static final NamespaceConfig NAMESPACE = SharedCluster.newNamespace();
    private static final ConsumerOptions COMMIT_ON_CLOSE = ConsumerOptions.DEFAULT.withAutoCommit(Duration.ofDays(1));

    private static Daybook daybook;

    @BeforeAll
    static void start() {
        daybook = connect();
        daybook.createIfMissing("s");
        try (LogWriter writer = daybook.openWriter("s")) {
            writer.append(
                    IntStream.range(0, 5).mapToObj(i -> LogRecord.of("r" + i)).toList(), AppendOptions.DEFAULT);
        }
    }

    @AfterAll
    static void stop() {
        daybook.close();
    }

    @Test
    void closeWaitsForAsynchronousCommits() {
        try (LogReader reader = daybook.openReader("s", "async")) {
            reader.toTail().forEach(record -> reader.commitAsync());
        }

        assertThat(cursor("async").offset()).isEqualTo(5);
    }

    @Test
    void commitsNothingByDefault() {
        try (LogReader reader = daybook.openReader("s", "manual")) {
            assertThat(reader.toTail()).hasSize(5);
        }

        assertThat(cursor("manual").offset()).isZero();
    }

    @Test
    void autoCommitsAllRecordsWhenIterationEnds() {
        try (LogReader reader = daybook.openReader("s", "all", COMMIT_ON_CLOSE)) {
            reader.toTail().forEach(record -> {});
        }

        assertThat(cursor("all").offset()).isEqualTo(5);
    }

    @Test
    void doesNotAutoCommitRecordWhoseProcessingFailed() {
        assertThatThrownBy(() -> {
                    try (LogReader reader = daybook.openReader("s", "failing", COMMIT_ON_CLOSE)) {
                        for (ReadRecord record : reader) {
                            if (record.offset() == 3) {
                                throw new ArithmeticException();
                            }
                        }
                    }
                })
                .isInstanceOf(ArithmeticException.class);

        assertThat(cursor("failing").offset()).isEqualTo(3);
    }

    @Test
    void autoCommitsWhileApplicationIsIdle() {
        ConsumerOptions options = ConsumerOptions.DEFAULT.withAutoCommit(Duration.ofMillis(10));
        try (LogReader reader = daybook.openReader("s", "idle", options)) {
            reader.next();
            reader.next();
            reader.next();

            await().until(() -> cursor("idle").offset() == 2);
        }
        assertThat(cursor("idle").offset()).isEqualTo(2);
    }

    @Test
    void startsNewCursorAtConfiguredPosition() {
        try (LogReader reader =
                daybook.openReader("s", "recent", ConsumerOptions.DEFAULT.withStart(StartPosition.last(1)))) {
            assertThat(reader.toTail()).extracting(ReadRecord::text).containsExactly("r4");
        }
    }

    @Test
    void commitsAndReleasesCursorsWhenConnectionCloses() {
        Daybook closing = connect();
        LogReader reader = closing.openReader("s", "hook", COMMIT_ON_CLOSE);
        closing.async().openCursor("s", "bare", CursorOptions.DEFAULT).join().commit(4);
        reader.next();
        reader.next();

        closing.close();

        assertThat(List.of(cursor("hook"), cursor("bare")))
                .extracting(cursor -> cursor.offset() + cursor.holder())
                .containsExactly("1", "4");
        assertThatThrownBy(reader::next).isInstanceOf(StreamException.Closed.class);
        reader.close();
    }

    @Test
    void failsWaitingReadWhenCursorIsTakenOver() {
        try (LogReader reader = daybook.openReader("s", "taken", COMMIT_ON_CLOSE.withStart(StartPosition.tail()))) {
            daybook.async().openCursor("s", "taken", CursorOptions.DEFAULT.withTakeOver(true));

            assertThatThrownBy(() -> reader.next(Duration.ofSeconds(20)))
                    .isInstanceOf(StreamException.CursorFenced.class)
                    .hasMessageContaining("'taken'");
        }
    }

    @Test
    void withholdsBufferedRecordsAfterCursorIsDeleted() {
        try (LogReader reader = daybook.openReader("s", "deleted")) {
            reader.next();
            daybook.async().deleteCursor("s", "deleted").join();
            assertThatThrownBy(reader::commit).isInstanceOf(StreamException.Deleted.class);

            assertThatThrownBy(reader::next).isInstanceOf(StreamException.Deleted.class);
        }
    }

    @Test
    void reportsFailedBackgroundCommitOnClose() {
        LogReader reader = daybook.openReader("s", "lost", COMMIT_ON_CLOSE);
        reader.next();
        reader.next();
        daybook.async()
                .openCursor("s", "lost", CursorOptions.DEFAULT.withTakeOver(true))
                .join();

        assertThatThrownBy(reader::close).isInstanceOf(StreamException.CursorFenced.class);
    }

    @Test
    void allowsSubscriberToBlock() throws Exception {
        daybook.createIfMissing("copy");
        CompletableFuture<Boolean> onIoThread = new CompletableFuture<>();
        try (LogWriter copy = daybook.openWriter("copy");
                LogReader source = daybook.openReader("copy")) {
            source.async().publisher().subscribe(new Flow.Subscriber<>() {
                @Override
                public void onSubscribe(Flow.Subscription subscription) {
                    subscription.request(1);
                }

                @Override
                public void onNext(Records records) {
                    try {
                        copy.append("from the subscriber");
                        onIoThread.complete(Threads.onIoThread());
                    } catch (RuntimeException failure) {
                        onIoThread.completeExceptionally(failure);
                    }
                }

                @Override
                public void onError(Throwable failure) {
                    onIoThread.completeExceptionally(failure);
                }

                @Override
                public void onComplete() {}
            });
            copy.append("first");

            assertThat(onIoThread.get(20, TimeUnit.SECONDS)).isFalse();
        }
    }

    private static Daybook connect() {
        return Daybook.of(
                Namespaces.connect(SharedCluster.uri().toString(), NAMESPACE).join());
    }

    private static CursorInfo cursor(String name) {
        return daybook.async().cursors("s").join().stream()
                .filter(cursor -> cursor.name().equals(name))
                .findFirst()
                .orElseThrow();
    }
}
