package io.daybook.proxy.service;

import static java.util.Objects.requireNonNullElse;

import io.daybook.base.config.DataSize;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Replication;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.Codec;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.Retention;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.TxidMode;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A partial stream configuration. A setting that is not set keeps the value of the configuration that these settings
 * are applied to.
 *
 * <p>Thread safety: not thread-safe. Do not change an instance after passing it to the service.
 */
public final class StreamSettings {
    private @Nullable Integer ensemble;
    private @Nullable Integer writeQuorum;
    private @Nullable Integer ackQuorum;
    private @Nullable DigestType digestType;
    private @Nullable Codec codec;
    private @Nullable TxidMode txidMode;
    private @Nullable Long initialOffset;
    private @Nullable DataSize segmentSizeMax;
    private @Nullable Duration segmentAgeMax;
    private @Nullable DataSize recordSizeMax;
    private @Nullable DataSize batchSizeMax;
    private @Nullable Duration retentionAge;
    private @Nullable DataSize retentionSize;
    private @Nullable Boolean retentionWaits;
    private @Nullable DataSize retentionWaitsSizeMax;
    private @Nullable Boolean fenceRequired;
    private @Nullable Boolean eventTimes;
    private @Nullable Boolean compact;
    private @Nullable Duration compactionLagMin;
    private @Nullable Duration compactionLagMax;
    private @Nullable Double compactionDirtyRatio;
    private @Nullable Duration tombstoneRetention;
    private @Nullable Boolean archive;
    private boolean hasKeepLocal;
    private @Nullable Duration keepLocal;
    private boolean hasKeepLocalSize;
    private @Nullable DataSize keepLocalSize;
    private boolean hasExposureMax;
    private @Nullable Duration exposureMax;
    private @Nullable Map<String, String> properties;
    private final Map<String, @Nullable String> propertyChanges = new TreeMap<>();

    /** Sets the number of bookies that store a segment. */
    public StreamSettings ensemble(int value) {
        ensemble = value;
        return this;
    }

    /** Sets the number of copies of each entry. */
    public StreamSettings writeQuorum(int value) {
        writeQuorum = value;
        return this;
    }

    /** Sets the number of copies that must be stored before an append is acknowledged. */
    public StreamSettings ackQuorum(int value) {
        ackQuorum = value;
        return this;
    }

    /** Sets the checksum of entries. */
    public StreamSettings digestType(DigestType value) {
        digestType = value;
        return this;
    }

    /** Sets the compression of batches. */
    public StreamSettings codec(Codec value) {
        codec = value;
        return this;
    }

    /** Sets whether the stream or the application assigns transaction ids; fixed once the stream is created. */
    public StreamSettings txidMode(TxidMode value) {
        txidMode = value;
        return this;
    }

    /** Sets the offset of the first record; fixed once the stream is created. */
    public StreamSettings initialOffset(long value) {
        initialOffset = value;
        return this;
    }

    /** Sets the size at which a segment rolls. */
    public StreamSettings segmentSizeMax(DataSize value) {
        segmentSizeMax = value;
        return this;
    }

    /** Sets the age at which a segment rolls. */
    public StreamSettings segmentAgeMax(Duration value) {
        segmentAgeMax = value;
        return this;
    }

    /** Sets the maximum size of a record. */
    public StreamSettings recordSizeMax(DataSize value) {
        recordSizeMax = value;
        return this;
    }

    /** Sets the maximum size of a batch. */
    public StreamSettings batchSizeMax(DataSize value) {
        batchSizeMax = value;
        return this;
    }

    /** Sets how long records are kept; zero for no limit. */
    public StreamSettings retentionAge(Duration value) {
        retentionAge = value;
        return this;
    }

    /** Sets how much data is kept; zero for no limit. */
    public StreamSettings retentionSize(DataSize value) {
        retentionSize = value;
        return this;
    }

    /** Sets whether retention keeps records that a cursor has not read. */
    public StreamSettings retentionWaits(boolean value) {
        retentionWaits = value;
        return this;
    }

    /** Sets the size limit that still applies to unread records; zero for no limit. */
    public StreamSettings retentionWaitsSizeMax(DataSize value) {
        retentionWaitsSizeMax = value;
        return this;
    }

    /** Sets whether every append must name a fence. */
    public StreamSettings fenceRequired(boolean value) {
        fenceRequired = value;
        return this;
    }

    /** Sets whether records may have event times and null header values. Fixed once the stream is created. */
    public StreamSettings eventTimes(boolean value) {
        eventTimes = value;
        return this;
    }

    /** Sets whether older records of the same key are removed. */
    public StreamSettings compact(boolean value) {
        compact = value;
        return this;
    }

    /** Sets how long records are exempt from compaction. */
    public StreamSettings compactionLagMin(Duration value) {
        compactionLagMin = value;
        return this;
    }

    /** Sets the age at which an uncompacted segment starts a pass; zero for no limit. */
    public StreamSettings compactionLagMax(Duration value) {
        compactionLagMax = value;
        return this;
    }

    /** Sets the share of uncompacted bytes that starts a pass. */
    public StreamSettings compactionDirtyRatio(double value) {
        compactionDirtyRatio = value;
        return this;
    }

    /** Sets how long a tombstone outlives the older values of its key. */
    public StreamSettings tombstoneRetention(Duration value) {
        tombstoneRetention = value;
        return this;
    }

