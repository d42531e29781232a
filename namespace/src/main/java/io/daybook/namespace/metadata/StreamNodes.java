package io.daybook.namespace.metadata;

import com.github.benmanes.caffeine.cache.Cache;
import io.daybook.base.Internal;
import io.daybook.base.cache.Caches;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.namespace.StreamName;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.StreamMetadataFormat.Written;
import io.daybook.stream.metadata.StreamMetadataStore;
import io.daybook.stream.metadata.proto.NameRecord;
import io.daybook.stream.metadata.proto.SegmentPage;
import io.daybook.stream.metadata.proto.StreamRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Stores the metadata of each stream in a node of a {@link MetaStore}. Old segments are moved to child nodes, called
 * pages, which are created and deleted in the same transaction as the write of the stream's node.
 *
 * <p>Thread safety: all methods may be called from any thread.
 */
public final class StreamNodes implements StreamMetadataStore {
    /** The default number of segments that a stream's node lists before the older half moves to a page. */
    public static final int SEGMENTS_MAX = 256;

    private static final int NO_VERSION = -1;

    /**
     * Each restore from a backup adds this number to the versions that this class returns. A restore resets the
     * versions of nodes to 0, and a compare-and-set that was prepared before the restore must not match them.
     */
    private static final int VERSIONS_PER_GENERATION = 1 << 20;

    private static final long PAGE_CACHE_BYTES_MAX = 32 << 20;

    /** The approximate heap size of a parsed segment descriptor, and of a cache entry without its segments. */
    private static final int OBJECT_BYTES = 200;

    /**
     * Identifies the content of a page. A page never changes, but its path can be reused after a restore of the
     * metadata store, so a page is cached only for the {@link #sessionId} in which it was read.
     */
    private record PageKey(String path, long session) {}

    private final MetaStore store;
    private final NamespaceLayout layout;
    private final int segmentsMax;
    private final @Nullable Archive archive;
    private final Cache<PageKey, SegmentPage> pages = Caches.builder()
            .maximumWeight(PAGE_CACHE_BYTES_MAX)
            .<PageKey, SegmentPage>weigher((key, page) -> OBJECT_BYTES * (1 + page.getSegmentsCount()))
            .build();

    /** The latest read that {@link #awaitEvents} has sent on each loop. Calls share it while it is recent enough. */
    private final Map<Loop, Barrier> barriers = new ConcurrentHashMap<>();

    private record Barrier(long startNanos, Promise<Long> result) {}

    public StreamNodes(MetaStore store, NamespaceLayout layout) {
        this(store, layout, SEGMENTS_MAX);
    }

    /** Creates a store with another limit than {@link #SEGMENTS_MAX}. */
    public StreamNodes(MetaStore store, NamespaceLayout layout, int segmentsMax) {
        this(store, layout, segmentsMax, null);
    }

    private StreamNodes(MetaStore store, NamespaceLayout layout, int segmentsMax, @Nullable Archive archive) {
        this.store = store;
        this.layout = layout;
        this.archive = archive;
        this.segmentsMax = segmentsMax;
    }

    /** Returns a copy of this store with an {@link #archive} on {@code loop}. The caller closes that archive. */
    @Internal
    public StreamNodes withArchive(ArchiveConfig config, Metrics metrics, Loop loop) {
        return new StreamNodes(
                store,
                layout,
                segmentsMax,
                new Archive(config, new NamespaceFeatures(store, layout, loop)::archiveLocation, metrics, loop));
    }

    @Override
    public @Nullable Archive archive() {
        return archive;
    }

    /** Runs {@code step} for the id of every stream, under the rules of {@link Async#forEachWhile}. */
    public Promise<Void> forEachWhile(
            Loop loop, int parallelism, BooleanSupplier condition, Function<StreamId, Promise<Void>> step) {
        Function<String, Promise<Void>> visitBucket = bucket -> store.childrenOrEmpty(
                        layout.streams() + "/" + bucket, loop)
                .thenCompose(ids -> Async.forEachWhile(loop, ids, 1, condition, id -> step.apply(StreamId.parse(id))));
        return store.childrenOrEmpty(layout.streams(), loop)
                .thenCompose(buckets -> Async.forEachWhile(loop, buckets, parallelism, condition, visitBucket));
    }

