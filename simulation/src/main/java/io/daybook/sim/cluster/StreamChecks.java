package io.daybook.sim.cluster;

import io.daybook.namespace.Namespace;
import io.daybook.sim.SimClock;
import io.daybook.sim.SimWorld;
import io.daybook.sim.cluster.TrackedStream.Acknowledgement;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Reads streams through a client of its own, and compares them with what was acknowledged. */
final class StreamChecks {
    private static final Duration READ_TIMEOUT = Duration.ofMinutes(2);

    private final SimWorld world;
    private final Catalog catalog;
    private final int recordBytesMin;
    private final Namespace namespace;

    /** The true time at which the simulation started, in milliseconds since the epoch. */
    private final long originMillis;

    StreamChecks(SimCluster cluster, Catalog catalog, String node) {
        this.recordBytesMin = cluster.recordBytesMin();
        this.world = cluster.world();
        this.catalog = catalog;
        this.namespace = world.await(cluster.connect(cluster.newNode(node))).namespace();
        this.originMillis = SimClock.EPOCH_MILLIS;
    }

    /** Checks the head offset of every stream in the background. Failed requests are ignored. */
    void sampleHeads() {
        catalog.streams()
                .forEach((name, stream) -> namespace.describe(name).thenAccept(info -> {
                    String forbidden = info.id().equals(stream.handle().id())
                            ? stream.whyHeadIsForbidden(info, world.now())
                            : null;
                    if (forbidden != null) {
                        Invariant.DELETION_PERMITTED.report(world, forbidden);
                    }
                }));
    }

    /** Describes the stream that the catalog has under {@code name}, and checks its identity and head. */
    StreamInfo describe(String name) {
        TrackedStream stream = Objects.requireNonNull(catalog.find(name));
        StreamInfo info;
        try {
            info = world.await(namespace.describe(name));
        } catch (StreamException.NotFound missing) {
            throw Invariant.DELETION_PERMITTED.violation("%s, called %s, is gone".formatted(stream, name));
        }
        String forbidden = info.id().equals(stream.handle().id())
                ? stream.whyHeadIsForbidden(info, world.now())
                : "%s is no longer called %s".formatted(stream, name);
        if (forbidden != null) {
            throw Invariant.DELETION_PERMITTED.violation(forbidden);
        }
        return info;
    }

    /** Finds a stream whose last acknowledged record readers cannot see yet. */
    @Nullable
    String invisibleRecord() {
        for (Map.Entry<String, TrackedStream> each : catalog.streams().entrySet()) {
            long visible = describe(each.getKey()).tail();
            if (visible < each.getValue().acknowledgedTail()) {
                return "%s ends at %d for readers, but offset %d was acknowledged"
                        .formatted(each.getValue(), visible, each.getValue().acknowledgedTail() - 1);
            }
        }
        return null;
    }

    /** Finds a stream that keeps more than its retention allows, provided that no record was appended recently. */
    @Nullable
    String overdueRetention() {
        for (Map.Entry<String, TrackedStream> each : catalog.streams().entrySet()) {
            StreamInfo info = describe(each.getKey());
            Retention retention = each.getValue().retention();
            long bytes = each.getValue().isCompacted()
                    ? info.segments().stream()
                            .filter(segment -> segment.startOffset() >= info.head())
                            .mapToLong(StreamInfo.Segment::bytes)
                            .sum()
                    : info.recordCount() * each.getValue().payload("", 0).length();
            boolean expired = retention.ageMax().equals(Operator.SHORT_AGE)
                    && (info.recordCount() > 0
                            || info.segments().stream()
                                    .anyMatch(segment -> segment.endOffset() >= 0 && segment.bytes() > recordBytesMin));
            long limit = retention.sizeMax().bytes();
            boolean tooLarge = limit > 0 && bytes >= Math.max(2 * limit, limit + (512 << 10));
            if (expired || tooLarge) {
                return "%s has the head %d, the tail %d and the segments %s in spite of %s"
                        .formatted(each.getValue(), info.head(), info.tail(), info.segments(), retention);
            }
        }
        return null;
    }

    /** Returns the ledgers of the segments of all streams. */
    Set<Long> segmentLedgers() {
        Set<Long> ledgers = new TreeSet<>();
        for (String name : catalog.streams().keySet()) {
            describe(name).segments().forEach(segment -> ledgers.add(segment.ledger()));
        }
        return ledgers;
    }

    /** Reads all streams and checks every acknowledged record that has not been deleted. */
    void checkRecords() {
        catalog.streams().forEach((name, stream) -> {
            SortedMap<Long, ReadRecord> records =
                    read(name, StartPosition.head(), describe(name).tail());
            checkNoDuplicates(stream, records.values());
            long head = describe(name).head();
            stream.acknowledgements().forEach(each -> checkRecord(stream, each, records, head));
        });
    }

