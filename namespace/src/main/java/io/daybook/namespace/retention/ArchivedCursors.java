package io.daybook.namespace.retention;

import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.metadata.NamespaceEvents;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.proto.CursorRecord;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Lists the cursors of a worker's archived streams, and reports the streams that get a new one. A restore from the
 * archive would lack that cursor until the stream's {@code info} is written again, and its consumer could then start at
 * the tail and skip records. Commits of known cursors are not reported, and a worker without archived streams sets no
 * watch.
 *
 * <p>Thread safety: confined to the worker's loop.
 */
final class ArchivedCursors implements NamespaceEvents.CursorListener {
    /** What is known of the cursors of one stream. */
    private static final class Known {
        final Set<String> escapedNames = new TreeSet<>();

        /** The number of events so far, which shows whether a listing may be outdated. */
        long changes;

        /** The watch's epoch at the last listing, if that found no cursor and no event has followed; otherwise 0. */
        long emptyEpoch;
    }

    private final JanitorContext context;
    private final NamespaceEvents events;
    private final Consumer<StreamId> onNewCursor;
    private final Map<StreamId, Known> streams = new LinkedHashMap<>();
    private MetaStore.@Nullable Watch watch;

    ArchivedCursors(JanitorContext context, NamespaceEvents events, Consumer<StreamId> onNewCursor) {
        this.context = context;
        this.events = events;
        this.onNewCursor = onNewCursor;
    }

    /**
     * Lists the cursors of a stream, and tracks it until {@link #forget}. A stream that is known to have none needs no
     * request, so the result can lack a cursor that is about to be reported.
     */
    Promise<TreeMap<String, CursorRecord>> list(StreamId stream) {
        Known known = streams.computeIfAbsent(stream, untracked -> new Known());
        if (watch == null) {
            watch = events.watchCursors(this, context.loop());
        }
        long epoch = events.cursorEpoch();
        if (epoch > 0 && epoch == known.emptyEpoch) {
            return context.loop().completed(new TreeMap<>());
        }
        long changesBefore = known.changes;
        return context.cursors().list(stream, context.loop()).thenApply(listed -> {
            known.escapedNames.clear();
            listed.keySet()
                    .forEach(name ->
                            known.escapedNames.add(StreamName.ofCursor(name).escaped()));
            known.emptyEpoch = listed.isEmpty() && known.changes == changesBefore ? epoch : 0;
            return listed;
        });
    }

    /** Stops tracking a stream, and removes the watch with the last one. */
    void forget(StreamId stream) {
        streams.remove(stream);
        if (streams.isEmpty() && watch != null) {
            watch.close();
            watch = null;
        }
    }

    @Override
    public void onCursorChanged(StreamId stream, String escapedName) {
        Known known = streams.get(stream);
        if (known == null) {
            return;
        }
        known.changes++;
        known.emptyEpoch = 0;
        if (known.escapedNames.add(escapedName)) {
            onNewCursor.accept(stream);
        }
    }

    @Override
    public void onResumed() {
        List.copyOf(streams.keySet()).forEach(onNewCursor);
    }
}
