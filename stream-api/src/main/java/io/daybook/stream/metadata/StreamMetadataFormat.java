package io.daybook.stream.metadata;

import com.google.protobuf.InvalidProtocolBufferException;
import io.daybook.base.config.DataSize;
import io.daybook.base.error.BrokenInvariantException;
import io.daybook.base.error.Check;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.Replication;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.Codec;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.Retention;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.TxidMode;
import io.daybook.stream.metadata.StreamMetadata.LifeState;
import io.daybook.stream.metadata.proto.AllowedWriters;
import io.daybook.stream.metadata.proto.ArchiveSettings;
import io.daybook.stream.metadata.proto.ClosedBy;
import io.daybook.stream.metadata.proto.CompactionSettings;
import io.daybook.stream.metadata.proto.OwnerRecord;
import io.daybook.stream.metadata.proto.PageReference;
import io.daybook.stream.metadata.proto.RetentionPolicy;
import io.daybook.stream.metadata.proto.SegmentDescriptor;
import io.daybook.stream.metadata.proto.SegmentLocation;
import io.daybook.stream.metadata.proto.SegmentPage;
import io.daybook.stream.metadata.proto.SegmentState;
import io.daybook.stream.metadata.proto.StreamRecord;
import io.daybook.stream.metadata.proto.StreamSettings;
import io.daybook.stream.metadata.proto.StreamState;
import io.daybook.stream.metadata.proto.TailRecord;
import io.daybook.stream.metadata.proto.TxidAuthority;
import io.daybook.stream.record.TailState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Converts stream metadata to and from its stored protobuf form. Fields that this release does not know are preserved
 * when metadata is read and written back.
 */
public final class StreamMetadataFormat {
    /** The maximum size of a stream's node. A change that would exceed it is rejected. */
    public static final int RECORD_BYTES_MAX = 512 << 10;

    /**
     * The template for new garbage entries. This release takes deletion times from a {@code CheckedClock}, and records
     * that in the {@code checked} flag. Entries from earlier releases lack the flag.
     */
    private static final io.daybook.stream.metadata.proto.GarbageLedger NEW_GARBAGE =
            io.daybook.stream.metadata.proto.GarbageLedger.newBuilder()
                    .setChecked(true)
                    .build();

    private StreamMetadataFormat() {}

    /**
     * The writes that store new metadata.
     *
     * @param metadata the metadata as it is after these writes
     * @param record the content of the stream's node
     * @param createdPages the contents of the pages to create, by page number
     * @param removedPages the numbers of the pages to delete
     */
    public record Written(
            StreamMetadata metadata, byte[] record, Map<Integer, byte[]> createdPages, List<Integer> removedPages) {}

    /** Decodes metadata without pages. Throws the same exceptions as {@link #decode(byte[], List)}. */
    public static StreamMetadata decode(byte[] record) {
        return decode(record, List.of());
    }

    /**
     * Decodes a stream's node together with its pages. Throws Unsupported for a later format, and Corrupt for invalid
     * data.
     */
    public static StreamMetadata decode(byte[] record, List<SegmentPage> pages) {
        return decode(parse(record), pages);
    }

    /** Parses the content of a stream's node. Throws Corrupt for invalid data. */
    public static StreamRecord parse(byte[] record) {
        return decodeOrThrow(() -> StreamRecord.parseFrom(record));
    }

    /** Decodes a parsed node together with its pages. Throws the same exceptions as {@link #decode(byte[], List)}. */
    public static StreamMetadata decode(StreamRecord message, List<SegmentPage> pages) {
        return decodeOrThrow(() -> {
            if (message.getFormat() > StreamRecordFormats.LATEST) {
                throw new StreamException.Unsupported(
                        "the metadata of stream %s has format %d, but this release reads only formats 1 to %d"
                                .formatted(
                                        new StreamId(message.getStreamId()),
                                        message.getFormat(),
                                        StreamRecordFormats.LATEST),
                        null);
            }
            if (!StreamFeature.supported().containsAll(message.getFeaturesList())) {
                throw new StreamException.Unsupported(
                        "stream %s requires the features %s, of which this release lacks some; upgrade it"
                                .formatted(new StreamId(message.getStreamId()), message.getFeaturesValueList()),
                        null);
            }
            Check.argument(
                    message.getPagesCount() == pages.size(),
                    "it has %s pages, not %s",
                    message.getPagesCount(),
                    pages.size());
            return decode(SegmentPages.join(message, pages));
        });
    }

