package io.daybook.proxy.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.daybook.base.config.DataSize;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Replication;
import io.daybook.proxy.proto.AppendGroup;
import io.daybook.proxy.proto.AppendRequest;
import io.daybook.proxy.proto.AppendResponse;
import io.daybook.proxy.proto.ArchivingConfig;
import io.daybook.proxy.proto.ArchivingProgress;
import io.daybook.proxy.proto.Attempt;
import io.daybook.proxy.proto.CommandRequest;
import io.daybook.proxy.proto.CompactionConfig;
import io.daybook.proxy.proto.CompactionProgress;
import io.daybook.proxy.proto.Config;
import io.daybook.proxy.proto.Encoded;
import io.daybook.proxy.proto.Header;
import io.daybook.proxy.proto.Position;
import io.daybook.proxy.proto.Producer;
import io.daybook.proxy.proto.Properties;
import io.daybook.proxy.proto.Property;
import io.daybook.proxy.proto.Proxy;
import io.daybook.proxy.proto.ReadRequest;
import io.daybook.proxy.proto.ReadResponse;
import io.daybook.proxy.proto.Record;
import io.daybook.proxy.proto.ResolveResponse;
import io.daybook.proxy.proto.Segment;
import io.daybook.proxy.proto.Stream;
import io.daybook.proxy.proto.StreamTopic;
import io.daybook.proxy.proto.TxidsResponse;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.ArchiveStatus;
import io.daybook.stream.Codec;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.CompactionStatus;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.PositionToken;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ProxiedRequest;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.RecordHeader;
import io.daybook.stream.Records;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.TxidMode;
import io.daybook.stream.TxidRange;
import io.daybook.stream.WriterCommand;
import io.daybook.stream.record.EncodedBody;
import io.daybook.stream.record.EncodedRecords;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Converts between protobuf messages and the values of the stream API. Record content is not copied into messages. */
public final class Messages {
    /** The value of a limit in {@link ArchivingConfig} that stands for no limit. */
    private static final long NO_ARCHIVE_LIMIT = -1;

    /**
     * How many appends of a producer one request can combine, unless each has one record. Each needs a frame in its
     * batch.
     */
    public static final int COMBINED_APPENDS_MAX = 1_024;

    // The maximum size of encoded records after decompression. This is the same as the size limit of a whole request.
    private static final int ENCODED_BYTES_MAX = 8 << 20;

    private Messages() {}

    /**
     * Returns the value of an unsigned 64-bit field.
     *
     * @throws StreamException.Invalid if the value is 2^63 or more
     */
    public static long unsigned(String field, long value) {
        if (value < 0) {
            throw new StreamException.Invalid(
                    "%s must be below 2^63, not %s".formatted(field, Long.toUnsignedString(value)));
        }
        return value;
    }

    /** Builds a value from the fields of a request, and reports an IllegalArgumentException as Invalid. */
    public static <T> T buildOrReject(Supplier<T> value) {
        try {
            return value.get();
        } catch (IllegalArgumentException invalid) {
            throw new StreamException.Invalid(String.valueOf(invalid.getMessage()));
        }
    }

    // ---- records

    public static Record of(LogRecord record) {
        return builder(record).build();
    }

    private static Record.Builder builder(LogRecord record) {
        Record.Builder message = Record.newBuilder();
        byte[] value = record.value();
        if (value != null) {
            message.setValue(wrap(value));
        }
        byte[] key = record.key();
        if (key != null) {
            message.setKey(wrap(key));
        }
        for (RecordHeader header : record.headers()) {
            message.addHeaders(Header.newBuilder()
                    .setName(wrap(header.name()))
                    .setValue(wrap(header.value()))
                    .setNullValue(!header.hasValue()));
        }
        if (record.eventTime() != LogRecord.NO_EVENT_TIME) {
            message.setEventTime(record.eventTime());
        }
        if (record.txid() != LogRecord.NO_TXID) {
            message.setTxid(record.txid());
        }
        return message;
    }

