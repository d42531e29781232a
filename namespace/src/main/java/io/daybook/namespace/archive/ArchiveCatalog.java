package io.daybook.namespace.archive;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.ObjectStore;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.proto.ArchiveBlock;
import io.daybook.stream.metadata.proto.ArchiveLocation;
import io.daybook.stream.metadata.proto.ArchiveStreamInfo;
import io.daybook.stream.metadata.proto.SegmentDescriptor;
import io.daybook.stream.metadata.proto.SegmentLocation;
import io.daybook.stream.metadata.proto.SegmentState;
import io.daybook.stream.metadata.proto.StreamRecord;
import io.daybook.stream.metadata.proto.StreamState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Describes streams from the archive alone. Confined to the archive's loop; promises fail as the reads of
 * {@link Archive} do.
 */
public record ArchiveCatalog(Archive archive) {
    private static final Pattern STREAM_KEY = Pattern.compile(ArchiveFormat.STREAMS + "(?!0+/)([0-9a-f]{16})/.*");
    private static final int PARALLELISM = 16;

    /**
     * A copy with a valid index.
     *
     * @param segment the segment as an evicted one
     * @param generation the name of the generation that has made it
     * @param own whether the current generation has made it
     * @param head a lower bound of the stream's head. It is 0 unless the copy is {@code own}, because the cluster of an
     *     earlier generation may have continued the stream with other records, and truncated those.
     * @param complete whether all its objects are listed with their full size
     */
    public record Copy(
            SegmentInfo segment, String generation, boolean own, long head, boolean complete, long writtenMillis) {}

    /** @param damaged the reason for each copy whose index exists, but is invalid */
    public record Copies(List<Copy> valid, SortedMap<String, String> damaged) {
        /**
         * Returns what is wrong with the copies of {@code segments}, by copy. Damage within a block is not detected.
         */
        public Map<String, String> problems(List<SegmentInfo> segments) {
            Map<String, String> problems = new TreeMap<>();
            segments.stream()
                    .map(SegmentInfo::copy)
                    .filter(Objects::nonNull)
                    .forEach(copy -> problems.put(
                            copy,
                            damaged.getOrDefault(
                                    copy, "the index of copy %s is missing from the archive".formatted(copy))));
            valid.forEach(found -> problems.computeIfPresent(
                    Objects.requireNonNull(found.segment().copy()),
                    (copy, missing) -> found.complete()
                            ? null
                            : "an object of copy %s is missing from the archive, or too short".formatted(copy)));
            return problems;
        }
    }

    /** What a listing shows of one copy. */
    private static final class Listed {
        long dataBytes;
        ObjectStore.@Nullable Item index;
    }

    /**
     * Opens the archive at a normalized location for reading. Fails with NotFound if there is none. The caller must
     * close it.
     */
    public static Promise<Archive> open(String uri, ArchiveConfig config, Loop loop) {
        return open(uri, config, loop, warning -> {});
    }

    /** Opens an archive, and reports to {@code onWarning} if the objects of all its generations are lost. */
    public static Promise<Archive> open(String uri, ArchiveConfig config, Loop loop, Consumer<String> onWarning) {
        return generations(uri, config, loop).thenApply(names -> {
            if (names.isEmpty()) {
                onWarning.accept(
                        "%s lacks its object below %s, so check that the copy of the archive is complete; if its cluster still exists, run 'daybook archive init LOCATION' there"
                                .formatted(uri, ArchiveFormat.GENERATIONS));
            }
            return at(uri, names.isEmpty() ? "" : names.getLast(), config, loop);
        });
    }

    /** Lists the generations of an archive, the newest one last. Fails with NotFound if there is no archive. */
    public static Promise<List<String>> generations(String uri, ArchiveConfig config, Loop loop) {
        Archive unidentified = at(uri, "", config, loop);
        return Async.on(loop, unidentified::generations)
                .thenCompose(names -> !names.isEmpty()
                        ? loop.completed(names)
                        : unidentified.hasStreams().thenApply(found -> {
                            if (!found) {
                                throw new StreamException.NotFound(
                                        "%s is not an archive; use the location that 'archive init' was given"
                                                .formatted(uri));
                            }
                            return names;
                        }))
                .whenComplete((names, failure) -> unidentified.close());
    }

