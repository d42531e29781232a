package io.daybook.namespace.archive;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.metadata.ArchiveMutations;
import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.metadata.proto.ArchiveLocation;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Checks that an archive contains the segment copies that the metadata of a namespace's streams lists. Skips the
 * streams that are {@linkplain RestoreMutations#isHeld waiting for a restore}, because the restore handles them.
 *
 * <p>Thread safety: confined to the archive's loop.
 */
final class ListedCopies {
    private static final int PARALLELISM = 8;
    private static final int SEGMENTS_PER_WRITE = 1_000;

    private final StreamNodes streams;
    private final NamespaceFeatures features;
    private final Loop loop;

    ListedCopies(MetaStore store, NamespaceLayout layout, Loop loop) {
        this.streams = new StreamNodes(store, layout);
        this.features = new NamespaceFeatures(store, layout, loop);
        this.loop = loop;
    }

    /** Describes the evicted segments that have no complete copy in {@code archive}; null means an empty archive. */
    Promise<SortedSet<String>> unreadableIn(@Nullable Archive archive) {
        return compare(archive, null);
    }

    /**
     * Removes the copies that {@code archive} lacks from the metadata, so that their segments are copied again. Evicted
     * segments have no ledger to copy from, so the result describes them instead. Fails if {@code location} is no
     * longer the namespace's archive location.
     */
    Promise<SortedSet<String>> adaptTo(Archive archive, ArchiveLocation location) {
        return compare(archive, location)
                .thenCompose(unreadable -> checkStillAt(location).thenApply(done -> unreadable));
    }

    /** Finds the evicted segments without a copy. With a {@code location}, also does the work of {@link #adaptTo}. */
    private Promise<SortedSet<String>> compare(@Nullable Archive archive, @Nullable ArchiveLocation location) {
        SortedSet<String> unreadable = new TreeSet<>();
        return forEachStream(stream -> fence(stream, location)
                        .thenCompose(fenced -> absent(archive, fenced))
                        .thenCompose(absent -> {
                            absent.stream()
                                    .filter(SegmentInfo::evicted)
                                    .forEach(segment -> unreadable.add(
                                            "segment %d of stream %s".formatted(segment.seq(), stream.name())));
                            return location != null && !absent.isEmpty()
                                    ? forget(
                                            stream.id(),
                                            absent.stream()
                                                    .map(SegmentInfo::copy)
                                                    .toList())
                                    : loop.completed(null);
                        }))
                .thenApply(done -> unreadable);
    }

    /**
     * Records {@code location} in the stream's metadata, so that a worker that still uses the previous location can no
     * longer commit a copy or evict a segment. Completes with the metadata to compare.
     */
    private Promise<StreamMetadata> fence(StreamMetadata stream, @Nullable ArchiveLocation location) {
        if (location == null) {
            return loop.completed(stream);
        }
        return checkStillAt(location)
                .thenCompose(done -> change(stream.id(), ArchiveMutations.fence(stream, location)))
                // Retry if another command has fenced the stream with a different location.
                .thenCompose(latest -> isCompared(latest) && ArchiveMutations.isElsewhere(latest, location)
                        ? fence(latest, location)
                        : loop.completed(latest))
                .recover(StreamException.Deleted.class, deletedMeanwhile -> stream);
    }

    private Promise<Void> checkStillAt(ArchiveLocation location) {
        return features.archiveLocation().thenAccept(latest -> {
            if (!latest.equals(location)) {
                throw StreamException.Invalid.ofConcurrentChange(
                        "another command has set the archive to %s meanwhile; run 'daybook archive init LOCATION' with that location again, to check the copies"
                                .formatted(latest.getUri()));
            }
        });
    }

    /**
     * Finds the segments whose copy {@code archive} lacks. The metadata is read again after the archive is listed, so
     * that a copy that was removed from both in the meantime is not reported.
     */
    private Promise<List<SegmentInfo>> absent(@Nullable Archive archive, StreamMetadata stream) {
        Set<String> unseen = new LinkedHashSet<>();
        stream.segments().stream()
                .map(SegmentInfo::copy)
                .filter(Objects::nonNull)
                .forEach(unseen::add);
        Promise<Void> listed = archive == null || unseen.isEmpty()
                ? loop.completed(null)
                : new ArchiveCatalog(archive)
                        .copies(stream.id(), unseen::contains)
                        .thenAccept(found -> found.valid().stream()
                                .filter(ArchiveCatalog.Copy::complete)
                                .forEach(copy -> unseen.remove(copy.segment().copy())));
        return listed.thenCompose(done -> streams.readLinearizable(stream.id(), loop))
                .thenApply(latest -> latest == null || !isCompared(latest.value())
                        ? List.of()
                        : latest.value().segments().stream()
                                .filter(segment -> unseen.contains(segment.copy())
                                        && ArchiveState.isRetained(latest.value(), segment))
                                .toList());
    }

    private Promise<Void> forget(StreamId stream, List<String> copies) {
        int count = Math.min(copies.size(), SEGMENTS_PER_WRITE);
        return change(stream, ArchiveMutations.forgetCopies(Set.copyOf(copies.subList(0, count))))
                .thenCompose(done -> count == copies.size()
                        ? loop.<Void>completed(null)
                        : forget(stream, copies.subList(count, copies.size())))
                .recover(StreamException.Deleted.class, deletedMeanwhile -> null);
    }

    private Promise<StreamMetadata> change(StreamId stream, Mutation mutation) {
        return new StreamMetadataHandle(streams, stream, loop).change(mutation);
    }

    private static boolean isCompared(StreamMetadata stream) {
        return StreamFeature.ARCHIVE.isSetIn(stream)
                && stream.state() != StreamMetadata.LifeState.DELETING
                && !RestoreMutations.isHeld(stream);
    }

    private Promise<Void> forEachStream(Function<StreamMetadata, Promise<Void>> action) {
        return streams.forEachWhile(
                loop,
                PARALLELISM,
                () -> true,
                id -> streams.readLinearizable(id, loop)
                        .thenCompose(found -> found != null && isCompared(found.value())
                                ? action.apply(found.value())
                                : loop.completed(null)));
    }
}
