package io.daybook.sim.stream;

import static io.daybook.sim.stream.StreamHistory.require;

import io.daybook.base.config.DataSize;
import io.daybook.base.seam.MetaStore;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.sim.SimObjectStore;
import io.daybook.sim.SimWorld;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.proto.ArchiveBlock;
import io.daybook.stream.metadata.proto.ArchiveGeneration;
import io.daybook.stream.metadata.proto.ArchiveIndex;
import io.daybook.stream.metadata.proto.ArchiveRecord;
import io.daybook.stream.metadata.proto.StreamRecord;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Compares the objects of the archive with the metadata of streams whenever either changes. It reads both directly. */
public final class ArchiveChecks {
    private static final Logger LOG = LoggerFactory.getLogger(ArchiveChecks.class);
    private static final String NEWER_GENERATION = ArchiveFormat.GENERATIONS + "1000-ff";

    private final SimWorld sim;
    private final SimObjectStore store;
    private final NamespaceLayout layout;
    private final Map<StreamId, Watched> streams = new LinkedHashMap<>();
    // The objects that no metadata has to list, such as those that arrived after their attempt was cancelled.
    private final Set<String> orphans = new HashSet<>();
    // The copies whose deletion, or whose ledger's eviction, has followed the newer generation.
    private final Set<String> afterTakeover = new TreeSet<>();
    private int afterTakeoverMax;
    private long seenChanges;
    private boolean restoring;
    private Consumer<StreamMetadata> onMetadata = stream -> {};

    private static final class Watched {
        MetaStore.@Nullable Node node;

        @Nullable
        StreamMetadata metadata;

        final Set<String> copied = new HashSet<>();
        final Set<String> evicted = new HashSet<>();
    }

    public ArchiveChecks(SimWorld sim, SimObjectStore store, NamespaceLayout layout) {
        this.sim = sim;
        this.store = store;
        this.layout = layout;
        store.onChange(this::onObjectChanged);
        sim.observe(world -> {
            if (seenChanges != sim.metadata().changes()) {
                seenChanges = sim.metadata().changes();
                streams.keySet().forEach(this::metadata);
            }
        });
    }

    /** Returns the current metadata of a stream, and checks it if it has changed. */
    public @Nullable StreamMetadata metadata(StreamId id) {
        Watched stream = streams.computeIfAbsent(id, first -> new Watched());
        MetaStore.Node node = sim.metadata().node(layout.stream(id));
        if (!Objects.equals(node, stream.node) && !restoring) {
            stream.node = node;
            stream.metadata = node == null ? null : decode(id, node);
            if (stream.metadata != null && !isDeleted(stream.metadata)) {
                onMetadata.accept(stream.metadata);
                stream.metadata.segments().forEach(segment -> check(id, stream, segment));
            }
        }
        return stream.metadata;
    }

    /** Sets the listener for the changes of the streams that have objects, or whose metadata has been requested. */
    void onMetadata(Consumer<StreamMetadata> listener) {
        onMetadata = listener;
    }

    private StreamMetadata decode(StreamId id, MetaStore.Node node) {
        StreamRecord stored = StreamMetadataFormat.parse(node.data());
        return StreamMetadataFormat.decode(
                stored,
                StreamMetadataFormat.pages(stored).stream()
                        .map(page -> Objects.requireNonNull(sim.metadata().node(layout.stream(id) + "/p" + page)))
                        .map(page -> StreamMetadataFormat.page(page.data()))
                        .toList());
    }

    private static boolean isDeleted(StreamMetadata stream) {
        return stream.state() == StreamMetadata.LifeState.DELETING;
    }

    private void check(StreamId id, Watched stream, SegmentInfo segment) {
        String copy = segment.copy();
        if (copy == null) {
            return;
        }
        if (segment.evicted() && stream.evicted.add(copy)) {
            require(isIntact(id, copy), "A1", "%s is evicted, but its copy %s is not intact", segment, copy);
            checkOwned(copy);
        }
        if (stream.copied.add(copy)) {
            require(isIntact(id, copy), "A1", "%s has got the copy %s, which is not intact", segment, copy);
        }
    }

    private boolean isIntact(StreamId id, String copy) {
        String prefix = ArchiveFormat.copyPrefix(id, copy);
        String index = prefix + ArchiveFormat.INDEX;
        try {
            return store.contains(index)
                    && ArchiveFormat.decode(index, store.read(index), ArchiveIndex.parser()).getBlocksList().stream()
                            .allMatch(block -> hasBlock(prefix + block.getObject(), block));
        } catch (StreamException.Corrupt damaged) {
            return false;
        }
    }

    private boolean hasBlock(String key, ArchiveBlock block) {
        if (!store.contains(key)) {
            return false;
        }
        CRC32C crc = new CRC32C();
        crc.update(store.read(key), (int) block.getPosition(), block.getLength());
        return (int) crc.getValue() == block.getCrc();
    }

