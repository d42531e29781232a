package io.daybook.backup.archive;

import io.daybook.backup.BackupException;
import io.daybook.backup.BackupException.Kind;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.CheckedClock;
import io.daybook.ledger.LedgerClient;
import io.daybook.namespace.SystemStreams;
import io.daybook.namespace.archive.ArchiveCatalog;
import io.daybook.namespace.metadata.CursorNodes;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.namespace.retention.NamespaceObject;
import io.daybook.namespace.summary.GroupSource;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.metadata.AppendBlocks;
import io.daybook.stream.metadata.Mutation;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.metadata.UpkeepMutations;
import io.daybook.stream.metadata.proto.ArchiveStreamInfo;
import io.daybook.stream.metadata.proto.CursorRecord;
import io.daybook.stream.metadata.proto.MoveRecord;
import io.daybook.stream.metadata.proto.MoveRecord.Phase;
import io.daybook.stream.writer.OwnerlessRecovery;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Prepares a namespace for a restore without a gap, or cancels that. The <em>final mark</em> in the archive promises
 * that no stream has a record beyond its copies, so it exists only while appends are blocked:
 *
 * <pre>
 * none       -> COPYING     {@link #block}; the workers then copy all segments, and mark each stream's info
 * COPYING    -> FINAL       {@link #markFinal}, which then marks the object "namespace"
 * any        -> CANCELLING  {@link #unmark}, which removes that mark; the workers then remove the others
 * CANCELLING -> none        {@link #unblock}
 * </pre>
 *
 * <p>A restore reads the marks after it has written its generation, and {@link #unblock} reads the generations after
 * the marks are gone. Therefore the two never both succeed. Each step can be repeated.
 *
 * <p>Thread safety: the methods may be called from any thread, and complete on the archive's loop.
 */
public final class PlannedMove {
    private static final int PARALLELISM = 32;

    private final Archive archive;
    private final NamespaceObject object;
    private final NamespaceFeatures features;
    private final StreamNodes streams;
    private final CursorNodes cursors;
    private final Loop loop;

    /** @param archive the namespace's archive */
    public PlannedMove(MetaStore store, NamespaceLayout layout, Archive archive, GroupSource groups) {
        this.archive = archive;
        this.loop = archive.loop();
        this.object = new NamespaceObject(store, layout, archive, groups);
        this.features = new NamespaceFeatures(store, layout, loop);
        this.streams = new StreamNodes(store, layout);
        this.cursors = new CursorNodes(store, layout);
    }

    /** Blocks all appends and the creation of streams, and closes the open segments. */
    public Promise<Void> block(LedgerClient ledgers, UpkeepMutations upkeep, CheckedClock clock, Entropy entropy) {
        return Async.on(loop, this::checkAllArchived)
                .thenCompose(done -> archive.checkOwnership())
                .thenCompose(location -> {
                    String prefix = location.getGeneration() + "/";
                    String mark = prefix + ArchiveFormat.newId(entropy);
                    return features.changePolicy(policy -> {
                        if (policy.getMove().getPhase() == Phase.CANCELLING
                                || !policy.getMove().getFinalMark().startsWith(prefix)) {
                            policy.setMove(MoveRecord.newBuilder()
                                    .setPhase(Phase.COPYING)
                                    .setFinalMark(mark));
                        }
                    });
                })
                .thenCompose(policy -> forEachStream(stream -> change(
                                stream.id(), AppendBlocks.block(policy.getMove().getFinalMark()))
                        .thenCompose(blocked -> blocked.unended().isEmpty()
                                ? loop.completed(blocked)
                                : OwnerlessRecovery.run(blocked, ledgers, upkeep, clock, loop)
                                        .thenCompose(ending -> change(stream.id(), ending)))));
    }

    private Promise<Void> checkAllArchived() {
        SortedSet<String> off = new TreeSet<>();
        return forEachStream(stream -> {
                    if (!stream.config().archive().enabled()) {
                        off.add(stream.name());
                    }
                    return loop.completed(stream);
                })
                .thenRun(() -> {
                    if (!off.isEmpty()) {
                        throw new BackupException(
                                Kind.REFUSED,
                                "the move would lose %d streams that are not archived, such as %s; delete them, or run 'daybook stream config NAME --archive on'"
                                        .formatted(
                                                off.size(),
                                                off.stream().limit(10).toList()));
                    }
                });
    }

    /** Checks that the archive has all records of every stream, and then marks the whole archive as final. */
    public Promise<Void> markFinal() {
        return Async.on(loop, features::currentPolicy).thenCompose(seen -> {
            String mark = seen.getMove().getFinalMark();
            return checkMarks(mark, true)
                    .thenCompose(done -> features.changePolicy(policy -> {
                        if (policy.getMove().getPhase() == Phase.CANCELLING
                                || mark.isEmpty()
                                || !policy.getMove().getFinalMark().equals(mark)) {
                            throw concurrentMove();
                        }
                        policy.getMoveBuilder().setPhase(Phase.FINAL);
                    }))
                    .thenCompose(policy -> object.update(() -> true))
                    .thenAccept(written -> {
                        if (!written.getFinalMark().equals(mark)) {
                            throw concurrentMove();
                        }
                    });
        });
    }

    /** Completes with whether there is anything to cancel. A command that raced a cancellation leaves only blocks. */
    public Promise<Boolean> isBegun() {
        SortedSet<StreamId> blocked = new TreeSet<>();
        return Async.on(loop, features::currentPolicy)
                .thenCompose(policy -> policy.hasMove()
                        ? loop.completed(true)
                        : forEachStream(stream -> {
                                    if (AppendBlocks.isMoving(stream)) {
                                        blocked.add(stream.id());
                                    }
                                    return loop.completed(stream);
                                })
                                .thenApply(done -> !blocked.isEmpty()));
    }

    /** Removes the mark of the whole archive, and lets the workers remove those of the streams. */
    public Promise<Void> unmark() {
        return Async.on(loop, archive::checkOwnership)
                .thenCompose(owned ->
                        features.changePolicy(policy -> policy.getMoveBuilder().setPhase(Phase.CANCELLING)))
                .thenCompose(policy -> object.update(() -> true))
                .thenCompose(done -> forEachStream(stream -> change(stream.id(), AppendBlocks.unmark())));
    }

    /** Checks that no mark is left, and that no other cluster has taken the archive over, and admits writers again. */
    public Promise<Void> unblock() {
        return Async.on(loop, () -> checkMarks("", false))
                .thenCompose(done -> archive.checkOwnership())
                .thenCompose(owned -> features.currentPolicy())
                .thenCompose(policy -> policy.getMove().getPhase() == Phase.CANCELLING
                        ? forEachStream(stream -> change(stream.id(), AppendBlocks.unblock()))
                        : loop.failed(concurrentMove()))
                .thenCompose(done -> features.changePolicy(policy -> {
                    if (policy.hasMove() && policy.getMove().getPhase() != Phase.CANCELLING) {
                        throw concurrentMove();
                    }
                    policy.clearMove();
                }))
                .thenRun(() -> {});
    }

    private static BackupException concurrentMove() {
        return new BackupException(
                Kind.CONFLICT,
                "another command has just begun or cancelled a move; run this one again if it is still needed");
    }

    /** Compares the marks in the archive itself, because a worker of an earlier release writes none. */
    private Promise<Void> checkMarks(String expected, boolean ofAll) {
        ArchiveCatalog catalog = new ArchiveCatalog(archive);
        return forEachStream(stream -> !ofAll && !AppendBlocks.isMoving(stream)
                ? loop.completed(stream)
                : catalog.describe(stream.id())
                        .thenCompose(described -> ofAll
                                ? listCursors(stream).thenAccept(listed -> {
                                    checkMark(stream, described.info(), expected);
                                    checkCursors(
                                            stream, listed, described.info().getCursorsMap());
                                })
                                : loop.completed(stream).thenRun(() -> checkMark(stream, described.info(), expected)))
                        .thenApply(done -> stream));
    }

    private static void checkMark(StreamMetadata stream, ArchiveStreamInfo info, String expected) {
        if (!info.getFinalMark().equals(expected)) {
            throw new BackupException(
                    Kind.REFUSED,
                    "the archive does not have the current state of stream %s; check that it is archived, and that all proxies and janitors run this release, and repeat the command"
                            .formatted(stream.name()));
        }
    }

    /** A worker archives a stream without any cursor if one of them is unreadable. */
    private Promise<TreeMap<String, CursorRecord>> listCursors(StreamMetadata stream) {
        return cursors.list(stream.id(), loop).recover(StreamException.Corrupt.class, damage -> {
            throw new BackupException(
                    Kind.REFUSED,
                    "the move would lose the cursors of stream %s: %s; remove that cursor with 'daybook stream cursor delete NAME CURSOR --yes', create it again with 'daybook stream cursor set NAME CURSOR OFFSET', and repeat the command"
                            .formatted(stream.name(), damage.getMessage()));
        });
    }

    /** A cursor that has only advanced is accepted, because its consumer then reads records again but skips none. */
    private static void checkCursors(
            StreamMetadata stream, Map<String, CursorRecord> current, Map<String, CursorRecord> archived) {
        SortedSet<String> names = new TreeSet<>(current.keySet());
        names.addAll(archived.keySet());
        for (String name : names) {
            CursorRecord cursor = current.get(name);
            CursorRecord copy = archived.get(name);
            if (cursor == null || copy == null || copy.getOffset() > cursor.getOffset()) {
                throw new BackupException(
                        Kind.REFUSED,
                        "cursor '%s' of stream %s was created, deleted or moved back after it was archived; stop its consumer, and repeat the command"
                                .formatted(name, stream.name()));
            }
        }
    }

    private Promise<StreamMetadata> change(StreamId stream, Mutation mutation) {
        return new StreamMetadataHandle(streams, stream, loop).change(mutation);
    }

    /** Visits the streams that are neither deleted nor system streams. */
    private Promise<Void> forEachStream(Function<StreamMetadata, Promise<StreamMetadata>> action) {
        return streams.forEachWhile(
                loop,
                PARALLELISM,
                () -> true,
                id -> streams.readLinearizable(id, loop)
                        .thenCompose(found -> found == null
                                        || found.value().state() == StreamMetadata.LifeState.DELETING
                                        || SystemStreams.isSystemName(
                                                found.value().name())
                                ? loop.<Void>completed(null)
                                : action.apply(found.value()).thenRun(() -> {}))
                        .recover(StreamException.Deleted.class, deletedMeanwhile -> null));
    }
}
