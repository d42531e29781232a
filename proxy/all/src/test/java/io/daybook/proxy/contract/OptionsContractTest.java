package io.daybook.proxy.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.daybook.base.Internal;
import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Awaiting;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.LogWriter;
import io.daybook.namespace.SharedCluster;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.Codec;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.TxidMode;
import io.daybook.stream.WriterOptions;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Both clients apply or refuse every option of a writer, an append, a reader and a stream. Each option needs a test
 * with {@link Covers}.
 */
class OptionsContractTest extends ClientContract {
    /** Names the record components that a test checks. */
    @Retention(RetentionPolicy.RUNTIME)
    private @interface Covers {
        String[] value();
    }

    private LogWriter writerOf(StreamConfig config) {
        daybook.create(name, config);
        assertThat(daybook.describe(name).config()).isEqualTo(config);
        return daybook.openWriter(name);
    }

    private LedgerMetadata lastLedger() {
        List<StreamInfo.Segment> segments = daybook.describe(name).segments().stream()
                .filter(segment -> segment.startOffset() >= 0)
                .toList();
        try (LedgerClient ledgers =
                await(LedgerClients.connect(SharedCluster.uri().toString()))) {
            return await(ledgers.metadata(new LedgerId(segments.getLast().ledger())));
        }
    }

    private long closedSegments() {
        return daybook.describe(name).segments().stream()
                .filter(segment -> segment.state().equals("CLOSED"))
                .count();
    }

    private static boolean isRefused(Runnable append, Class<? extends StreamException> expected) {
        Throwable failure = catchThrowable(append::run);
        if (failure != null) {
            assertThat(failure).isInstanceOf(expected);
        }
        return failure != null;
    }

    private static byte[] incompressible(int size) {
        byte[] bytes = new byte[size];
        new Random(size).nextBytes(bytes);
        return bytes;
    }

    @Test
    void coversEveryOption() {
        List<String> options = Stream.of(
                        WriterOptions.class, AppendOptions.class, ReaderOptions.class, StreamConfig.class)
                .flatMap(type -> Arrays.stream(type.getRecordComponents()))
                .filter(component -> !component.getAccessor().isAnnotationPresent(Internal.class))
                .map(RecordComponent::getName)
                .toList();

        assertThat(Arrays.stream(getClass().getDeclaredMethods())
                        .filter(method -> method.isAnnotationPresent(Covers.class))
                        .flatMap(method ->
                                Arrays.stream(method.getAnnotation(Covers.class).value())))
                .containsExactlyInAnyOrderElementsOf(options);
    }

    @Test
    @Covers({"mode", "waitMax"})
    void waitsForDirectWriterOrTakesOver() {
        createWith();
        try (Daybook other = ClientKind.DIRECT.connect()) {
            LogWriter owner = other.openWriter(name);

            CompletableFuture<StreamWriter> waiting =
                    namespace.openWriter(name, WriterOptions.waiting(Duration.ofMinutes(1)));
            owner.append("a");
            assertThat(waiting).isNotDone();

            owner.close();
            StreamWriter second = await(waiting);
            await(second.append(LogRecord.of("b")));
            daybook.openWriter(name, WriterOptions.takingOver()).append("c");

            assertThatFailureOf(second.append(LogRecord.of("stale"))).isInstanceOf(StreamException.OwnershipLost.class);
        }
    }

    @Test
    @Tag("process")
    void appendsNothingWhileDirectWriterOwnsStream() {
        createWith();
        try (Daybook other = ClientKind.DIRECT.connect();
                Daybook impatient = connectWithShortRetries()) {
            LogWriter owner = other.openWriter(name);

            assertThatThrownBy(() ->
                            impatient.openWriter(name, WriterOptions.DEFAULT).append("refused"))
                    .hasMessageContaining("owned");
            assertThatThrownBy(() -> daybook.openWriter(name, WriterOptions.waiting(Duration.ofMillis(50))))
                    .isInstanceOf(StreamException.Owned.class);

            assertThat(owner.append("a").firstOffset()).isZero();
        }
    }

    private Daybook connectWithShortRetries() {
        return kind == ClientKind.PROXY ? kind.connect(Map.of("client.proxy.retry-timeout", "50ms")) : kind.connect();
    }