    public static Record of(ReadRecord record) {
        return builder(record.content())
                .setOffset(record.offset())
                .setTimestamp(record.timestamp())
                .setTxid(record.txid())
                .build();
    }

    private static LogRecord content(Record message) {
        List<RecordHeader> headers = new ArrayList<>(message.getHeadersCount());
        for (Header header : message.getHeadersList()) {
            if (header.getNullValue() && !header.getValue().isEmpty()) {
                throw new StreamException.Invalid("a header has both a value and null_value; set only one of them");
            }
            headers.add(new RecordHeader(
                    header.getName().toByteArray(), header.getValue().toByteArray(), !header.getNullValue()));
        }
        LogRecord record = LogRecord.read(
                message.hasKey() ? message.getKey().toByteArray() : null,
                headers,
                message.hasValue() ? message.getValue().toByteArray() : null);
        return message.hasEventTime() ? record.withEventTime(unsigned("event_time", message.getEventTime())) : record;
    }

    /**
     * Returns the records of an append request.
     *
     * @throws StreamException.Invalid if the request has pre-encoded records that a reader could not decode
     */
    public static List<LogRecord> records(AppendRequest request) {
        if (request.hasKafkaBatch()) {
            throw new StreamException.Invalid("kafka_batch is only for the ordered sessions of proxies; omit it");
        }
        if (!request.hasGroup()) {
            return records(request.getRecordsList(), request.hasEncoded() ? request.getEncoded() : null);
        }
        if (request.hasEncoded() || request.getRecordsCount() > 0) {
            throw new StreamException.Invalid("a request with a group must have its records in that group");
        }
        AppendGroup group = request.getGroup();
        List<LogRecord> records = records(group.getRecordsList(), group.hasEncoded() ? group.getEncoded() : null);
        if (group.getAppendSizesCount() > 0) {
            checkAppendSizes(request, records.size());
        }
        return records;
    }

    private static void checkAppendSizes(AppendRequest request, int records) {
        List<Integer> sizes = request.getGroup().getAppendSizesList();
        long total = 0;
        for (int size : sizes) {
            total += size > 0 ? size : records + 1L;
        }
        if (!request.hasProducer() || total != records || request.getProducer().getSequence() + sizes.size() < 0) {
            throw new StreamException.Invalid(
                    "append_sizes needs a producer, and positive sizes that add up to the %d records"
                            .formatted(records));
        }
        if (sizes.size() > COMBINED_APPENDS_MAX && sizes.size() != records) {
            throw new StreamException.Invalid(
                    "a request combines %d appends, but at most %d are allowed; send several requests"
                            .formatted(sizes.size(), COMBINED_APPENDS_MAX));
        }
    }

    private static List<LogRecord> records(List<Record> messages, @Nullable Encoded encoded) {
        if (encoded != null && !messages.isEmpty()) {
            throw new StreamException.Invalid("a request has either records or encoded ones; send two requests");
        }
        if (encoded != null) {
            return encoded(encoded);
        }
        List<LogRecord> records = new ArrayList<>(messages.size());
        for (Record message : messages) {
            LogRecord record = content(message);
            records.add(message.hasTxid() ? record.withTxid(unsigned("txid", message.getTxid())) : record);
        }
        return records;
    }

    private static EncodedRecords encoded(Encoded message) {
        Codec codec;
        try {
            codec = message.getCodec().isEmpty() ? Codec.NONE : Codec.valueOf(message.getCodec());
        } catch (IllegalArgumentException unknown) {
            throw new StreamException.Invalid(
                    "unknown codec '%s'; use NONE, LZ4 or ZSTD".formatted(message.getCodec()));
        }
        boolean txids = message.hasFirstTxid();
        return EncodedRecords.checked(
                new EncodedBody(
                        codec,
                        message.getBody().toByteArray(),
                        message.getChecksum(),
                        message.getCount(),
                        message.getLength(),
                        txids ? unsigned("first_txid", message.getFirstTxid()) : LogRecord.NO_TXID,
                        txids ? unsigned("last_txid", message.getLastTxid()) : LogRecord.NO_TXID),
                ENCODED_BYTES_MAX);
    }

