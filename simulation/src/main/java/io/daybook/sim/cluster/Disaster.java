package io.daybook.sim.cluster;

import io.daybook.backup.archive.ArchiveRestoreReport;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.daybook.sim.cluster.TrackedStream.Acknowledgement;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.LogStream;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.proto.ArchiveRestoreRecord.Mode;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Loses everything except the object store while the importers append, and restores the archive into a
 * {@link NewCluster}. Some runs prepare that as a planned move, and some only rehearse it. The run ends there.
 */
final class Disaster {
    private static final String CURSOR = "consumer";

    private final SimCluster cluster;
    private final SimWorld world;
    private final SimRandom random;
    private final Catalog catalog;
    private final ClusterArchive archive;
    private final MoveTool tool;

    Disaster(SimCluster cluster, Catalog catalog, ClusterArchive archive) {
        this.archive = archive;
        this.cluster = cluster;
        this.world = cluster.world();
        this.random = world.random("disaster");
        this.catalog = catalog;
        this.tool = new MoveTool(cluster);
    }

    /** @param load appends to every stream. All faults must have ended. */
    void run(Runnable load) {
        for (long rounds = random.between(1, 3); rounds > 0; rounds--) {
            load.run();
            world.runFor(Duration.ofNanos(random.magnitude(100_000_000, 20_000_000_000L)));
            if (random.flip()) {
                tool.run();
            }
        }
        load.run();
        world.runFor(Duration.ofMillis(random.between(100, 1_500)));
        catalog.streams().keySet().forEach(this::consumeAll);
        load.run();
        Mode mode =
                List.of(Mode.DISASTER, Mode.DISASTER, Mode.REHEARSAL, Mode.MOVE).get(random.below(4));
        if (mode == Mode.MOVE && areAllArchived()) {
            tool.runFinal();
        } else {
            mode = mode == Mode.MOVE ? Mode.DISASTER : mode;
            world.runFor(Duration.ofNanos(random.magnitude(1_000_000, 10_000_000_000L)));
        }
        // No time passes until the objects are copied.
        SortedMap<String, StreamMetadata> before = new TreeMap<>();
        catalog.streams()
                .forEach((name, stream) ->
                        before.put(name, archive.metadata(stream.handle().id())));
        restore(new NewCluster(cluster), mode, before);
    }

    private void consumeAll(String name) {
        LogStream stream = world.await(tool.client().namespace().open(name));
        world.await(stream.moveCursor(CURSOR, world.await(stream.tail()), true, true));
        if (tool.metadata(stream.id()).config().archive().enabled()) {
            tool.writeInfo(stream.id());
        }
    }

    private boolean areAllArchived() {
        return world.await(tool.client().namespace().list("")).stream()
                .allMatch(name -> world.await(tool.client().namespace().describe(name))
                        .config()
                        .archive()
                        .enabled());
    }

    private void restore(NewCluster target, Mode mode, SortedMap<String, StreamMetadata> before) {
        if (mode == Mode.REHEARSAL) {
            target.store()
                    .onChange(
                            key -> Invariant.REHEARSAL_READS.report(target.world(), "a rehearsal has changed " + key));
        }
        if (random.flip()) {
            target.interruptRestore(mode, random.magnitude(1, 2_000));
        }
        ArchiveRestoreReport report = target.restore(mode, false);
        if (report.outcome() == ArchiveRestoreReport.Outcome.INCOMPLETE) {
            // Only the faults of the store can leave damaged objects, which no stream lists.
            if (!cluster.archive().store().hadDamagedPuts()) {
                throw Invariant.COPIES_RESTORABLE.violation("an intact archive is refused: " + report.problems());
            }
            target.restore(mode, true);
        }
        StreamChecks checks = new StreamChecks(target.cluster(), catalog, "checker");
        before.values().removeIf(stream -> !stream.config().archive().enabled());
        before.forEach((name, old) -> {
            TrackedStream stream = Objects.requireNonNull(catalog.find(name));
            LogStream restored = target.world().await(target.namespace().find(old.id()));
            checkRecords(target, checks, stream, restored, old, mode);
            checkCursor(target, restored);
            if (mode != Mode.REHEARSAL) {
                checkAppend(target, stream, restored, old, mode);
            }
        });
        String refusal = target.resumeCollection();
        if (refusal != null) {
            throw Invariant.COPIES_RESTORABLE.violation("resume-gc is refused after the restore: " + refusal);
        }
        target.world().runFor(Duration.ofMinutes(3));
    }

    private static void checkRecords(
            NewCluster target,
            StreamChecks checks,
            TrackedStream stream,
            LogStream restored,
            StreamMetadata old,
            Mode mode) {
        long end = mode == Mode.MOVE ? stream.acknowledgedTail() : ArchiveState.archivedOffset(old);
        long head = target.world().await(restored.describe()).head();
        try {
            if (head > old.head()) {
                throw new AssertionError("%s has the head %d instead of %d".formatted(stream, head, old.head()));
            }
            if (old.head() < end) {
                checks.checkRange(stream, old.head(), end);
            }
        } catch (AssertionError missing) {
            throw Invariant.COPIES_RESTORABLE.violation(String.valueOf(missing.getMessage()));
        }
    }

    /** A cursor must not be beyond the first offset that the restore has given up. */
    private static void checkCursor(NewCluster target, LogStream restored) {
        SimWorld world = target.world();
        CursorInfo cursor = world.await(restored.findCursor(CURSOR))
                .orElseThrow(
                        () -> Invariant.CONSUMERS_MISS_NOTHING.violation(restored.name() + " has lost its cursor"));
        var info = world.await(restored.describe());
        long end = info.segments().stream()
                .filter(segment -> segment.state().equals("CLOSED"))
                .mapToLong(segment -> segment.endOffset())
                .reduce(info.head(), Math::max);
        if (cursor.offset() > end) {
            throw Invariant.CONSUMERS_MISS_NOTHING.violation("the cursor of %s is at %d, but its records end at %d"
                    .formatted(restored.name(), cursor.offset(), end));
        }
    }

    private static void checkAppend(
            NewCluster target, TrackedStream stream, LogStream restored, StreamMetadata old, Mode mode) {
        SimWorld world = target.world();
        StreamWriter writer = world.await(restored.openWriter(WriterOptions.DEFAULT));
        long offset = world.await(writer.append(stream.record("successor", 0))).firstOffset();
        if (offset < stream.acknowledgedTail() || (mode == Mode.MOVE && offset != old.endOfEnded())) {
            throw Invariant.OFFSETS_UNIQUE.violation(
                    "%s continues at offset %d after %s, but had acknowledged offset %d"
                            .formatted(stream, offset, mode, stream.acknowledgedTail() - 1));
        }
        if (mode == Mode.MOVE) {
            stream.acknowledgements().stream()
                    .filter(each -> each.offset() >= old.head())
                    .max(Comparator.comparingLong(Acknowledgement::offset))
                    .ifPresent(last -> checkDuplicate(world, writer, stream, last));
        }
        world.await(writer.close());
    }

    private static void checkDuplicate(
            SimWorld world, StreamWriter writer, TrackedStream stream, Acknowledgement last) {
        AppendResult again = world.await(writer.append(
                List.of(stream.record(last.producer(), last.sequence())),
                AppendOptions.DEFAULT.withProducer(
                        new ProducerSequence(ProducerSequence.idOf(last.producer()), 0, last.sequence()))));
        if (!again.duplicate()) {
            throw Invariant.PRODUCER_KEPT.violation("%s has stored %s again after a move".formatted(stream, last));
        }
    }
}