    /**
     * Returns the numbers of the pages that a stream's node refers to, oldest first. Throws Corrupt for invalid data.
     */
    public static List<Integer> pages(byte[] record) {
        return pages(parse(record));
    }

    /** Returns the numbers of the pages that a parsed node refers to, oldest first. */
    public static List<Integer> pages(StreamRecord record) {
        return record.getPagesList().stream().map(PageReference::getN).toList();
    }

    /** Parses the content of a page. Throws Corrupt for invalid data. */
    public static SegmentPage page(byte[] page) {
        return decodeOrThrow(() -> SegmentPage.parseFrom(page));
    }

    private interface Decoder<T> {
        T read() throws InvalidProtocolBufferException;
    }

    private static <T> T decodeOrThrow(Decoder<T> decoder) {
        try {
            return decoder.read();
        } catch (InvalidProtocolBufferException
                | IllegalArgumentException
                | ArithmeticException
                | BrokenInvariantException malformed) {
            throw new StreamException.Corrupt(
                    "cannot decode the metadata of a stream: " + malformed.getMessage(), malformed);
        }
    }

    /** Encodes metadata without creating pages. Throws LimitExceeded as {@link #write} does. */
    public static byte[] encode(StreamMetadata metadata) {
        return write(metadata, Integer.MAX_VALUE).record();
    }

    /**
     * Encodes metadata, and moves old segments to pages. Throws LimitExceeded if the stream's node would be larger than
     * {@link #RECORD_BYTES_MAX}.
     *
     * @param segmentsMax how many segments the stream's node lists before the older half moves to a page
     */
    public static Written write(StreamMetadata metadata, int segmentsMax) {
        StreamRecord unpaged = message(metadata);
        SegmentPages.Split split = SegmentPages.split(metadata.stored(), unpaged, segmentsMax);
        byte[] record = split.streamRecord().toByteArray();
        if (record.length > RECORD_BYTES_MAX) {
            throw new StreamException.LimitExceeded(
                    "the metadata of stream %s would take %d bytes, over the limit of %d"
                            .formatted(metadata.id(), record.length, RECORD_BYTES_MAX));
        }
        StreamRecord stored = split.streamRecord().toBuilder()
                .clearSegments()
                .addAllSegments(unpaged.getSegmentsList())
                .build();
        Map<Integer, byte[]> createdPages = new TreeMap<>();
        split.created().forEach((n, page) -> createdPages.put(n, page.toByteArray()));
        return new Written(metadata.with(next -> next.stored = stored), record, createdPages, split.removed());
    }

    private static StreamMetadata decode(StreamRecord message) {
        List<SegmentInfo> segments = new ArrayList<>();
        for (SegmentDescriptor descriptor : message.getSegmentsList()) {
            segments.add(segment(descriptor));
        }
        List<GarbageLedger> garbage = new ArrayList<>();
        message.getGarbageList()
                .forEach(g -> garbage.add(
                        new GarbageLedger(new LedgerId(g.getLedgerId()), g.getNotBeforeMs(), g.getClosed())));
        TailRecord tail = message.getTail();
        @Nullable
        StreamOwner owner = message.hasOwner()
                ? new StreamOwner(
                        message.getOwner().getInstanceId(),
                        message.getOwner().getAddress(),
                        message.getOwner().getSinceMs())
                : null;
        return new StreamMetadata(
                new StreamId(message.getStreamId()),
                message.getName(),
                message.getCreatedMs(),
                config(message.getConfig()),
                lifeState(message.getState()),
                message.getEpoch(),
                owner,
                message.getNextSeq(),
                segments,
                message.getHead(),
                new TailState(
                        tail.getNextOffset(),
                        tail.getTimestamp(),
                        tail.getTxid(),
                        tail.getFence(),
                        tail.getMaxEventTime()),
                garbage,
                message.hasSealedOffset() ? message.getSealedOffset() : -1,
                message);
    }