    @Test
    @Covers({"stopOnRefusal", "ordered"})
    void failsFlushAndSealOfStoppedWriter() {
        createWith();
        for (WriterOptions options : List.of(WriterOptions.ORDERED, WriterOptions.DEFAULT.withStopOnRefusal(true))) {
            StreamWriter writer = await(namespace.openWriter(name, options));
            writer.append(LogRecord.of("stored"));
            if (options.ordered()) {
                writer.append(records("refused"), AppendOptions.DEFAULT.withExpectedOffset(99));
            } else {
                writer.append(LogRecord.of(new byte[2 << 20]));
            }

            CompletableFuture<?> append = writer.append(LogRecord.of("behind"));
            CompletableFuture<Void> flush = writer.flush();
            for (CompletableFuture<?> later : List.of(append, writer.truncate(1), writer.seal())) {
                assertThatFailureOf(later)
                        .isInstanceOf(StreamException.Closed.class)
                        .hasMessageContaining("an earlier append failed");
            }
            assertThat(flush.isCompletedExceptionally()).isEqualTo(options.ordered());
        }
        assertThat(daybook.describe(name)).extracting("head", "tail", "sealed").containsExactly(0L, 2L, false);
    }

    @Test
    @Covers({"expectedOffset", "fence", "producer"})
    void checksConditionsOfAppend() {
        LogWriter writer = writerOf(StreamConfig.DEFAULT);
        AppendOptions first = AppendOptions.DEFAULT.withFence(2).withProducer(new ProducerSequence(1, 0, 0));
        writer.append(records("a"), first);

        assertThat(writer.append(records("a"), first).duplicate()).isTrue();
        assertThatThrownBy(() -> writer.append(records("b"), AppendOptions.DEFAULT.withFence(1)))
                .isInstanceOf(StreamException.FenceRejected.class);
        assertThatThrownBy(() -> writer.append(records("b"), AppendOptions.DEFAULT.withExpectedOffset(0)))
                .isInstanceOf(StreamException.ConditionFailed.class);
        AppendOptions perRecord = AppendOptions.DEFAULT.withProducer(ProducerSequence.ofRecords(2, 0, 0));
        assertThat(isRefused(() -> writer.append(records("b", "c"), perRecord), StreamException.Invalid.class))
                .isEqualTo(kind == ClientKind.PROXY);
    }

    @Test
    @Covers("mayWait")
    void queuesAppendBeyondLimitOnlyIfItMayWait() {

        try (Daybook small = kind.connect(Map.of("client.stream.queue-size-max", "1MiB"))) {
            small.create(name);
            StreamWriter writer = await(small.async().openWriter(name));
            List<LogRecord> large = List.of(LogRecord.of(new byte[900_000]));
            List<CompletableFuture<AppendResult>> results = new ArrayList<>();
            do {
                results.add(writer.append(large, AppendOptions.DEFAULT.withMayWait(true)));
            } while (!writer.append(large, AppendOptions.DEFAULT).isCompletedExceptionally());

            results.add(writer.append(large, AppendOptions.DEFAULT.withMayWait(true)));

            results.forEach(ClientContract::await);
        }
    }

    @Test
    @Covers({"skipped", "stored"})
    void skipsGapsAndDeliversBatchesOnRequest() {
        createWith("a", "b");
        daybook.truncate(name, StartPosition.offset(1));
        StartPosition start = StartPosition.offset(0);

        assertThatFailureOf(namespace.openReader(name, start)).isInstanceOf(StreamException.OffsetTruncated.class);
        try (LogReader reader = daybook.openReader(name, start, ReaderOptions.skipping(Gap.Reason.TRUNCATED))) {
            assertThat(texts(reader.toTail())).containsExactly("b");
        }
        try (StreamReader reader =
                await(namespace.openReader(name, StartPosition.head(), ReaderOptions.DEFAULT.withStored(true)))) {
            assertThat(await(reader.next()).batches()).hasSize(1);
        }
    }

