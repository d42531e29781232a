package io.daybook.proxy.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.ConfigProblems;
import io.daybook.base.exec.Awaiting;
import io.daybook.namespace.ConsumerOptions;
import io.daybook.namespace.CursorReader;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.namespace.Namespace;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.Codec;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/**
 * Tests that the blocking API ({@code Daybook.connect}) and the asynchronous API ({@code Daybook.connectAsync}) accept
 * the same settings and give the same results.
 */
class BlockingAndAsyncContractTest extends ClientContract {
    private final Namespace async = daybook.namespace();

    @Test
    void connectsBothApisToTheSameStreams() {
        try (Daybook blocking = kind.connect(Map.of());
                Namespace futures = await(Daybook.connectAsync(kind.uri(), kind.withTestNamespace(Map.of())))) {
            assertThat(await(futures.createIfMissing(name))).isTrue();
            assertThat(blocking.createIfMissing(name, StreamConfig.DEFAULT)).isFalse();
            assertThat(await(futures.createIfMissing(name, StreamConfig.DEFAULT)))
                    .isFalse();
            assertThat(blocking.open(name).id())
                    .isEqualTo(await(futures.open(name)).id());
            assertThatFailureOf(futures.createIfMissing("/")).isInstanceOf(StreamException.Invalid.class);
        }
    }

    @Test
    void connectsAsynchronouslyWithoutSettings() {
        try (Namespace futures = await(Daybook.connectAsync(kind.uri()))) {
            assertThatFailureOf(futures.open(name + "-missing")).isInstanceOf(StreamException.NotFound.class);
        }
    }

    @Test
    void appliesOrRejectsNamespaceSettingInBothApis() {
        Map<String, String> staging = Map.of("client.namespace", "staging", "client.stream-root", "/elsewhere");
        if (kind == ClientKind.PROXY) {
            assertThatThrownBy(() -> kind.connect(staging)).hasMessageContaining("a proxy serves the cluster");
            assertThatThrownBy(() -> Daybook.connectAsync(kind.uri(), staging))
                    .hasMessageContaining("a proxy serves the cluster");
            return;
        }
        try (Daybook blocking = kind.connect(staging);
                Namespace futures = await(Daybook.connectAsync(kind.uri(), staging));
                Daybook otherRoot = kind.connect(Map.of("client.namespace", "staging"));
                Daybook otherName = kind.connect(Map.of("client.stream-root", "/elsewhere"))) {
            blocking.create(name);

            assertThat(await(futures.list(name))).containsExactly(name);
            assertThat(otherRoot.list(name)).isEmpty();
            assertThat(otherName.list(name)).isEmpty();
        }
        assertThatThrownBy(() -> Daybook.connectAsync(kind.uri(), Map.of("client.namespace", "a/b")))
                .isInstanceOf(ConfigProblems.class)
                .hasMessageContaining("client.namespace");
    }

    @Test
    void waitsForAnotherOwnerInAsyncApiButNotInDeprecatedApi() {
        createWith();
        try (Daybook other = kind.connect()) {
            LogWriter owner = other.openWriter(name);
            CompletableFuture<StreamWriter> waiting = async.openWriter(name);
            if (kind == ClientKind.DIRECT) {
                assertThatFailureOf(namespace.openWriter(name)).isInstanceOf(StreamException.Owned.class);
                assertThat(waiting).isNotDone();
            }
            owner.close();

            await(await(waiting).close());
            assertThat(await(async.seal(name)).sealed()).isTrue();
        }
    }

    @Test
    void managesStreamsThroughBlockingApi() throws Exception {
        AtomicBoolean notified = new AtomicBoolean();
        try (AutoCloseable watch = daybook.watch(() -> notified.set(true))) {
            Awaiting.until("the listener is called", () -> {
                daybook.create(newName());
                return notified.get();
            });
        }
        createWith("a");
        daybook.setDefaults(daybook.defaults());
        daybook.openCursor(name, "c", CursorOptions.DEFAULT).release().join();

        assertThat(daybook.defaults()).isEqualTo(await(async.defaults()));
        assertThat(daybook.list(name, "", 1)).containsExactly(name);
        assertThat(daybook.cursors(name)).extracting(CursorInfo::name).containsExactly("c");
        assertThat(daybook.deleteCursor(name, "c")).isTrue();
        assertThatThrownBy(() -> daybook.forceClose(name, 99)).isInstanceOf(StreamException.class);
        assertThat(daybook.configure(name, config -> config.withCodec(Codec.NONE)))
                .extracting(info -> info.config().codec())
                .isEqualTo(Codec.NONE);
        assertThat(daybook.seal(name, WriterOptions.DEFAULT).sealed()).isTrue();
        StreamId id = daybook.open(name).id();
        if (kind == ClientKind.DIRECT) {
            assertThat(daybook.find(id).name()).isEqualTo(name);
            assertThat(daybook.processes()).isNotEmpty();
        } else {
            assertThatThrownBy(() -> daybook.find(id)).isInstanceOf(StreamException.Unsupported.class);
            assertThatThrownBy(daybook::processes).isInstanceOf(StreamException.Unsupported.class);
        }
    }