    @Override
    public Promise<@Nullable Versioned<StreamMetadata>> read(StreamId stream, Loop loop) {
        return loop.adopt(decode(stream, store::get, NO_VERSION, loop));
    }

    @Override
    public Promise<@Nullable Versioned<StreamMetadata>> readLinearizable(StreamId stream, Loop loop) {
        return loop.adopt(decode(stream, store::getLinearizable, NO_VERSION, loop));
    }

    @Override
    public long sessionId() {
        // A restore counts as a new session, even if the store has kept running.
        return store.sessionId() + (store.generation() << 40);
    }

    @Override
    public Promise<Versioned<StreamMetadata>> replace(StreamMetadata next, int expectedVersion, Loop loop) {
        return replace(next, expectedVersion, List.of(), loop);
    }

    /** Writes the metadata if it has {@code expectedVersion}, and applies {@code others} in the same transaction. */
    public Promise<Versioned<StreamMetadata>> replace(
            StreamMetadata next, int expectedVersion, List<Op> others, Loop loop) {
        // With an ack quorum of 1, a single bookie may be the only one that can detect a rollback of the metadata.
        return next.config().replication().ackQuorum() == 1 && store instanceof SameClusterStore bound
                ? bound.afterEveryBookie(() -> write(next, expectedVersion, others, loop), loop)
                : write(next, expectedVersion, others, loop);
    }

    private Promise<Versioned<StreamMetadata>> write(
            StreamMetadata next, int expectedVersion, List<Op> others, Loop loop) {
        Written written;
        try {
            written = StreamMetadataFormat.write(next, segmentsMax);
        } catch (StreamException tooLarge) {
            return loop.failed(tooLarge);
        }
        List<Op> all = writeOps(written, expectedVersion);
        all.addAll(others);
        return loop.adopt(
                store.multi(all, loop).thenApply(done -> new Versioned<>(written.metadata(), expectedVersion + 1)));
    }

    /**
     * Returns the operations of {@link #replace}, for use in a larger transaction. Throws LimitExceeded if the metadata
     * is too large.
     */
    List<Op> writeOps(StreamMetadata next, int expectedVersion) {
        return writeOps(StreamMetadataFormat.write(next, segmentsMax), expectedVersion);
    }

    /** Returns the operation that fails if the stream has changed since it was read. */
    Op checkOp(Versioned<StreamMetadata> found) {
        return new Op.CheckVersion(layout.stream(found.value().id()), nodeVersion(found.version()));
    }

    private int versionBase() {
        return (int) store.generation() * VERSIONS_PER_GENERATION;
    }

    private int nodeVersion(int version) {
        int sinceRestore = version - versionBase();
        // A version from before the last restore becomes one that no node has, so the compare-and-set fails.
        return sinceRestore < 0 ? Integer.MAX_VALUE : sinceRestore;
    }

    /** Returns the operations that create a new stream and its name. */
    List<Op> createOps(StreamMetadata stream) {
        return List.of(
                createNameOp(new StreamName(stream.name()), stream.id()),
                new Op.Create(layout.stream(stream.id()), StreamMetadataFormat.encode(stream), Mode.PERSISTENT));
    }

    /**
     * Creates a stream that already has segments, with its name and its pages. Fails with NODE_EXISTS if the name or
     * the id is in use.
     */
    @Internal
    public Promise<Void> createRestored(StreamMetadata stream, Loop loop) {
        StreamName name = new StreamName(stream.name());
        Written written = StreamMetadataFormat.write(stream, segmentsMax);
        List<Op> all = new ArrayList<>(List.of(
                createNameOp(name, stream.id()),
                new Op.Create(layout.stream(stream.id()), written.record(), Mode.PERSISTENT)));
        written.createdPages()
                .forEach((n, page) -> all.add(new Op.Create(layout.page(stream.id(), n), page, Mode.PERSISTENT)));
        return store.multi(all, loop)
                .recoverIf(
                        MetaException.Kind.NO_NODE::matches,
                        failure -> store.ensure(layout.nameBucket(name.bucket()), loop)
                                .thenCompose(created -> store.ensure(layout.streamBucket(stream.id()), loop))
                                .thenCompose(created -> store.multi(all, loop)))
                .thenRun(() -> {});
    }