    @Test
    @Covers({"replication", "digestType"})
    void startsNewSegmentWhenReplicationOrDigestChanges() {
        LogWriter writer = writerOf(StreamConfig.DEFAULT.withReplication(new Replication(1, 1, 1)));
        writer.append("a");
        assertThat(lastLedger().replication()).isEqualTo(new Replication(1, 1, 1));

        daybook.configure(
                name, config -> config.withReplication(new Replication(3, 3, 2)).withDigestType(DigestType.CRC32));

        Awaiting.until("the writer has rolled", () -> closedSegments() > 0);
        writer.append("b");
        assertThat(lastLedger())
                .extracting(LedgerMetadata::replication, LedgerMetadata::digestType)
                .containsExactly(new Replication(3, 3, 2), DigestType.CRC32);
    }

    @Test
    void refusesChangeToReplicationThatClusterCannotProvide() {
        createWith();

        assertThatThrownBy(() -> daybook.configure(name, config -> config.withReplication(new Replication(50, 5, 3))))
                .isInstanceOf(StreamException.Invalid.class)
                .hasMessageContaining("needs 50 bookies");
    }

    @Test
    @Tag("process")
    void failsAppendWithCauseIfClusterIsTooSmall() {
        LogWriter writer = writerOf(StreamConfig.DEFAULT.withReplication(new Replication(50, 5, 3)));

        assertThatThrownBy(() -> writer.append("a"))
                .isInstanceOf(StreamException.Unavailable.class)
                .hasMessageContaining("needs 50 bookies");

        daybook.configure(name, config -> config.withReplication(StreamConfig.DEFAULT.replication()));
        assertThat(writer.append("b").firstOffset()).isZero();
    }

    @Test
    @Covers("codec")
    void compressesWithLatestCodec() {
        LogWriter writer = writerOf(StreamConfig.DEFAULT.withCodec(Codec.NONE));
        assertThat(storedBytesOfAppend(writer)).isGreaterThan(100_000);

        daybook.configure(name, config -> config.withCodec(Codec.LZ4));
        Awaiting.until("batches are compressed", () -> storedBytesOfAppend(writer) < 10_000);

        writer.close();
        daybook.configure(name, config -> config.withCodec(Codec.NONE));
        LogWriter next = daybook.openWriter(name);
        Awaiting.until("batches are not compressed", () -> storedBytesOfAppend(next) > 100_000);
    }

    private int storedBytesOfAppend(LogWriter writer) {
        StartPosition start =
                StartPosition.offset(writer.append(new byte[100_000]).firstOffset());
        try (StreamReader reader = await(namespace.openReader(name, start, ReaderOptions.DEFAULT.withStored(true)))) {
            return await(reader.next()).batches().get(0).bytes().length;
        }
    }

    @Test
    @Covers({"txidMode", "initialOffset", "eventTimes"})
    void appliesFixedSettingsAndRefusesToChangeThem() {
        LogWriter writer = writerOf(StreamConfig.DEFAULT
                .withTxidMode(TxidMode.APPLICATION)
                .withInitialOffset(40)
                .withEventTimes(true));

        writer.append(LogRecord.of("a").withTxid(9).withEventTime(5));

        try (LogReader reader = daybook.openReader(name)) {
            assertThat(reader.next())
                    .extracting(
                            ReadRecord::offset,
                            ReadRecord::txid,
                            record -> record.content().eventTime())
                    .containsExactly(40L, 9L, 5L);
        }
        for (UnaryOperator<StreamConfig> change : List.<UnaryOperator<StreamConfig>>of(
                config -> config.withTxidMode(StreamConfig.DEFAULT.txidMode()),
                config -> config.withInitialOffset(0),
                config -> config.withEventTimes(false))) {
            assertThatThrownBy(() -> daybook.configure(name, change)).isInstanceOf(StreamException.Invalid.class);
        }
    }

    @Test
    @Covers("segmentSizeMax")
    void rollsAtChangedSegmentSize() {
        LogWriter writer = writerOf(StreamConfig.DEFAULT);
        writer.append(incompressible(100_000));

        daybook.configure(name, config -> config.withSegmentSizeMax(DataSize.kibibytes(64)));

        Awaiting.until("the writer has rolled", () -> closedSegments() > 0);
    }

