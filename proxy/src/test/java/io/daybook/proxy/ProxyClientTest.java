package io.daybook.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.Futures;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.Records;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The interfaces of streams, through proxies. */
class ProxyClientTest {
    private static RunningProxies proxies;
    private static String first;
    private static String second;
    private static Daybook daybook;
    private static Namespace namespace;

    @BeforeAll
    static void start() {
        proxies = new RunningProxies();
        first = proxies.start(ProxyConfig.DEFAULT);
        second = proxies.start(ProxyConfig.DEFAULT);
        daybook = Daybook.connect(uri(first));
        namespace = daybook.async();
    }

    @AfterAll
    static void stop() throws Exception {
        daybook.close();
        proxies.close();
    }

    private static String uri(String... urls) {
        return "daybook://" + String.join(",", urls).replace("http://", "");
    }

    @Test
    void aFirstProgramChangesOneLine() {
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
        assertThat(daybook.list("greet")).containsExactly("greetings");
    }

    @Test
    void manyAppendsStayInOrderAndKeepWhatTheyHave() {
        namespace.create("many").join();
        StreamWriter writer = namespace.openWriter("many").join();
        List<CompletableFuture<AppendResult>> results = new ArrayList<>();
        for (int i = 0; i < 20_000; i++) {
            results.add(writer.append(
                    List.of(LogRecord.of("record " + i)
                            .withKey(new byte[] {(byte) i})
                            .withHeader(RecordHeader.of("n", "" + i))),
                    AppendOptions.DEFAULT.withMayWait(true)));
        }
        for (int i = 0; i < results.size(); i++) {
            assertThat(results.get(i).join().firstOffset()).isEqualTo(i);
        }
        writer.close().join();

        StreamReader reader =
                namespace.openReader("many", StartPosition.offset(5)).join();
        int expected = 5;
        while (expected < 20_000) {
            for (ReadRecord record : reader.next().join()) {
                assertThat(record.offset()).isEqualTo(expected);
                assertThat(record.text()).isEqualTo("record " + expected);
                assertThat(record.content().headers()).containsExactly(RecordHeader.of("n", "" + expected++));
            }
        }
        assertThat(reader.next(1, 1, Duration.ofMillis(10)).join()).isEmpty();
        reader.close();
    }

    @Test
    void aRefusedAppendFailsAloneAndThoseBehindItAreStored() {
        namespace.create("strict").join();
        StreamWriter writer = namespace.openWriter("strict").join();
        CompletableFuture<AppendResult> before = writer.append(LogRecord.of("a"));
        CompletableFuture<AppendResult> refused =
                writer.append(List.of(LogRecord.of("x")), AppendOptions.DEFAULT.withExpectedOffset(7));
        CompletableFuture<AppendResult> large = writer.append(LogRecord.of(new byte[2 << 20]));
        List<CompletableFuture<AppendResult>> behind = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            behind.add(writer.append(LogRecord.of("b" + i)));
        }

