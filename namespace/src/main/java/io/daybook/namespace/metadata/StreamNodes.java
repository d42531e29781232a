package io.daybook.namespace.metadata;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.StreamMetadataFormat.Written;
import io.daybook.stream.metadata.StreamMetadataStore;
import io.daybook.stream.metadata.proto.SegmentPage;
import io.daybook.stream.metadata.proto.StreamRecord;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Stream records as nodes of a {@link MetaStore}, with pages of old segments below them that come and go in the same transaction. Safe from any thread. */
public final class StreamNodes implements StreamMetadataStore {
    /** So many segments stand in a record before the older half of them goes to a page. */
    public static final int SEGMENTS_MAX = 256;

    private static final int PAGES_KEPT = 1_024;

    private final MetaStore store;
    private final NamespaceLayout layout;
    private final int segmentsMax;
    private final Map<String, SegmentPage> pages = // read last, by path: they never change
            Collections.synchronizedMap(new LinkedHashMap<>(16, 0.75f, true) {
                @Override
                protected boolean removeEldestEntry(Map.Entry<String, SegmentPage> eldest) {
                    return size() > PAGES_KEPT;
                }
            });

    public StreamNodes(MetaStore store, NamespaceLayout layout) {
        this(store, layout, SEGMENTS_MAX);
    }

    /** @param segmentsMax takes the place of {@link #SEGMENTS_MAX} */
    public StreamNodes(MetaStore store, NamespaceLayout layout, int segmentsMax) {
        this.store = store;
        this.layout = layout;
        this.segmentsMax = segmentsMax;
    }

    @Override
    public Promise<@Nullable Versioned<StreamMetadata>> read(StreamId stream, Loop loop) {
        Promise<@Nullable Versioned<StreamMetadata>> record = loop.promise();
        decode(stream, store.get(layout.stream(stream), loop), -1, loop, record);
        return record;
    }

    @Override
    public Promise<@Nullable Versioned<StreamMetadata>> readLinearizable(StreamId stream, Loop loop) {
        Promise<@Nullable Versioned<StreamMetadata>> record = loop.promise();
        decode(stream, store.getLinearizable(layout.stream(stream), loop), -1, loop, record);
        return record;
    }

    @Override
    public long sessionId() {
        return store.sessionId();
    }

    @Override
    public Promise<Versioned<StreamMetadata>> replace(StreamMetadata next, int expectedVersion, Loop loop) {
        Promise<Versioned<StreamMetadata>> replaced = loop.promise();
        Written written;
        try {
            written = StreamMetadataFormat.write(next, segmentsMax);
        } catch (StreamException tooLarge) {
            replaced.completeExceptionally(tooLarge);
            return replaced;
        }
        Futures.whenDone(store.multi(writing(written, expectedVersion), loop), loop, (done, failure) -> {
            if (failure == null) {
                replaced.complete(new Versioned<>(written.metadata(), expectedVersion + 1));
            } else {
                replaced.completeExceptionally(failure);
            }
        });
        return replaced;
    }

    /** What {@link #replace} does, as a part of a larger transaction. Throws LimitExceeded. */
    List<Op> writing(StreamMetadata next, int expectedVersion) {
        return writing(StreamMetadataFormat.write(next, segmentsMax), expectedVersion);
    }

    private List<Op> writing(Written written, int expectedVersion) {
        StreamId stream = written.metadata().id();
        List<Op> all = new ArrayList<>();
        all.add(new Op.Set(
                layout.stream(stream),
                written.record(),
                expectedVersion)); // first: its refusal explains that of the others
        written.made().forEach((n, page) -> all.add(new Op.Create(layout.page(stream, n), page, Mode.PERSISTENT)));
        written.removed().forEach(n -> all.add(new Op.Delete(layout.page(stream, n), MetaStore.ANY_VERSION)));
        return all;
    }

    @Override
    public MetaStore.Watch watch(StreamId stream, Runnable changed, Loop loop) {
        return store.watch(layout.stream(stream), changed, loop);
    }

    // ---- reading

    /** @param incomplete version of the record whose pages were not all there a moment ago, or −1 */
    private void decode(
            StreamId stream,
            Promise<@Nullable Node> read,
            int incomplete,
            Loop loop,
            Promise<@Nullable Versioned<StreamMetadata>> record) {
        Futures.whenDone(read, loop, (node, failure) -> {
            if (failure != null) {
                record.completeExceptionally(failure);
            } else if (node == null) {
                record.complete(null);
            } else {
                try {
                    Versioned<StreamRecord> stored =
                            new Versioned<>(StreamMetadataFormat.parse(node.data()), node.version());
                    decode(stream, stored, new ArrayList<>(), incomplete, loop, record);
                } catch (StreamException refused) {
                    record.completeExceptionally(refused);
                }
            }
        });
    }

    /** Reads the pages that are not in {@code found} yet, one after the other, and then the record. */
    private void decode(
            StreamId stream,
            Versioned<StreamRecord> stored,
            List<SegmentPage> found,
            int incomplete,
            Loop loop,
            Promise<@Nullable Versioned<StreamMetadata>> record) {
        List<Integer> numbers = StreamMetadataFormat.pages(stored.value());
        while (found.size() < numbers.size()) {
            String path = layout.page(stream, numbers.get(found.size()));
            SegmentPage known = pages.get(path);
            if (known != null) {
                found.add(known);
                continue;
            }
            Futures.whenDone(store.getLinearizable(path, loop), loop, (page, failure) -> {
                try {
                    if (failure != null) {
                        record.completeExceptionally(failure);
                    } else if (page != null) {
                        pages.put(path, StreamMetadataFormat.page(page.data()));
                        decode(stream, stored, found, incomplete, loop, record);
                    } else if (stored.version() == incomplete) {
                        record.completeExceptionally(new StreamException.Corrupt(
                                "the record of stream %s names a page that is gone: %s".formatted(stream, path), null));
                    } else { // the record has changed since it was read
                        Promise<@Nullable Node> again = store.getLinearizable(layout.stream(stream), loop);
                        decode(stream, again, stored.version(), loop, record);
                    }
                } catch (StreamException malformed) {
                    record.completeExceptionally(malformed);
                }
            });
            return;
        }
        record.complete(new Versioned<>(StreamMetadataFormat.decode(stored.value(), found), stored.version()));
    }
}
