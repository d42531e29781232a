package io.daybook.proxy.grpc;

import io.daybook.base.config.DataSize;
import io.daybook.ledger.DigestType;
import io.daybook.proxy.proto.ArchivingConfig;
import io.daybook.proxy.proto.CompactionConfig;
import io.daybook.proxy.proto.Config;
import io.daybook.proxy.proto.ConfigureRequest;
import io.daybook.proxy.proto.CursorRequest;
import io.daybook.proxy.proto.LastSequenceRequest;
import io.daybook.proxy.proto.LeadRequest;
import io.daybook.proxy.proto.Position;
import io.daybook.proxy.proto.ReadRequest;
import io.daybook.proxy.proto.TruncateRequest;
import io.daybook.proxy.service.FollowQuery;
import io.daybook.proxy.service.LeaderOperations.Candidacy;
import io.daybook.proxy.service.PageQuery;
import io.daybook.proxy.service.ServiceLimits;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.service.StreamSettings;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.Codec;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.TxidMode;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Converts the fields of gRPC requests to arguments of the service. A malformed value causes a
 * {@link StreamException.Invalid}.
 */
final class Requests {
    private Requests() {}

    static StreamRef stream(String name, long id) {
        return id == 0 ? StreamRef.named(name) : StreamRef.of(name, new StreamId(id));
    }

    static OptionalLong optional(boolean present, long value) {
        return present ? OptionalLong.of(value) : OptionalLong.empty();
    }

    /** Converts an unsigned 32-bit limit. A limit of 0 is replaced by {@code defaultValue}. */
    static long limit(int limit, int defaultValue) {
        return limit == 0 ? defaultValue : Integer.toUnsignedLong(limit);
    }

    static PageQuery page(ReadRequest request) {
        if (request.getMaxBytes() != 0) {
            throw new StreamException.Invalid("max_bytes applies only to ReadSession; use limit");
        }
        Duration wait = Duration.ofMillis(Integer.toUnsignedLong(request.getWaitMs()));
        return new PageQuery(
                Messages.start(request.getFrom()),
                Messages.options(request),
                limit(request.getLimit(), ServiceLimits.RECORDS_MAX),
                // A read returns records beyond the current tail only if it waits, so to_tail just disables waiting.
                request.getToTail() ? Duration.ZERO : wait,
                Messages.unsigned("min_offset", request.getMinOffset()));
    }

    static FollowQuery follow(ReadRequest request) {
        if (request.getToTail() && request.getMinOffset() != 0) {
            throw new StreamException.Invalid(
                    "a session cannot combine to_tail with min_offset; get the end from Tail and send it as until");
        }
        return new FollowQuery(
                Messages.start(request.getFrom()),
                Messages.options(request),
                limit(request.getLimit(), ServiceLimits.RECORDS_MAX),
                until(request),
                request.getToTail(),
                limit(request.getMaxBytes(), ServiceLimits.LIVE_PAGE_BYTES_MAX));
    }

    /** Returns the guard of a request that may have a fence. */
    static AppendOptions fence(long fence) {
        return AppendOptions.DEFAULT.withFence(Messages.unsigned("fence", fence));
    }

    static OptionalLong until(ReadRequest request) {
        return optional(request.hasUntil(), Messages.unsigned("until", request.getUntil()));
    }

    static long producer(LastSequenceRequest request) {
        if (!request.hasProducerName()) {
            return request.getProducer();
        }
        if (request.getProducer() != 0) {
            throw new StreamException.Invalid("set either producer or producer_name, not both");
        }
        return Messages.producerId(request.getProducerName());
    }

    static StartPosition truncationPoint(TruncateRequest request) {
        if (request.getBefore().getAtCase() == Position.AtCase.AT_NOT_SET) {
            throw new StreamException.Invalid(
                    "before is required; set it to the first record to keep, such as {\"offset\":100}");
        }
        return Messages.start(request.getBefore());
    }

    static StreamSettings newSettings(ConfigureRequest request) {
        if (!request.hasAfter()) {
            throw new StreamException.Invalid("after is required; it must contain the settings to change");
        }
        return settings(request.getAfter());
    }

    static CursorOptions cursorOptions(CursorRequest request) {
        CursorOptions options = CursorOptions.DEFAULT
                .withTakeOver(request.getTakeOver())
                .withKept(!request.getNotKept())
                .withStart(Messages.start(request.getStart()));
        return request.getLease() == 0
                ? options
                : Messages.buildOrReject(() -> options.withLease(millis("lease", request.getLease())));
    }