    private static StreamRecord message(StreamMetadata metadata) {
        StreamRecord stored = metadata.stored();
        StreamRecord.Builder builder = stored.toBuilder()
                .setStreamId(metadata.id().value())
                .setName(metadata.name())
                .setCreatedMs(metadata.createdMillis())
                .setConfig(settings(metadata.config(), stored.getConfig()))
                .setState(
                        switch (metadata.state()) {
                            case ACTIVE -> StreamState.ACTIVE;
                            case SEALED -> StreamState.SEALED;
                            case DELETING -> StreamState.DELETING;
                        })
                .setEpoch(metadata.epoch())
                .setNextSeq(metadata.nextSeq())
                .setHead(metadata.head())
                .setTail(stored.getTail().toBuilder()
                        .setNextOffset(metadata.tail().nextOffset())
                        .setTimestamp(metadata.tail().timestamp())
                        .setTxid(metadata.tail().txid())
                        .setFence(metadata.tail().fence())
                        .setMaxEventTime(metadata.tail().maxEventTime()))
                .clearSegments()
                .clearGarbage();
        @Nullable StreamOwner owner = metadata.owner();
        if (owner == null) {
            builder.clearOwner();
        } else {
            // Unknown fields are preserved only while the owner stays the same.
            OwnerRecord before = stored.getOwner();
            OwnerRecord.Builder ownerBuilder =
                    before.getInstanceId().equals(owner.instanceId()) ? before.toBuilder() : OwnerRecord.newBuilder();
            builder.setOwner(ownerBuilder
                    .setInstanceId(owner.instanceId())
                    .setAddress(owner.address())
                    .setSinceMs(owner.sinceMillis()));
        }
        if (metadata.sealedOffset() >= 0) {
            builder.setSealedOffset(metadata.sealedOffset());
        }
        Map<Long, SegmentDescriptor> known = new TreeMap<>();
        stored.getSegmentsList().forEach(descriptor -> known.put(descriptor.getSeq(), descriptor));
        for (SegmentInfo segment : metadata.segments()) {
            builder.addSegments(
                    descriptor(segment, known.getOrDefault(segment.seq(), SegmentDescriptor.getDefaultInstance())));
        }
        Map<Long, io.daybook.stream.metadata.proto.GarbageLedger> knownGarbage = new TreeMap<>();
        stored.getGarbageList().forEach(g -> knownGarbage.put(g.getLedgerId(), g));
        for (GarbageLedger entry : metadata.garbage()) {
            builder.addGarbage(knownGarbage.getOrDefault(entry.ledger().value(), NEW_GARBAGE).toBuilder()
                    .setLedgerId(entry.ledger().value())
                    .setNotBeforeMs(entry.notBeforeMillis())
                    .setClosed(entry.closed()));
        }
        return builder.build();
    }

    /** Decodes the descriptor of a segment. */
    public static SegmentInfo segment(SegmentDescriptor descriptor) {
        return new SegmentInfo(
                descriptor.getSeq(),
                new LedgerId(descriptor.getLedgerId()),
                descriptor.getEpoch(),
                switch (descriptor.getState()) {
                    case SEGMENT_NEXT -> SegmentInfo.State.NEXT;
                    case SEGMENT_OPEN -> SegmentInfo.State.OPEN;
                    case SEGMENT_CLOSED -> SegmentInfo.State.CLOSED;
                    case SEGMENT_LOST -> SegmentInfo.State.LOST;
                    default ->
                        throw new IllegalArgumentException(
                                "segment %d has no known state".formatted(descriptor.getSeq()));
                },
                descriptor.hasStartOffset() ? descriptor.getStartOffset() : SegmentInfo.UNKNOWN,
                descriptor.hasEndOffset() ? descriptor.getEndOffset() : SegmentInfo.UNKNOWN,
                descriptor.hasLastEntry() ? descriptor.getLastEntry() : SegmentInfo.UNKNOWN,
                descriptor.getBytes(),
                descriptor.getStartTimestamp(),
                descriptor.getMaxTimestamp(),
                descriptor.getMaxTxid(),
                descriptor.getCreatedMs(),
                descriptor.getClosedMs(),
                descriptor.getClosedBy() == ClosedBy.BY_RECOVERY,
                descriptor.getAppendedByMs(),
                descriptor.getControlBytes(),
                descriptor.getMaxEventTime(),
                new Lineage(
                        descriptor.getVersion(),
                        descriptor.getFirstSeq(),
                        descriptor.getFirstEpoch(),
                        descriptor.getCompacted(),
                        descriptor.hasFirstTombstone() ? descriptor.getFirstTombstone() : Lineage.NO_TOMBSTONE,
                        descriptor.getLedgerCreatedMs()),
                descriptor.getCopy().isEmpty() ? null : descriptor.getCopy(),
                descriptor.getLocation() == SegmentLocation.EVICTED,
                descriptor.getLossAccepted());
    }

