package io.daybook.stream;

import io.daybook.base.config.DataSize;
import io.daybook.base.error.Check;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Replication;
import java.time.Duration;
import java.util.Objects;

/**
 * How a stream is kept; stored in its record, so that every process agrees.
 *
 * @param replication of its ledgers
 * @param digestType how entries of its ledgers are protected
 * @param codec how bodies are compressed, where that saves a tenth or more
 * @param txidMode who gives ordering numbers; fixed at creation
 * @param initialOffset offset of the first record; fixed at creation
 * @param segmentSizeMax a segment that has grown so large is followed by a new one; 64 KiB to 1 TiB
 * @param segmentAgeMax a segment that has data and is so old is followed by a new one; 1 s to 10 years
 * @param recordSizeMax largest content of one record; 1 B to 4 MiB
 * @param batchSizeMax largest batch, hence largest append request; at least 64 KiB over {@code recordSizeMax}, at most 4 MiB + 64 KiB
 * @param retention how long records are kept
 * @param fenceRequired whether every append must name a fence; see {@link StreamWriter#fence}
 */
public record StreamConfig(
        Replication replication,
        DigestType digestType,
        Codec codec,
        TxidMode txidMode,
        long initialOffset,
        DataSize segmentSizeMax,
        Duration segmentAgeMax,
        DataSize recordSizeMax,
        DataSize batchSizeMax,
        Retention retention,
        boolean fenceRequired) {

    /** 3/3/2, CRC32C, lz4, segments of 1 GiB or 4 h, records up to 1 MiB. */
    public static final StreamConfig DEFAULT = new StreamConfig(
            Replication.DEFAULT,
            DigestType.CRC32C,
            Codec.LZ4,
            TxidMode.TIMESTAMP,
            0,
            DataSize.gibibytes(1),
            Duration.ofHours(4),
            DataSize.mebibytes(1),
            DataSize.mebibytes(4),
            Retention.FOREVER,
            false);

    private static final int ENSEMBLE_MAX = 64; // as for ledgers
    private static final long INITIAL_OFFSET_MAX = 1L << 62; // room for as many records again

    public StreamConfig {
        Objects.requireNonNull(replication, "a stream needs a replication, such as Replication.DEFAULT");
        Objects.requireNonNull(digestType, "a stream needs a digest type, such as DigestType.CRC32C");
        Objects.requireNonNull(codec, "a stream needs a codec, if Codec.NONE");
        Objects.requireNonNull(retention, "a stream needs a retention, such as Retention.FOREVER");
        Objects.requireNonNull(txidMode, "a stream needs a txid mode, such as TxidMode.TIMESTAMP");
        Check.argument(
                replication.ensemble() <= ENSEMBLE_MAX,
                "an ensemble of %s is too large: at most %s bookies",
                replication.ensemble(),
                ENSEMBLE_MAX);
        Check.argument(
                initialOffset >= 0 && initialOffset <= INITIAL_OFFSET_MAX,
                "the initial offset is %s but must be 0 to 2^62",
                initialOffset);
        Check.argument(
                segmentSizeMax.bytes() >= 64 << 10 && segmentSizeMax.bytes() <= 1L << 40,
                "segments of %s are outside 64KiB to 1024GiB",
                segmentSizeMax);
        Check.argument(
                segmentAgeMax.compareTo(Duration.ofSeconds(1)) >= 0
                        && segmentAgeMax.compareTo(Duration.ofDays(3650)) <= 0,
                "a segment age of %s is outside 1s to 10 years",
                segmentAgeMax);
        Check.argument(
                recordSizeMax.bytes() >= 1 && recordSizeMax.bytes() <= 4 << 20,
                "records of %s are outside 1B to 4MiB",
                recordSizeMax);
        Check.argument(
                batchSizeMax.bytes() <= (4 << 20) + (64 << 10),
                "the batch size of %s is too large; set it to at most 4160KiB",
                batchSizeMax);
        DataSize batchSizeMin = DataSize.bytes(recordSizeMax.bytes() + (64 << 10));
        Check.argument(
                batchSizeMax.bytes() >= batchSizeMin.bytes(),
                "the batch size (%s) must exceed the record size (%s) by 64KiB or more; set the batch size to at least"
                        + " %s, or lower the record size",
                batchSizeMax,
                recordSizeMax,
                batchSizeMin);
    }

    /**
     * Creates a configuration that keeps all records and accepts appends without a fence.
     *
     * @deprecated use {@link #builder}
     */
    @Deprecated
    public StreamConfig(
            Replication replication,
            DigestType digestType,
            Codec codec,
            TxidMode txidMode,
            long initialOffset,
            DataSize segmentSizeMax,
            Duration segmentAgeMax,
            DataSize recordSizeMax,
            DataSize batchSizeMax) {
        this(
                replication,
                digestType,
                codec,
                txidMode,
                initialOffset,
                segmentSizeMax,
                segmentAgeMax,
                recordSizeMax,
                batchSizeMax,
                Retention.FOREVER,
                false);
    }

    public StreamConfig withReplication(Replication next) {
        return toBuilder().replication(next).build();
    }

    public StreamConfig withDigestType(DigestType next) {
        return toBuilder().digestType(next).build();
    }

    public StreamConfig withCodec(Codec next) {
        return toBuilder().codec(next).build();
    }

    public StreamConfig withTxidMode(TxidMode next) {
        return toBuilder().txidMode(next).build();
    }

    public StreamConfig withInitialOffset(long next) {
        return toBuilder().initialOffset(next).build();
    }

    public StreamConfig withSegmentSizeMax(DataSize next) {
        return toBuilder().segmentSizeMax(next).build();
    }

    public StreamConfig withSegmentAgeMax(Duration next) {
        return toBuilder().segmentAgeMax(next).build();
    }

    public StreamConfig withRetention(Retention next) {
        return toBuilder().retention(next).build();
    }

    public StreamConfig withFenceRequired(boolean next) {
        return toBuilder().fenceRequired(next).build();
    }

    /** Returns a builder that starts from {@link #DEFAULT}. */
    public static Builder builder() {
        return DEFAULT.toBuilder();
    }

    /** Returns a builder that starts from this configuration. */
    public Builder toBuilder() {
        return new Builder(this);
    }

    /** Builds a {@link StreamConfig}. Values are validated by {@link #build}. Not thread-safe. */
    public static final class Builder {
        private Replication replication;
        private DigestType digestType;
        private Codec codec;
        private TxidMode txidMode;
        private long initialOffset;
        private DataSize segmentSizeMax;
        private Duration segmentAgeMax;
        private DataSize recordSizeMax;
        private DataSize batchSizeMax;
        private Retention retention;
        private boolean fenceRequired;

        private Builder(StreamConfig from) {
            replication = from.replication;
            digestType = from.digestType;
            codec = from.codec;
            txidMode = from.txidMode;
            initialOffset = from.initialOffset;
            segmentSizeMax = from.segmentSizeMax;
            segmentAgeMax = from.segmentAgeMax;
            recordSizeMax = from.recordSizeMax;
            batchSizeMax = from.batchSizeMax;
            retention = from.retention;
            fenceRequired = from.fenceRequired;
        }

        /** Sets the ensemble size and quorums of the stream's ledgers. */
        public Builder replication(Replication replication) {
            this.replication = replication;
            return this;
        }

        /** Sets the checksum of entries. */
        public Builder digestType(DigestType digestType) {
            this.digestType = digestType;
            return this;
        }

        /** Sets the compression of batches. */
        public Builder codec(Codec codec) {
            this.codec = codec;
            return this;
        }

        /** Sets who assigns transaction ids; fixed once the stream is created. */
        public Builder txidMode(TxidMode txidMode) {
            this.txidMode = txidMode;
            return this;
        }

        /** Sets the offset of the first record; fixed once the stream is created. */
        public Builder initialOffset(long initialOffset) {
            this.initialOffset = initialOffset;
            return this;
        }

        /** Sets the size at which a segment rolls, 64 KiB to 1 TiB. */
        public Builder segmentSizeMax(DataSize segmentSizeMax) {
            this.segmentSizeMax = segmentSizeMax;
            return this;
        }

        /** Sets the age at which a segment with data rolls, 1 s to 10 years. */
        public Builder segmentAgeMax(Duration segmentAgeMax) {
            this.segmentAgeMax = segmentAgeMax;
            return this;
        }

        /** Sets the maximum size of a record, 1 B to 4 MiB. */
        public Builder recordSizeMax(DataSize recordSizeMax) {
            this.recordSizeMax = recordSizeMax;
            return this;
        }

        /** Sets the maximum size of a batch, from 64 KiB above the record size to 4 MiB + 64 KiB. */
        public Builder batchSizeMax(DataSize batchSizeMax) {
            this.batchSizeMax = batchSizeMax;
            return this;
        }

        /** Sets how long records are kept. */
        public Builder retention(Retention retention) {
            this.retention = retention;
            return this;
        }

        /** Sets whether every append must name a fence. */
        public Builder fenceRequired(boolean fenceRequired) {
            this.fenceRequired = fenceRequired;
            return this;
        }

        /**
         * Returns the configuration. The builder can be used again.
         *
         * @throws IllegalArgumentException if a value is out of range
         */
        public StreamConfig build() {
            return new StreamConfig(
                    replication,
                    digestType,
                    codec,
                    txidMode,
                    initialOffset,
                    segmentSizeMax,
                    segmentAgeMax,
                    recordSizeMax,
                    batchSizeMax,
                    retention,
                    fenceRequired);
        }
    }
}