    /**
     * Checks the acknowledged records from offset {@code from} to before {@code to}, whatever name the stream has now.
     */
    void checkRange(TrackedStream stream, long from, long to) {
        String name = world.await(namespace.list("")).stream()
                .filter(each -> world.await(namespace.open(each))
                        .id()
                        .equals(stream.handle().id()))
                .findFirst()
                .orElseThrow(() -> Invariant.RECORD_STORED.violation(stream + " is gone"));
        SortedMap<Long, ReadRecord> records = read(name, StartPosition.offset(from), to);
        stream.acknowledgements().stream()
                .filter(each -> each.offset() >= from && each.offset() < to)
                // The record that has replaced a missing one can be outside the range.
                .filter(each -> records.containsKey(each.offset()) || !stream.mayBeSuperseded(each))
                .forEach(each -> checkRecord(stream, each, records, from));
    }

    SortedMap<Long, ReadRecord> read(String name, StartPosition start, long tail) {
        SortedMap<Long, ReadRecord> records = new TreeMap<>();
        try (StreamReader reader = world.await(
                namespace.openReader(name, start, ReaderOptions.skipping(Gap.Reason.TRUNCATED, Gap.Reason.REMOVED)))) {
            while (reader.offset() < tail) {
                long offset = reader.offset();
                world.await(reader.next((int) Math.min(1_000, tail - reader.offset()), 1 << 20, READ_TIMEOUT))
                        .forEach(each -> records.put(each.offset(), each));
                if (reader.offset() == offset) {
                    throw Invariant.PROGRESS.violation("offset %d of stream %s cannot be read".formatted(offset, name));
                }
            }
        } catch (StreamException failure) {
            throw Invariant.RECORD_STORED.violation("stream %s cannot be read: %s".formatted(name, failure));
        }
        return records;
    }

    private static void checkNoDuplicates(TrackedStream stream, Collection<ReadRecord> records) {
        Set<String> seen = new TreeSet<>();
        for (ReadRecord record : records) {
            if (!seen.add(identity(record.content()))) {
                throw Invariant.RECORD_STORED.violation(
                        "offset %d of %s repeats an earlier record".formatted(record.offset(), stream));
            }
        }
    }

    /** Returns the value of a record, or the header that identifies a tombstone. */
    private static String identity(LogRecord record) {
        byte[] value = record.value();
        return new String(value != null ? value : record.headers().get(0).value(), StandardCharsets.UTF_8);
    }

    /** Compaction may remove a record if a newer one of its key remains, or if the key is deleted and none remains. */
    private static boolean mayBeRemoved(
            TrackedStream stream, Acknowledgement missing, SortedMap<Long, ReadRecord> records) {
        byte[] key = stream.record(missing.producer(), missing.sequence()).key();
        OptionalLong newest = records.values().stream()
                .filter(each -> Arrays.equals(each.content().key(), key))
                .mapToLong(ReadRecord::offset)
                .max();
        return newest.isPresent()
                ? stream.mayBeSuperseded(missing) && newest.getAsLong() > missing.offset()
                : stream.mayBeDeleted(missing);
    }

    private void checkRecord(
            TrackedStream stream, Acknowledgement acknowledged, SortedMap<Long, ReadRecord> records, long head) {
        LogRecord sent = stream.record(acknowledged.producer(), acknowledged.sequence());
        String identity = identity(sent);
        ReadRecord record = acknowledged.offset() >= 0
                ? records.get(acknowledged.offset())
                : records.values().stream()
                        .filter(each -> identity(each.content()).equals(identity))
                        .findFirst()
                        .orElse(null);
        if (record == null
                && (head > Math.max(0, acknowledged.offset())
                        || mayBeRemoved(stream, acknowledged, records.tailMap(head)))) {
            return;
        }
        // The first request for a duplicate may have been built for an earlier stream of the same name.
        if (record == null
                || !identity(record.content()).equals(identity)
                || !Arrays.equals(record.content().key(), sent.key())
                || (!acknowledged.duplicate() && record.content().eventTime() != sent.eventTime())) {
            throw Invariant.RECORD_STORED.violation("%s lacks %s".formatted(stream, acknowledged));
        }
        long nanos = (record.timestamp() - originMillis) * 1_000_000;
        long tolerance = TrackedStream.CLOCK_TOLERANCE.toNanos();

        if (nanos < acknowledged.sentNanos() - tolerance || nanos > acknowledged.receivedNanos() + tolerance) {
            throw Invariant.TIMESTAMP_TRUE.violation("%s of %s has a timestamp %d s after the start"
                    .formatted(acknowledged, stream, nanos / 1_000_000_000));
        }
    }
}
