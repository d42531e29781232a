package io.daybook.stream.reader;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerClient;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.StreamReader;
import io.daybook.stream.metadata.OwnedMetadata;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataStore;
import io.daybook.stream.reader.TailQuery.Tail;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The streams that a proxy has recently read, each as a {@link CachedStream}. Reads through this cache see every
 * acknowledged append, rename and deletion that a direct reader would see. They see other changes of the
 * metadata when the watch reports them.
 *
 * <p>Thread safety: may be called from any thread. A cached stream is confined to its loop, on which promises complete.
 */
public final class StreamCache implements AutoCloseable {
    private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(10);
    private static final Duration EXPIRY_INTERVAL = Duration.ofMinutes(1);

    /** How long a stream counts as being read after its last request. */
    private static final Duration RECENT_READ = Duration.ofSeconds(10);

    /** The estimated heap size of a cached stream with the readers of its ledgers, and of each of its segments. */
    private static final long STREAM_BYTES = 8 << 10;

    private static final long SEGMENT_BYTES = 400;

    private final StreamReaders readers;
    private final StreamMetadataStore store;
    private final LedgerClient ledgers;
    private final Function<StreamId, @Nullable OwnedMetadata> owned;
    private final Duration lease;
    private final Loops loops;
    private final List<Shard> shards;
    private final Map<String, StreamId> ids = new ConcurrentHashMap<>();

    /**
     * The metadata and the tail of a stream at one moment.
     */
    public final class Snapshot {
        private final Tail tail;

        private Snapshot(Tail tail) {
            this.tail = tail;
        }

        public Tail tail() {
            return tail;
        }

        /** Opens a reader as {@link StreamReaders#open} does, but resolves {@code start} against this snapshot. */
        public Promise<StreamReader> openReader(StartPosition start, ReaderOptions options) {
            StreamId id = tail.metadata().id();
            return Async.on(loops.of(id.value()), () -> readers.open(shard(id).get(id), tail, start, options));
        }
    }

    /**
     * @param owned returns what the writer of this process knows, on the stream's loop
     * @param lease how long the bookies may confirm the streams of other processes without contact to the metadata store
     * @param bytesMax the heap for the streams that have no open reader
     */
    public StreamCache(
            StreamReaders readers,
            StreamMetadataStore store,
            LedgerClient ledgers,
            Function<StreamId, @Nullable OwnedMetadata> owned,
            Duration lease,
            long bytesMax,
            Loops loops) {
        this.lease = lease;
        this.readers = readers;
        this.store = store;
        this.ledgers = ledgers;
        this.owned = owned;
        this.loops = loops;
        this.shards = loops.all().stream()
                .map(loop -> new Shard(loop, bytesMax / loops.all().size()))
                .toList();
    }

    /** Returns the cached stream that last had this name, or null. A {@link #snapshot} must confirm the name. */
    public @Nullable StreamId lastId(String name) {
        return ids.get(name);
    }

    /** Queries a stream. Fails with Deleted or Unavailable. */
    public Promise<Snapshot> snapshot(StreamId id) {
        return Async.on(loops.of(id.value()), () -> shard(id).get(id).tail())
                .thenApply(tail -> new Snapshot(readers.withOwnAppends(tail)));
    }

    /** Opens a reader from a new snapshot, or during an outage from the last known metadata of a followed backlog. */
    public Promise<StreamReader> openReader(StreamId id, StartPosition start, ReaderOptions options) {
        Promise<Snapshot> state = start.kind() == StartPosition.Kind.OFFSET
                ? Async.on(
                                loops.of(id.value()),
                                () -> shard(id).get(id).tailForReaderAt(start.value(), readers.seenTail(id)))
                        .thenApply(tail -> new Snapshot(readers.withOwnAppends(tail)))
                : snapshot(id);
        return state.thenCompose(snapshot -> snapshot.openReader(start, options));
    }

    /**
     * Keeps a stream cached, and prefetches the ledger metadata ahead of a consumer, until the result is run.
     *
     * @param offset returns the consumer's current offset; called on the stream's loop
     */
    public Runnable prefetch(StreamId id, LongSupplier offset) {
        Shard shard = shard(id);
        shard.loop.run(() -> shard.get(id).backlog().addConsumer(offset));
        return () -> shard.loop.run(() -> {
            Entry entry = shard.entries.get(id);
            if (entry != null) {
                entry.stream.backlog().removeConsumer(offset);
            }
        });
    }

    /** Finds the names of the streams that are being read, and have an open segment of one of {@code owners}. */
    public Promise<Map<StreamId, String>> beingRead(Predicate<Optional<StreamOwner>> owners) {
        Map<StreamId, String> found = new LinkedHashMap<>();
        return Async.forEach(
                        loops.of(0), shards, 1, shard -> Async.on(shard.loop, () -> shard.addBeingRead(owners, found)))
                .thenApply(done -> found);
    }

