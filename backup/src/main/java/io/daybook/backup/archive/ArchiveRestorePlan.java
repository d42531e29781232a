package io.daybook.backup.archive;

import io.daybook.backup.BackedUpNamespace;
import io.daybook.backup.Reporter;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.Topics;
import io.daybook.namespace.access.RestoredAccess;
import io.daybook.namespace.access.StreamRules;
import io.daybook.namespace.archive.ArchiveCatalog;
import io.daybook.namespace.archive.ArchivedChain;
import io.daybook.namespace.retention.NamespaceObject;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.metadata.proto.ArchiveGroupOffset;
import io.daybook.stream.metadata.proto.ArchiveNamespace;
import io.daybook.stream.metadata.proto.ArchiveRestoreRecord;
import io.daybook.stream.metadata.proto.ArchiveRestoreRecord.Mode;
import io.daybook.stream.metadata.proto.StreamRecord;
import io.daybook.stream.metadata.proto.StreamState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads an archive, and decides what the restored namespace contains. It changes nothing.
 *
 * <p>Thread safety: confined to the archive's loop.
 */
final class ArchiveRestorePlan {
    private static final int PARALLELISM = 32;
    private static final int NAMES_SHOWN = 20;
    private static final String TAKEN_OVER =
            "another cluster has taken the archive over since its final mark, and may have appended records";

    private final Archive archive;
    private final ArchiveRestoreRecord restore;
    private final @Nullable BackedUpNamespace backup;
    private final long nowMillis;

    private final SortedMap<StreamId, RestoredStream> streams = new TreeMap<>();
    private final Set<StreamId> deleted = new HashSet<>();
    private final SortedSet<String> problems = new TreeSet<>();
    private final SortedSet<String> warnings = new TreeSet<>();
    private final SortedSet<String> unmarked = new TreeSet<>();
    private final SortedMap<StreamId, List<ArchiveGroupOffset>> offsets = new TreeMap<>();
    private ArchiveNamespace namespace = ArchiveNamespace.getDefaultInstance();
    private StreamRules access = StreamRules.NONE;
    private List<List<RestoredStream>> topics = List.of();

    /** Whether an {@code info} is from a release that always writes the object {@code namespace} too. */
    private boolean expectsNamespace;

    private long newestGeneration;

    private ArchiveRestorePlan(
            Archive archive, ArchiveRestoreRecord restore, @Nullable BackedUpNamespace backup, long nowMillis) {
        this.archive = archive;
        this.restore = restore;
        this.backup = backup;
        this.nowMillis = nowMillis;
    }

    /** @param backup supplies the streams that are not archived, and settings that are newer than the archive's */
    static Promise<ArchiveRestorePlan> read(
            Archive archive, ArchiveRestoreRecord restore, @Nullable BackedUpNamespace backup, Reporter reporter) {
        ArchiveRestorePlan plan = new ArchiveRestorePlan(
                archive, restore, backup, archive.loop().clock().millis());
        return plan.readObjects(reporter).thenApply(done -> {
            plan.checkListedStreams();
            plan.addBackup();
            plan.addAccess();
            plan.joinTopics();
            plan.addOffsets();
            return plan;
        });
    }

    /** The object {@code namespace} is read first, so that every stream that it lists has existed before the listing. */
    private Promise<Void> readObjects(Reporter reporter) {
        ArchiveCatalog catalog = new ArchiveCatalog(archive);
        return NamespaceObject.read(archive)
                .thenAccept(read -> namespace = read)
                .thenCompose(done -> catalog.streams())
                .thenCompose(ids -> {
                    Reporter.Task task = reporter.begin("reading", "streams", ids.size());
                    return Async.forEach(
                                    archive.loop(),
                                    ids,
                                    PARALLELISM,
                                    id -> catalog.chain(id).thenAccept(chain -> {
                                        add(chain);
                                        task.step().run();
                                    }))
                            .whenComplete((done, failure) -> task.end().run());
                });
    }

