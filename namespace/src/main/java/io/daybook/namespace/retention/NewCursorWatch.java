package io.daybook.namespace.retention;

import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaStore;
import io.daybook.namespace.StreamName;
import io.daybook.namespace.metadata.NamespaceEvents;
import io.daybook.stream.StreamId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reports the archived streams that get a new cursor. A restore from the archive would lack that cursor until the
 * stream's {@code info} is written again, and its consumer could then start at the tail and skip records. Commits of
 * known cursors are not reported, and a worker without archived streams sets no watch.
 *
 * <p>Thread safety: confined to the worker's loop.
 */
final class NewCursorWatch implements NamespaceEvents.CursorListener {
    private final NamespaceEvents events;
    private final Consumer<StreamId> onNewCursor;
    private final Loop loop;

    /** The escaped names of the cursors of each tracked stream. */
    private final Map<StreamId, Set<String>> known = new LinkedHashMap<>();

    private MetaStore.@Nullable Watch watch;

    NewCursorWatch(NamespaceEvents events, Consumer<StreamId> onNewCursor, Loop loop) {
        this.events = events;
        this.onNewCursor = onNewCursor;
        this.loop = loop;
    }

    /** Starts to track a stream. Call this before its cursors are listed, so that no creation is missed. */
    void track(StreamId stream) {
        known.computeIfAbsent(stream, untracked -> new TreeSet<>());
        if (watch == null) {
            watch = events.watchCursors(this, loop);
        }
    }

    void onListed(StreamId stream, Set<String> names) {
        Set<String> escaped = known.get(stream);
        if (escaped != null) {
            escaped.clear();
            names.forEach(name -> escaped.add(StreamName.ofCursor(name).escaped()));
        }
    }

    /** Stops tracking a stream, and removes the watch with the last one. */
    void forget(StreamId stream) {
        known.remove(stream);
        if (known.isEmpty() && watch != null) {
            watch.close();
            watch = null;
        }
    }

    @Override
    public void onCursorChanged(StreamId stream, String escapedName) {
        Set<String> escaped = known.get(stream);
        if (escaped != null && escaped.add(escapedName)) {
            onNewCursor.accept(stream);
        }
    }

    @Override
    public void onResumed() {
        List.copyOf(known.keySet()).forEach(onNewCursor);
    }
}
