package io.daybook.proxy.kafka.produce;

import io.daybook.namespace.TopicConfig;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.record.RecordFormat;
import org.apache.kafka.common.record.internal.CompressionType;

/**
 * What a topic requires of a batch. A batch must fit into {@code max.message.bytes} as it was sent, or be within the
 * limits of a native append.
 *
 * @param config the configuration of the topic's streams
 * @param maxMessageBytes the topic's {@code max.message.bytes}
 * @param keysRequired whether every record must have a key
 * @param keepsTimestamps whether the producer's timestamps are stored
 * @param compressionType the topic's {@code compression.type} that is in effect
 */
record BatchRules(
        StreamConfig config,
        long maxMessageBytes,
        boolean keysRequired,
        boolean keepsTimestamps,
        String compressionType) {
    /** The size up to which a compressed batch may expand. */
    static final int EXPANDED_BYTES_MAX = 64 << 20;

    // A gRPC client accepts responses of 4 MiB by default, including the framing of the record and of each header.
    private static final int EXPANDED_RECORD_BYTES_MAX = (4 << 20) - 256;
    private static final long HEADER_FRAMING_BYTES = 12;

    static BatchRules of(Topic topic) {
        return new BatchRules(
                topic.config(),
                topic.maxMessageBytes(),
                topic.compacted(),
                !topic.logAppendTime(),
                topic.settings().compressionType());
    }

    /** Returns whether consumers may receive a batch with the codec that its producer has used. */
    boolean keepsCodec(CompressionType codec) {
        return codec != CompressionType.NONE
                && (compressionType.equals(TopicConfig.PRODUCER_COMPRESSION) || compressionType.equals(codec.name));
    }

    /** Returns the limit on the decompressed size of a batch that was sent with {@code sentBytes}. */
    int plainBytesMax(int sentBytes) {
        return sentBytes <= maxMessageBytes
                ? Math.max(EXPANDED_BYTES_MAX, sentBytes)
                : config.batchSizeMax().intBytes();
    }

    /** Throws TooLarge unless a batch that was sent with {@code sentBytes} may contain such a record. */
    void checkRecord(int sentBytes, int contentBytes, int headers) {
        if (contentBytes <= config.recordSizeMax().bytes()) {
            return;
        }
        if (sentBytes > maxMessageBytes) {
            throw batchTooLarge(sentBytes);
        }
        long bytes = contentBytes + HEADER_FRAMING_BYTES * headers;
        if (bytes > EXPANDED_RECORD_BYTES_MAX) {
            throw new StreamException.TooLarge(
                    "a record with %d headers expands to %d bytes, which is over the limit of %d; send smaller records"
                            .formatted(headers, bytes, EXPANDED_RECORD_BYTES_MAX));
        }
    }

    /** Returns how many bytes of encoded records fit into one batch of the stream. */
    int partBytesMax() {
        return config.batchSizeMax().intBytes()
                - RecordFormat.headerBytes(config.eventTimes())
                - RecordFormat.FRAME_BYTES;
    }

    StreamException batchTooLarge(int sentBytes) {
        String problem = sentBytes <= maxMessageBytes
                ? "expands to more than the limit of %d bytes".formatted(plainBytesMax(sentBytes))
                : "is over the topic's max.message.bytes of %d".formatted(maxMessageBytes);
        return new StreamException.TooLarge(
                "a batch of %d bytes %s; send smaller records, or lower batch.size if the batch has several records"
                        .formatted(sentBytes, problem));
    }

    StreamException recordTooLarge(int recordBytes) {
        return new StreamException.TooLarge(
                "a record of %d bytes without compression is over the stream's limit of %d; send smaller records"
                        .formatted(recordBytes, partBytesMax()));
    }
}