    /** Returns a read-only archive in which {@code generation} is the current one. It is empty if that is unknown. */
    public static Archive at(String uri, String generation, ArchiveConfig config, Loop loop) {
        return Archive.at(
                ArchiveLocation.newBuilder()
                        .setUri(uri)
                        .setGeneration(generation)
                        .setReadOnly(true)
                        .build(),
                config,
                loop);
    }

    /**
     * Lists the streams that may have objects, including deleted ones. The cost does not depend on the size of the
     * streams.
     */
    public Promise<List<StreamId>> streams() {
        return archive.checkIdentity()
                .thenCompose(right -> archive.directories(ArchiveFormat.STREAMS))
                .thenCompose(directories -> archive.checkIdentity()
                        .thenApply(right -> directories.stream()
                                .map(ArchiveCatalog::streamOf)
                                .filter(Objects::nonNull)
                                .sorted()
                                .toList()));
    }

    /** Returns the stream that an object belongs to, or null if the key has another form. */
    public static @Nullable StreamId streamOf(String key) {
        Matcher matcher = STREAM_KEY.matcher(key);
        return matcher.matches() ? StreamId.parse(matcher.group(1)) : null;
    }

    public Promise<ArchiveStreamInfo> info(StreamId stream) {
        return archive.read(ArchiveFormat.infoKey(stream), ArchiveStreamInfo.parser());
    }

    /**
     * The {@code info} of a stream, or default settings in its place.
     *
     * @param problem why the object cannot be read, or null if it was
     */
    public record Description(
            ArchiveStreamInfo info, @Nullable String problem) {}

    /** Reads the {@code info} of a stream. If it is missing or damaged, the stream gets its id as its name. */
    public Promise<Description> describe(StreamId id) {
        return info(id).thenApply(info -> {
                    if (info.getStream().getStreamId() != id.value()) {
                        throw new StreamException.Corrupt(
                                "object %s belongs to another stream".formatted(ArchiveFormat.infoKey(id)), null);
                    }
                    return new Description(info, null);
                })
                .recover(StreamException.class, failure -> {
                    // The stream may have been compacted.
                    StreamMetadata assumed = StreamFeature.COMPACTION.addedTo(
                            StreamMetadata.created(id, id.toString(), StreamConfig.DEFAULT, 0));
                    return new Description(
                            ArchiveStreamInfo.newBuilder()
                                    .setStream(StreamMetadataFormat.parse(StreamMetadataFormat.encode(assumed)))
                                    .build(),
                            "%s; stream %s is listed by its id with default settings, and may include truncated or deleted records"
                                    .formatted(failure.getMessage(), id));
                });
    }

    /** Derives a stream's chain of segments from its objects. */
    public Promise<ArchivedChain> chain(StreamId id) {
        // A running cluster may have added a copy between the listing and the read of the info. The second listing must
        // then have at least what the first info has promised.
        return chain(id, Long.MAX_VALUE)
                .thenCompose(first -> first.lacksNewestCopies()
                        ? chain(id, first.copiedOffset())
                        : archive.loop().completed(first));
    }

    private Promise<ArchivedChain> chain(StreamId id, long copiedOffsetMax) {
        return copies(id, copy -> true)
                .thenCompose(copies -> describe(id)
                        .thenApply(described -> new ArchivedChain(
                                metadata(described.info(), copies.valid()),
                                described,
                                copies,
                                Math.min(copiedOffsetMax, described.info().getCopiedOffset()),
                                archive.generation())));
    }

    /** Reads every {@code info}, and completes with the number of the generation that has written each readable one. */
    public Promise<SortedMap<StreamId, Long>> infoGenerations() {
        SortedMap<StreamId, Long> numbers = new TreeMap<>();
        return streams()
                .thenCompose(all -> Async.forEach(
                        archive.loop(),
                        all,
                        PARALLELISM,
                        id -> describe(id).thenAccept(described -> {
                            if (described.problem() == null) {
                                numbers.put(id, generationOf(described.info()));
                            }
                        })))
                .thenApply(done -> numbers);
    }

    /** Returns the number of the generation that has written an {@code info}. */
    public static long generationOf(ArchiveStreamInfo info) {
        return Math.max(1, ArchiveFormat.generationNumber(info.getGeneration()));
    }

