package io.daybook.backup.archive;

import io.daybook.backup.BackupException;
import io.daybook.backup.BackupException.Kind;
import io.daybook.backup.Reporter;
import io.daybook.backup.archive.ArchiveRestoreReport.Outcome;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.ledger.metadata.LedgerIdGenerator;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.access.AccessStore;
import io.daybook.namespace.archive.ArchiveCatalog;
import io.daybook.namespace.archive.ArchiveSetup;
import io.daybook.namespace.archive.LocationLog;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.retention.NamespaceObject;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.UpkeepMutations;
import io.daybook.stream.metadata.proto.ArchiveGeneration;
import io.daybook.stream.metadata.proto.ArchiveGroupOffset;
import io.daybook.stream.metadata.proto.ArchiveLocation;
import io.daybook.stream.metadata.proto.ArchiveNamespace;
import io.daybook.stream.metadata.proto.ArchiveRestoreRecord;
import io.daybook.stream.metadata.proto.ArchiveRestoreRecord.Mode;
import io.daybook.stream.metadata.proto.ArchiveRestoreRecord.Phase;
import io.daybook.stream.metadata.proto.NamespacePolicy;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Fills an empty namespace from an archive. It copies no records. The namespace's policy has the progress, so that a
 * repeated run continues an interrupted one:
 *
 * <pre>
 * none    -> CLAIMED   the next generation is chosen, and is then written; a rehearsal writes none
 * CLAIMED -> FILLING   the archive is read and accepted, and garbage collection is stopped
 * FILLING -> FINISHED  the rules, the group offsets and the streams are stored
 * </pre>
 *
 * <p>Proxies may run meanwhile. While the phase is FILLING, the archive is read-only for them, and they create no
 * streams.
 *
 * <p>Thread safety: {@link #run} may be called from any thread. An instance runs once.
 */
public final class ArchiveRestore {
    /**
     * The offsets that a stream skips after a disaster. The old cluster may have skipped offsets itself since it wrote
     * the stream's {@code info}, for a lost segment or in the restore of a backup. This covers 255 such skips.
     */
    public static final long SKIPPED_OFFSETS = 256 * UpkeepMutations.LOST_OFFSETS;

    private static final int PARALLELISM = 64;

    /** Stores the offsets of Kafka groups, whose stored form is Kafka's. */
    @FunctionalInterface
    public interface Groups {
        /** Stores offsets by the id of their topic, except where a group has one. The topics need not exist yet. */
        CompletableFuture<Integer> addMissingOffsets(Map<StreamId, List<ArchiveGroupOffset>> byTopic);
    }

    private final SameClusterStore store;
    private final NamespaceLayout layout;
    private final Namespace namespace;
    private final Groups groups;
    private final ArchiveConfig config;
    private final Entropy entropy;
    private final Reporter reporter;
    private final Loop loop;
    private final NamespaceFeatures features;
    private final RestoreTarget target;

    /** @param namespace a direct connection to the namespace at {@code layout} */
    public ArchiveRestore(
            SameClusterStore store,
            NamespaceLayout layout,
            Namespace namespace,
            Groups groups,
            ArchiveConfig config,
            Entropy entropy,
            Reporter reporter,
            Loop loop) {
        this.store = store;
        this.layout = layout;
        this.namespace = namespace;
        this.groups = groups;
        this.config = config;
        this.entropy = entropy;
        this.reporter = reporter;
        this.loop = loop;
        this.features = new NamespaceFeatures(store, layout, loop);
        this.target = new RestoreTarget(store, layout, loop);
    }

    /** Runs the restore. Fails with a {@link BackupException} if it is refused. */
    public Promise<ArchiveRestoreReport> run(ArchiveRestoreOptions options) {
        return Async.on(loop, features::currentPolicy).thenCompose(policy -> {
            ArchiveRestoreRecord earlier = policy.getRestore();
            if (earlier.getPhase() == Phase.FINISHED && isRepetition(earlier, options)) {
                return loop.completed(ArchiveRestoreReport.FINISHED_EARLIER);
            }
            return choose(policy, options).thenCompose(restore -> run(restore, options));
        });
    }

    private Promise<ArchiveRestoreReport> run(ArchiveRestoreRecord restore, ArchiveRestoreOptions options) {
        return with(
                        restore,
                        archive -> checkNamespaceMark(archive, restore)
                                .thenCompose(done -> options.dryRun() ? loop.<Void>completed(null) : claim(restore))
                                .thenCompose(
                                        done -> ArchiveRestorePlan.read(archive, restore, options.backup(), reporter)))
                .thenCompose(plan -> isAccepted(plan, options) && isOvertaken(restore, plan)
                        ? run(following(plan.newestGeneration(), restore), options)
                        : apply(plan, restore, options));
    }

    private static boolean isAccepted(ArchiveRestorePlan plan, ArchiveRestoreOptions options) {
        return plan.problems().isEmpty() || options.acceptDataLoss();
    }

    /**
     * Returns whether a generation whose object is missing has used the number of this restore. The number determines
     * how many offsets are skipped, so both would continue at the same offsets.
     */
    private static boolean isOvertaken(ArchiveRestoreRecord restore, ArchiveRestorePlan plan) {
        return restore.getPhase() == Phase.CLAIMED
                && restore.getMode() == Mode.DISASTER
                && plan.newestGeneration() >= StreamConversion.generationNumber(restore);
    }

    private ArchiveRestoreRecord following(long generation, ArchiveRestoreRecord restore) {
        return restore.toBuilder()
                .setLocation(restore.getLocation().toBuilder().setGeneration(generationAfter(generation)))
                .build();
    }

    private String generationAfter(long number) {
        return (number + 1) + "-" + ArchiveFormat.newId(entropy);
    }

    private static boolean isRepetition(ArchiveRestoreRecord earlier, ArchiveRestoreOptions options) {
        // A backup can still add its streams to a restore that began without one.
        boolean addsBackup = earlier.getPhase() == Phase.FILLING && earlier.getBackupStartedMs() == 0;
        return earlier.getMode() == options.mode()
                && (addsBackup || earlier.getBackupStartedMs() == options.backupStartedMillis())
                && earlier.getLocation().getUri().equals(options.uri());
    }

    // ---- claiming the archive

    private Promise<ArchiveRestoreRecord> choose(NamespacePolicy policy, ArchiveRestoreOptions options) {
        ArchiveRestoreRecord earlier = policy.getRestore();
        if (earlier.getPhase() == Phase.FILLING) {
            if (!isRepetition(earlier, options)) {
                throw new BackupException(
                        Kind.CONFLICT,
                        "the restore from %s has not finished; repeat it with that location and %s"
                                .formatted(earlier.getLocation().getUri(), describe(earlier)));
            }
            return loop.completed(earlier);
        }
        if (!policy.getFeaturesList().contains(StreamFeature.ARCHIVE.stored()) || policy.hasMove()) {
            throw new BackupException(
                    Kind.REFUSED,
                    "the namespace %s is moving, or does not permit an archive; restore into a new cluster"
                            .formatted(layout.root()));
        }
        return target.checkEmpty()
                .thenCompose(done -> ArchiveCatalog.generations(options.uri(), config, loop))
                .thenCompose(names -> isStillClaimed(earlier, names, options)
                        ? loop.completed(earlier.toBuilder()
                                .setMode(options.mode())
                                .setBackupStartedMs(options.backupStartedMillis())
                                .build())
                        : next(names, options))
                .thenCompose(
                        restore -> target.checkNoOtherUser(restore.getLocation().getArchiveId())
                                .thenApply(done -> restore));
    }

    private static String describe(ArchiveRestoreRecord restore) {
        if (restore.getBackupStartedMs() != 0) {
            return "the backup from " + Instant.ofEpochMilli(restore.getBackupStartedMs());
        }
        return switch (restore.getMode()) {
            case MOVE -> "--no-gap";
            case REHEARSAL -> "--read-only";
            default -> "without --no-gap or --read-only";
        };
    }

    /** A run that was refused has left its generation, which must not count as that of another cluster. */
    private static boolean isStillClaimed(
            ArchiveRestoreRecord earlier, List<String> names, ArchiveRestoreOptions options) {
        return earlier.getPhase() == Phase.CLAIMED
                && earlier.getMode() != Mode.REHEARSAL
                && options.mode() != Mode.REHEARSAL
                && earlier.getLocation().getUri().equals(options.uri())
                && names.contains(earlier.getLocation().getGeneration())
                && !ArchiveFormat.isSuperseded(earlier.getLocation().getGeneration(), names);
    }

    private Promise<ArchiveRestoreRecord> next(List<String> names, ArchiveRestoreOptions options) {
        String source = names.isEmpty() ? "" : names.getLast();
        ArchiveRestoreRecord.Builder restore = ArchiveRestoreRecord.newBuilder()
                .setPhase(Phase.CLAIMED)
                .setMode(options.mode())
                .setBackupStartedMs(options.backupStartedMillis())
                .setSourceGeneration(source);
        ArchiveLocation.Builder location = restore.getLocationBuilder().setUri(options.uri());
        return with(
                restore.build(),
                archive -> archiveId(archive, source)
                        .thenCombine(newestNumber(archive, source), (archiveId, number) -> {
                            location.setArchiveId(archiveId)
                                    .setGeneration(options.mode() == Mode.REHEARSAL ? source : generationAfter(number));
                            return restore.build();
                        }));
    }

    private Promise<String> archiveId(Archive archive, String source) {
        return source.isEmpty()
                ? loop.completed(ArchiveFormat.newId(entropy))
                : archive.read(ArchiveFormat.GENERATIONS + source, ArchiveGeneration.parser())
                        .thenApply(ArchiveGeneration::getArchiveId)
                        .recover(StreamException.Corrupt.class, damage -> {
                            reporter.message("warning: %s; the archive gets a new id".formatted(damage.getMessage()));
                            return ArchiveFormat.newId(entropy);
                        });
    }

    private Promise<Long> newestNumber(Archive archive, String source) {
        if (!source.isEmpty()) {
            return loop.completed(ArchiveFormat.generationNumber(source));
        }
        reporter.message("warning: the archive lacks its object below %s; check that its copy is complete"
                .formatted(ArchiveFormat.GENERATIONS));
        return new ArchiveCatalog(archive)
                .infoGenerations()
                .thenApply(numbers -> numbers.values().stream().reduce(1L, Math::max));
    }

    /** Refuses a move that was never prepared before the claim, which would stop the old cluster from preparing it. */
    private Promise<Void> checkNamespaceMark(Archive archive, ArchiveRestoreRecord restore) {
        return restore.getMode() == Mode.MOVE
                ? NamespaceObject.read(archive)
                        .thenAccept(object -> checkFinal(ArchiveRestorePlan.whyNotFinal(object, restore)))
                : loop.completed(null);
    }

    private static void checkFinal(@Nullable String whyNot) {
        if (whyNot != null) {
            // With the program's name, the command would be completed with the address of this cluster.
            throw new BackupException(
                    Kind.REFUSED,
                    "--no-gap could give one offset to two records, because %s; run 'archive run --final' in the old cluster, finish any copy of the archive, or omit --no-gap"
                            .formatted(whyNot));
        }
    }

    private Promise<Void> claim(ArchiveRestoreRecord restore) {
        return features.changePolicy(policy -> {
                    // Another run may have got further since this one has read the policy.
                    if (policy.getRestore().getPhase() == Phase.FILLING
                            && !policy.getRestore().equals(restore)) {
                        throw concurrentRestore();
                    }
                    policy.setRestore(restore);
                })
                .thenCompose(stored -> restore.getMode() == Mode.REHEARSAL
                        ? loop.completed(null)
                        : new ArchiveSetup(store, layout, config, entropy, loop, this::warn)
                                .claim(restore.getLocation()));
    }

    private BackupException concurrentRestore() {
        return new BackupException(
                Kind.CONFLICT, "another command is restoring %s; run only one at a time".formatted(layout.root()));
    }

    private void warn(String warning) {
        reporter.message("warning: " + warning);
    }

    // ---- filling the namespace

    private Promise<ArchiveRestoreReport> apply(
            ArchiveRestorePlan plan, ArchiveRestoreRecord restore, ArchiveRestoreOptions options) {
        checkFinal(plan.whyNotFinal());
        if (!isAccepted(plan, options)) {
            return loop.completed(ArchiveRestoreReport.of(Outcome.INCOMPLETE, plan));
        }
        if (options.dryRun()) {
            return loop.completed(ArchiveRestoreReport.of(Outcome.PREVIEWED, plan));
        }
        ArchiveNamespace settings = plan.namespace();
        long highestLedger = plan.topics().stream()
                .flatMap(List::stream)
                .mapToLong(RestoredStream::highestLedger)
                .reduce(0, Math::max);
        // While garbage collection is stopped, proxies create no topics for their clients, and keep the offsets of
        // topics that do not exist yet.
        return new RestoreReports(store, store.cluster())
                .stopCollection(loop)
                .thenCompose(done -> new LedgerIdGenerator(store, store.cluster()).advancePast(highestLedger, loop))
                .thenCompose(firstFree -> features.changePolicy(policy -> beginFilling(policy, restore, settings)))
                .thenCompose(stored -> new AccessStore(store, layout, loop).addAll(plan.access()))
                .thenCompose(
                        done -> plan.offsets().isEmpty() ? loop.completed(0) : groups.addMissingOffsets(plan.offsets()))
                .thenCompose(added -> createStreams(plan, restore.getPhase() == Phase.FILLING))
                .thenCompose(done -> features.changePolicy(policy -> finish(policy, restore)))
                .thenCompose(stored -> logLocation())
                .thenApply(done -> ArchiveRestoreReport.of(Outcome.RESTORED, plan));
    }

    private void beginFilling(NamespacePolicy.Builder policy, ArchiveRestoreRecord restore, ArchiveNamespace settings) {
        if (!policy.getRestore().getLocation().equals(restore.getLocation())) {
            throw concurrentRestore();
        }
        if (policy.getRestore().getPhase() != Phase.CLAIMED) {
            return;
        }
        policy.setArchive(restore.getLocation().toBuilder().setReadOnly(true))
                .clearUnloggedLocations()
                .getRestoreBuilder()
                .setPhase(Phase.FILLING);
        if (settings.hasDefaults()) {
            policy.setDefaults(settings.getDefaults());
        }
    }

    /**
     * Partition 0 comes first. The other partitions would otherwise look like what the deletion of a topic has left.
     */
    private Promise<Void> createStreams(ArchiveRestorePlan plan, boolean mayExist) {
        Reporter.Task task = reporter.begin(
                "creating",
                "streams",
                plan.topics().stream().mapToLong(List::size).sum());
        Function<RestoredStream, Promise<Void>> create =
                stream -> target.create(stream, mayExist).thenRun(task.step());
        return Async.forEach(
                        loop,
                        plan.topics(),
                        PARALLELISM,
                        topic -> create.apply(topic.getFirst())
                                .thenCompose(done -> Async.forEach(loop, topic.subList(1, topic.size()), 8, create)))
                .whenComplete((done, failure) -> task.end().run());
    }

    private static void finish(NamespacePolicy.Builder policy, ArchiveRestoreRecord restore) {
        if (policy.getRestore().getPhase() == Phase.FILLING && restore.getMode() != Mode.REHEARSAL) {
            policy.setArchive(restore.getLocation()).addUnloggedLocations(restore.getLocation());
        }
        policy.getRestoreBuilder().setPhase(Phase.FINISHED);
    }

    private Promise<Void> logLocation() {
        return LocationLog.catchUp(features, namespace, loop).recover(StreamException.class, failure -> {
            warn("%s (%s)".formatted(LocationLog.UNLOGGED, failure.getMessage()));
            return null;
        });
    }

    /** Opens the archive as it was before the restore, so that the copies of the source generation count as its own. */
    private <T> Promise<T> with(ArchiveRestoreRecord restore, Function<Archive, Promise<T>> use) {
        Archive archive =
                ArchiveCatalog.at(restore.getLocation().getUri(), restore.getSourceGeneration(), config, loop);
        return Async.on(loop, () -> use.apply(archive)).whenComplete((done, failure) -> archive.close());
    }
}
