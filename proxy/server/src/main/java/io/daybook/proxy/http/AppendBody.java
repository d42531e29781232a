package io.daybook.proxy.http;

import static io.daybook.proxy.http.JsonInput.require;

import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The records and options of an append, parsed from its body and query.
 *
 * @param producerName the producer's id as the client has sent it; empty if there is none
 */
record AppendBody(List<LogRecord> records, AppendOptions options, String producerName) {
    private record NamedProducer(String name, ProducerSequence sequence) {}

    /**
     * The maximum number of records in a body. Even the largest batch holds fewer records, so the only purpose of this
     * limit is to stop a body of empty lines from filling the heap.
     */
    private static final int RECORDS_MAX = 200_000;

    /**
     * Parses a decoded body.
     *
     * @param type one of the request types of {@link Route#APPEND_RECORDS}
     * @throws StreamException.Invalid if the body is malformed or has no record
     */
    static AppendBody parse(String type, byte[] body, Query query) {
        AppendOptions options = options(query);
        String producer = query.get(Parameter.PRODUCER, "");
        if (type.equals(MediaTypes.JSON) || type.equals(MediaTypes.NDJSON)) {
            query.reject(
                    "applies only to text and binary bodies; set the field in each record",
                    Parameter.KEY,
                    Parameter.TXID);
        }
        AppendBody append = switch (type) {
            case MediaTypes.JSON -> JsonInput.parse(body, in -> readJson(in, options, producer));
            case MediaTypes.NDJSON -> new AppendBody(readNdjson(body), options, producer);
            case MediaTypes.TEXT -> new AppendBody(withKeyAndTxid(readText(body), query), options, producer);
            case MediaTypes.BINARY ->
                new AppendBody(withKeyAndTxid(List.of(LogRecord.of(body)), query), options, producer);
            default -> throw new IllegalArgumentException("not a type of append bodies: " + type);
        };
        require(!append.records().isEmpty(), "the body contains no record; send at least one");
        return append;
    }

    private static AppendOptions options(Query query) {
        boolean hasProducer =
                query.has(Parameter.PRODUCER) || query.has(Parameter.EPOCH) || query.has(Parameter.SEQUENCE);
        return AppendOptions.DEFAULT
                .withExpectedOffset(query.integer(Parameter.EXPECTED_OFFSET, AppendOptions.ANY_OFFSET))
                .withFence(query.integer(Parameter.FENCE, AppendOptions.NO_FENCE))
                .withProducer(
                        hasProducer
                                ? producer(
                                        query.get(Parameter.PRODUCER, ""),
                                        query.integer(Parameter.EPOCH, 0),
                                        query.integer(Parameter.SEQUENCE, -1))
                                : null);
    }

    private static ProducerSequence producer(String name, long epoch, long sequence) {
        require(!name.isEmpty() && sequence >= 0, "an idempotent append needs both a producer id and a sequence");
        require(epoch <= Integer.MAX_VALUE, "the epoch of a producer must be at most " + Integer.MAX_VALUE);
        return new ProducerSequence(ProducerSequence.idOf(name), (int) epoch, sequence);
    }

    private static List<LogRecord> withKeyAndTxid(List<LogRecord> records, Query query) {
        String key = query.get(Parameter.KEY);
        long txid = query.integer(Parameter.TXID, LogRecord.NO_TXID);
        if (key == null && txid == LogRecord.NO_TXID) {
            return records;
        }
        byte[] keyBytes = key == null ? null : key.getBytes(StandardCharsets.UTF_8);
        return records.stream()
                .map(record -> keyBytes == null ? record : record.withKey(keyBytes))
                .map(record -> txid == LogRecord.NO_TXID ? record : record.withTxid(txid))
                .toList();
    }

    private static List<LogRecord> readText(byte[] body) {
        List<LogRecord> records = new ArrayList<>();
        forEachLine(body, (line, number) -> add(records, LogRecord.of(line)));
        return records;
    }