    private static Encoded of(EncodedBody body) {
        Encoded.Builder message = Encoded.newBuilder()
                .setBody(wrap(body.bytes()))
                .setCodec(body.codec().name())
                .setChecksum(body.crc())
                .setCount(body.count())
                .setLength(body.plainLength());
        if (body.hasTxids()) {
            message.setFirstTxid(body.firstTxid()).setLastTxid(body.lastTxid());
        }
        return message.build();
    }

    private static ByteString wrap(byte[] bytes) {
        return UnsafeByteOperations.unsafeWrap(bytes);
    }

    /** Returns the records and gaps of a response, without its stored batches. */
    public static Records records(ReadResponse response) {
        List<ReadRecord> records = new ArrayList<>(response.getRecordsCount());
        for (Record message : response.getRecordsList()) {
            records.add(
                    new ReadRecord(message.getOffset(), message.getTimestamp(), message.getTxid(), content(message)));
        }
        List<Gap> gaps = new ArrayList<>();
        for (io.daybook.proxy.proto.Gap gap : response.getGapsList()) {
            gaps.add(new Gap(gap.getFrom(), gap.getTo(), reason(gap.getReason())));
        }
        return new Records(records, response.getEnd(), gaps);
    }

    // ---- gaps

    public static io.daybook.proxy.proto.Gap of(Gap gap) {
        return io.daybook.proxy.proto.Gap.newBuilder()
                .setFrom(gap.from())
                .setTo(gap.to())
                .setReason(reason(gap.reason()))
                .build();
    }

    private static io.daybook.proxy.proto.Gap.Reason reason(Gap.Reason reason) {
        return switch (reason) {
            case TRUNCATED -> io.daybook.proxy.proto.Gap.Reason.TRUNCATED;
            case LOST -> io.daybook.proxy.proto.Gap.Reason.LOST;
            case CORRUPT -> io.daybook.proxy.proto.Gap.Reason.CORRUPT;
            case REMOVED -> io.daybook.proxy.proto.Gap.Reason.REMOVED;
        };
    }

    private static Gap.Reason reason(io.daybook.proxy.proto.Gap.Reason reason) {
        return switch (reason) {
            case TRUNCATED -> Gap.Reason.TRUNCATED;
            case LOST -> Gap.Reason.LOST;
            case CORRUPT -> Gap.Reason.CORRUPT;
            case REMOVED -> Gap.Reason.REMOVED;
            default ->
                throw new StreamException.Invalid("the reason for a gap must be TRUNCATED, LOST, CORRUPT or REMOVED");
        };
    }

    public static ReaderOptions skipping(List<io.daybook.proxy.proto.Gap.Reason> reasons) {
        Set<Gap.Reason> skipped = EnumSet.noneOf(Gap.Reason.class);
        reasons.forEach(reason -> skipped.add(reason(reason)));
        return ReaderOptions.DEFAULT.withSkipped(skipped);
    }

    public static ReaderOptions options(ReadRequest request) {
        return skipping(request.getSkipList()).withStored(request.getStored());
    }

    public static List<io.daybook.proxy.proto.Gap.Reason> of(ReaderOptions options) {
        return options.skipped().stream().map(Messages::reason).toList();
    }

    // ---- appends

    public static AppendOptions options(AppendRequest request) {
        AppendOptions options = AppendOptions.DEFAULT;
        if (request.hasExpectedOffset()) {
            options = options.withExpectedOffset(unsigned("expected_offset", request.getExpectedOffset()));
        }
        if (request.hasFence()) {
            options = options.withFence(unsigned("fence", request.getFence()));
        }
        if (request.hasProducer()) {
            Producer producer = request.getProducer();
            long numericId = producer.hasNumber() ? producer.getNumber() : producerId(producer.getName());
            options = options.withProducer(
                    buildOrReject(() -> new ProducerSequence(numericId, producer.getEpoch(), producer.getSequence())));
        }
        ProxiedRequest writer = writer(
                        request.hasWriterEpoch(),
                        request.getWriterEpoch(),
                        request.getGroup().getLeaderEpoch())
                .withByName(request.getGroup().getByName());
        return options.withProxied(writer.combining(
                request.getGroup().getAppendSizesList(), request.getGroup().getWhole()));
    }