    private void onObjectChanged(String key) {
        if (!key.startsWith(ArchiveFormat.STREAMS)) {
            return;
        }
        LOG.debug("at {} ns, {} is {}", sim.now(), key, store.contains(key) ? "stored" : "deleted");
        String[] names = key.split("/", -1);
        StreamId id = StreamId.parse(names[1]);
        StreamMetadata stream = metadata(id);
        if (restoring) {
            if (store.contains(key)) {
                orphans.add(key);
            }
            return;
        }
        boolean isInfo = key.equals(ArchiveFormat.infoKey(id));
        String copy = names[2];
        if (!store.contains(key)) {
            require(
                    stream == null
                            || isDeleted(stream)
                            || (!isInfo
                                    && stream.segments().stream().noneMatch(segment -> copy.equals(segment.copy()))),
                    "A5",
                    "%s is deleted, but its stream still needs it",
                    key);
            checkOwned(copy);
        } else if (stream == null
                || !ArchiveState.mayHaveObjects(stream)
                || (!isInfo
                        && (isDeleted(stream)
                                || !stream.stored()
                                        .getArchive()
                                        .getPendingCopy()
                                        .equals(copy)))) {
            orphans.add(key);
        }
    }

    // ---- takeovers and restores

    /**
     * Writes a newer generation, as another cluster would. Each worker may finish one deletion or eviction for which it
     * has already checked the generation.
     */
    void takeOver(int workers) {
        afterTakeover.clear();
        afterTakeoverMax = workers;
        store.write(NEWER_GENERATION, ArchiveFormat.encode(ArchiveGeneration.getDefaultInstance()));
    }

    boolean isTakenOver() {
        return store.contains(NEWER_GENERATION);
    }

    void undoTakeover() {
        store.remove(NEWER_GENERATION);
    }

    private void checkOwned(String copy) {
        if (isTakenOver() && afterTakeover.add(copy)) {
            require(
                    afterTakeover.size() <= afterTakeoverMax,
                    "A4",
                    "in spite of a newer generation, the cluster has deleted or evicted %s",
                    afterTakeover);
        }
    }

    /** Suspends the checks, because restored metadata can list deleted copies until it is reconciled. */
    public void beginRestore() {
        restoring = true;
    }

    /** Resumes the checks. Copies that the restore has not listed may stay in the archive. */
    public void endRestore() {
        restoring = false;
        Set<String> late = Set.copyOf(orphans);
        orphans.addAll(store.keys(ArchiveFormat.STREAMS));
        for (StreamId id : streams.keySet()) {
            StreamMetadata stream = metadata(id);
            if (stream != null) {
                // A purged stream still names its last copies, but an object that arrived after the purge stays.
                ArchiveState.listedCopies(stream).stream()
                        .flatMap(copy -> store.keys(ArchiveFormat.copyPrefix(id, copy)).stream())
                        .filter(key -> ArchiveState.mayHaveObjects(stream) || !late.contains(key))
                        .forEach(orphans::remove);
            }
        }
    }

    // ---- progress

    /** Describes something that has yet to be copied, evicted or deleted, or returns null. */
    public @Nullable String remainingWork() {
        for (StreamId id : streams.keySet()) {
            StreamMetadata stream = metadata(id);
            Set<String> surplus = new TreeSet<>(store.keys(ArchiveFormat.streamPrefix(id)));
            surplus.removeAll(orphans);
            if (stream != null) {
                String work = remainingWork(stream);
                if (work != null) {
                    return "stream %s %s; its state is {%s}"
                            .formatted(id, work, stream.stored().getArchive());
                }
                surplus.remove(ArchiveFormat.infoKey(id));
                stream.segments().stream()
                        .map(SegmentInfo::copy)
                        .filter(Objects::nonNull)
                        .forEach(copy ->
                                store.keys(ArchiveFormat.copyPrefix(id, copy)).forEach(surplus::remove));
            }
            if (!surplus.isEmpty()) {
                return "the archive still has " + surplus;
            }
        }
        return null;
    }

    private static @Nullable String remainingWork(StreamMetadata stream) {
        ArchiveRecord state = stream.stored().getArchive();
        if (isDeleted(stream)) {
            return "is still in the trash";
        }
        if (state.getGarbageCount() > 0
                || !state.getPendingCopy().isEmpty()
                || !state.getFailure().isEmpty()) {
            return "has garbage or a failure";
        }
        ArchivePolicy policy = stream.config().archive();
        if (policy.enabled() && state.getInfoDigest() == 0) {
            return "has no info";
        }
        boolean mayLeave = stream.state() == StreamMetadata.LifeState.SEALED;
        long newerBytes = 0;
        for (int i = stream.segments().size() - 1; i >= 0 && policy.enabled(); i--) {
            SegmentInfo segment = stream.segments().get(i);
            if (ArchiveState.isRetained(stream, segment) && !segment.evicted()) {
                if (segment.copy() == null) {
                    return "has no copy of " + segment;
                }
                DataSize size = policy.keepLocalSize();
                if (mayLeave && (policy.keepLocal() != null || (size != null && newerBytes >= size.bytes()))) {
                    return "has not evicted " + segment;
                }
                newerBytes += segment.bytes();
            }
            mayLeave |= segment.state() == SegmentInfo.State.CLOSED;
        }
        return null;
    }
}