    private static List<LogRecord> readNdjson(byte[] body) {
        List<LogRecord> records = new ArrayList<>();
        forEachLine(body, (line, number) -> {
            try {
                if (!isBlank(line)) {
                    add(records, RecordJson.parse(line));
                }
            } catch (StreamException.Invalid invalid) {
                throw new StreamException.Invalid("line %d of the body: %s".formatted(number, invalid.getMessage()));
            }
        });
        return records;
    }

    private static void add(List<LogRecord> records, LogRecord record) {
        if (records.size() == RECORDS_MAX) {
            throw new StreamException.TooLarge(
                    "the body has more than %d records; split it into several requests".formatted(RECORDS_MAX));
        }
        records.add(record);
    }

    /**
     * Calls {@code consumer} with each line, without its line feed, and the line number. A final line feed does not
     * start another line.
     */
    private static void forEachLine(byte[] body, ObjIntConsumer<byte[]> consumer) {
        int start = 0;
        int number = 0;
        for (int i = 0; i <= body.length; i++) {
            if (i < body.length ? body[i] == '\n' : start < i) {
                consumer.accept(Arrays.copyOfRange(body, start, i), ++number);
                start = i + 1;
            }
        }
    }

    private static boolean isBlank(byte[] line) {
        for (byte b : line) {
            if (b != ' ' && b != '\t' && b != '\r') {
                return false;
            }
        }
        return true;
    }

    private static AppendBody readJson(JsonInput in, AppendOptions fromQuery, String producerInQuery)
            throws IOException {
        in.requireObject("the body");
        List<LogRecord> records = new ArrayList<>();
        AppendOptions options = fromQuery;
        String producerName = producerInQuery;
        for (String field = in.nextField(); field != null; field = in.nextField()) {
            switch (field) {
                case "records" -> readRecords(in, records);
                case "expectedOffset" -> {
                    long offset = in.integer(field);
                    requireAgreement(field, fromQuery.expectedOffset(), AppendOptions.ANY_OFFSET, offset);
                    options = options.withExpectedOffset(offset);
                }
                case "fence" -> {
                    long fence = in.integer(field);
                    requireAgreement(field, fromQuery.fence(), AppendOptions.NO_FENCE, fence);
                    options = options.withFence(fence);
                }
                case "producer" -> {
                    NamedProducer producer = readProducer(in);
                    requireAgreement(field, fromQuery.producer(), null, producer.sequence());
                    options = options.withProducer(producer.sequence());
                    producerName = producer.name();
                }
                // Accept and ignore these fields, so that the response of a read can be appended unchanged. They
                // describe the source stream.
                case "next", "nextString", "tail", "tailString" -> in.stringOrNumber(field);
                case "endOfStream" -> in.bool(field);
                default ->
                    throw JsonInput.unknownField(
                            field,
                            "records, expectedOffset, fence or producer, such as {\"records\":[{\"text\":\"hello\"}]}");
            }
        }
        return new AppendBody(records, options, producerName);
    }

    private static void requireAgreement(
            String field, @Nullable Object inQuery, @Nullable Object absent, Object inBody) {
        if (!Objects.equals(inQuery, absent) && !inBody.equals(inQuery)) {
            throw new StreamException.Invalid(
                    "%s differs between the query and the body; send it once".formatted(field));
        }
    }

    private static void readRecords(JsonInput in, List<LogRecord> records) throws IOException {
        in.requireArray("records");
        while (in.nextElement()) {
            try {
                add(records, RecordJson.read(in));
            } catch (StreamException.Invalid invalid) {
                throw new StreamException.Invalid("records[%d]: %s".formatted(records.size(), invalid.getMessage()));
            }
        }
    }

    private static NamedProducer readProducer(JsonInput in) throws IOException {
        in.requireObject("producer");
        String name = "";
        long epoch = 0;
        long sequence = -1;
        for (String field = in.nextField(); field != null; field = in.nextField()) {
            switch (field) {
                case "id" -> name = in.stringOrNumber("the producer's id");
                case "epoch" -> epoch = in.integer(field);
                case "sequence" -> sequence = in.integer(field);
                default -> throw JsonInput.unknownField(field, "id, epoch or sequence");
            }
        }
        return new NamedProducer(name, producer(name, epoch, sequence));
    }
}