    /**
     * Converts a configuration message to partial settings. If all fields that cannot be zero are set, the message is a
     * complete configuration, and its unset fields count as zero. See daybook.proto for the reason.
     */
    static StreamSettings settings(Config config) {
        boolean complete = config.hasEnsemble()
                && config.hasWriteQuorum()
                && config.hasAckQuorum()
                && config.hasDigest()
                && config.hasCodec()
                && config.hasSegmentSizeMax()
                && config.hasSegmentAgeMax()
                && config.hasRecordSizeMax()
                && config.hasBatchSizeMax();
        StreamSettings settings = new StreamSettings();
        if (config.hasEnsemble()) {
            settings.ensemble(config.getEnsemble());
        }
        if (config.hasWriteQuorum()) {
            settings.writeQuorum(config.getWriteQuorum());
        }
        if (config.hasAckQuorum()) {
            settings.ackQuorum(config.getAckQuorum());
        }
        if (config.hasDigest()) {
            settings.digestType(constant("digest", DigestType.values(), config.getDigest()));
        }
        if (config.hasCodec()) {
            settings.codec(constant("codec", Codec.values(), config.getCodec()));
        }
        if (config.hasSegmentSizeMax()) {
            settings.segmentSizeMax(size("segment_size_max", config.getSegmentSizeMax()));
        }
        if (config.hasSegmentAgeMax()) {
            settings.segmentAgeMax(millis("segment_age_max", config.getSegmentAgeMax()));
        }
        if (config.hasRecordSizeMax()) {
            settings.recordSizeMax(size("record_size_max", config.getRecordSizeMax()));
        }
        if (config.hasBatchSizeMax()) {
            settings.batchSizeMax(size("batch_size_max", config.getBatchSizeMax()));
        }
        // The complete configuration of an older client lacks this field, which must not count as a change to false.
        if (config.hasEventTimes()) {
            settings.eventTimes(config.getEventTimes());
        }
        if (config.hasProperties()) {
            settings.properties(config.getProperties().getValuesMap());
        }
        addZeroableSettings(config, complete, settings);
        addCompaction(config.getCompaction(), settings);
        addArchive(config.getArchive(), settings);
        return settings;
    }

    private static void addArchive(ArchivingConfig config, StreamSettings settings) {
        ArchivePolicy policy = Messages.policy(config);
        if (config.hasEnabled()) {
            settings.archive(policy.enabled());
        }
        if (config.hasKeepLocal()) {
            settings.keepLocal(policy.keepLocal());
        }
        if (config.hasKeepLocalSize()) {
            settings.keepLocalSize(policy.keepLocalSize());
        }
        if (config.hasExposureMax()) {
            settings.exposureMax(policy.exposureMax());
        }
    }

    private static void addCompaction(CompactionConfig config, StreamSettings settings) {
        if (config.hasEnabled()) {
            settings.compact(config.getEnabled());
        }
        if (config.hasLagMin()) {
            settings.compactionLagMin(millis("lag_min", config.getLagMin()));
        }
        if (config.hasLagMax()) {
            settings.compactionLagMax(millis("lag_max", config.getLagMax()));
        }
        if (config.hasDirtyRatio()) {
            settings.compactionDirtyRatio(config.getDirtyRatio());
        }
        if (config.hasTombstoneRetention()) {
            settings.tombstoneRetention(millis("tombstone_retention", config.getTombstoneRetention()));
        }
    }

    private static void addZeroableSettings(Config config, boolean complete, StreamSettings settings) {
        if (complete || config.hasApplicationTxids()) {
            settings.txidMode(config.getApplicationTxids() ? TxidMode.APPLICATION : TxidMode.TIMESTAMP);
        }
        if (complete || config.hasInitialOffset()) {
            settings.initialOffset(Messages.unsigned("initial_offset", config.getInitialOffset()));
        }
        if (complete || config.hasRetentionAge()) {
            settings.retentionAge(millis("retention_age", config.getRetentionAge()));
        }
        if (complete || config.hasRetentionSize()) {
            settings.retentionSize(size("retention_size", config.getRetentionSize()));
        }
        if (complete || config.hasRetentionWaits()) {
            settings.retentionWaits(config.getRetentionWaits());
        }
        if (complete || config.hasRetentionWaitsSizeMax()) {
            settings.retentionWaitsSizeMax(size("retention_waits_size_max", config.getRetentionWaitsSizeMax()));
        }
        if (complete || config.hasFenceRequired()) {
            settings.fenceRequired(config.getFenceRequired());
        }
    }

    private static DataSize size(String field, long bytes) {
        return DataSize.bytes(Messages.unsigned(field, bytes));
    }

    private static Duration millis(String field, long millis) {
        return Duration.ofMillis(Messages.unsigned(field, millis));
    }

    private static <E extends Enum<E>> E constant(String field, E[] constants, String name) {
        for (E constant : constants) {
            if (constant.name().equals(name)) {
                return constant;
            }
        }
        throw new StreamException.Invalid(
                "%s must be one of %s, not '%s'".formatted(field, Arrays.toString(constants), name));
    }

    static Candidacy candidacy(LeadRequest request) {
        return Candidacy.of(
                request.hasTerm()
                        ? OptionalLong.of(Messages.unsigned("term", request.getTerm()))
                        : OptionalLong.empty(),
                request.getLeaseMs() == 0
                        ? Optional.empty()
                        : Optional.of(Duration.ofMillis(Messages.unsigned("lease_ms", request.getLeaseMs()))),
                request.hasWaitMs()
                        ? Optional.of(Duration.ofMillis(Integer.toUnsignedLong(request.getWaitMs())))
                        : Optional.empty(),
                request.hasExpectedEpoch()
                        ? OptionalLong.of(Messages.unsigned("expected_epoch", request.getExpectedEpoch()))
                        : OptionalLong.empty());
    }
}
