package io.daybook.proxy.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.CodedOutputStream;
import io.daybook.proxy.proto.Cursor;
import io.daybook.proxy.proto.CursorList;
import io.daybook.proxy.proto.OwnedList;
import io.daybook.proxy.proto.ReadResponse;
import io.daybook.proxy.service.Page;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.Codec;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.Records;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.record.BatchStamp;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.KafkaBody;
import io.daybook.stream.record.RecordBatch;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;

/** Tests that responses of every kind stay within gRPC's default limit of 4 MiB, without dropping data. */
class ResponseSizeTest {
    private static final int CLIENT_LIMIT = (4 << 20) - 5;
    private static final StreamId STREAM = new StreamId(1);

    private static List<ReadRecord> records(long first, int count, LogRecord content) {
        return IntStream.range(0, count)
                .mapToObj(i -> new ReadRecord(first + i, Long.MAX_VALUE, Long.MAX_VALUE, content))
                .toList();
    }

    private static List<ReadResponse> split(Records records, long next) {
        ReadResponses split = new ReadResponses(new Page(STREAM, records, next, next), Long.MAX_VALUE, true);
        List<ReadResponse> responses = new ArrayList<>();
        while (split.hasNext()) {
            responses.add(split.next());
        }
        return responses;
    }

    @Test
    void convertsKafkaBodiesInResponsesOfThePagesSizeUntilOneFails() throws IOException {
        List<StoredBatch> batches = List.of(kafkaBatch(0, 1), kafkaBatch(1, 1), kafkaBatch(2, 7));
        ReadResponses responses = new ReadResponses(
                new Page(STREAM, new Records(List.of(), false, List.of(), batches), 3, 3), Long.MAX_VALUE, false);

        for (int offset = 0; offset < 2; offset++) {
            ReadResponse response = responses.next();
            assertThat(response.getNext()).isEqualTo(offset + 1);
            try (RecordBatch batch = RecordBatch.parse(
                    Unpooled.wrappedBuffer(response.getBatches(0).toByteArray()))) {
                assertThat(batch.header().hasKafkaBody()).isFalse();
                assertThat(batch.records(offset)).singleElement().matches(record -> record.value().length == 1_000_000);
            }
        }
        assertThatThrownBy(responses::next).isInstanceOf(StreamException.Corrupt.class);
    }

    /** Returns a batch with one record in gzip, whose header names Kafka's codec {@code codec}. */
    private static StoredBatch kafkaBatch(long offset, int codec) throws IOException {
        byte[] value = new byte[1_000_000];
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.write(new byte[61]);
        int length;
        try (GZIPOutputStream gzip = new GZIPOutputStream(bytes)) {
            CodedOutputStream record = CodedOutputStream.newInstance(gzip);
            // The length, the attributes, two deltas, and the lengths of the key and the value.
            for (int field : new int[] {value.length + 8, 0, 0, 0, -1, value.length}) {
                record.writeSInt32NoTag(field);
            }
            record.writeRawBytes(value);
            record.writeSInt32NoTag(0);
            record.flush();
            length = record.getTotalBytesWritten();
        }
        KafkaBody body = KafkaBody.of(
                ByteBuffer.wrap(bytes.toByteArray()), length, header -> header.putShort(21, (short) codec));
        try (RecordBatch batch = EncodedRecords.encode(
                        List.of(LogRecord.of(value).withEventTime(0)), Codec.NONE)
                .storedAs(body)
                .batch(offset, null, new BatchStamp(1, 1, 1, 0, false, 1, 0, 0, 0), ByteBufAllocator.DEFAULT)) {
            return batch.stored();
        }
    }

    @Test
    void splitsPageByEncodedSize() {
        List<RecordHeader> headers = Collections.nCopies(200, new RecordHeader(new byte[1], new byte[0]));
        Map<LogRecord, Integer> pages = Map.of(
                LogRecord.of(new byte[1 << 10]), 4096,
                LogRecord.of(new byte[1 << 20]), 4,
                LogRecord.read(null, headers, null), 5000);

        pages.forEach((content, count) -> {
            List<ReadResponse> responses = split(new Records(records(0, count, content), true), count);

            assertThat(responses.size()).isEqualTo(2);
            long offset = 0;
            for (ReadResponse response : responses) {
                assertThat(response.getSerializedSize()).isLessThanOrEqualTo(CLIENT_LIMIT);
                assertThat(response.getRecords(0).getOffset()).isEqualTo(offset);
                offset += response.getRecordsCount();
                assertThat(response.getNext()).isEqualTo(offset);
                assertThat(response.getEnd()).isEqualTo(offset == count);
            }
            assertThat(offset).isEqualTo((long) count);
        });
    }

    @Test
    void sendsOversizedRecordAlone() {
        List<ReadRecord> records = new ArrayList<>(records(0, 1, LogRecord.of("small")));
        records.addAll(records(1, 1, LogRecord.of(new byte[4 << 20])));
        records.addAll(records(2, 1, LogRecord.of("small")));

        assertThat(split(new Records(records, false), 3).stream().map(ReadResponse::getNext))
                .containsExactly(1L, 2L, 3L);
    }

    @Test
    void reportsGapInResponseThatCoversIt() {
        LogRecord large = LogRecord.of(new byte[3 << 20]);
        List<ReadRecord> records = new ArrayList<>(records(5, 2, large));
        records.addAll(records(9, 1, LogRecord.of("small")));
        List<Gap> gaps = List.of(new Gap(0, 5, Gap.Reason.TRUNCATED), new Gap(7, 9, Gap.Reason.LOST));

        assertThat(split(new Records(records, false, gaps), 10).stream().map(ReadResponse::getGapsList))
                .containsExactly(List.of(Messages.of(gaps.get(0))), List.of(Messages.of(gaps.get(1))));
    }

    @Test
    void splitsStoredBatches() {
        byte[] bytes = new byte[3 << 20];
        List<StoredBatch> batches = List.of(new StoredBatch(0, 10, bytes), new StoredBatch(10, 10, bytes));

        assertThat(split(new Records(List.of(), false, List.of(), batches), 20).stream()
                        .map(ReadResponse::getNext))
                .containsExactly(10L, 20L);
    }

    @Test
    void paginatesLongListsOfNames() {
        List<String> names = IntStream.range(10_000, 20_000)
                .mapToObj(i -> i + "x".repeat(507))
                .toList();
        List<Cursor> cursors = names.stream()
                .map(name -> Cursor.newBuilder().setName(name).build())
                .toList();

        OwnedList owned = ProxyService.page(names, "");
        OwnedList moreOwned = ProxyService.page(names, owned.getNext());
        CursorList listed = CursorService.page(cursors, "");
        CursorList moreListed = CursorService.page(cursors, listed.getNext());

        assertThat(owned.getSerializedSize()).isLessThanOrEqualTo(CLIENT_LIMIT);
        assertThat(listed.getSerializedSize()).isLessThanOrEqualTo(CLIENT_LIMIT);
        assertThat(owned.getStreamsCount() + moreOwned.getStreamsCount()).isEqualTo(names.size());
        assertThat(listed.getCursorsCount() + moreListed.getCursorsCount()).isEqualTo(names.size());
        assertThat(moreOwned.getNext() + moreListed.getNext()).isEmpty();
    }
}