    private static ProxiedRequest writer(boolean hasEpoch, long epoch, long leaderEpoch) {
        if (hasEpoch && leaderEpoch != 0) {
            throw new StreamException.Invalid("set either writer_epoch or leader_epoch, not both");
        }
        if (leaderEpoch != 0) {
            return ProxiedRequest.of(unsigned("leader_epoch", leaderEpoch), true);
        }
        return hasEpoch ? ProxiedRequest.of(unsigned("writer_epoch", epoch), false) : ProxiedRequest.NONE;
    }

    /** Returns a builder for a command. The caller must still set the stream. */
    public static CommandRequest.Builder of(WriterCommand command) {
        CommandRequest.Builder request = CommandRequest.newBuilder()
                .setKind(CommandRequest.Kind.valueOf(command.kind().name()))
                .setOffset(command.offset());
        WriterCommand.Property property = command.property();
        if (property != null) {
            request.getPropertyBuilder().setKey(property.key()).setSequence(property.sequence());
            if (property.value() != null) {
                request.getPropertyBuilder().setValue(property.value());
            }
        }
        AppendOptions guard = command.guard();
        if (guard.fence() != AppendOptions.NO_FENCE) {
            request.setFence(guard.fence());
        }
        if (guard.proxied().leader()) {
            request.setLeaderEpoch(guard.proxied().writerEpoch())
                    .setByName(guard.proxied().byName());
        } else if (guard.proxied().writerEpoch() != ProxiedRequest.NO_WRITER) {
            request.setWriterEpoch(guard.proxied().writerEpoch());
        }
        return request;
    }

    public static WriterCommand command(CommandRequest request) {
        if (request.getKind() == CommandRequest.Kind.UNRECOGNIZED) {
            throw new StreamException.Invalid(
                    "kind must be BARRIER, TRUNCATE, SEAL, RESIGN or SET_PROPERTY, not " + request.getKindValue());
        }
        if (request.getKind() != CommandRequest.Kind.TRUNCATE && request.getOffset() != 0) {
            throw new StreamException.Invalid("offset applies only to the kind TRUNCATE");
        }
        AppendOptions guard = AppendOptions.DEFAULT
                .withFence(request.hasFence() ? unsigned("fence", request.getFence()) : AppendOptions.NO_FENCE)
                .withProxied(writer(request.hasWriterEpoch(), request.getWriterEpoch(), request.getLeaderEpoch())
                        .withByName(request.getByName()));
        if (request.hasProperty() != (request.getKind() == CommandRequest.Kind.SET_PROPERTY)) {
            throw new StreamException.Invalid("set property if the kind is SET_PROPERTY, and only then");
        }
        if (request.hasProperty()) {
            Property property = request.getProperty();
            return WriterCommand.of(
                    new WriterCommand.Property(
                            property.getKey(),
                            property.hasValue() ? property.getValue() : null,
                            unsigned("sequence", property.getSequence())),
                    guard);
        }
        return new WriterCommand(
                WriterCommand.Kind.valueOf(request.getKind().name()), unsigned("offset", request.getOffset()), guard);
    }

    public static TxidsResponse of(TxidRange txids) {
        TxidsResponse.Builder response = TxidsResponse.newBuilder();
        txids.first().ifPresent(response::setFirst);
        txids.last().ifPresent(response::setLast);
        return response.build();
    }

    public static TxidRange txids(TxidsResponse response) {
        return new TxidRange(
                response.hasFirst() ? OptionalLong.of(response.getFirst()) : OptionalLong.empty(),
                response.hasLast() ? OptionalLong.of(response.getLast()) : OptionalLong.empty());
    }

