package io.daybook.namespace.client;

import com.github.benmanes.caffeine.cache.Cache;
import io.daybook.base.cache.Caches;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.RateLimiter;
import io.daybook.namespace.MetadataCache;
import io.daybook.namespace.MetadataCache.Figures;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.metadata.NamespaceEvents;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches the names and the {@link Figures} of all streams for the metrics and the console of a proxy. A stream is read
 * again after an event for it or its cursors. Appends cause no event, so the tail of a stream with an open segment is
 * queried from its bookies. If many streams are open, the idle ones are queried less and less often. Reads from the
 * metadata store are rate-limited, because a lost connection invalidates all streams at the same time.
 *
 * <p>Thread safety: confined to the main loop.
 */
final class FiguresIndex implements MetadataCache.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(FiguresIndex.class);
    private static final Duration UNUSED_TIMEOUT = Duration.ofHours(2);
    private static final int CONFIGS_MAX = 1_000;

    /** Up to this many open streams are queried for every request, and stay in the read cache. */
    private static final int OPEN_CACHED_MAX = 1_000;

    private static final long PAUSE_NANOS_MAX = Duration.ofMinutes(10).toNanos();

    private static final int READS_PER_SECOND = 200;

    /** This many streams can be read without a delay, so that a small namespace is not affected. */
    private static final int READ_BURST = 1_000;

    /** An entry takes about 500 bytes. A larger namespace is not indexed. */
    private static final long ENTRIES_MAX = Runtime.getRuntime().maxMemory() / (4 << 10);

    private final Namespace namespace;
    private final MetadataCache cache;
    private final NamespaceEvents events;
    private final Loop loop;
    private final PeriodicTask expiry;
    private final Map<String, Entry> byName = new TreeMap<>();
    private final Map<StreamId, Entry> byId = new HashMap<>();
    private final Cache<StreamConfig, StreamConfig> configs =
            Caches.builder().maximumSize(CONFIGS_MAX).build();
    private MetaStore.@Nullable Watch cursors;
    private long listedEpoch;
    private final RateLimiter reads;
    private int open;
    private boolean warned;

    /** The cached state of the stream that has a name. An event for the name replaces the entry. */
    private static final class Entry {
        @Nullable
        StreamId id;

        @Nullable
        Figures figures;

        // The read in flight, which callers share. Cleared when the stream changes, so later callers read again.
        @Nullable
        Promise<Figures> reading;

        boolean open;
        long changes;
        long changesRead = -1;
        long epoch;
        long readNanos;
        long movedNanos;
    }

    FiguresIndex(Namespace namespace, MetadataCache cache, NamespaceEvents events, Loop loop) {
        this.namespace = namespace;
        this.cache = cache;
        this.events = events;
        this.loop = loop;
        this.reads = new RateLimiter(READS_PER_SECOND, READ_BURST, loop.clock());
        this.expiry = new PeriodicTask(loop, "the expiry of the figures of streams", UNUSED_TIMEOUT, () -> {
            clear();
            return loop.completed(null);
        });
        events.subscribe(this);
    }

    /** See {@link MetadataCache#names}. */
    Promise<List<String>> names() {
        expiry.start(UNUSED_TIMEOUT);
        expiry.postpone();
        if (cursors == null) {
            // The epoch shows an interruption of this watch.
            cursors = events.watchCursors((stream, cursor) -> onStreamChanged(stream), loop);
        }
        long epoch = events.epochWithCursors();
        if (epoch > 0 && epoch == listedEpoch) {
            return loop.completed(List.copyOf(byName.keySet()));
        }
        // Epoch 0 means that the watches were not active, so the listing was not cached. If they are active now, list
        // again; otherwise this scan's figures are not cached, and the next scan reads all streams again.
        return list(epoch)
                .thenCompose(names -> epoch == 0 && events.epochWithCursors() > 0
                        ? list(events.epochWithCursors())
                        : loop.completed(names));
    }

    private Promise<List<String>> list(long epoch) {
        return loop.<List<String>>adopt(namespace.list("")).thenApply(names -> {
            if (epoch > 0 && cursors != null && names.size() <= ENTRIES_MAX) {
                // Events have added the names that are newer than the listing. A read removes those that are gone.
                names.forEach(name -> byName.computeIfAbsent(name, added -> new Entry()));
                listedEpoch = epoch;
            } else if (names.size() > ENTRIES_MAX && !warned) {
                warned = true;
                LOG.warn(
                        "the namespace has {} streams, but this heap can cache the figures of {}; each scan for the metrics or the console reads all streams from ZooKeeper until you raise the heap",
                        names.size(),
                        ENTRIES_MAX);
            }
            return names;
        });
    }

    /** See {@link MetadataCache#figures}. */
    Promise<Figures> figures(String name) {
        Entry entry = Objects.requireNonNullElseGet(byName.get(name), Entry::new);
        long epoch = events.epochWithCursors();
        Figures known = entry.figures;
        boolean unchanged = known != null && epoch > 0 && entry.epoch == epoch && entry.changesRead == entry.changes;
        if (known != null && unchanged && (!entry.open || isResting(entry))) {
            return loop.completed(known);
        }
        if (entry.reading != null) {
            return entry.reading.copy();
        }
        long changes = entry.changes;
        Promise<Figures> read = known != null && unchanged
                ? describe(name, known.info().id()).thenApply(info -> compact(info, known.cursors(), name, entry))
                : awaitRateLimit().thenCompose(admitted -> read(name, entry));
        entry.reading = read;
        return read.whenComplete((figures, failure) -> {
            if (read.equals(entry.reading)) {
                entry.reading = null;
            }
            Throwable cause = failure == null ? null : Futures.cause(failure);
            if (cause instanceof StreamException.NotFound || cause instanceof StreamException.Deleted) {
                remove(name, entry);
            } else if (figures != null) {
                entry.figures = figures;
                entry.changesRead = changes;
                entry.epoch = epoch;
            }
        });
    }

    /** See {@link MetadataCache#markActive}. */
    Promise<Void> markActive(List<String> names) {
        for (String name : names) {
            Entry entry = byName.get(name);
            if (entry != null) {
                entry.movedNanos = loop.clock().nanos();
            }
        }
        return loop.completed(null);
    }

    /** Returns whether to skip the tail query of an open stream. The pause grows with the time it has been idle. */
    private boolean isResting(Entry entry) {
        return open > OPEN_CACHED_MAX
                && loop.clock().nanos() - entry.readNanos
                        < Math.min(PAUSE_NANOS_MAX, entry.readNanos - entry.movedNanos);
    }

    private Promise<StreamInfo> describe(String name, StreamId id) {
        return open <= OPEN_CACHED_MAX
                ? loop.adopt(cache.stream(name, id).describe())
                : awaitRateLimit()
                        .thenCompose(admitted -> loop.<StreamInfo>adopt(
                                namespace.stream(name, id, OptionalLong.empty()).describe()));
    }

    private Promise<Void> awaitRateLimit() {
        Duration delay = reads.delay();
        reads.charge(1);
        return delay.isZero() ? loop.completed(null) : Async.delay(loop, delay);
    }

    /** The cursors are read first, so that the tail is at least as recent as their offsets. */
    private Promise<Figures> read(String name, Entry entry) {
        return loop.<LogStream>adopt(namespace.open(name)).thenCompose(stream -> {
            if (byName.get(name) == entry) {
                byId.remove(entry.id, entry);
                entry.id = stream.id();
                byId.put(stream.id(), entry);
            }
            return loop.<List<CursorInfo>>adopt(stream.cursors())
                    .thenCompose(all -> loop.<StreamInfo>adopt(stream.describe())
                            .thenApply(info -> compact(info, all, name, entry)));
        });
    }

    /** Reduces a description to its figures, and notes in {@code entry} if the stream is open and its tail moved. */
    private Figures compact(StreamInfo info, List<CursorInfo> all, String name, Entry entry) {
        entry.readNanos = loop.clock().nanos();
        if (entry.figures == null || entry.figures.info().tail() != info.tail()) {
            entry.movedNanos = entry.readNanos;
        }
        setOpen(
                entry,
                byName.get(name) == entry && info.segments().stream().anyMatch(segment -> segment.endOffset() < 0));
        // Counts and lags need the accepted losses. One segment stands for all the others.
        List<StreamInfo.Segment> segments = new ArrayList<>();
        long bytes = 0;
        for (StreamInfo.Segment segment : info.segments()) {
            if (segment.lossAccepted()) {
                segments.add(segment);
            } else {
                bytes += segment.bytes();
            }
        }
        if (bytes > 0) {
            segments.add(new StreamInfo.Segment(0, 0, "", info.head(), info.tail(), bytes));
        }
        return new Figures(
                new StreamInfo(
                        name,
                        info.id(),
                        configs.get(info.config(), first -> first),
                        info.createdMillis(),
                        info.epoch(),
                        null,
                        info.sealed(),
                        info.head(),
                        info.tail(),
                        segments,
                        info.topic(),
                        info.compaction(),
                        info.archive()),
                List.copyOf(all));
    }

    private void setOpen(Entry entry, boolean next) {
        open += (next ? 1 : 0) - (entry.open ? 1 : 0);
        entry.open = next;
    }

    private void remove(String name, Entry entry) {
        if (byName.remove(name, entry)) {
            byId.remove(entry.id, entry);
            setOpen(entry, false);
        }
    }

    @Override
    public void onStreamChanged(StreamId id) {
        Entry entry = byId.get(id);
        if (entry != null) {
            entry.changes++;
            entry.reading = null;
        }
    }

    @Override
    public void onNameChanged(String name) {
        Entry before = byName.get(name);
        if (before != null) {
            remove(name, before);
        }
        if (byName.size() >= ENTRIES_MAX) {
            listedEpoch = 0;
        } else if (cursors != null) {
            byName.put(name, new Entry());
        }
    }

    private void clear() {
        if (cursors != null) {
            cursors.close();
        }
        cursors = null;
        listedEpoch = 0;
        byName.values().forEach(entry -> setOpen(entry, false));
        byName.clear();
        byId.clear();
    }

    Promise<Void> close() {
        expiry.close();
        clear();
        return loop.completed(null);
    }
}