    @Test
    void supportsControlCallsOnBlockingWriter() {
        createWith();
        try (LogWriter writer = daybook.openWriter(name, WriterOptions.ORDERED)) {
            writer.appendAsync(records("a"), AppendOptions.DEFAULT.withProducer(new ProducerSequence(7, 0, 0)));
            writer.flush();

            assertThat(writer.committedTail()).isEqualTo(writer.assignedTail()).isEqualTo(1);
            assertThat(writer.barrier()).isEqualTo(1);
            assertThat(writer.fence(3)).isEqualTo(1);
            assertThat(writer.lastSequence(7)).isZero();
            assertThat(writer.epoch()).isNotNegative();
            long epoch = daybook.describe(name).epoch();
            assertThat(writer.resolve(new AppendAttempt(writer.stream(), epoch, 0, 1)))
                    .isPresent();
            if (kind == ClientKind.DIRECT) {
                writer.roll();
            }
            writer.seal();
            await(writer.async().closed());
        }
        assertThat(daybook.describe(name).sealed()).isTrue();
    }

    @Test
    void doesNotReopenAbortedWriter() {
        createWith();
        try (LogWriter writer = daybook.openWriter(name)) {
            writer.abort();
            await(writer.async().closed());

            assertThatThrownBy(() -> writer.append("a")).isInstanceOf(StreamException.Closed.class);
        }
    }

    @Test
    void reportsStreamDeletionWhenWriterIsAutoClosed() {
        createWith();
        assertThatThrownBy(() -> {
                    try (LogWriter writer = daybook.openWriter(name)) {
                        writer.append("a");
                        daybook.delete(name);
                        writer.append("b");
                    }
                })
                .isInstanceOf(StreamException.Deleted.class);
    }

    @Test
    void sharesCursorCommitsBetweenBothApis() {
        createWith("a", "b", "c");
        CursorReader first = await(async.openReader(name, "c"));
        assertThat(texts(await(first.next(1, 1 << 20, Duration.ofMinutes(1))))).containsExactly("a");
        await(first.commit());
        await(first.release());

        try (LogReader second = daybook.openReader(name, "c")) {
            assertThat(second.next().text()).isEqualTo("b");
            assertThat(second.position().offset()).isEqualTo(2);
            assertThat(second.stream()).isEqualTo(first.stream());
            second.commit();
        }
        try (CursorReader third = await(async.openReader(name, "c", ReaderOptions.DEFAULT))) {
            assertThat(third.offset()).isEqualTo(third.position().offset()).isEqualTo(2);
        }
        try (StreamReader fromHead = await(async.openReader(name))) {
            assertThat(fromHead.offset()).isZero();
        }
    }

    @Test
    void completesAutoCommitWhenAsyncApiIsClosed() {
        createWith("a", "b");
        try (Daybook other = kind.connect()) {
            ConsumerOptions hourly = ConsumerOptions.DEFAULT.withAutoCommit(Duration.ofHours(1));
            CursorReader reader = await(other.namespace().openReader(name, "c", hourly));
            await(reader.next(1, 1 << 20, Duration.ofMinutes(1)));
            await(reader.next(1, 1 << 20, Duration.ofMinutes(1)));
            other.namespace().close();
        }

        assertThat(daybook.cursors(name)).extracting(CursorInfo::offset).containsExactly(1L);
    }

    @Test
    void keepsRecordsOnCancelAndFailsPendingReadOnTakeover() {
        createWith();
        try (CursorReader reader = await(async.openReader(name, "c", ConsumerOptions.DEFAULT));
                LogWriter writer = daybook.openWriter(name)) {
            assertThat(reader.next().cancel(false)).isTrue();
            writer.append("a");
            assertThat(texts(await(reader.next()))).containsExactly("a");

            CompletableFuture<Records> pending = reader.next();
            ConsumerOptions takeOver = ConsumerOptions.DEFAULT
                    .withCursor(CursorOptions.DEFAULT.withTakeOver(true))
                    .withStart(StartPosition.head());
            daybook.openReader(name, "c", takeOver).close();

            assertThatFailureOf(pending).isInstanceOf(StreamException.CursorFenced.class);
        }
    }
}