    private void add(ArchivedChain chain) {
        StreamId id = chain.stream().id();
        StreamRecord inBackup = backup == null ? null : backup.streams().get(id);
        if (chain.info().getStream().getState() == StreamState.DELETING
                || (inBackup != null && inBackup.getState() == StreamState.DELETING)) {
            deleted.add(id);
            return;
        }
        if (chain.description().problem() != null
                && chain.copies().valid().isEmpty()
                && chain.copies().damaged().isEmpty()) {
            // An unfinished copy can outlive its stream. If the stream exists, the list in the namespace shows that.
            return;
        }
        problems.addAll(chain.problems());
        checkGeneration(chain);
        checkCopiesOfBackup(chain);
        warnings.addAll(chain.warnings());
        expectsNamespace |= chain.info().hasCopiedOffset();
        if (!chain.info().getFinalMark().equals(namespace.getFinalMark())) {
            unmarked.add(chain.stream().name());
        }
        if (inBackup != null && chain.description().problem() != null) {
            warnings.add(
                    "stream %s takes the name %s and its settings from the backup".formatted(id, inBackup.getName()));
        }
        streams.put(id, StreamConversion.ofArchived(chain, backup, restore, nowMillis));
    }

    private void checkGeneration(ArchivedChain chain) {
        String source = restore.getSourceGeneration();
        long number = chain.copies().valid().stream()
                .mapToLong(copy -> ArchiveFormat.generationNumber(copy.generation()))
                .reduce(ArchiveCatalog.generationOf(chain.info()), Math::max);
        newestGeneration = Math.max(newestGeneration, number);
        if (!source.isEmpty() && number > ArchiveFormat.generationNumber(source)) {
            problems.add(
                    "the archive lacks the object of generation %d below %s, although that generation has written other objects"
                            .formatted(number, ArchiveFormat.GENERATIONS));
        }
    }

    private void checkCopiesOfBackup(ArchivedChain chain) {
        long copied = backup == null
                ? 0
                : backup.copiedOffsets().getOrDefault(chain.stream().id(), 0L);
        long end = chain.stream().endOfEnded();
        if (copied > Math.max(end, chain.copiedOffset())) {
            problems.add("stream %s: the archive lacks copies that the backup lists, with offsets %d to %d"
                    .formatted(chain.stream().name(), end, copied - 1));
        }
    }

    private void checkListedStreams() {
        namespace.getStreamIdsList().stream()
                .map(StreamId::new)
                .filter(id -> !streams.containsKey(id) && !deleted.contains(id))
                .forEach(this::reportMissing);
        if (namespace.getWrittenMs() == 0) {
            (expectsNamespace ? problems : warnings)
                    .add(
                            "the object '%s' is missing or damaged, so the archive has no defaults, access rules, revocations or Kafka groups"
                                    .formatted(ArchiveFormat.NAMESPACE));
        }
    }

    private void reportMissing(StreamId id) {
        problems.add("the archive has neither an info nor a copy of stream %s, although that stream was archived"
                .formatted(id));
        unmarked.add(id.toString());
    }

    private void addBackup() {
        if (backup == null) {
            return;
        }
        boolean backupIsNewer = isBackupNewer();
        Set<Long> listed = new HashSet<>(namespace.getStreamIdsList());
        SortedSet<String> unarchived = new TreeSet<>();
        for (Map.Entry<StreamId, StreamRecord> each : backup.streams().entrySet()) {
            StreamId id = each.getKey();
            if (each.getValue().getState() == StreamState.DELETING) {
                deleted.add(id);
            }
            if (streams.containsKey(id) || deleted.contains(id)) {
                continue;
            }
            if (each.getValue().getArchive().getInfoMs() != 0) {
                if (!backupIsNewer && !listed.contains(id.value())) {
                    // The stream was deleted after the backup.
                    deleted.add(id);
                    continue;
                }
                reportMissing(id);
            }
            unarchived.add(each.getValue().getName());
            streams.put(
                    id,
                    StreamConversion.ofEmpty(
                            each.getValue(), backup.cursors().getOrDefault(id, Map.of()), restore, nowMillis));
        }
        if (!unarchived.isEmpty()) {
            warnings.add("%d streams of the backup are not in the archive, and have lost all their records: %s"
                    .formatted(unarchived.size(), firstNames(unarchived)));
        }
        if (backupIsNewer && backup.policy().hasDefaults()) {
            namespace = namespace.toBuilder()
                    .setDefaults(backup.policy().getDefaults())
                    .build();
        }
    }

