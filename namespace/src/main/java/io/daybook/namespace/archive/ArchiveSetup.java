package io.daybook.namespace.archive;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.seam.ObjectStoreException;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.RestoreGuard;
import io.daybook.namespace.metadata.SystemDirectory;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.proto.ArchiveGeneration;
import io.daybook.stream.metadata.proto.ArchiveLocation;
import io.daybook.stream.metadata.proto.ArchiveRestoreRecord;
import io.daybook.stream.metadata.proto.NamespacePolicy;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a namespace its archive, or changes its location or owner. {@link #plan} only reads. {@link #apply} deletes no
 * copy and changes no evicted segment, so another change can undo it. Both can be repeated after a failure.
 *
 * <p>Thread safety: thread-safe. Promises complete on the loop, and fail with a StreamException, a MetaException or an
 * {@link ObjectStoreException}.
 */
public final class ArchiveSetup {
    private static final Logger LOG = LoggerFactory.getLogger(ArchiveSetup.class);

    private final MetaStore store;
    private final NamespaceLayout layout;
    private final NamespaceFeatures features;
    private final ListedCopies copies;
    private final ArchiveConfig config;
    private final Entropy entropy;
    private final Loop loop;
    private final Consumer<String> onWarning;

    /** What the operator permits. */
    public enum Mode {
        /** Creates the first archive, or follows it to another location. */
        KEEP,
        /** Also writes the next generation, which stops other clusters from changing the archive. */
        TAKE_OVER,
        /** Changes to an empty location, or to an earlier archive of the namespace, even if it lacks copies. */
        REPLACE
    }

    /**
     * A checked change.
     *
     * @param current the default instance if the namespace has no archive
     * @param writable whether this cluster may change the archive afterwards
     * @param unreadable the evicted segments that the next archive lacks
     * @param generationLost whether the object of the current generation has disappeared from the archive
     */
    public record Change(
            ArchiveLocation current,
            ArchiveLocation next,
            boolean writable,
            SortedSet<String> unreadable,
            boolean generationLost) {
        Change(ArchiveLocation current, ArchiveLocation next, boolean writable, SortedSet<String> unreadable) {
            this(current, next, writable, unreadable, false);
        }
    }

    /** Creates a setup that logs its warnings. */
    public ArchiveSetup(MetaStore store, NamespaceLayout layout, ArchiveConfig config, Entropy entropy, Loop loop) {
        this(store, layout, config, entropy, loop, LOG::warn);
    }

    /** @param onWarning is called on the loop */
    public ArchiveSetup(
            MetaStore store,
            NamespaceLayout layout,
            ArchiveConfig config,
            Entropy entropy,
            Loop loop,
            Consumer<String> onWarning) {
        this.onWarning = onWarning;
        this.store = store;
        this.layout = layout;
        this.features = new NamespaceFeatures(store, layout, loop);
        this.copies = new ListedCopies(store, layout, loop);
        this.config = config;
        this.entropy = entropy;
        this.loop = loop;
    }

    /** Creates the archive without bookies, and so without a {@link LocationLog}. Only later backups then find it. */
    public Promise<ArchiveLocation> init(String uri) {
        return plan(uri, Mode.KEEP)
                .thenCompose(change -> prepare(change)
                        .thenCompose(done -> features.setArchiveLocation(change.current(), change.next()))
                        .thenCompose(stored -> adaptStreams(change, stored))
                        .thenApply(done -> change.next()));
    }

    // ---- planning

    /**
     * Checks whether the archive may be at {@code uri}, which must be {@linkplain ObjectStores#normalize normalized}.
     */
    public Promise<Change> plan(String uri, Mode mode) {
        return checked(
                mode,
                current -> with(
                        ArchiveLocation.newBuilder().setUri(uri).build(),
                        target -> target.generations()
                                .thenCompose(names -> names.contains(current.getGeneration())
                                        ? planSame(current, uri, names, mode)
                                        : lacksOnlyGeneration(current, uri, names)
                                                .thenCompose(lost -> lost
                                                        ? planRepair(current, mode)
                                                        : planOther(current, target, uri, names, mode)))));
    }

    /** Plans as {@link #plan} does, for a location that the caller has yet to create. */
    public Promise<Change> planEmpty(String uri, Mode mode) {
        return checked(
                mode, current -> newLocation(current, uri).thenCompose(created -> planNew(current, created, mode)));
    }

    private Promise<Change> checked(Mode mode, Function<ArchiveLocation, Promise<Change>> planner) {
        return Async.on(loop, features::currentPolicy)
                .thenApply(policy -> {
                    checkRestore(policy.getRestore(), mode);
                    return policy.getArchive();
                })
                .thenCompose(current -> checkSupport().thenCompose(done -> planner.apply(current)))
                .thenCompose(change -> checkCopies(change, mode).thenApply(done -> change));
    }

    private static void checkRestore(ArchiveRestoreRecord restore, Mode mode) {
        if (restore.getPhase() == ArchiveRestoreRecord.Phase.FILLING) {
            throw new StreamException.Invalid(
                    "the restore from the archive %s has not finished; repeat its command first"
                            .formatted(restore.getLocation().getUri()));
        }
        if (restore.getPhase() == ArchiveRestoreRecord.Phase.FINISHED
                && restore.getMode() == ArchiveRestoreRecord.Mode.REHEARSAL
                && mode != Mode.KEEP) {
            throw new StreamException.Invalid(
                    "this namespace was restored with --read-only, and never changes an archive; to take the archive over, run 'daybook archive restore LOCATION --yes' in a new cluster");
        }
    }

    private Promise<Void> checkSupport() {
        return features.isEnabled(StreamFeature.ARCHIVE)
                .thenAcceptBoth(features.lacking(StreamFeature.ARCHIVE), (enabled, lacking) -> {
                    if (!enabled) {
                        throw new StreamException.Unsupported(
                                "the namespace does not permit an archive; run 'daybook cluster enable archive'", null);
                    }
                    if (!lacking.servers().isEmpty()) {
                        throw new StreamException.Unsupported(
                                "the proxies or janitors %s do not support the archive; upgrade or stop them, or retry if they are just starting"
                                        .formatted(lacking.servers()),
                                null);
                    }
                });
    }

    private Promise<Change> planSame(ArchiveLocation current, String uri, List<String> generations, Mode mode) {
        ArchiveLocation moved = current.toBuilder().setUri(uri).build();
        boolean newest = !ArchiveFormat.isSuperseded(current.getGeneration(), generations);
        return with(moved, copies::unreadableIn)
                .thenApply(unreadable -> mode == Mode.TAKE_OVER
                        ? new Change(current, takenOver(moved, generations), true, unreadable)
                        : new Change(current, moved, newest && !current.getReadOnly(), unreadable));
    }

    /**
     * Finds out whether the store at the current location is the namespace's archive, although it lacks the
     * generation. Stream ids are random, so the {@code info} of one of the namespace's streams proves that.
     */
    private Promise<Boolean> lacksOnlyGeneration(ArchiveLocation current, String uri, List<String> generations) {
        if (!uri.equals(current.getUri())
                || current.getReadOnly()
                || ArchiveFormat.isSuperseded(current.getGeneration(), generations)) {
            return loop.completed(false);
        }
        long own = ArchiveFormat.generationNumber(current.getGeneration());
        return with(
                current.toBuilder().clearGeneration().build(),
                archive -> archive.hasStreams()
                        .thenCompose(found -> found
                                ? new ArchiveCatalog(archive).infoGenerations().thenCompose(infos -> {
                                    long newest = infos.values().stream().reduce(0L, Math::max);
                                    // The object of a later generation may be lost too. With that of an earlier one,
                                    // the store may be a replica from before the last takeover.
                                    return newest > own || (newest < own && !generations.isEmpty())
                                            ? loop.completed(false)
                                            : hasAnyOf(infos.keySet());
                                })
                                : firstOtherKey(archive, current)
                                        .thenCombine(
                                                copies.unreadableIn(null),
                                                (key, unreadable) -> key.equals(Optional.of(ArchiveFormat.NAMESPACE))
                                                        && generations.isEmpty()
                                                        && unreadable.isEmpty())));
    }

    private Promise<Boolean> hasAnyOf(Set<StreamId> streams) {
        List<StreamId> found = new ArrayList<>();
        return Async.forEachWhile(
                        loop,
                        streams,
                        1,
                        found::isEmpty,
                        id -> store.get(layout.stream(id), loop).thenAccept(node -> {
                            if (node != null) {
                                found.add(id);
                            }
                        }))
                .thenApply(done -> !found.isEmpty());
    }

    private Promise<Change> planRepair(ArchiveLocation current, Mode mode) {
        ArchiveLocation next = mode == Mode.TAKE_OVER ? takenOver(current, List.of(current.getGeneration())) : current;
        return with(current.toBuilder().clearGeneration().build(), copies::unreadableIn)
                .thenApply(unreadable -> new Change(current, next, true, unreadable, true));
    }

    private Promise<Change> planOther(
            ArchiveLocation current, Archive target, String uri, List<String> generations, Mode mode) {
        return newLocation(current, uri)
                .thenCompose(created -> firstOtherKey(target, created).thenCompose(key -> {
                    if (key.isEmpty()) {
                        return planNew(current, created, mode);
                    }
                    if (generations.isEmpty()) {
                        throw new StreamException.AlreadyExists(
                                "%s is in use, because it contains %s; choose an empty location"
                                        .formatted(uri, key.get()));
                    }
                    return planEarlier(current, uri, generations, mode);
                }));
    }

    private Promise<Change> planNew(ArchiveLocation current, ArchiveLocation created, Mode mode) {
        if (mode == Mode.TAKE_OVER) {
            throw new StreamException.NotFound(
                    "%s has no archive to take over; check the location".formatted(created.getUri()));
        }
        if (mode == Mode.KEEP && !current.getUri().isEmpty()) {
            throw new StreamException.AlreadyExists(
                    "the namespace already has the archive %s, and %s is empty or missing; check the endpoint or the mount, copy all objects there, or add --replace to give the archive up"
                            .formatted(current.getUri(), created.getUri()));
        }
        return new RestoreGuard(store)
                .isReconciling(loop)
                .thenCompose(reconciling -> {
                    // The restore would take the missing copies for those of deleted streams.
                    if (reconciling) {
                        throw new StreamException.Invalid(
                                "cannot create an archive while streams are held; finish 'daybook cluster restore' first, with --archive-lost if the archive is destroyed");
                    }
                    return copies.unreadableIn(null);
                })
                .thenApply(unreadable -> new Change(current, created, true, unreadable));
    }

    /** Plans the change to an archive that lacks the namespace's generation. */
    private Promise<Change> planEarlier(ArchiveLocation current, String uri, List<String> generations, Mode mode) {
        ArchiveLocation found = ArchiveLocation.newBuilder()
                .setUri(uri)
                .setGeneration(generations.getLast())
                .build();
        return with(
                found,
                archive -> archive.read(ArchiveFormat.GENERATIONS + found.getGeneration(), ArchiveGeneration.parser())
                        .thenCompose(owner -> {
                            if (!owner.getClusterId().equals(clusterId())
                                    || !owner.getNamespace().equals(layout.root())) {
                                throw new StreamException.AlreadyExists(
                                        "%s is in use as the archive of %s in cluster %s; choose an empty location"
                                                .formatted(uri, owner.getNamespace(), owner.getClusterId()));
                            }
                            boolean same = current.getUri().isEmpty()
                                    || owner.getArchiveId().equals(current.getArchiveId());
                            if (mode != Mode.REPLACE && !(same && mode == Mode.TAKE_OVER)) {
                                throw new StreamException.AlreadyExists(
                                        "%s is in use as an archive of this namespace, but not as its current one; if no other cluster uses it, change to it with %s"
                                                .formatted(uri, same ? "--take-over" : "--replace"));
                            }
                            ArchiveLocation next = takenOver(
                                    found.toBuilder()
                                            .setArchiveId(owner.getArchiveId())
                                            .build(),
                                    generations);
                            return copies.unreadableIn(archive)
                                    .thenApply(unreadable -> new Change(current, next, true, unreadable));
                        }));
    }

    private ArchiveLocation takenOver(ArchiveLocation location, List<String> generations) {
        long newest = ArchiveFormat.generationNumber(generations.getLast());
        return location.toBuilder()
                .clearReadOnly()
                .setGeneration((newest + 1) + "-" + ArchiveFormat.newId(entropy))
                .build();
    }

    /**
     * The id is derived from what identifies the namespace, so that repeated and concurrent runs write the same object.
     */
    private Promise<ArchiveLocation> newLocation(ArchiveLocation current, String uri) {
        return store.get(layout.config(), loop).thenApply(node -> {
            String seed = String.join(
                    " ",
                    clusterId(),
                    layout.root(),
                    Long.toString(Objects.requireNonNull(node).createdMillis()),
                    current.getGeneration(),
                    uri);
            String id = UUID.nameUUIDFromBytes(seed.getBytes(StandardCharsets.UTF_8))
                    .toString()
                    .replace("-", "");
            return ArchiveLocation.newBuilder()
                    .setUri(uri)
                    .setArchiveId(id)
                    .setGeneration("1-" + id)
                    .build();
        });
    }

    /** Finds an object that no interrupted run has left. */
    private static Promise<Optional<String>> firstOtherKey(Archive target, ArchiveLocation created) {
        List<String> keys = new ArrayList<>();
        return target.forEachPage("", page -> {
                    page.stream()
                            .map(ObjectStore.Item::key)
                            .filter(key -> !key.startsWith(StoreProbe.PREFIX)
                                    && !key.equals(ArchiveFormat.GENERATIONS + created.getGeneration()))
                            .forEach(keys::add);
                    return keys.isEmpty();
                })
                .thenApply(done -> keys.stream().findFirst());
    }

    /**
     * Fails if evicted segments are left behind. Only a replacement takes a current store that cannot be read to be
     * destroyed.
     */
    private Promise<Void> checkCopies(Change change, Mode mode) {
        SortedSet<String> left = new TreeSet<>(change.unreadable());
        String from = change.current().getUri();
        if (left.isEmpty() || from.isEmpty() || from.equals(change.next().getUri())) {
            return loop.completed(null);
        }
        return with(change.current(), copies::unreadableIn)
                .recover(
                        ObjectStoreException.class,
                        destroyed -> mode == Mode.REPLACE ? change.unreadable() : new TreeSet<>())
                .thenAccept(lost -> {
                    left.removeAll(lost);
                    if (!left.isEmpty()) {
                        throw new StreamException.Invalid(
                                "%s lacks %d evicted segments, such as %s; copy the objects of %s there first; if that store is gone, --replace gives up only these segments"
                                        .formatted(change.next().getUri(), left.size(), left.first(), from));
                    }
                });
    }

    // ---- applying

    /**
     * Tests the store, and makes a change. Completes with the evicted segments that the archive lacks.
     *
     * @param namespace a direct connection, through which the {@link LocationLog} is written
     */
    public Promise<SortedSet<String>> apply(Change change, Namespace namespace) {
        // A restore reads on from the location in its backup, which may have been set without the log.
        List<ArchiveLocation> locations = Stream.of(change.current(), change.next())
                .filter(location -> !location.getUri().isEmpty())
                .toList();
        return Async.on(loop, () -> prepare(change))
                .thenCompose(done -> mayLog())
                .thenCompose(possible ->
                        possible ? tryToLog(LocationLog.announce(locations, namespace, loop)) : loop.completed(false))
                .thenCompose(announced -> features.changePolicy(policy -> {
                            if (policy.getArchive().equals(change.current())) {
                                policy.setArchive(change.next());
                            }
                            (announced ? List.<ArchiveLocation>of() : locations)
                                    .forEach(each -> addUnlogged(policy, each));
                            // Another command may have won, and its location must be confirmed after this one's intent.
                            addUnlogged(policy, policy.getArchive());
                        })
                        .thenCompose(stored -> (announced
                                        ? tryToLog(LocationLog.catchUp(features, namespace, loop))
                                        : loop.completed(false))
                                .thenApply(logged -> {
                                    if (!logged) {
                                        onWarning.accept(LocationLog.UNLOGGED);
                                    }
                                    return stored.getArchive();
                                })))
                .thenCompose(stored -> adaptStreams(change, stored));
    }

    private static void addUnlogged(NamespacePolicy.Builder policy, ArchiveLocation location) {
        if (!policy.getUnloggedLocationsList().contains(location)) {
            policy.addUnloggedLocations(location);
        }
    }

    /** An unfinished restore permits no new system stream, but needs the location. */
    private Promise<Boolean> mayLog() {
        return new RestoreGuard(store)
                .isReconciling(loop)
                .thenCompose(reconciling -> reconciling
                        ? SystemDirectory.find(store, layout, LocationLog.STREAM, loop)
                                .thenApply(Objects::nonNull)
                        : loop.completed(true));
    }

    /** Completes with false if the bookies have not accepted the appends, which the janitor then repeats. */
    private Promise<Boolean> tryToLog(Promise<Void> appends) {
        return appends.thenApply(done -> true).recover(StreamException.class, failure -> {
            onWarning.accept(
                    "cannot append to the system stream %s: %s".formatted(LocationLog.STREAM, failure.getMessage()));
            return false;
        });
    }

    private Promise<Void> prepare(Change change) {
        ArchiveLocation next = change.next();
        boolean sameGeneration = next.getGeneration().equals(change.current().getGeneration());
        if (change.generationLost() || !sameGeneration) {
            return claim(next, sameGeneration || ArchiveFormat.generationNumber(next.getGeneration()) > 1);
        }
        return change.writable() ? probe(next, true) : loop.completed(null);
    }

    /**
     * Tests the store of an existing archive, and writes the generation of {@code location}, which stops the clusters
     * of earlier ones from changing it. Fails with Invalid if another generation has the same or a higher number.
     */
    public Promise<Void> claim(ArchiveLocation location) {
        return claim(location, true);
    }

    private Promise<Void> claim(ArchiveLocation location, boolean inUse) {
        return Async.on(loop, () -> probe(location, inUse))
                .thenCompose(done -> with(location, archive -> writeGeneration(archive, location)));
    }

    private Promise<Void> probe(ArchiveLocation location, boolean inUse) {
        return StoreProbe.run(location.getUri(), inUse, config, entropy, loop)
                .thenAccept(warnings -> warnings.forEach(onWarning));
    }

    /** The workers have used the previous store until now. */
    private Promise<SortedSet<String>> adaptStreams(Change change, ArchiveLocation stored) {
        if (!stored.equals(change.next())) {
            throw StreamException.Invalid.ofConcurrentChange(
                    "another command has just set the archive to %s; run this one again if it is still needed"
                            .formatted(stored.getUri()));
        }
        return with(stored, archive -> copies.adaptTo(archive, stored));
    }

    /** A generation that has lost to that of another cluster is removed, because it would stop the winner too. */
    private Promise<Void> writeGeneration(Archive archive, ArchiveLocation location) {
        String own = location.getGeneration();
        String key = ArchiveFormat.GENERATIONS + own;
        return archive.write(
                        key,
                        ArchiveGeneration.newBuilder()
                                .setArchiveId(location.getArchiveId())
                                .setClusterId(clusterId())
                                .setNamespace(layout.root())
                                .build())
                .thenCompose(written -> archive.generations())
                .thenCompose(names -> !ArchiveFormat.isSuperseded(own, names)
                        ? loop.completed(null)
                        : archive.delete(key).thenRun(() -> {
                            throw StreamException.Invalid.ofConcurrentChange(
                                    "another command has just claimed %s; run this one again if it is still needed"
                                            .formatted(location.getUri()));
                        }));
    }

    private <T> Promise<T> with(ArchiveLocation location, Function<Archive, Promise<T>> use) {
        Archive archive = Archive.at(location, config, loop);
        return Async.on(loop, () -> use.apply(archive)).whenComplete((done, failure) -> archive.close());
    }

    private String clusterId() {
        return store instanceof SameClusterStore bound
                ? Objects.requireNonNullElse(bound.cluster().instanceId(), "")
                : "";
    }
}