    /** Sets whether closed segments are copied to the archive. */
    public StreamSettings archive(boolean value) {
        archive = value;
        return this;
    }

    /** Sets how long a copied segment stays on the bookies; null for no limit. */
    public StreamSettings keepLocal(@Nullable Duration value) {
        hasKeepLocal = true;
        keepLocal = value;
        return this;
    }

    /** Sets how much of the newest closed segments stays on the bookies; null for no limit. */
    public StreamSettings keepLocalSize(@Nullable DataSize value) {
        hasKeepLocalSize = true;
        keepLocalSize = value;
        return this;
    }

    /** Sets how long a record may stay outside the archive; null for no limit. */
    public StreamSettings exposureMax(@Nullable Duration value) {
        hasExposureMax = true;
        exposureMax = value;
        return this;
    }

    /** Replaces all properties. */
    public StreamSettings properties(Map<String, String> value) {
        properties = Map.copyOf(value);
        return this;
    }

    /** Sets one property, or removes it if {@code value} is null. The other properties are kept. */
    public StreamSettings property(String key, @Nullable String value) {
        propertyChanges.put(key, value);
        return this;
    }

    /** Returns whether every setting is set, so that the result of {@link #applyTo} does not depend on its argument. */
    boolean isComplete() {
        return hasExposureMax && describesNewStream();
    }

    /**
     * Returns whether a new stream takes nothing from the defaults. That includes the complete settings of a client
     * that does not know the maximum exposure.
     */
    boolean describesNewStream() {
        return hasKeepLocal
                && hasKeepLocalSize
                && Stream.of(
                                ensemble,
                                writeQuorum,
                                ackQuorum,
                                digestType,
                                codec,
                                txidMode,
                                initialOffset,
                                segmentSizeMax,
                                segmentAgeMax,
                                recordSizeMax,
                                batchSizeMax,
                                retentionAge,
                                retentionSize,
                                retentionWaits,
                                retentionWaitsSizeMax,
                                fenceRequired,
                                eventTimes,
                                compact,
                                compactionLagMin,
                                compactionLagMax,
                                compactionDirtyRatio,
                                tombstoneRetention,
                                archive,
                                properties)
                        .allMatch(Objects::nonNull);
    }

    /**
     * Returns {@code base} with these settings. If they turn compaction on, it keeps only the retention limits that
     * they set; see {@link StreamConfig#withCompaction}.
     *
     * @throws StreamException.Invalid if the result is not a valid configuration
     */
    public StreamConfig applyTo(StreamConfig base) {
        Replication replication = base.replication();
        CompactionPolicy compaction = base.compaction();
        Map<String, String> nextProperties = new TreeMap<>(requireNonNullElse(properties, base.properties()));
        propertyChanges.forEach((key, value) -> nextProperties.compute(key, (same, old) -> value));
        try {
            StreamConfig next = base.toBuilder()
                    .replication(new Replication(
                            requireNonNullElse(ensemble, replication.ensemble()),
                            requireNonNullElse(writeQuorum, replication.writeQuorum()),
                            requireNonNullElse(ackQuorum, replication.ackQuorum())))
                    .digestType(requireNonNullElse(digestType, base.digestType()))
                    .codec(requireNonNullElse(codec, base.codec()))
                    .txidMode(requireNonNullElse(txidMode, base.txidMode()))
                    .initialOffset(requireNonNullElse(initialOffset, base.initialOffset()))
                    .segmentSizeMax(requireNonNullElse(segmentSizeMax, base.segmentSizeMax()))
                    .segmentAgeMax(requireNonNullElse(segmentAgeMax, base.segmentAgeMax()))
                    .recordSizeMax(requireNonNullElse(recordSizeMax, base.recordSizeMax()))
                    .batchSizeMax(requireNonNullElse(batchSizeMax, base.batchSizeMax()))
                    .fenceRequired(requireNonNullElse(fenceRequired, base.fenceRequired()))
                    .eventTimes(requireNonNullElse(eventTimes, base.eventTimes()))
                    .properties(nextProperties)
                    .compaction(new CompactionPolicy(
                            requireNonNullElse(compact, compaction.enabled()),
                            requireNonNullElse(compactionLagMin, compaction.lagMin()),
                            requireNonNullElse(compactionLagMax, compaction.lagMax()),
                            requireNonNullElse(compactionDirtyRatio, compaction.dirtyRatio()),
                            requireNonNullElse(tombstoneRetention, compaction.tombstoneRetention())))
                    .archive(new ArchivePolicy(
                            requireNonNullElse(archive, base.archive().enabled()),
                            hasKeepLocal ? keepLocal : base.archive().keepLocal(),
                            hasKeepLocalSize ? keepLocalSize : base.archive().keepLocalSize(),
                            hasExposureMax ? exposureMax : base.archive().exposureMax()))
                    .build();
            Retention retention = next.retention();
            return next.withRetention(new Retention(
                    requireNonNullElse(retentionAge, retention.ageMax()),
                    requireNonNullElse(retentionSize, retention.sizeMax()),
                    requireNonNullElse(retentionWaits, retention.unread()),
                    requireNonNullElse(retentionWaitsSizeMax, retention.unreadSizeMax())));
        } catch (IllegalArgumentException invalid) {
            throw new StreamException.Invalid(String.valueOf(invalid.getMessage()));
        }
    }
}