        assertThat(before.join().firstOffset()).isZero();
        assertThatThrownBy(refused::join)
                .extracting(Futures::cause)
                .isInstanceOfSatisfying(
                        StreamException.ConditionFailed.class,
                        e -> assertThat(e.actual()).isEqualTo(1));
        assertThatThrownBy(large::join).extracting(Futures::cause).isInstanceOf(StreamException.TooLarge.class);
        for (int i = 0; i < 100; i++) {
            assertThat(behind.get(i).join().firstOffset()).isEqualTo(i + 1);
        }
        writer.close().join();
    }

    @Test
    void streamsAreKeptTruncatedSealedRenamedAndDeleted() {
        StreamConfig config = StreamConfig.DEFAULT.withRetention(Retention.of(Duration.ofDays(7)));
        daybook.create("kept", config);
        assertThat(daybook.describe("kept").config()).isEqualTo(config);
        assertThat(daybook.configure("kept", now -> now.withSegmentAgeMax(Duration.ofHours(1)))
                        .config()
                        .segmentAgeMax())
                .hasHours(1);
        try (LogWriter writer = daybook.openWriter("kept")) {
            writer.append("a");
            writer.append("b");
        }
        assertThat(daybook.truncate("kept", StartPosition.offset(1)).head()).isEqualTo(1);
        assertThatThrownBy(() -> daybook.openReader("kept", StartPosition.offset(0)))
                .isInstanceOf(StreamException.OffsetTruncated.class);
        assertThat(daybook.seal("kept").sealed()).isTrue();
        try (LogReader reader = daybook.openReader("kept")) {
            List<String> texts = new ArrayList<>();
            reader.forEach(record -> texts.add(record.text()));
            assertThat(texts).containsExactly("b");
        }
        assertThatThrownBy(() -> daybook.openWriter("kept")).isInstanceOf(StreamException.SealedStream.class);
        daybook.rename("kept", "kept-2");
        daybook.delete("kept-2");
        assertThatThrownBy(() -> daybook.describe("kept-2")).isInstanceOf(StreamException.NotFound.class);
    }

    @Test
    void aConsumerGoesOnBehindItsLastCommit() {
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
        assertThat(namespace.cursors("orders").join())
                .extracting(CursorInfo::offset)
                .containsExactly(3L);
        assertThat(namespace.deleteCursor("orders", "billing").join()).isTrue();
        assertThat(namespace.deleteCursor("orders", "billing").join()).isFalse();
    }

    @Test
    void anOldLeaderIsKeptOutAndABarrierSaysWhereTheStreamEnds() {
        daybook.createIfMissing("led");
        StreamWriter writer = namespace.openWriter("led").join();
        CompletableFuture<AppendResult> before = writer.append(LogRecord.of("a"));
        assertThat(writer.barrier().join()).isEqualTo(1);
        assertThat(before).isCompleted();
        assertThat(writer.fence(7).join()).isEqualTo(1);
        assertThatThrownBy(() -> writer.append(List.of(LogRecord.of("old")), AppendOptions.DEFAULT.withFence(6))
                        .join())
                .extracting(Futures::cause)
                .isInstanceOfSatisfying(
                        StreamException.FenceRejected.class,
                        e -> assertThat(e.actual()).isEqualTo(7));
        assertThat(writer.append(List.of(LogRecord.of("b")), AppendOptions.DEFAULT.withFence(7))
                        .join()
                        .firstOffset())
                .isEqualTo(1);
    }

    @Test
    void aProducerIsToldWhereToGoOn() {
        daybook.createIfMissing("imported");
        StreamWriter writer = namespace.openWriter("imported").join();
        long me = ProducerSequence.idOf("import");
        assertThat(writer.lastSequence(me).join()).isEqualTo(-1);
        for (int i = 0; i < 3; i++) {
            writer.append(
                    List.of(LogRecord.of("" + i)), AppendOptions.DEFAULT.withProducer(new ProducerSequence(me, 0, i)));
        }
        assertThat(writer.lastSequence(me).join()).isEqualTo(2);
        assertThat(writer.append(
                                List.of(LogRecord.of("1")),
                                AppendOptions.DEFAULT.withProducer(new ProducerSequence(me, 0, 1)))
                        .join())
                .isEqualTo(new AppendResult(1, 1, 0, true));
    }

    @Test
    void anotherProxyGoesOnWhereOneEnds() {
        String ending = proxies.start(ProxyConfig.DEFAULT);
        try (Daybook both = Daybook.connect(uri(ending, second))) {
            both.createIfMissing("moving");
            StreamWriter writer = both.async().openWriter("moving").join();
            StreamReader reader =
                    both.async().openReader("moving", StartPosition.head()).join();
            List<CompletableFuture<AppendResult>> results = new ArrayList<>();
            for (int i = 0; i < 2_000; i++) {
                results.add(writer.append(LogRecord.of("" + i)));
                if (i == 1_000) {
                    results.get(500).join();
                    proxies.stop(ending);
                }
            }
            for (int i = 0; i < 2_000; i++) {
                assertThat(results.get(i).join().firstOffset()).isEqualTo(i);
            }
            int expected = 0;
            while (expected < 2_000) {
                for (ReadRecord record : reader.next().join()) {
                    assertThat(record.text()).isEqualTo("" + expected++);
                }
            }
        }
    }

    @Test
    void aConsumerGoesOnThroughAnotherProxyWhereItsOwnHasEnded() {
        String ending = proxies.start(ProxyConfig.DEFAULT);
        daybook.createIfMissing("consumed");
        namespace.openWriter("consumed").join().append(LogRecord.of("a")).join();
        try (Daybook both = Daybook.connect(uri(ending, second))) {
            proxies.stop(ending);
            try (LogReader reader = both.openReader("consumed", "billing")) {
                assertThat(reader.next().text()).isEqualTo("a");
            }
        }
    }

    @Test
    void aCursorWhoseProxyHasEndedSaysThatItIsToBeTakenAgain() {
        String ending = proxies.start(ProxyConfig.DEFAULT);
        daybook.createIfMissing("lost-cursor");
        try (Daybook both = Daybook.connect(uri(ending, second))) {
            StreamCursor cursor = both.async()
                    .openCursor("lost-cursor", "c", CursorOptions.DEFAULT)
                    .join();
            proxies.stop(ending);
            failure(cursor.commit(0)); // whatever its connection says

            assertThat(failure(cursor.commit(0)))
                    .isInstanceOf(StreamException.Closed.class)
                    .hasMessageEndingWith("take it again");
            both.async()
                    .openCursor("lost-cursor", "c", CursorOptions.DEFAULT)
                    .join()
                    .commit(0)
                    .join();
        }
    }

    @Test
    void aReaderHoldsNothingThatItHasDelivered() {
        daybook.createIfMissing("light");
        StreamWriter writer = namespace.openWriter("light").join();
        StreamReader reader =
                namespace.openReader("light", StartPosition.head()).join();
        List<WeakReference<Records>> delivered = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            delivered.add(new WeakReference<>(waitedFor(reader, writer)));
        }

        // the last one may still be on somebody's stack
        Awaiting.until("the delivered records are garbage", () -> {
            System.gc();
            return delivered.subList(0, 9).stream().allMatch(records -> records.refersTo(null));
        });
    }

    private static Records waitedFor(StreamReader reader, StreamWriter writer) {
        CompletableFuture<Records> next = reader.next(1, 1, Duration.ofMinutes(10));
        writer.append(LogRecord.of("a")).join();
        return next.join();
    }

    @Test
    void whatWasHandedInIsStoredBeforeAClientCloses() {
        List<CompletableFuture<AppendResult>> results = new ArrayList<>();
        try (Daybook other = Daybook.connect(uri(second))) {
            other.createIfMissing("unwaited");
            StreamWriter writer = other.async().openWriter("unwaited").join();
            for (int i = 0; i < 500; i++) {
                results.add(writer.append(LogRecord.of("" + i)));
            }
        }
        for (int i = 0; i < 500; i++) {
            assertThat(results.get(i).join().firstOffset()).isEqualTo(i);
        }
    }

    @Test
    void aNameThatHasComeToMeanAnotherStreamIsNotWrittenToByMistake() {
        daybook.createIfMissing("name");
        StreamWriter writer = namespace.openWriter("name").join();
        writer.append(LogRecord.of("old")).join();
        daybook.rename("name", "name-2");
        daybook.createIfMissing("name");
        StreamWriter next = namespace.openWriter("name").join();

        assertThat(writer.append(LogRecord.of("late")).join().firstOffset()).isEqualTo(1);
        writer.fence(9).join(); // of the old stream
        next.append(List.of(LogRecord.of("new")), AppendOptions.DEFAULT.withFence(1))
                .join();
        try (LogReader reader = daybook.openReader("name")) {
            assertThat(reader.next().text()).isEqualTo("new");
        }
    }

    @Test
    void failuresComeAsTheyAreAlsoInStages() {
        daybook.createIfMissing("plain");
        StreamWriter writer = namespace.openWriter("plain").join();
        writer.fence(2).join();

        assertThat(failure(namespace.open("none"))).isInstanceOf(StreamException.NotFound.class);
        assertThat(failure(namespace.openReader("none", StartPosition.head())))
                .isInstanceOf(StreamException.NotFound.class);
        assertThat(failure(namespace.create("plain"))).isInstanceOf(StreamException.AlreadyExists.class);
        assertThat(failure(writer.fence(1))).isInstanceOf(StreamException.FenceRejected.class);
    }

    private static Throwable failure(CompletableFuture<?> future) {
        return future.handle((value, failure) -> failure).join();
    }

    @Test
    void whatACallerDoesToAFutureIsHisOwnBusiness() {
        daybook.createIfMissing("handed-out");
        StreamWriter writer = namespace.openWriter("handed-out").join();
        CompletableFuture<AppendResult> first = writer.append(LogRecord.of("a"));
        first.cancel(true);
        writer.closed().cancel(true);
        assertThat(writer.barrier().join()).isEqualTo(1);

        CompletableFuture<AppendResult> second = writer.append(LogRecord.of("b"));
        writer.close().cancel(true);
        writer.closed().join();
        assertThat(second).isCompletedWithValueMatching(result -> result.firstOffset() == 1);
    }

    @Test
    void whoGivesUpWaitingForACursorDoesNotKeepIt() {
        daybook.createIfMissing("given-up");
        StreamCursor held =
                namespace.openCursor("given-up", "c", CursorOptions.DEFAULT).join();
        CompletableFuture<StreamCursor> waiting = namespace.openCursor("given-up", "c", CursorOptions.DEFAULT);
        waiting.cancel(true);
        held.release().join();
        assertThat(failure(held.commit(1))).isInstanceOf(StreamException.Closed.class);

        namespace
                .openCursor("given-up", "c", CursorOptions.DEFAULT)
                .orTimeout(10, TimeUnit.SECONDS) // less than the lease
                .join();
    }

    @Test
    void aWriterEndsItsStreamBehindWhatWasHandedIn() {
        daybook.createIfMissing("ended");
        StreamWriter writer = namespace.openWriter("ended").join();
        CompletableFuture<AppendResult> last = writer.append(LogRecord.of("a"));
        writer.seal().join();

        assertThat(last).isCompleted();
        assertThat(daybook.describe("ended").sealed()).isTrue();
        assertThat(failure(writer.seal())).isNull();
    }

    @Test
    void saysWhatIsWrongWithAnAddress() {
        for (String uri :
                new String[] {"daybook:", "daybook://", "daybook://host", "daybook://host:x", "daybook://a:1,"}) {
            assertThatThrownBy(() -> Daybook.connect(uri)).as(uri).isInstanceOf(IllegalArgumentException.class);
        }
        assertThatThrownBy(() -> Daybook.connect("daybook://127.0.0.1:1"))
                .isInstanceOf(StreamException.Unavailable.class);
    }
}
