package io.daybook.proxy.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The contract of readers, for both clients. */
class ReaderContractTest extends ClientContract {
    private static final Duration LONG_WAIT = Duration.ofMinutes(10);

    private StreamReader open(StartPosition start) {
        return await(namespace.openReader(name, start));
    }

    @Test
    void startsAtEveryKindOfPosition() {
        createWith("a", "b", "c");
        LogStream stream = await(namespace.open(name));
        StreamReader first = open(StartPosition.offset(2));

        Map.of(
                        StartPosition.head(), 0L,
                        StartPosition.tail(), 3L,
                        StartPosition.offset(1), 1L,
                        StartPosition.last(2), 1L,
                        StartPosition.last(9), 0L,
                        StartPosition.time(Instant.EPOCH), 0L,
                        StartPosition.time(Instant.now().plusSeconds(3_600)), 3L,
                        StartPosition.txid(0), 0L,
                        StartPosition.token(first.position()), 2L)
                .forEach((start, offset) -> {
                    try (StreamReader reader = await(stream.openReader(start))) {
                        assertThat(reader.offset()).as("%s", start).isEqualTo(offset);
                        assertThat(reader.stream()).isEqualTo(stream.id());
                    }
                });
    }

    @Test
    void rejectsPositionOutsideTheStream() {
        createWith("a", "b");
        daybook.truncate(name, StartPosition.offset(1));
        StartPosition foreign = StartPosition.token(
                await(await(namespace.create(newName())).openReader(StartPosition.head(), ReaderOptions.DEFAULT))
                        .position());

        assertThatFailureOf(namespace.openReader(name, StartPosition.offset(0)))
                .isInstanceOfSatisfying(
                        StreamException.OffsetTruncated.class,
                        e -> assertThat(e.actual()).isEqualTo(1));
        assertThatFailureOf(namespace.openReader(name, StartPosition.offset(9)))
                .isInstanceOfSatisfying(
                        StreamException.OffsetBeyondTail.class,
                        e -> assertThat(e.actual()).isEqualTo(2));
        assertThatFailureOf(namespace.openReader(name, foreign)).isInstanceOf(StreamException.Invalid.class);
        assertThatFailureOf(namespace.openReader(name, StartPosition.cursor("none")))
                .isInstanceOf(StreamException.NotFound.class);
    }

    @Test
    void skipsTruncatedRecordsOnRequest() {
        createWith("a", "b", "c");
        daybook.truncate(name, StartPosition.offset(2));
        ReaderOptions skipping = ReaderOptions.skipping(Gap.Reason.TRUNCATED);

        try (StreamReader reader = await(namespace.openReader(name, StartPosition.offset(0), skipping))) {
            assertThat(await(reader.next()).gaps()).containsExactly(new Gap(0, 2, Gap.Reason.TRUNCATED));
        }
        try (LogReader reader = daybook.openReader(name, StartPosition.offset(0), skipping)) {
            assertThat(texts(reader.toTail())).containsExactly("c");
        }
    }

    @Test
    void respectsReadLimits() {
        createWith("aa", "bb", "cc", "dd", "ee");
        try (StreamReader reader = open(StartPosition.head())) {
            assertThat(texts(await(reader.next(2, 100, LONG_WAIT)))).containsExactly("aa", "bb");
            assertThat(texts(await(reader.next(100, 3, LONG_WAIT)))).containsExactly("cc", "dd");
            assertThat(reader.offset()).isEqualTo(reader.position().offset()).isEqualTo(4);
            assertThat(texts(await(reader.next()))).containsExactly("ee");
            assertThat(await(reader.next(1, 1, Duration.ZERO))).isEqualTo(Records.NONE);
            assertThatFailureOf(reader.next(0, 1, LONG_WAIT)).isInstanceOf(StreamException.Invalid.class);
        }
    }

    @Test
    void deliversStoredBatchesOnRequest() {
        createWith("a", "b");
        try (StreamReader reader =
                await(namespace.openReader(name, StartPosition.head(), ReaderOptions.DEFAULT.withStored(true)))) {
            assertThat(await(reader.next()).batches()).hasSize(1);
            assertThat(reader.offset()).isEqualTo(2);
        }
    }

    @Test
    void followsStreamUntilItIsSealed() {
        createWith();
        try (LogReader reader = daybook.openReader(name, StartPosition.tail());
                LogWriter writer = daybook.openWriter(name)) {
            assertThat(reader.next(Duration.ofMillis(1))).isNull();
            writer.append("a");
            assertThat(reader.next().text()).isEqualTo("a");
            assertThat(reader.offset()).isEqualTo(1);
            writer.append("b");
            await(writer.async().seal());
            assertThat(reader.iterator()).toIterable().hasSize(1);
            assertThat(await(reader.async().next()).endOfStream()).isTrue();
            assertThatThrownBy(reader::commit).isInstanceOf(IllegalStateException.class);
        }
    }

    @Test
    void allowsOnePendingReadAndConsumesNothingOnCancel() {
        createWith();
        try (StreamReader reader = open(StartPosition.head());
                LogWriter writer = daybook.openWriter(name)) {
            CompletableFuture<Records> waiting = reader.next();
            assertThatFailureOf(reader.next()).isInstanceOf(StreamException.Invalid.class);
            waiting.cancel(false);
            writer.append("a");

            assertThat(texts(await(reader.next()))).containsExactly("a");
        }
    }

    @Test
    void failsPendingAndLaterReadsOnClose() {
        createWith();
        StreamReader reader = open(StartPosition.head());
        CompletableFuture<Records> waiting = reader.next();
        reader.close();
        reader.close();

        assertThatFailureOf(waiting).isInstanceOf(StreamException.Closed.class);
        assertThatFailureOf(reader.next()).isInstanceOf(StreamException.Closed.class);
    }

    @Test
    void failsPendingReadWhenStreamIsDeleted() {
        createWith();
        try (StreamReader reader = open(StartPosition.head())) {
            CompletableFuture<Records> waiting = reader.next();
            daybook.delete(name);

            assertThatFailureOf(waiting).isInstanceOf(StreamException.Deleted.class);
        }
    }

    @Test
    void keepsNoReferenceToDeliveredRecords() {
        createWith();
        StreamWriter writer = await(namespace.openWriter(name));
        StreamReader reader = open(StartPosition.head());
        List<WeakReference<Records>> delivered = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            delivered.add(new WeakReference<>(awaitedRecord(reader, writer)));
        }

        // The last record may still be referenced from a thread's stack.
        Awaiting.until("the delivered records are garbage", () -> {
            System.gc();
            return delivered.subList(0, 3).stream().allMatch(records -> records.refersTo(null));
        });
    }

    private static Records awaitedRecord(StreamReader reader, StreamWriter writer) {
        CompletableFuture<Records> next = reader.next(1, 1, LONG_WAIT);
        await(writer.append(LogRecord.of("a")));
        return await(next);
    }
}
