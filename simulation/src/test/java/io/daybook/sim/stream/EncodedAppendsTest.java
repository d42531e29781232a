package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.namespace.Namespace;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.TxidMode;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.RecordBatch;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests appends of records that the client has already encoded, and reads of batches in their stored form. */
class EncodedAppendsTest {
    private final StreamWorld world = new StreamWorld(11);
    private final Namespace namespace = world.process("a");

    private static List<LogRecord> texts(int from, int count, int length) {
        List<LogRecord> records = new ArrayList<>();
        for (int i = from; i < from + count; i++) {
            records.add(LogRecord.of(i + " " + "abcd".repeat(length / 4)));
        }
        return records;
    }

    private List<StoredBatch> stored(String stream, long from, long to) {
        StreamReader reader = world.await(
                namespace.openReader(stream, StartPosition.offset(from), ReaderOptions.DEFAULT.withStored(true)));
        List<StoredBatch> batches = new ArrayList<>();
        while (reader.offset() < to) {
            Records some = world.await(reader.next(1, 1_000, Duration.ofSeconds(5)));
            assertThat(some.records()).isEmpty();
            assertThat(some.isEmpty()).isFalse();
            batches.addAll(some.batches());
            assertThat(reader.offset()).isEqualTo(some.endOffset(-1));
        }
        reader.close();
        return batches;
    }

    @Test
    void storesLargeAppendsUnchangedAndMergesSmallOnes() {
        for (Codec codec : new Codec[] {Codec.NONE, Codec.LZ4}) {
            String stream = "s" + codec;
            world.await(namespace.create(stream, StreamConfig.DEFAULT.withCodec(codec)));
            StreamWriter writer = world.await(namespace.openWriter(stream));
            List<LogRecord> all = new ArrayList<>();
            List<EncodedRecords> sent = new ArrayList<>();
            List<CompletableFuture<AppendResult>> results = new ArrayList<>();
            long next = 0;
            for (int i = 0; i < 30; i++) {
                List<LogRecord> records = texts(all.size(), 10, i % 3 == 0 ? 4_000 : 40);
                EncodedRecords encoded = EncodedRecords.encode(records, i % 5 == 4 ? Codec.ZSTD : codec);
                sent.add(encoded);
                all.addAll(records);
                results.add(writer.append(encoded, AppendOptions.DEFAULT.withProducer(new ProducerSequence(5, 0, i))));
                results.add(writer.append(LogRecord.of("between")));
                all.add(LogRecord.of("between"));
            }
            for (CompletableFuture<AppendResult> result : results) {
                assertThat(world.await(result).firstOffset()).isEqualTo(next);
                next = result.join().lastOffset() + 1;
            }
            AppendResult again = world.await(
                    writer.append(sent.get(29), AppendOptions.DEFAULT.withProducer(new ProducerSequence(5, 0, 29))));
            assertThat(again.duplicate()).isTrue();

            assertThat(world.readAll(namespace, stream))
                    .extracting(ReadRecord::content)
                    .isEqualTo(all);
            List<StoredBatch> batches = stored(stream, 0, next);
            assertThat(batches.size()).as("small ones share").isLessThan(45);
            int whole = 0;
            for (StoredBatch batch : batches) {
                byte[] bytes = batch.bytes();
                whole += sent.stream()
                                .map(encoded -> encoded.body().bytes())
                                .anyMatch(body -> body.length < bytes.length
                                        && Arrays.equals(
                                                body, 0, body.length, bytes, bytes.length - body.length, bytes.length))
                        ? 1
                        : 0;
            }
            assertThat(whole).as("large ones of the stream's codec").isGreaterThanOrEqualTo(8);
        }
    }

    @Test
    void appliesStreamLimitsToEncodedRecords() {
        world.await(namespace.create("s", StreamConfig.DEFAULT));
        StreamWriter writer = world.await(namespace.openWriter("s"));

        assertThatThrownBy(() -> world.await(writer.append(
                        EncodedRecords.encode(List.of(LogRecord.of(new byte[2 << 20])), Codec.LZ4),
                        AppendOptions.DEFAULT)))
                .hasStackTraceContaining("over the limit of 1048576");
        assertThatThrownBy(() -> world.await(writer.append(
                        EncodedRecords.encode(List.of(LogRecord.of("x").withTxid(3)), Codec.LZ4),
                        AppendOptions.DEFAULT)))
                .hasStackTraceContaining("assigns txids itself");
    }

    @Test
    void rejectsEncodedTxidsOutOfOrder() {
        world.await(namespace.create("s", StreamConfig.DEFAULT.withTxidMode(TxidMode.APPLICATION)));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        List<LogRecord> all = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            List<LogRecord> records = new ArrayList<>();
            for (LogRecord text : texts(10 * i, 10, i % 2 == 0 ? 4_000 : 40)) {
                records.add(text.withTxid(100L * i + records.size() / 2));
            }
            all.addAll(records);
            world.await(writer.append(EncodedRecords.encode(records, Codec.LZ4), AppendOptions.DEFAULT));
        }

        assertThatThrownBy(() -> world.await(
                        writer.append(EncodedRecords.encode(all.subList(0, 20), Codec.LZ4), AppendOptions.DEFAULT)))
                .hasStackTraceContaining(StreamException.TxidOutOfOrder.class.getSimpleName());
        assertThat(world.readAll(namespace, "s"))
                .extracting(ReadRecord::content)
                .isEqualTo(all);
    }

    @Test
    void readsBatchesFromOffsetAndLosesNoneOnCancel() {
        world.await(namespace.create("s", StreamConfig.DEFAULT));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        world.await(writer.append(texts(0, 10, 8), AppendOptions.DEFAULT));
        world.await(writer.append(texts(10, 10, 8), AppendOptions.DEFAULT));

        StoredBatch first = stored("s", 15, 20).get(0);
        assertThat(first.firstOffset()).isEqualTo(10);
        try (RecordBatch batch = RecordBatch.parse(Unpooled.wrappedBuffer(first.bytes()))) {
            assertThat(batch.records(15)).extracting(ReadRecord::offset).containsExactly(15L, 16L, 17L, 18L, 19L);
        }

        StreamReader reader =
                world.await(namespace.openReader("s", StartPosition.offset(5), ReaderOptions.DEFAULT.withStored(true)));
        for (int i = 0; i < 5; i++) {
            CompletableFuture<Records> given = reader.next(1, 1, Duration.ofSeconds(1));
            given.cancel(false);
            world.sim.runFor(Duration.ofMillis(10));
            assertThat(reader.offset()).isEqualTo(5);
        }
        assertThat(world.await(reader.next()).batches())
                .extracting(StoredBatch::firstOffset)
                .containsExactly(0L, 10L);
    }
}