    /**
     * Converts a producer's name to its numeric id.
     *
     * @throws StreamException.Invalid if the name is empty, because unrelated clients would then share an id
     */
    public static long producerId(String name) {
        if (name.isEmpty()) {
            throw new StreamException.Invalid(
                    "the producer has neither a name nor a number; set one that no other client of the stream uses");
        }
        return ProducerSequence.idOf(name);
    }

    /** Returns a builder for an append request. The caller must still set the stream. */
    public static AppendRequest.Builder append(List<LogRecord> records, AppendOptions options) {
        AppendRequest.Builder request = of(options);
        if (records instanceof EncodedRecords encoded) {
            request.setEncoded(of(encoded.body()));
        } else {
            records.forEach(record -> request.addRecords(of(record)));
        }
        ProxiedRequest proxied = options.proxied();
        if (proxied.leader() || proxied.isCombined()) {
            AppendGroup.Builder group = request.getGroupBuilder()
                    .setLeaderEpoch(proxied.leader() ? proxied.writerEpoch() : 0)
                    .addAllAppendSizes(proxied.appendSizes())
                    .setWhole(proxied.whole())
                    .setByName(proxied.byName())
                    .addAllRecords(request.getRecordsList());
            if (request.hasEncoded()) {
                group.setEncoded(request.getEncoded());
            }
            request.clearRecords().clearEncoded();
        }
        return request;
    }

    /** Returns an append request without records. */
    public static AppendRequest.Builder of(AppendOptions options) {
        AppendRequest.Builder request = AppendRequest.newBuilder();
        if (options.expectedOffset() != AppendOptions.ANY_OFFSET) {
            request.setExpectedOffset(options.expectedOffset());
        }
        if (options.fence() != AppendOptions.NO_FENCE) {
            request.setFence(options.fence());
        }
        ProducerSequence producer = options.producer();
        if (producer != null) {
            request.setProducer(of(producer));
        }
        if (!options.proxied().leader() && options.proxied().writerEpoch() != ProxiedRequest.NO_WRITER) {
            request.setWriterEpoch(options.proxied().writerEpoch());
        }
        return request;
    }

    public static Producer of(ProducerSequence producer) {
        return Producer.newBuilder()
                .setNumber(producer.producer())
                .setEpoch(producer.epoch())
                .setSequence(producer.sequence())
                .build();
    }

    public static AppendResponse of(AppendResult result) {
        return AppendResponse.newBuilder()
                .setFirstOffset(Math.max(0, result.firstOffset()))
                .setLastOffset(Math.max(0, result.lastOffset()))
                .setTimestamp(result.timestamp())
                .setDuplicate(result.duplicate())
                .setForgotten(result.firstOffset() < 0)
                .build();
    }

    public static AppendResult result(AppendResponse response) {
        return new AppendResult(
                response.getForgotten() ? -1 : response.getFirstOffset(),
                response.getForgotten() ? -1 : response.getLastOffset(),
                response.getTimestamp(),
                response.getDuplicate());
    }

    // ---- positions

    public static StartPosition start(Position position) {

        return switch (position.getAtCase()) {
            case OFFSET -> StartPosition.offset(unsigned("offset", position.getOffset()));
            case LAST -> StartPosition.last(unsigned("last", position.getLast()));
            case EXACT_TXID -> StartPosition.exactTxid(unsigned("exact_txid", position.getExactTxid()));
            case TIME -> StartPosition.time(Instant.ofEpochMilli(unsigned("time", position.getTime())));
            case EVENT_TIME -> StartPosition.eventTime(unsigned("event_time", position.getEventTime()));
            case TXID -> StartPosition.txid(unsigned("txid", position.getTxid()));
            case CURSOR -> StartPosition.cursor(position.getCursor());
            case TOKEN -> StartPosition.token(buildOrReject(() -> PositionToken.parse(position.getToken())));
            case PLACE, AT_NOT_SET ->
                switch (position.getPlace()) {
                    case HEAD -> StartPosition.head();
                    case TAIL -> StartPosition.tail();
                    case UNRECOGNIZED ->
                        throw new StreamException.Invalid(
                                "place must be HEAD or TAIL, not %d".formatted(position.getPlaceValue()));
                };
        };
    }