    @Test
    @Covers("segmentAgeMax")
    void rollsAtChangedSegmentAge() {
        writerOf(StreamConfig.DEFAULT).append("a");

        daybook.configure(name, config -> config.withSegmentAgeMax(Duration.ofSeconds(1)));

        Awaiting.until("the writer has rolled", () -> closedSegments() > 0);
    }

    @Test
    @Covers("retention")
    void rollsSoThatChangedRetentionCanDeleteRecords() {
        LogWriter writer = writerOf(StreamConfig.DEFAULT);
        writer.append(incompressible(1_000_000));

        daybook.configure(
                name, config -> config.withRetention(io.daybook.stream.Retention.of(DataSize.kibibytes(256))));

        Awaiting.until(
                "the writer has rolled",
                () -> closedSegments() > 0 || daybook.describe(name).head() > 0);
    }

    @Test
    @Covers({"recordSizeMax", "batchSizeMax"})
    void appliesLoweredAndRaisedSizeLimitsToOpenWriter() {
        LogWriter writer = writerOf(StreamConfig.DEFAULT);
        Runnable largeRecord = () -> writer.append(new byte[2_000]);
        Runnable largeAppend =
                () -> writer.append(Collections.nCopies(200, LogRecord.of(new byte[1_000])), AppendOptions.DEFAULT);
        largeRecord.run();
        largeAppend.run();

        daybook.configure(
                name,
                config -> config.toBuilder()
                        .recordSizeMax(DataSize.kibibytes(1))
                        .batchSizeMax(DataSize.kibibytes(65))
                        .build());
        Awaiting.until("the record is refused", () -> isRefused(largeRecord, StreamException.TooLarge.class));
        assertThatThrownBy(largeAppend::run).isInstanceOf(StreamException.TooLarge.class);
        IntStream.range(0, 500)
                .mapToObj(i -> writer.appendAsync(new byte[1_000]))
                .toList()
                .forEach(ClientContract::await);

        daybook.configure(
                name,
                config -> config.toBuilder()
                        .recordSizeMax(DataSize.mebibytes(2))
                        .batchSizeMax(DataSize.mebibytes(4))
                        .build());
        Awaiting.until(
                "the record is accepted",
                () -> !isRefused(() -> writer.append(new byte[2 << 20]), StreamException.TooLarge.class));
    }

    @Test
    @Covers("compaction")
    void requiresKeysInCompactedStream() {
        try (LogWriter writer = writerOf(StreamConfig.DEFAULT.withCompaction(CompactionPolicy.ON))) {
            assertThat(isRefused(() -> writer.append("a"), StreamException.Invalid.class))
                    .isTrue();
        }
    }

    @Test
    @Covers("archive")
    void refusesArchivingWithoutAnArchive() {
        assertThatThrownBy(() -> writerOf(StreamConfig.DEFAULT.withArchive(ArchivePolicy.ON)))
                .isInstanceOf(StreamException.Unsupported.class)
                .hasMessageContaining("archive init");
    }

    @Test
    @Covers("fenceRequired")
    void requiresFenceFromOpenWriter() {
        LogWriter writer = writerOf(StreamConfig.DEFAULT);
        writer.append("a");

        daybook.configure(name, config -> config.withFenceRequired(true));

        Awaiting.until(
                "the append is refused", () -> isRefused(() -> writer.append("b"), StreamException.Invalid.class));
        writer.append(records("c"), AppendOptions.DEFAULT.withFence(1));
    }

    @Test
    @Covers("properties")
    void keepsPropertiesThroughOtherChanges() {
        try (LogWriter writer = writerOf(StreamConfig.DEFAULT.withProperties(Map.of("schema", "v1", "équipe", "")))) {
            writer.append("a");
            daybook.configure(name, config -> config.withProperty("schema", "v2"));
        }
        daybook.configure(name, config -> config.withCodec(Codec.NONE));
        assertThat(daybook.describe(name).config().properties()).isEqualTo(Map.of("schema", "v2", "équipe", ""));

        assertThat(daybook.configure(name, config -> config.withProperties(Map.of()))
                        .config()
                        .properties())
                .isEmpty();
        assertThatThrownBy(() -> StreamConfig.DEFAULT.withProperty("k", "v".repeat(4_096)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("4097 bytes");
    }
}