    /** Encodes a segment. Preserves the unknown fields of {@code stored}. */
    public static SegmentDescriptor.Builder descriptor(SegmentInfo segment, SegmentDescriptor stored) {
        SegmentDescriptor.Builder builder = stored.toBuilder()
                .setSeq(segment.seq())
                .setLedgerId(segment.ledger().value())
                .setEpoch(segment.epoch())
                .setState(
                        switch (segment.state()) {
                            case NEXT -> SegmentState.SEGMENT_NEXT;
                            case OPEN -> SegmentState.SEGMENT_OPEN;
                            case CLOSED -> SegmentState.SEGMENT_CLOSED;
                            case LOST -> SegmentState.SEGMENT_LOST;
                        })
                .setBytes(segment.bytes())
                .setStartTimestamp(segment.startTimestamp())
                .setMaxTimestamp(segment.maxTimestamp())
                .setMaxTxid(segment.maxTxid())
                .setCreatedMs(segment.createdMillis())
                .setClosedMs(segment.closedMillis())
                .setAppendedByMs(segment.appendedByMillis())
                .setControlBytes(segment.controlBytes())
                .setMaxEventTime(segment.maxEventTime())
                .setVersion(segment.lineage().version())
                .setFirstSeq(segment.lineage().firstSeq())
                .setFirstEpoch(segment.lineage().firstEpoch())
                .setCompacted(segment.lineage().compacted())
                .setLedgerCreatedMs(segment.lineage().ledgerCreatedMillis())
                .setCopy(Objects.requireNonNullElse(segment.copy(), ""))
                .setLocation(segment.evicted() ? SegmentLocation.EVICTED : SegmentLocation.LEDGER)
                .setLossAccepted(segment.lossAccepted())
                .clearFirstTombstone();
        if (segment.lineage().firstTombstone() != Lineage.NO_TOMBSTONE) {
            builder.setFirstTombstone(segment.lineage().firstTombstone());
        }
        if (segment.startOffset() != SegmentInfo.UNKNOWN) {
            builder.setStartOffset(segment.startOffset());
        }
        if (segment.ended()) {
            builder.setEndOffset(segment.endOffset())
                    .setLastEntry(segment.lastEntry())
                    .setClosedBy(segment.closedByRecovery() ? ClosedBy.BY_RECOVERY : ClosedBy.BY_WRITER);
        }
        return builder;
    }

    /**
     * Encodes the configuration of a stream, or the defaults of a namespace. Preserves the unknown fields of
     * {@code stored}.
     */
    public static StreamSettings settings(StreamConfig config, StreamSettings stored) {
        StreamSettings.Builder builder = stored.toBuilder()
                .setEnsemble(config.replication().ensemble())
                .setWriteQuorum(config.replication().writeQuorum())
                .setAckQuorum(config.replication().ackQuorum())
                .setDigest(config.digestType().number())
                .setCodec(config.codec().number())
                .setTxidMode(
                        config.txidMode() == TxidMode.APPLICATION
                                ? TxidAuthority.TXID_APPLICATION
                                : TxidAuthority.TXID_TIMESTAMP)
                .setInitialOffset(config.initialOffset())
                .setSegmentBytes(config.segmentSizeMax().bytes())
                .setSegmentAgeMs(config.segmentAgeMax().toMillis())
                .setMaxRecordBytes(config.recordSizeMax().bytes())
                .setMaxBatchBytes(config.batchSizeMax().bytes())
                .setRequireFence(config.fenceRequired())
                .setEventTimes(config.eventTimes())
                .clearProperties()
                .putAllProperties(config.properties());
        if (stored.hasRetention() || !config.retention().equals(Retention.FOREVER)) {
            builder.setRetention(retention(config.retention(), stored.getRetention()));
        }
        CompactionPolicy compaction = config.compaction();
        if (stored.hasCompaction() || !compaction.equals(CompactionPolicy.OFF)) {
            builder.getCompactionBuilder()
                    .setEnabled(compaction.enabled())
                    .setMinLagMs(compaction.lagMin().toMillis())
                    .setMaxLagMs(compaction.lagMax().toMillis())
                    .setDirtyRatio(compaction.dirtyRatio())
                    .setTombstoneRetentionMs(compaction.tombstoneRetention().toMillis());
        }
        ArchivePolicy archive = config.archive();
        if (stored.hasArchive() || !archive.equals(ArchivePolicy.OFF)) {
            ArchiveSettings.Builder settings = builder.getArchiveBuilder()
                    .setEnabled(archive.enabled())
                    .clearKeepLocalMs()
                    .clearKeepLocalBytes()
                    .clearExposureMaxMs();
            if (archive.keepLocal() != null) {
                settings.setKeepLocalMs(archive.keepLocal().toMillis());
            }
            if (archive.keepLocalSize() != null) {
                settings.setKeepLocalBytes(archive.keepLocalSize().bytes());
            }
            if (archive.exposureMax() != null) {
                settings.setExposureMaxMs(archive.exposureMax().toMillis());
            }
        }
        return builder.build();
    }

