package io.daybook.cli.archive;

import io.daybook.base.exec.Promise;
import io.daybook.namespace.archive.ArchiveCatalog;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares the objects of one stream with its metadata.
 *
 * <p>Workers may run meanwhile, so the metadata is read before and after the store. A worker registers a copy before it
 * writes, and never registers an id again. A copy that was seen in the store and is unlisted afterwards therefore stays
 * unlisted. A copy counts as damaged only if a segment had it both times.
 *
 * @param stream the later metadata, or null if the namespace has no such stream
 * @param infoProblem why the {@code info} cannot be read although it has been written
 */
record ObjectAudit(
        @Nullable StreamMetadata stream,
        List<Damaged> damaged,
        @Nullable String infoProblem,
        List<Unlisted> unlisted) {
    record Damaged(SegmentInfo segment, String problem) {}

    /**
     * Objects that the metadata does not refer to.
     *
     * @param key one object, or the prefix of a copy if it ends with a slash
     * @param risk why these objects may be the only copy of some records, or null if they are not
     */
    record Unlisted(String key, long bytes, @Nullable String risk) {}

    /** @param onCopy is called after each listed copy has been checked */
    static ObjectAudit run(ArchiveSession session, StreamId id, boolean checksums, Runnable onCopy) {
        ArchiveCatalog catalog = new ArchiveCatalog(session.archive());
        StreamMetadata before = session.read(id);
        SortedMap<String, Long> sizes = listSizes(session, catalog, id);
        ArchiveCatalog.Copies copies = session.await(() -> catalog.copies(id, copy -> before != null));
        List<SegmentInfo> copied = copied(before);
        Map<String, String> problems = copies.problems(copied);
        Archive archive = session.archive();
        for (SegmentInfo segment : copied) {
            if (checksums) {
                problems.computeIfAbsent(
                        Objects.requireNonNull(segment.copy()),
                        copy -> damageOf(
                                session,
                                () -> archive.readIndex(id, copy)
                                        .thenCompose(index -> archive.verify(
                                                index, bytes -> archive.loop().completed(null)))));
            }
            onCopy.run();
        }
        String infoProblem = before == null || before.stored().getArchive().getInfoDigest() == 0
                ? null
                : damageOf(session, () -> catalog.info(id));

        StreamMetadata after = session.read(id);
        if (after == null ? before != null : after.state() == StreamMetadata.LifeState.DELETING) {
            // A worker deletes all objects of a deleted stream.
            return new ObjectAudit(after, List.of(), null, List.of());
        }
        Map<String, String> risks = after == null ? Map.of() : risks(session, after, copies);
        if (after != null) {
            sizes.remove(ArchiveFormat.infoKey(id));
            Stream.of(Objects.requireNonNullElse(before, after), after)
                    .flatMap(each -> ArchiveState.listedCopies(each).stream())
                    .forEach(copy -> sizes.remove(ArchiveFormat.copyPrefix(id, copy)));
        }
        List<Unlisted> unlisted = new ArrayList<>();
        sizes.forEach((key, bytes) -> unlisted.add(
                new Unlisted(key, bytes, before == null ? "the namespace has no such stream" : risks.get(key))));
        List<Damaged> damaged = new ArrayList<>();
        for (SegmentInfo segment : copied(after)) {
            String problem = problems.get(segment.copy());
            if (problem != null) {
                damaged.add(new Damaged(segment, problem));
            }
        }
        return new ObjectAudit(after, damaged, infoProblem, unlisted);
    }

    /** Adds up the objects of each copy. The {@code info} sorts after the copies, and so is deleted last. */
    private static SortedMap<String, Long> listSizes(ArchiveSession session, ArchiveCatalog catalog, StreamId id) {
        String prefix = ArchiveFormat.streamPrefix(id);
        SortedMap<String, Long> sizes = new TreeMap<>();
        session.await(() -> catalog.list(prefix, item -> {
            int slash = item.key().indexOf('/', prefix.length());
            sizes.merge(slash < 0 ? item.key() : item.key().substring(0, slash + 1), item.bytes(), Long::sum);
        }));
        return sizes;
    }

    private static List<SegmentInfo> copied(@Nullable StreamMetadata stream) {
        return stream == null || stream.state() == StreamMetadata.LifeState.DELETING
                ? List.of()
                : stream.segments().stream()
                        .filter(segment -> segment.copy() != null && ArchiveState.isRetained(stream, segment))
                        .toList();
    }

    private static <T extends @Nullable Object> @Nullable String damageOf(
            ArchiveSession session, Supplier<Promise<T>> read) {
        try {
            session.await(read);
            return null;
        } catch (StreamException.DataLost | StreamException.Corrupt damage) {
            return damage.getMessage();
        }
    }

    private static Map<String, String> risks(
            ArchiveSession session, StreamMetadata stream, ArchiveCatalog.Copies copies) {
        Archive archive = session.archive();
        Set<String> listed = ArchiveState.listedCopies(stream);
        Map<String, Boolean> verified = new TreeMap<>();
        Predicate<String> isIntact = copy -> verified.computeIfAbsent(
                copy,
                first -> session.await(() -> archive.isIntact(
                        stream.id(), copy, bytes -> archive.loop().completed(null))));
        Map<String, String> risks = new TreeMap<>();
        copies.damaged()
                .keySet()
                .forEach(copy -> risks.put(
                        ArchiveFormat.copyPrefix(stream.id(), copy),
                        "its index is damaged, so its offsets are unknown"));
        copies.valid().stream()
                .map(ArchiveCatalog.Copy::segment)
                .filter(copy -> !listed.contains(copy.copy()) && !isRedundant(copy, stream, isIntact))
                .forEach(copy -> risks.put(
                        ArchiveFormat.copyPrefix(stream.id(), Objects.requireNonNull(copy.copy())),
                        "the stream lists no intact copy of its offsets %d to %d"
                                .formatted(copy.startOffset(), copy.endOffset() - 1)));
        return risks;
    }

    /**
     * Returns whether the records of a copy are truncated, or whether the stream has an intact copy of the same segment
     * or of its replacement.
     */
    private static boolean isRedundant(SegmentInfo copy, StreamMetadata stream, Predicate<String> isIntact) {
        if (copy.endOffset() <= stream.head()) {
            return true;
        }
        SegmentInfo listed = stream.covering(copy.seq());
        return listed != null
                && listed.state() == SegmentInfo.State.CLOSED
                && listed.startOffset() <= Math.max(stream.head(), copy.startOffset())
                && listed.endOffset() >= copy.endOffset()
                && ((listed.ledger().equals(copy.ledger()) && listed.lastEntry() >= copy.lastEntry())
                        || listed.lineage().version() > copy.lineage().version())
                && listed.copy() != null
                && isIntact.test(listed.copy());
    }
}
