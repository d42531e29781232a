package io.daybook.stream;

import io.daybook.base.Internal;
import io.daybook.base.config.DataSize;
import io.daybook.base.config.Durations;
import io.daybook.base.error.Check;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Replication;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a stream. It is stored in the stream's metadata, so all writers use the same values. Start from
 * {@link #DEFAULT} or {@link #builder}.
 *
 * @param replication the ensemble size and quorums of the stream's ledgers
 * @param digestType the checksum of ledger entries
 * @param codec the compression of batches; a batch is stored compressed only if that saves at least 10%
 * @param txidMode who assigns transaction ids; cannot be changed after creation
 * @param initialOffset the offset of the first record; cannot be changed after creation
 * @param segmentSizeMax the size at which the writer starts a new segment; 64 KiB to 1 TiB
 * @param segmentAgeMax the age at which the writer replaces a segment that has records; 1 s to 10 years
 * @param recordSizeMax the maximum size of a record's key, headers and value together; 1 B to 4 MiB
 * @param batchSizeMax the maximum size of a batch, and therefore of one append; at least 64 KiB more than
 *     {@code recordSizeMax}, and at most 4 MiB + 64 KiB
 * @param retention when old records are deleted
 * @param fenceRequired whether every append must have a {@linkplain StreamWriter#fence fencing token}
 * @param eventTimes whether records may have {@linkplain LogRecord#withEventTime event times} and
 *     {@linkplain RecordHeader#withoutValue null header values}; cannot be changed after creation
 * @param properties the application's own metadata, sorted by key; see {@link #withProperties}
 * @param compaction whether and when older records of the same key are removed
 * @param archive whether closed segments are copied to the archive, and when they leave the bookies
 * @param retentionInherited whether the retention was read from a namespace or a stream, and has not been set since.
 *     This is not a setting: it is neither stored nor compared. See {@link #withCompaction}.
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
        boolean fenceRequired,
        boolean eventTimes,
        Map<String, String> properties,
        CompactionPolicy compaction,
        ArchivePolicy archive,
        @Internal boolean retentionInherited) {
    /**
     * The default configuration: three copies of which two must acknowledge, CRC32C, LZ4, segments of 1 GiB or 4 hours,
     * records of up to 1 MiB, batches of up to 4 MiB, and no retention limit.
     */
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
            false,
            false,
            Map.of(),
            CompactionPolicy.OFF,
            ArchivePolicy.OFF,
            false);

    /**
     * The key of the {@linkplain #withProperties property} that protects a stream whose oldest records are still needed.
     * A change that leaves the property in place and turns on a retention or compaction is refused. The value is the reason,
     * which the refusal quotes.
     */
    public static final String KEEP_PROPERTY = "daybook.keep";

    // The same limit as for ledgers.
    private static final int ENSEMBLE_MAX = 64;
    // The properties are part of the metadata that every segment roll writes.
    private static final int PROPERTIES_BYTES_MAX = 4 << 10;

    private static final int BATCH_OVERHEAD_BYTES = 64 << 10;

    // Leaves 2^62 offsets for records.
    private static final long INITIAL_OFFSET_MAX = 1L << 62;

    /**
     * The canonical constructor changes when a setting is added. Use {@link #builder}.
     *
     * @hidden
     */
    @Internal
    public StreamConfig {
        Objects.requireNonNull(replication, "the replication must not be null");
        Objects.requireNonNull(digestType, "the digest type must not be null");
        Objects.requireNonNull(codec, "the codec must not be null; use Codec.NONE for no compression");
        Objects.requireNonNull(retention, "the retention must not be null; use Retention.FOREVER for no limit");
        Objects.requireNonNull(compaction, "the compaction must not be null; use CompactionPolicy.OFF for none");
        Objects.requireNonNull(archive, "the archive policy must not be null; use ArchivePolicy.OFF for none");
        Objects.requireNonNull(txidMode, "the txid mode must not be null");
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
                Durations.format(segmentAgeMax));
        Check.argument(
                recordSizeMax.bytes() >= 1 && recordSizeMax.bytes() <= 4 << 20,
                "records of %s are outside 1B to 4MiB",
                recordSizeMax);
        Check.argument(
                batchSizeMax.bytes() <= (4 << 20) + (64 << 10),
                "the batch size of %s is too large; set it to at most 4160KiB",
                batchSizeMax);
        DataSize batchSizeMin = DataSize.bytes(recordSizeMax.bytes() + BATCH_OVERHEAD_BYTES);
        Check.argument(
                batchSizeMax.bytes() >= batchSizeMin.bytes(),
                "the batch size (%s) must exceed the record size (%s) by 64KiB or more; set the batch size to at least"
                        + " %s, or lower the record size",
                batchSizeMax,
                recordSizeMax,
                batchSizeMin);
        properties = checkedCopy(Objects.requireNonNull(properties, "the properties must not be null"));
    }

    private static Map<String, String> checkedCopy(Map<String, String> properties) {
        long bytes = 0;
        for (Map.Entry<String, String> property : properties.entrySet()) {
            String key = Objects.requireNonNull(property.getKey(), "the key of a property must not be null");
            String text =
                    key + '=' + Objects.requireNonNull(property.getValue(), "the value of a property must not be null");
            Check.argument(!key.isEmpty(), "the key of a property must not be empty");
            Check.argument(
                    StandardCharsets.UTF_8.newEncoder().canEncode(text), "property '%s' is not valid Unicode", key);
            bytes += text.getBytes(StandardCharsets.UTF_8).length - 1;
        }
        Check.argument(
                bytes <= PROPERTIES_BYTES_MAX,
                "the keys and values of the properties have %s bytes, but at most %s are allowed; store larger data as records",
                bytes,
                PROPERTIES_BYTES_MAX);
        return properties.isEmpty() ? Map.of() : Collections.unmodifiableMap(new TreeMap<>(properties));
    }

    /**
     * Creates a configuration without event times. The parameters are the components of this record.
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
            DataSize batchSizeMax,
            Retention retention,
            boolean fenceRequired) {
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
                retention,
                fenceRequired,
                false,
                Map.of(),
                CompactionPolicy.OFF,
                ArchivePolicy.OFF,
                false);
    }

    /**
     * Creates a configuration that keeps all records and accepts appends without a fencing token. The parameters are
     * the components of this record.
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

    /**
     * Sets the ensemble size and quorums of the stream's ledgers.
     *
     * @param next the replication
     * @return a copy of this configuration with that value
     * @throws IllegalArgumentException if the ensemble has more than 64 bookies
     */
    public StreamConfig withReplication(Replication next) {
        return toBuilder().replication(next).build();
    }

    /**
     * Sets the checksum of ledger entries.
     *
     * @param next the digest type
     * @return a copy of this configuration with that value
     */
    public StreamConfig withDigestType(DigestType next) {
        return toBuilder().digestType(next).build();
    }

    /**
     * Sets the compression of batches.
     *
     * @param next the codec
     * @return a copy of this configuration with that value
     */
    public StreamConfig withCodec(Codec next) {
        return toBuilder().codec(next).build();
    }

    /**
     * Sets who assigns transaction ids. This cannot be changed after the stream is created.
     *
     * @param next the mode
     * @return a copy of this configuration with that value
     */
    public StreamConfig withTxidMode(TxidMode next) {
        return toBuilder().txidMode(next).build();
    }

    /**
     * Sets the offset of the first record. This cannot be changed after the stream is created.
     *
     * @param next the offset, from 0 to 2^62
     * @return a copy of this configuration with that value
     * @throws IllegalArgumentException if {@code next} is out of range
     */
    public StreamConfig withInitialOffset(long next) {
        return toBuilder().initialOffset(next).build();
    }

    /**
     * Sets the size at which the writer starts a new segment.
     *
     * @param next the size, from 64 KiB to 1 TiB
     * @return a copy of this configuration with that value
     * @throws IllegalArgumentException if {@code next} is out of range
     */
    public StreamConfig withSegmentSizeMax(DataSize next) {
        return toBuilder().segmentSizeMax(next).build();
    }

    /**
     * Sets the age at which the writer replaces a segment that has records.
     *
     * @param next the age, from 1 s to 10 years
     * @return a copy of this configuration with that value
     * @throws IllegalArgumentException if {@code next} is out of range
     */
    public StreamConfig withSegmentAgeMax(Duration next) {
        return toBuilder().segmentAgeMax(next).build();
    }

    /**
     * Sets when old records are deleted.
     *
     * @param next the retention limits
     * @return a copy of this configuration with that value
     */
    public StreamConfig withRetention(Retention next) {
        return toBuilder().retention(next).build();
    }

    /**
     * Sets key compaction. Releases of Daybook without this setting cannot open a stream for which it has ever been on.
     *
     * <p>Retention also deletes the newest record of a key. Turning compaction on therefore removes the age and size
     * limits that this configuration has inherited from a namespace's defaults or from an existing stream. Limits that
     * you set with {@link #withRetention}, before or after this call, apply. That includes an inherited limit in the
     * {@code Retention} that you pass, unless you change only its protection of unread records, before this call.
     *
     * @param next the settings, such as {@link CompactionPolicy#ON}
     * @return a copy of this configuration with that value
     */
    public StreamConfig withCompaction(CompactionPolicy next) {
        return toBuilder().compaction(next).build();
    }

    /**
     * Sets archiving. Releases of Daybook without this setting cannot open a stream for which it has ever been on.
     *
     * @param next the settings, such as {@link ArchivePolicy#ON}
     * @return a copy of this configuration with that value
     */
    public StreamConfig withArchive(ArchivePolicy next) {
        return toBuilder().archive(next).build();
    }

    /**
     * Sets whether every append must have a {@linkplain AppendOptions#withFence fencing token}.
     *
     * @param next true to reject appends without a token
     * @return a copy of this configuration with that value
     */
    public StreamConfig withFenceRequired(boolean next) {
        return toBuilder().fenceRequired(next).build();
    }

    /**
     * Sets whether records may have event times and null header values. This cannot be changed after the stream is
     * created. Releases of Daybook without this setting cannot open such a stream.
     *
     * @param next true to store the stream in version 2 of the batch format, which has both
     * @return a copy of this configuration with that value
     */
    public StreamConfig withEventTimes(boolean next) {
        return toBuilder().eventTimes(next).build();
    }

    /**
     * Replaces the application's own metadata of the stream, such as the name of a schema. Daybook stores the
     * properties and interprets only {@link #KEEP_PROPERTY}. Every client that may describe the stream can read them.
     *
     * @param next keys and values with at most 4 KiB of UTF-8 in all; keys must not be empty
     * @return a copy of this configuration with that value
     * @throws IllegalArgumentException if the properties are too large or malformed
     */
    public StreamConfig withProperties(Map<String, String> next) {
        return toBuilder().properties(next).build();
    }

    /**
     * Sets or removes one of the {@linkplain #withProperties properties}.
     *
     * @param key the key of the property
     * @param value the new value, or null to remove the property
     * @return a copy of this configuration with that change
     * @throws IllegalArgumentException if the properties are too large or malformed
     */
    public StreamConfig withProperty(String key, @Nullable String value) {
        Map<String, String> next = new TreeMap<>(properties);
        next.compute(key, (same, old) -> value);
        return withProperties(next);
    }

    /**
     * Returns a copy with another record size, and with a batch size that is raised if such a record needs that.
     *
     * @hidden
     */
    @Internal
    public StreamConfig withRecordSizeFitted(DataSize next) {
        long batchBytes = Math.max(batchSizeMax.bytes(), next.bytes() + BATCH_OVERHEAD_BYTES);
        return toBuilder()
                .recordSizeMax(next)
                .batchSizeMax(DataSize.bytes(batchBytes))
                .build();
    }

    /**
     * Returns whether retention can delete the newest record of a key, although the stream is compacted.
     *
     * @hidden
     */
    @Internal
    public boolean expiresKeys() {
        return compaction.enabled() && retention.limited();
    }

    /** Returns whether {@code other} is a configuration with the same settings. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other == this
                || (other instanceof StreamConfig config && settings().equals(config.settings()));
    }

    @Override
    public int hashCode() {
        return settings().hashCode();
    }

    private List<Object> settings() {
        return List.of(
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
                fenceRequired,
                eventTimes,
                properties,
                compaction,
                archive);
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
        private CompactionPolicy compaction;
        private ArchivePolicy archive;
        private boolean fenceRequired;
        private boolean eventTimes;
        private Map<String, String> properties;

        private boolean retentionInherited;
        private final boolean wasCompacted;

        private Builder(StreamConfig from) {
            retentionInherited = from.retentionInherited;
            wasCompacted = from.compaction.enabled();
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
            compaction = from.compaction;
            archive = from.archive;
            fenceRequired = from.fenceRequired;
            eventTimes = from.eventTimes;
            properties = from.properties;
        }

        /**
         * Sets the replication of the stream's ledgers.
         *
         * @param replication the ensemble size, write quorum and ack quorum
         * @return this builder
         */
        public Builder replication(Replication replication) {
            this.replication = replication;
            return this;
        }

        /**
         * Sets the checksum of ledger entries.
         *
         * @param digestType the digest type
         * @return this builder
         */
        public Builder digestType(DigestType digestType) {
            this.digestType = digestType;
            return this;
        }

        /**
         * Sets the compression of batches.
         *
         * @param codec the codec
         * @return this builder
         */
        public Builder codec(Codec codec) {
            this.codec = codec;
            return this;
        }

        /**
         * Sets who assigns transaction ids. This cannot be changed after the stream is created.
         *
         * @param txidMode the mode
         * @return this builder
         */
        public Builder txidMode(TxidMode txidMode) {
            this.txidMode = txidMode;
            return this;
        }

        /**
         * Sets the offset of the first record. This cannot be changed after the stream is created.
         *
         * @param initialOffset the offset, from 0 to 2^62
         * @return this builder
         */
        public Builder initialOffset(long initialOffset) {
            this.initialOffset = initialOffset;
            return this;
        }

        /**
         * Sets the size at which the writer starts a new segment.
         *
         * @param segmentSizeMax the size, from 64 KiB to 1 TiB
         * @return this builder
         */
        public Builder segmentSizeMax(DataSize segmentSizeMax) {
            this.segmentSizeMax = segmentSizeMax;
            return this;
        }

        /**
         * Sets the age at which the writer replaces a segment that has records.
         *
         * @param segmentAgeMax the age, from 1 s to 10 years
         * @return this builder
         */
        public Builder segmentAgeMax(Duration segmentAgeMax) {
            this.segmentAgeMax = segmentAgeMax;
            return this;
        }

        /**
         * Sets the maximum size of a record.
         *
         * @param recordSizeMax the size, from 1 B to 4 MiB
         * @return this builder
         */
        public Builder recordSizeMax(DataSize recordSizeMax) {
            this.recordSizeMax = recordSizeMax;
            return this;
        }

        /**
         * Sets the maximum size of a batch, and therefore of one append.
         *
         * @param batchSizeMax the size, from 64 KiB more than the record size to 4 MiB + 64 KiB
         * @return this builder
         */
        public Builder batchSizeMax(DataSize batchSizeMax) {
            this.batchSizeMax = batchSizeMax;
            return this;
        }

        /**
         * Sets when old records are deleted.
         *
         * @param retention the retention limits
         * @return this builder
         */
        public Builder retention(Retention retention) {
            // A caller that only adds the protection of unread records has not asked for the limits.
            retentionInherited &= retention != null
                    && !retention.equals(this.retention)
                    && retention.equals(retention.withLimitsOf(this.retention));
            this.retention = retention;
            return this;
        }

        /**
         * Sets key compaction.
         *
         * @param compaction see {@link StreamConfig#withCompaction}
         * @return this builder
         */
        public Builder compaction(CompactionPolicy compaction) {
            this.compaction = compaction;
            return this;
        }

        /**
         * Sets archiving.
         *
         * @param archive see {@link StreamConfig#withArchive}
         * @return this builder
         */
        public Builder archive(ArchivePolicy archive) {
            this.archive = archive;
            return this;
        }

        /**
         * Sets whether every append must have a fencing token.
         *
         * @param fenceRequired true to reject appends without a token
         * @return this builder
         */
        public Builder fenceRequired(boolean fenceRequired) {
            this.fenceRequired = fenceRequired;
            return this;
        }

        /**
         * Sets whether records may have event times and null header values. This cannot be changed after the stream is
         * created.
         *
         * @param eventTimes true to accept both
         * @return this builder
         */
        public Builder eventTimes(boolean eventTimes) {
            this.eventTimes = eventTimes;
            return this;
        }

        /**
         * Sets the application's own metadata of the stream.
         *
         * @param properties see {@link StreamConfig#withProperties}
         * @return this builder
         */
        public Builder properties(Map<String, String> properties) {
            this.properties = properties;
            return this;
        }

        /**
         * Returns the configuration. The builder can be used again.
         *
         * @throws IllegalArgumentException if a value is out of range
         */
        public StreamConfig build() {
            boolean startsCompaction = !wasCompacted && compaction != null && compaction.enabled();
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
                    retentionInherited && startsCompaction ? retention.withLimitsOf(Retention.FOREVER) : retention,
                    fenceRequired,
                    eventTimes,
                    properties,
                    compaction,
                    archive,
                    retentionInherited);
        }
    }
}