    private static RetentionPolicy.Builder retention(Retention retention, RetentionPolicy stored) {
        return stored.toBuilder()
                .setMaxAgeMs(retention.ageMax().toMillis())
                .setMaxBytes(retention.sizeMax().bytes())
                .setInterest(retention.unread())
                .setHardCapBytes(retention.unreadSizeMax().bytes());
    }

    /** Returns whether this release may write to the stream. A later release can restrict which writers are allowed. */
    public static boolean writable(StreamMetadata metadata) {
        StreamSettings settings = metadata.stored().getConfig();
        return settings.getWriters() != AllowedWriters.PROXY_ONLY
                && settings.getWriters() != AllowedWriters.NONE_UNTIL_RECONCILED
                && settings.getWriters() != AllowedWriters.UNRECOGNIZED;
    }

    /** Decodes a configuration; the inverse of {@link #settings}. */
    public static StreamConfig config(StreamSettings s) {
        return new StreamConfig(
                new Replication(s.getEnsemble(), s.getWriteQuorum(), s.getAckQuorum()),
                digest(s.getDigest()),
                codec(s.getCodec()),
                s.getTxidMode() == TxidAuthority.TXID_APPLICATION ? TxidMode.APPLICATION : TxidMode.TIMESTAMP,
                s.getInitialOffset(),
                DataSize.bytes(s.getSegmentBytes()),
                Duration.ofMillis(s.getSegmentAgeMs()),
                DataSize.bytes(s.getMaxRecordBytes()),
                DataSize.bytes(s.getMaxBatchBytes()),
                new Retention(
                        Duration.ofMillis(s.getRetention().getMaxAgeMs()),
                        DataSize.bytes(s.getRetention().getMaxBytes()),
                        s.getRetention().getInterest(),
                        DataSize.bytes(s.getRetention().getHardCapBytes())),
                s.getRequireFence(),
                s.getEventTimes(),
                s.getPropertiesMap(),
                s.hasCompaction() ? compaction(s.getCompaction()) : CompactionPolicy.OFF,
                s.hasArchive() ? archive(s.getArchive()) : ArchivePolicy.OFF,
                /* retentionInherited= */ true);
    }

    private static ArchivePolicy archive(ArchiveSettings stored) {
        return new ArchivePolicy(
                stored.getEnabled(),
                stored.hasKeepLocalMs() ? Duration.ofMillis(stored.getKeepLocalMs()) : null,
                stored.hasKeepLocalBytes() ? DataSize.bytes(stored.getKeepLocalBytes()) : null,
                stored.hasExposureMaxMs() ? Duration.ofMillis(stored.getExposureMaxMs()) : null);
    }

    private static CompactionPolicy compaction(CompactionSettings stored) {
        return new CompactionPolicy(
                stored.getEnabled(),
                Duration.ofMillis(stored.getMinLagMs()),
                Duration.ofMillis(stored.getMaxLagMs()),
                stored.getDirtyRatio(),
                Duration.ofMillis(stored.getTombstoneRetentionMs()));
    }

    private static DigestType digest(int number) {
        for (DigestType type : DigestType.values()) {
            if (type.number() == number) {
                return type;
            }
        }
        throw new IllegalArgumentException("unknown digest type " + number);
    }

    private static Codec codec(int number) {
        for (Codec codec : Codec.values()) {
            if (codec.number() == number) {
                return codec;
            }
        }
        throw new IllegalArgumentException("unknown codec " + number);
    }

    private static LifeState lifeState(StreamState state) {
        return switch (state) {
            case ACTIVE -> LifeState.ACTIVE;
            case SEALED -> LifeState.SEALED;
            case DELETING -> LifeState.DELETING;
            default -> throw new IllegalArgumentException("unknown stream state " + state);
        };
    }
}