    public static ResolveResponse of(PositionToken token) {
        return ResolveResponse.newBuilder()
                .setOffset(token.offset())
                .setToken(token.toString())
                .build();
    }

    public static Attempt of(AppendAttempt attempt) {
        return Attempt.newBuilder()
                .setStream(attempt.stream().value())
                .setEpoch(attempt.epoch())
                .setFirstOffset(attempt.firstOffset())
                .setCount(attempt.count())
                .build();
    }

    /**
     * Converts the protobuf form of an append attempt.
     *
     * @throws StreamException.Invalid if it has no stream id
     */
    public static AppendAttempt attempt(Attempt message) {
        if (message.getStream() == 0) {
            throw new StreamException.Invalid("the attempt has no stream id; send Failure.attempt unchanged");
        }
        return new AppendAttempt(
                new StreamId(message.getStream()), message.getEpoch(), message.getFirstOffset(), message.getCount());
    }

    public static Position of(StartPosition start) {
        Position.Builder position = Position.newBuilder();
        return switch (start.kind()) {
            case HEAD -> position.setPlace(Position.Place.HEAD).build();
            case TAIL -> position.setPlace(Position.Place.TAIL).build();
            case OFFSET -> position.setOffset(start.value()).build();
            case TOKEN -> position.setToken(String.valueOf(start.token())).build();
            case LAST -> position.setLast(start.value()).build();
            case TIME -> position.setTime(start.value()).build();
            case EVENT_TIME -> position.setEventTime(start.value()).build();
            case TXID -> position.setTxid(start.value()).build();
            case EXACT_TXID -> position.setExactTxid(start.value()).build();
            case CURSOR -> position.setCursor(String.valueOf(start.cursor())).build();
        };
    }

    // ---- streams

    public static Stream of(StreamInfo info) {
        StreamOwner owner = info.owner();
        Stream.Builder stream = Stream.newBuilder()
                .setName(info.name())
                .setId(info.id().value())
                .setHead(info.head())
                .setTail(info.tail())
                .setSealed(info.sealed())
                .setCreated(info.createdMillis())
                .setEpoch(info.epoch())
                .setOwner(owner == null ? "" : owner.address())
                .setConfig(of(info.config()));
        for (StreamInfo.Segment segment : info.segments()) {
            stream.addSegments(Segment.newBuilder()
                    .setSequence(segment.sequence())
                    .setLedger(segment.ledger())
                    .setState(segment.state())
                    .setStartOffset(segment.startOffset())
                    .setEndOffset(segment.endOffset())
                    .setBytes(segment.bytes()));
        }
        StreamInfo.TopicPartition topic = info.topic();
        if (topic != null) {
            stream.setTopic(StreamTopic.newBuilder()
                    .setName(topic.name())
                    .setPartition(topic.partition())
                    .setPartitionCount(topic.partitionCount()));
        }
        CompactionStatus compaction = info.compaction();
        if (compaction != null) {
            stream.setCompaction(progress(compaction));
        }
        ArchiveStatus archive = info.archive();
        if (archive != null) {
            stream.setArchive(progress(archive));
        }
        return stream.build();
    }

    private static ArchivingProgress progress(ArchiveStatus status) {
        ArchivingProgress.Builder progress = ArchivingProgress.newBuilder()
                .setCopiedOffset(status.copiedOffset())
                .setLocalOffset(status.localOffset())
                .setCopiedBytes(status.copiedBytes())
                .setEvictedBytes(status.evictedBytes())
                .setUncopiedBytes(status.uncopiedBytes());
        String failure = status.failure();
        if (failure != null) {
            progress.setFailure(failure);
        }
        return progress.build();
    }