    /** Reads the indexes of the {@code wanted} copies of a stream. */
    public Promise<Copies> copies(StreamId stream, Predicate<String> wanted) {
        String prefix = ArchiveFormat.streamPrefix(stream);
        SortedMap<String, Listed> listed = new TreeMap<>();
        Copies found = new Copies(new ArrayList<>(), new TreeMap<>());
        return list(prefix, item -> {
                    String[] names = item.key().substring(prefix.length()).split("/", -1);
                    if (names.length == 2 && wanted.test(names[0])) {
                        Listed copy = listed.computeIfAbsent(names[0], name -> new Listed());
                        if (names[1].equals(ArchiveFormat.INDEX)) {
                            copy.index = item;
                        } else {
                            copy.dataBytes += item.bytes() - ArchiveFormat.HEADER_BYTES;
                        }
                    }
                })
                .thenCompose(done -> Async.forEach(
                        archive.loop(),
                        listed.entrySet(),
                        PARALLELISM,
                        copy -> examine(stream, copy.getKey(), copy.getValue(), found)))
                .thenApply(done -> found);
    }

    private Promise<Void> examine(StreamId stream, String copy, Listed listed, Copies found) {
        ObjectStore.Item item = listed.index;
        return item == null
                ? archive.loop().completed(null)
                : archive.readIndex(stream, copy)
                        .thenAccept(index -> {
                            boolean own = index.getGeneration().equals(archive.generation());
                            long bytes = index.getBlocksList().stream()
                                    .mapToLong(ArchiveBlock::getLength)
                                    .sum();
                            found.valid()
                                    .add(new Copy(
                                            StreamMetadataFormat.segment(index.getSegment())
                                                    .storedIn(copy, true),
                                            index.getGeneration(),
                                            own,
                                            own ? index.getHead() : 0,
                                            listed.dataBytes >= bytes,
                                            item.modifiedMillis()));
                        })
                        .recover(StreamException.DataLost.class, deletedMeanwhile -> null)
                        .recover(StreamException.Corrupt.class, damage -> {
                            found.damaged().put(copy, String.valueOf(damage.getMessage()));
                            return null;
                        });
    }

    /** Visits the objects below a prefix. Fails unless the right store has responded. */
    public Promise<Void> list(String prefix, Consumer<ObjectStore.Item> consumer) {
        return archive.checkIdentity()
                .thenCompose(right -> archive.forEachPage(prefix, page -> {
                    page.forEach(consumer);
                    return true;
                }))
                .thenCompose(done -> archive.checkIdentity())
                .thenRun(() -> {});
    }

    /**
     * Builds the metadata of a stream. Copies are chosen by descending version, and offsets between them become LOST
     * segments. The stream is sealed only if the copies reach its end. The {@code info} must have been read after the
     * copies, because it is written before deletions.
     */
    public static StreamMetadata metadata(ArchiveStreamInfo info, List<Copy> copies) {
        StreamRecord.Builder stream = info.getStream().toBuilder();
        long head = copies.stream().mapToLong(Copy::head).reduce(stream.getHead(), Math::max);
        long end = head;
        long seq = 0;
        for (SegmentInfo segment : choose(copies, info, head)) {
            if (segment.startOffset() > end) {
                stream.addSegments(SegmentDescriptor.newBuilder()
                        .setSeq(segment.firstSeq() - 1)
                        .setState(SegmentState.SEGMENT_LOST)
                        .setLocation(SegmentLocation.EVICTED)
                        .setStartOffset(end)
                        .setEndOffset(segment.startOffset())
                        .setMaxTimestamp(segment.startTimestamp()));
            }
            stream.addSegments(StreamMetadataFormat.descriptor(segment, SegmentDescriptor.getDefaultInstance()));
            // A segment that was lost while it was open has no such values.
            if (segment.state() == SegmentInfo.State.CLOSED) {
                stream.getTailBuilder()
                        .setTimestamp(segment.maxTimestamp())
                        .setTxid(segment.maxTxid())
                        .setMaxEventTime(segment.maxEventTime());
            }
            end = segment.endOffset();
            seq = segment.seq();
        }
        if (stream.getSegmentsCount() == 0) {
            // The end of a stream is derived from its last segment.
            stream.addSegments(SegmentDescriptor.newBuilder()
                    .setState(SegmentState.SEGMENT_CLOSED)
                    .setLocation(SegmentLocation.EVICTED)
                    .setStartOffset(end)
                    .setEndOffset(end));
        }
        stream.setHead(head).setNextSeq(seq + 1).getTailBuilder().setNextOffset(end);
        if (stream.getState() == StreamState.SEALED && stream.getSealedOffset() != end) {
            stream.setState(StreamState.ACTIVE).clearSealedOffset();
        }
        return StreamMetadataFormat.decode(stream.build(), List.of());
    }

