package io.daybook.stream.writer;

import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamException;
import io.daybook.stream.TxidMode;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.OpenBatch;
import io.daybook.stream.record.RecordFormat;
import io.daybook.stream.record.RecordParts;
import java.util.List;

/**
 * Validates the sizes, keys, txids and event times of an append, and computes its size. These checks do not depend on
 * earlier appends, so they run on the caller's thread. Thread-safe.
 */
final class RecordLimits {
    private final WriterEnvironment env;
    private final boolean applicationTxids;
    private final boolean eventTimes;
    private final int headerBytes;

    RecordLimits(WriterEnvironment env) {
        this.env = env;
        this.applicationTxids = env.config().txidMode() == TxidMode.APPLICATION;
        this.eventTimes = env.config().eventTimes();
        this.headerBytes = RecordFormat.headerBytes(eventTimes);
    }

    /**
     * Returns an upper bound on the bytes that the records add to a batch. Throws TooLarge or Invalid if the stream
     * cannot accept them.
     */
    int size(List<LogRecord> records, AppendOptions options) {
        int appends = options.proxied().appendSizes().size();
        // Appends of one record each share a frame.
        long frames = options.producer() == null ? 0 : appends == records.size() ? 1 : Math.max(1, appends);
        long size = frames * RecordFormat.FRAME_BYTES;
        if (records instanceof RecordParts parts) {
            return size(parts, size);
        }
        if (records instanceof EncodedRecords encoded) {
            checkRecordSize(encoded.recordBytesMax());
            size += size(encoded);
        } else {
            for (LogRecord record : records) {
                size += size(record);
            }
        }
        return checkBatchSize(size);
    }

    /** Returns the space that the parts take in the queue. It is capped, so that an empty queue accepts them. */
    private int size(RecordParts records, long frameBytes) {
        long size = 0;
        for (EncodedRecords part : records.parts()) {
            size += checkBatchSize(frameBytes + size(part));
        }
        return Math.toIntExact(
                records.parts().size() == 1
                        ? size
                        : Math.min(size, env.settings().queueSizeMax().bytes() / 2));
    }

    private int checkBatchSize(long size) {
        int batchBytesMax = env.batchBytesMax();
        if (size + headerBytes > batchBytesMax) {
            throw new StreamException.TooLarge(
                    "an append of %d bytes to stream %s is over the limit of %d for one batch; append fewer records at a time"
                            .formatted(size, env.name(), batchBytesMax));
        }
        return (int) size;
    }

    /** Validates the txids and event times of pre-encoded records, and returns an upper bound on their size. */
    private long size(EncodedRecords records) {
        checkTxid(records.hasTxids());
        checkKey(records.allKeyed());
        if (!eventTimes && records.needsEventTimes()) {
            throw RecordFormat.noEventTimes(env.name());
        }
        // The txids may be encoded again, with up to ten bytes each.
        long txids = records.hasTxids() ? 10L * records.size() : 0;
        return Math.max(records.plainLength() + txids, records.storedLength());
    }

    /** Validates a single-record append, and returns an upper bound on the bytes that it adds to a batch. */
    int size(LogRecord record) {
        long content = record.contentBytes();
        checkRecordSize(content);
        checkKey(record.key() != null);
        checkTxid(record.txid() != LogRecord.NO_TXID);
        if (!eventTimes && RecordFormat.needsEventTimes(record)) {
            throw RecordFormat.noEventTimes(env.name());
        }
        int size = OpenBatch.sizeMax(record);
        int batchBytesMax = env.batchBytesMax();
        if (size + headerBytes > batchBytesMax) {
            throw new StreamException.TooLarge(
                    "a record of %d bytes for stream %s does not fit into a batch: the stream and its bookies (frame-size-max) accept at most %d bytes; nothing was sent"
                            .formatted(content, env.name(), batchBytesMax));
        }
        return size;
    }

    private void checkRecordSize(long content) {
        long recordBytesMax = env.config().recordSizeMax().bytes();
        if (content > recordBytesMax) {
            throw new StreamException.TooLarge(
                    "a record of %d bytes for stream %s is over the limit of %d; nothing was sent"
                            .formatted(content, env.name(), recordBytesMax));
        }
    }

    private void checkKey(boolean hasKey) {
        if (!hasKey && env.config().compaction().enabled()) {
            throw new StreamException.Invalid(
                    "stream %s is compacted, so every record needs a key".formatted(env.name()));
        }
    }

    private void checkTxid(boolean hasTxid) {
        if (applicationTxids != hasTxid) {
            throw new StreamException.Invalid(
                    applicationTxids
                            ? "stream %s requires a txid on every record".formatted(env.name())
                            : "stream %s assigns txids itself; append records without one".formatted(env.name()));
        }
    }
}