    private static ArchiveStatus status(ArchivingProgress progress) {
        return new ArchiveStatus(
                progress.getCopiedOffset(),
                progress.getLocalOffset(),
                progress.getCopiedBytes(),
                progress.getEvictedBytes(),
                progress.getUncopiedBytes(),
                progress.hasFailure() ? progress.getFailure() : null);
    }

    public static ArchivingConfig of(ArchivePolicy policy) {
        Duration age = policy.keepLocal();
        DataSize size = policy.keepLocalSize();
        Duration exposure = policy.exposureMax();
        return ArchivingConfig.newBuilder()
                .setEnabled(policy.enabled())
                .setKeepLocal(age == null ? NO_ARCHIVE_LIMIT : age.toMillis())
                .setKeepLocalSize(size == null ? NO_ARCHIVE_LIMIT : size.bytes())
                .setExposureMax(exposure == null ? NO_ARCHIVE_LIMIT : exposure.toMillis())
                .build();
    }

    /**
     * Converts an archive policy, in which an unset limit means no limit. Throws Invalid if a limit is out of range.
     */
    public static ArchivePolicy policy(ArchivingConfig config) {
        long millis = config.hasKeepLocal() ? config.getKeepLocal() : NO_ARCHIVE_LIMIT;
        long bytes = config.hasKeepLocalSize() ? config.getKeepLocalSize() : NO_ARCHIVE_LIMIT;
        long exposureMillis = config.hasExposureMax() ? config.getExposureMax() : NO_ARCHIVE_LIMIT;
        try {
            return new ArchivePolicy(
                    config.getEnabled(),
                    millis == NO_ARCHIVE_LIMIT ? null : Duration.ofMillis(millis),
                    bytes == NO_ARCHIVE_LIMIT ? null : DataSize.bytes(bytes),
                    exposureMillis == NO_ARCHIVE_LIMIT ? null : Duration.ofMillis(exposureMillis));
        } catch (IllegalArgumentException invalid) {
            throw new StreamException.Invalid("archive: %s; use -1 for no limit".formatted(invalid.getMessage()));
        }
    }

    private static CompactionProgress progress(CompactionStatus status) {
        CompactionProgress.Builder progress = CompactionProgress.newBuilder()
                .setCleanOffset(status.cleanOffset())
                .setUncompactedBytes(status.uncompactedBytes())
                .setRequested(status.requested())
                .setPassPercent(status.passPercent())
                .setPassEnd(status.passEnd());
        String failure = status.failure();
        if (failure != null) {
            progress.setFailure(failure);
        }
        return progress.build();
    }

    private static CompactionStatus status(CompactionProgress progress) {
        return new CompactionStatus(
                progress.getCleanOffset(),
                progress.getUncompactedBytes(),
                progress.getRequested(),
                progress.getPassPercent(),
                progress.hasFailure() ? progress.getFailure() : null,
                progress.getPassEnd());
    }

    public static CompactionConfig of(CompactionPolicy policy) {
        return CompactionConfig.newBuilder()
                .setEnabled(policy.enabled())
                .setLagMin(policy.lagMin().toMillis())
                .setLagMax(policy.lagMax().toMillis())
                .setDirtyRatio(policy.dirtyRatio())
                .setTombstoneRetention(policy.tombstoneRetention().toMillis())
                .build();
    }

    private static CompactionPolicy policy(CompactionConfig config) {
        return new CompactionPolicy(
                config.getEnabled(),
                Duration.ofMillis(config.getLagMin()),
                Duration.ofMillis(config.getLagMax()),
                config.getDirtyRatio(),
                Duration.ofMillis(config.getTombstoneRetention()));
    }

