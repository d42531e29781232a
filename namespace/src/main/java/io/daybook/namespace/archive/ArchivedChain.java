package io.daybook.namespace.archive;

import io.daybook.namespace.archive.ArchiveCatalog.Copies;
import io.daybook.namespace.archive.ArchiveCatalog.Copy;
import io.daybook.namespace.archive.ArchiveCatalog.Description;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.proto.ArchiveStreamInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * What the archive alone has of one stream, and what is wrong with it. All methods are pure.
 *
 * @param stream the metadata, in which all segments are evicted
 * @param copiedOffset how far the copies must go, or 0 if the {@code info} does not say
 * @param generation the name of the archive's current generation
 */
public record ArchivedChain(
        StreamMetadata stream, Description description, Copies copies, long copiedOffset, String generation) {

    public ArchiveStreamInfo info() {
        return description.info();
    }

    boolean lacksNewestCopies() {
        return stream.endOfEnded() < copiedOffset;
    }

    /** Returns whether a segment is lost, and was so in the stream's cluster too. */
    public boolean isKnownLoss(SegmentInfo segment) {
        return segment.state() == SegmentInfo.State.LOST
                && info().getLostList().stream()
                        .anyMatch(lost -> lost.getStartOffset() <= segment.startOffset()
                                && segment.endOffset() <= lost.getEndOffset());
    }

    /** Describes the missing and damaged objects, and the copies that may not have the stream's true records. */
    public List<String> problems() {
        List<String> found = new ArrayList<>();
        copies.damaged().values().forEach(damage -> found.add(damage + "; its records may be missing"));
        found.addAll(copies.problems(stream.segments()).values());
        copies.valid().stream()
                .filter(copy -> !copy.complete())
                .map(Copy::segment)
                .filter(this::replacesChosen)
                .forEach(newer -> found.add(
                        "copy %s is incomplete, so offsets %d to %d are read from older copies, which may have compacted records and deleted keys"
                                .formatted(newer.copy(), newer.startOffset(), newer.endOffset() - 1)));
        stream.segments().stream()
                .filter(segment -> segment.state() == SegmentInfo.State.LOST && !isKnownLoss(segment))
                .forEach(gap -> found.add(describeGap(gap)));
        if (lacksNewestCopies()) {
            found.add("the archive lacks the newest copies, with offsets %d to %d"
                    .formatted(stream.endOfEnded(), copiedOffset - 1));
        }
        inheritedReplacements().stream()
                .filter(ArchiveCatalog.foreignReplacements(info()))
                .map(Copy::segment)
                .forEach(copy -> found.add(
                        "offsets %d to %d are read from copy %s, which a replaced cluster has rewritten; records may be missing or differ"
                                .formatted(copy.startOffset(), copy.endOffset() - 1, copy.copy())));
        List<String> all = named(found);
        if (description.problem() != null) {
            all.addFirst(description.problem());
        }
        return all;
    }

    public static String describeGap(SegmentInfo gap) {
        return "the archive lacks offsets %d to %d; the next record is at offset %d"
                .formatted(gap.startOffset(), gap.endOffset() - 1, gap.endOffset());
    }

    /** Describes what may give the stream another history than its cluster had. */
    public List<String> warnings() {
        List<String> found = new ArrayList<>();
        Predicate<Copy> foreign = ArchiveCatalog.foreignReplacements(info());
        copies.valid().stream()
                .filter(foreign)
                .map(Copy::segment)
                .filter(copy -> copy.endOffset() > stream.endOfEnded())
                .forEach(copy -> found.add(
                        "copy %s continues to offset %d, but is not read, because a replaced cluster has rewritten it"
                                .formatted(copy.copy(), copy.endOffset() - 1)));
        // Without a copy of the current generation, the archive has only the history of the earlier one.
        if (!inheritedReplacements().isEmpty()
                && description.problem() == null
                && !info().getGeneration().equals(generation)
                && copies.valid().stream().anyMatch(Copy::own)) {
            found.add(
                    "its info object is older than the last takeover, so a segment that the replaced cluster has rewritten may be read; if the cluster still exists, run 'daybook archive run'");
        }
        return named(found);
    }

    private List<String> named(List<String> messages) {
        List<String> named = new ArrayList<>();
        messages.forEach(message -> named.add("stream %s: %s".formatted(stream.name(), message)));
        return named;
    }

    private List<Copy> inheritedReplacements() {
        return copies.valid().stream()
                .filter(copy -> !copy.own() && copy.segment().lineage().version() > 0 && isChosen(copy.segment()))
                .toList();
    }

    /** Returns whether the stream's records are read from a copy. */
    public boolean isChosen(SegmentInfo copy) {
        SegmentInfo chosen = stream.covering(copy.seq());
        return chosen != null && Objects.equals(chosen.copy(), copy.copy());
    }

    private boolean replacesChosen(SegmentInfo copy) {
        SegmentInfo chosen = stream.covering(copy.seq());
        return copy.lineage().compacted()
                && chosen != null
                && !chosen.lossAccepted()
                && chosen.lineage().version() < copy.lineage().version();
    }
}