    /**
     * Returns a predicate for the replacements that an earlier generation has copied, and that {@code info} does not
     * list. The replaced cluster may have trimmed, merged or compacted them after its history had diverged.
     */
    public static Predicate<Copy> foreignReplacements(ArchiveStreamInfo info) {
        long generation = ArchiveFormat.generationNumber(info.getGeneration());
        Set<String> listed = new TreeSet<>(info.getReplacementsList());
        return copy -> copy.segment().lineage().version() > 0
                && ArchiveFormat.generationNumber(copy.generation()) < generation
                && !listed.contains(Objects.requireNonNull(copy.segment().copy()));
    }

    private static List<SegmentInfo> choose(List<Copy> copies, ArchiveStreamInfo info, long head) {
        Predicate<Copy> foreign = foreignReplacements(info);
        Stream<Copy> lost = info.getLostList().stream()
                .map(segment ->
                        new Copy(StreamMetadataFormat.segment(segment), info.getGeneration(), false, 0, false, 0));
        // Consumers have passed an accepted loss, so its records must not return. Any copy is better than another loss.
        Comparator<Copy> preference = Comparator.<Copy, Boolean>comparing(
                        copy -> copy.segment().lossAccepted())
                .thenComparing(copy -> copy.segment().copy() != null)
                .thenComparing(Copy::complete)
                .thenComparing(copy -> !foreign.test(copy))
                .thenComparing(Copy::own)
                .thenComparingLong(copy -> copy.segment().lineage().version())
                .thenComparingLong(copy -> copy.segment().epoch())
                .thenComparingLong(Copy::writtenMillis);
        List<Copy> candidates = Stream.concat(copies.stream(), lost)
                .filter(copy -> copy.segment().endOffset() > head)
                .sorted(preference.reversed())
                .toList();
        NavigableMap<Long, Copy> chosen = new TreeMap<>();
        for (Copy copy : candidates) {
            long seq = copy.segment().seq();
            if (fitsBetween(chosen.lowerEntry(seq), copy.segment(), chosen.ceilingEntry(seq))) {
                chosen.put(seq, copy);
            }
        }
        candidates.stream().filter(foreign.and(Copy::complete)).forEach(copy -> fillGap(chosen, copy, head));
        return chosen.values().stream().map(Copy::segment).toList();
    }

    /**
     * Replaces the chosen copies in the range of {@code filler}, if that adds offsets before the stream's end and
     * removes none. A complete copy of the current generation is never replaced.
     */
    private static void fillGap(NavigableMap<Long, Copy> chosen, Copy filler, long head) {
        SegmentInfo range = filler.segment();
        Map<Long, Copy> replaced = chosen.subMap(range.firstSeq(), true, range.seq(), true);
        long from = Math.max(head, range.startOffset());
        long end = chosen.lastEntry().getValue().segment().endOffset();
        long missing = Math.min(end, range.endOffset()) - from;
        for (Copy copy : replaced.values()) {
            long start = Math.max(head, copy.segment().startOffset());
            if (start < from
                    || copy.segment().endOffset() > range.endOffset()
                    || (copy.own() && copy.complete())
                    || copy.segment().lossAccepted()) {
                return;
            }
            missing -= copy.complete() ? copy.segment().endOffset() - start : 0;
        }
        if (missing > 0 && fitsBetween(chosen.lowerEntry(range.firstSeq()), range, chosen.higherEntry(range.seq()))) {
            replaced.clear();
            chosen.put(range.seq(), filler);
        }
    }

    private static boolean fitsBetween(
            Map.@Nullable Entry<Long, Copy> before, SegmentInfo segment, Map.@Nullable Entry<Long, Copy> after) {
        return (before == null || precedes(before.getValue().segment(), segment))
                && (after == null || precedes(segment, after.getValue().segment()));
    }

    /**
     * Missing offsets need a segment number of their own. A lower epoch shows the segment of a cluster that has been
     * replaced.
     */
    private static boolean precedes(SegmentInfo first, SegmentInfo second) {
        return first.endOffset() <= second.startOffset()
                && first.epoch() <= second.epoch()
                && first.seq() + (first.endOffset() < second.startOffset() ? 1 : 0) < second.firstSeq();
    }
}