    public static StreamInfo info(Stream stream) {
        StreamTopic topic = stream.getTopic();
        return new StreamInfo(
                stream.getName(),
                new StreamId(stream.getId()),
                config(stream.getConfig()),
                stream.getCreated(),
                stream.getEpoch(),
                stream.getOwner().isEmpty() ? null : new StreamOwner("", stream.getOwner(), 0),
                stream.getSealed(),
                stream.getHead(),
                stream.getTail(),
                stream.getSegmentsList().stream()
                        .map(segment -> new StreamInfo.Segment(
                                segment.getSequence(),
                                segment.getLedger(),
                                segment.getState(),
                                segment.getStartOffset(),
                                segment.getEndOffset(),
                                segment.getBytes()))
                        .toList(),
                stream.hasTopic()
                        ? new StreamInfo.TopicPartition(
                                topic.getName(), topic.getPartition(), topic.getPartitionCount())
                        : null,
                stream.hasCompaction() ? status(stream.getCompaction()) : null,
                stream.hasArchive() ? status(stream.getArchive()) : null);
    }

    public static Config of(StreamConfig config) {
        Replication replication = config.replication();
        Retention retention = config.retention();
        return Config.newBuilder()
                .setEnsemble(replication.ensemble())
                .setWriteQuorum(replication.writeQuorum())
                .setAckQuorum(replication.ackQuorum())
                .setDigest(config.digestType().name())
                .setCodec(config.codec().name())
                .setApplicationTxids(config.txidMode() == TxidMode.APPLICATION)
                .setInitialOffset(config.initialOffset())
                .setSegmentSizeMax(config.segmentSizeMax().bytes())
                .setSegmentAgeMax(config.segmentAgeMax().toMillis())
                .setRecordSizeMax(config.recordSizeMax().bytes())
                .setBatchSizeMax(config.batchSizeMax().bytes())
                .setRetentionAge(retention.ageMax().toMillis())
                .setRetentionSize(retention.sizeMax().bytes())
                .setRetentionWaits(retention.unread())
                .setRetentionWaitsSizeMax(retention.unreadSizeMax().bytes())
                .setFenceRequired(config.fenceRequired())
                .setEventTimes(config.eventTimes())
                .setProperties(Properties.newBuilder().putAllValues(config.properties()))
                .setCompaction(of(config.compaction()))
                .setArchive(of(config.archive()))
                .build();
    }

    /**
     * Converts a configuration in which all fields are set.
     *
     * @throws StreamException.Invalid if the configuration is not valid
     */
    public static StreamConfig config(Config config) {
        try {
            return new StreamConfig(
                    new Replication(config.getEnsemble(), config.getWriteQuorum(), config.getAckQuorum()),
                    DigestType.valueOf(config.getDigest()),
                    Codec.valueOf(config.getCodec()),
                    config.getApplicationTxids() ? TxidMode.APPLICATION : TxidMode.TIMESTAMP,
                    config.getInitialOffset(),
                    DataSize.bytes(config.getSegmentSizeMax()),
                    Duration.ofMillis(config.getSegmentAgeMax()),
                    DataSize.bytes(config.getRecordSizeMax()),
                    DataSize.bytes(config.getBatchSizeMax()),
                    new Retention(
                            Duration.ofMillis(config.getRetentionAge()),
                            DataSize.bytes(config.getRetentionSize()),
                            config.getRetentionWaits(),
                            DataSize.bytes(config.getRetentionWaitsSizeMax())),
                    config.getFenceRequired(),
                    config.getEventTimes(),
                    config.getProperties().getValuesMap(),
                    config.hasCompaction() ? policy(config.getCompaction()) : CompactionPolicy.OFF,
                    config.hasArchive() ? policy(config.getArchive()) : ArchivePolicy.OFF,
                    /* retentionInherited= */ true);
        } catch (IllegalArgumentException invalid) {
            throw new StreamException.Invalid(String.valueOf(invalid.getMessage()));
        }
    }

    // ---- proxies

    public static Proxy of(ProxyState state) {
        return Proxy.newBuilder()
                .setAddress(state.address())
                .setStreams(state.streams())
                .setBytesPerSecond(state.bytesPerSecond())
                .setDraining(state.draining())
                .build();
    }

    public static ProxyState state(Proxy proxy) {
        return new ProxyState(proxy.getAddress(), proxy.getStreams(), proxy.getBytesPerSecond(), proxy.getDraining());
    }
}