    Op createNameOp(StreamName name, StreamId id) {
        byte[] data = NameRecord.newBuilder().setStreamId(id.value()).build().toByteArray();
        return new Op.Create(layout.name(name), data, Mode.PERSISTENT);
    }

    private List<Op> writeOps(Written written, int expectedVersion) {
        StreamId stream = written.metadata().id();
        List<Op> all = new ArrayList<>();
        all.add(new Op.Set(
                layout.stream(stream),
                written.record(),
                // The compare-and-set comes first, so that a conflict is reported as BAD_VERSION and not as a failure
                // on a page.
                nodeVersion(expectedVersion)));
        written.createdPages()
                .forEach((n, page) -> all.add(new Op.Create(layout.page(stream, n), page, Mode.PERSISTENT)));
        written.removedPages().forEach(n -> all.add(new Op.Delete(layout.page(stream, n), MetaStore.ANY_VERSION)));
        return all;
    }

    @Override
    public MetaStore.Watch watch(StreamId stream, Runnable changed, Loop loop) {
        return store.watch(layout.stream(stream), changed, loop);
    }

    @Override
    public long eventEpoch(StreamId stream) {
        return store.eventEpoch(layout.stream(stream));
    }

    @Override
    public Promise<Long> awaitEvents(Duration ageMax, Loop loop) {
        return Async.on(loop, () -> {
            long now = loop.clock().nanos();
            Barrier last = barriers.get(loop);
            if (last == null
                    || last.result().isCompletedExceptionally()
                    || now - last.startNanos() > ageMax.toNanos()) {
                last = new Barrier(
                        now, store.getLinearizable(layout.root(), loop).thenApply(node -> now));
                barriers.put(loop, last);
            }
            return last.result().copy();
        });
    }

    // ---- reading

    /**
     * Decodes the stream's node together with its pages. A page is missing if the metadata has changed since the node
     * was read, so the node is then read again.
     *
     * @param incompleteVersion the version of the node for which a page was missing in the previous attempt
     */
    private Promise<@Nullable Versioned<StreamMetadata>> decode(
            StreamId stream, BiFunction<String, Loop, Promise<@Nullable Node>> read, int incompleteVersion, Loop loop) {
        int base = versionBase();
        return read.apply(layout.stream(stream), loop).thenCompose(node -> {
            if (base != versionBase()) {
                return decode(stream, read, NO_VERSION, loop);
            }
            if (node == null) {
                return loop.completed(null);
            }
            StreamRecord stored = StreamMetadataFormat.parse(node.data());
            List<Integer> numbers = StreamMetadataFormat.pages(stored);
            return Async.map(loop, numbers, 1, n -> readPage(layout.page(stream, n), loop))
                    .thenCompose(found -> {
                        if (base != versionBase()) {
                            return decode(stream, read, NO_VERSION, loop);
                        }
                        int missing = found.indexOf(null);
                        if (missing < 0) {
                            return loop.completed(
                                    new Versioned<>(StreamMetadataFormat.decode(stored, found), base + node.version()));
                        }
                        if (node.version() == incompleteVersion) {
                            throw new StreamException.Corrupt(
                                    "the metadata of stream %s refers to a page that does not exist: %s"
                                            .formatted(stream, layout.page(stream, numbers.get(missing))),
                                    null);
                        }
                        return decode(stream, store::getLinearizable, node.version(), loop);
                    });
        });
    }

    /** Completes with the page, or with null if it does not exist. */
    private Promise<@Nullable SegmentPage> readPage(String path, Loop loop) {
        PageKey key = new PageKey(path, sessionId());
        SegmentPage cached = pages.getIfPresent(key);
        if (cached != null) {
            return loop.completed(cached);
        }
        return store.getLinearizable(path, loop).thenApply(node -> {
            if (node == null) {
                return null;
            }
            SegmentPage page = StreamMetadataFormat.page(node.data());
            pages.put(key, page);
            return page;
        });
    }
}