    private boolean isBackupNewer() {
        return backup != null && backup.startedMillis() > namespace.getWrittenMs();
    }

    private void addAccess() {
        access = RestoredAccess.of(namespace, backup == null ? null : backup.access(), isBackupNewer(), warnings::add);
    }

    private void joinTopics() {
        // A topic is deleted with its partition 0, and the other partitions follow.
        streams.values().removeIf(stream -> deleted.contains(stream.topicId()));
        topics = new RestoredTopics(
                        partition -> {
                            unmarked.add(new StreamId(partition.getStreamId()).toString());
                            return StreamConversion.ofEmpty(partition, Map.of(), restore, nowMillis);
                        },
                        warnings::add)
                .join(streams.values());
        streams.clear();
    }

    /** An offset beyond the archived records moves back, so that its consumer learns of the loss. */
    private void addOffsets() {
        Map<StreamId, RestoredStream> byId = new HashMap<>();
        topics.forEach(topic -> topic.forEach(stream -> byId.put(stream.id(), stream)));
        SortedSet<String> dropped = new TreeSet<>();
        for (ArchiveGroupOffset offset : namespace.getOffsetsList()) {
            StreamId id = new StreamId(offset.getStreamId());
            RestoredStream stream = byId.get(id);
            if (stream != null && stream.name().equals(Topics.streamName(offset.getTopic(), offset.getPartition()))) {
                offsets.computeIfAbsent(stream.topicId(), topic -> new ArrayList<>())
                        .add(offset.toBuilder()
                                .setOffset(Math.min(offset.getOffset(), stream.archivedEnd()))
                                .build());
            } else if (!deleted.contains(id)) {
                dropped.add(offset.getTopic());
            }
        }
        if (!dropped.isEmpty()) {
            warnings.add("Kafka groups lose their offsets in topics that are not restored under their names: "
                    + firstNames(dropped));
        }
    }

    private static String firstNames(SortedSet<String> names) {
        return names.stream()
                .limit(NAMES_SHOWN)
                .collect(Collectors.joining(
                        ", ",
                        "",
                        names.size() > NAMES_SHOWN ? " and %d more".formatted(names.size() - NAMES_SHOWN) : ""));
    }

    /** Returns why the streams cannot continue at their archived ends, or null if they can or need not. */
    @Nullable
    String whyNotFinal() {
        if (restore.getMode() != Mode.MOVE) {
            return null;
        }
        if (newestGeneration >= StreamConversion.generationNumber(restore)) {
            return TAKEN_OVER;
        }
        String ofNamespace = whyNotFinal(namespace, restore);
        return ofNamespace != null || unmarked.isEmpty()
                ? ofNamespace
                : "%d streams lack the final mark, such as %s".formatted(unmarked.size(), unmarked.first());
    }

    /** Checks the mark in the object {@code namespace}, which is written last and removed first. */
    static @Nullable String whyNotFinal(ArchiveNamespace namespace, ArchiveRestoreRecord restore) {
        String mark = namespace.getFinalMark();
        if (mark.isEmpty()) {
            return "the archive has no final mark";
        }
        long marked = ArchiveFormat.generationNumber(mark.substring(0, Math.max(0, mark.indexOf('/'))));
        return marked == StreamConversion.generationNumber(restore) - 1 ? null : TAKEN_OVER;
    }

    /** Returns the highest number of a generation that has written an object of a stream. */
    long newestGeneration() {
        return newestGeneration;
    }

    /** Returns the partitions of each topic, in order. An ordinary stream is a topic with one partition. */
    List<List<RestoredStream>> topics() {
        return topics;
    }

    StreamRules access() {
        return access;
    }

    /** Returns the archive's object {@code namespace}, with the defaults to restore. */
    ArchiveNamespace namespace() {
        return namespace;
    }

    /** Returns the offsets of the Kafka groups by the id of their topic. */
    SortedMap<StreamId, List<ArchiveGroupOffset>> offsets() {
        return offsets;
    }

    /** Describes what shows that the archive is incomplete or damaged. */
    List<String> problems() {
        return List.copyOf(problems);
    }

    List<String> warnings() {
        return List.copyOf(warnings);
    }
}