    private Shard shard(StreamId id) {
        return shards.get(loops.indexOf(id.value()));
    }

    @Override
    public void close() {
        shards.forEach(shard -> Async.on(shard.loop, shard::close));
    }

    /** A stream, with the name and the size under which it is recorded. */
    private static final class Entry {
        final CachedStream stream;
        String name = "";
        long bytes;

        Entry(CachedStream stream) {
            this.stream = stream;
        }
    }

    /** The streams of one loop. */
    private final class Shard {
        /** How many streams one eviction looks at, because all may be in use. */
        private static final int EVICTION_STEPS_MAX = 16;

        private final Loop loop;
        private final long bytesMax;
        private final PeriodicTask expiry;

        // The least recently used stream comes first.
        private final Map<StreamId, Entry> entries = new LinkedHashMap<>();
        private long bytes;
        private long connectedNanos;

        Shard(Loop loop, long bytesMax) {
            this.loop = loop;
            this.bytesMax = bytesMax;
            this.connectedNanos = loop.clock().nanos();
            this.expiry = new PeriodicTask(loop, "the expiry of cached streams", EXPIRY_INTERVAL, this::expire);
        }

        CachedStream get(StreamId id) {
            Entry entry = entries.remove(id);
            if (entry == null) {
                expiry.start(EXPIRY_INTERVAL);
                evict();
                entry = new Entry(new CachedStream(
                        id,
                        store,
                        ledgers,
                        () -> owned.apply(id),
                        readNanos -> isLeaseValid(id, readNanos),
                        this::onUpdate,
                        loop));
                resize(entry, STREAM_BYTES);
            }
            entries.put(id, entry);
            return entry.stream;
        }

        Promise<Void> addBeingRead(Predicate<Optional<StreamOwner>> owners, Map<StreamId, String> into) {
            long now = loop.clock().nanos();
            for (Entry entry : entries.values()) {
                StreamMetadata metadata = entry.stream.metadata();

                boolean read = entry.stream.isInUse() || now - entry.stream.usedNanos() < RECENT_READ.toNanos();
                if (read
                        && !entry.name.isEmpty()
                        && metadata != null
                        && owners.test(Optional.ofNullable(metadata.owner()))
                        && !RestoreMutations.isHeld(metadata)
                        && !metadata.unended().isEmpty()) {
                    into.put(metadata.id(), entry.name);
                }
            }
            return loop.completed(null);
        }

        private boolean isLeaseValid(StreamId id, long readNanos) {
            long now = loop.clock().nanos();
            noteConnection(id);
            return Math.min(now - connectedNanos, now - readNanos) < lease.toNanos();
        }

        private void noteConnection(StreamId any) {
            if (store.eventEpoch(any) > 0) {
                connectedNanos = loop.clock().nanos();
            }
        }

        private void onUpdate(CachedStream stream) {
            Entry entry = entries.get(stream.id());
            if (entry == null || entry.stream != stream) {
                return;
            }
            StreamMetadata metadata = stream.metadata();
            String name =
                    metadata == null || metadata.state() == StreamMetadata.LifeState.DELETING ? "" : metadata.name();
            if (!name.equals(entry.name)) {
                ids.remove(entry.name, stream.id());
                entry.name = name;
            }
            if (!name.isEmpty()) {
                ids.put(name, stream.id());
            }
            resize(
                    entry,
                    STREAM_BYTES
                            + stream.backlog().bytes()
                            + (metadata == null
                                    ? 0
                                    : SEGMENT_BYTES * metadata.segments().size()));
        }

        private void resize(Entry entry, long next) {
            bytes += next - entry.bytes;
            entry.bytes = next;
        }

        private void evict() {
            for (int steps = 0; bytes > bytesMax && steps < EVICTION_STEPS_MAX; steps++) {
                Entry oldest = entries.values().iterator().next();
                if (oldest.stream.isInUse()) {
                    entries.remove(oldest.stream.id());
                    entries.put(oldest.stream.id(), oldest);
                } else {
                    remove(oldest);
                }
            }
        }

        private Promise<Void> expire() {
            entries.keySet().stream().findFirst().ifPresent(this::noteConnection);
            long now = loop.clock().nanos();
            entries.values().stream()
                    .filter(entry -> !entry.stream.isInUse()
                            && (entry.name.isEmpty() || now - entry.stream.usedNanos() > IDLE_TIMEOUT.toNanos()))
                    .toList()
                    .forEach(this::remove);
            return loop.completed(null);
        }

        private void remove(Entry entry) {
            entries.remove(entry.stream.id());
            ids.remove(entry.name, entry.stream.id());
            resize(entry, 0);
            entry.stream.close();
        }

        Promise<Void> close() {
            expiry.close();
            List.copyOf(entries.values()).forEach(this::remove);
            return loop.completed(null);
        }
    }
}
