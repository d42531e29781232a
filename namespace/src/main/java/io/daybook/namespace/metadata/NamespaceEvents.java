package io.daybook.namespace.metadata;

import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.TreeListener;
import io.daybook.namespace.MetadataCache.Listener;
import io.daybook.namespace.ProcessRegistry;
import io.daybook.namespace.StreamName;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the changes of all streams and names of a namespace, through two tree watches. If the store has no such watches, a
 * change of any name is reported as an unknown change, and other changes are not reported.
 *
 * <p>Thread safety: thread-safe. Listeners run on the loop.
 */
public final class NamespaceEvents implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(NamespaceEvents.class);

    private static final Pattern ID = Pattern.compile("[0-9a-f]{16}");

    private final MetaStore store;
    private final NamespaceLayout layout;
    private final List<Listener> listeners = new CopyOnWriteArrayList<>();
    private final List<MetaStore.Watch> watches = new ArrayList<>();

    /** Starts watching the streams, and with {@code withNames} also their names. */
    public NamespaceEvents(MetaStore store, NamespaceLayout layout, boolean withNames, Loop loop) {
        this.store = store;
        this.layout = layout;
        watchTree(layout.streams(), (listener, node) -> listener.onStreamChanged(StreamId.parse(node)), loop);
        if (withNames) {
            watchTree(
                    layout.names(),
                    (listener, node) ->
                            listener.onNameChanged(StreamName.unescape(node).value()),
                    loop);
            watches.add(new NameListing(store, layout, loop).watch(() -> {
                if (!isCovered(layout.names())) {
                    listeners.forEach(Listener::onUnknownChanges);
                }
            }));
        }
    }

    /** Reports the nodes in the buckets below {@code root}, and neither the buckets nor deeper nodes. */
    private void watchTree(String root, BiConsumer<Listener, String> report, Loop loop) {
        TreeListener tree = new TreeListener() {
            @Override
            public void onChanged(String path) {
                int slash = path.indexOf('/', root.length() + 1);
                if (slash < 0 || path.indexOf('/', slash + 1) >= 0) {
                    return;
                }
                try {
                    listeners.forEach(listener -> report.accept(listener, path.substring(slash + 1)));
                } catch (IllegalArgumentException | StreamException malformed) {
                    LOG.warn("ignoring the node {}: {}", path, malformed.getMessage());
                }
            }

            @Override
            public void onResumed() {
                listeners.forEach(Listener::onUnknownChanges);
            }
        };
        watches.add(store.watchTree(root, tree, loop));
    }

    /** Receives the changes of all cursors of a namespace. */
    public interface CursorListener {
        /** The cursor with this {@linkplain StreamName#escaped escaped name} was created, changed or deleted. */
        void onCursorChanged(StreamId stream, String escapedName);

        /** Called when reporting starts, or resumes after an interruption. Earlier changes may have been missed. */
        default void onResumed() {}
    }

    /** Reports the changes of all cursors through a third tree watch, which includes every commit. */
    public MetaStore.Watch watchCursors(CursorListener listener, Loop loop) {
        int prefix = layout.allCursors().length() + 1;
        TreeListener tree = new TreeListener() {
            @Override
            public void onChanged(String path) {
                String[] steps = path.substring(Math.min(prefix, path.length())).split("/", -1);
                if (steps.length == 3 && ID.matcher(steps[1]).matches()) {
                    listener.onCursorChanged(StreamId.parse(steps[1]), steps[2]);
                }
            }

            @Override
            public void onResumed() {
                listener.onResumed();
            }
        };
        return store.watchTree(layout.allCursors(), tree, loop);
    }

    /** Returns the {@link MetaStore#eventEpoch} of the cursors. */
    public long cursorEpoch() {
        return store.eventEpoch(layout.allCursors() + "/");
    }

    /** Returns a number that is positive, and stays the same, for as long as no change of a stream, a name or a cursor is missed. */
    public long epochWithCursors() {
        long[] epochs = Stream.of(layout.streams(), layout.names(), layout.allCursors())
                .mapToLong(root -> store.eventEpoch(root + "/"))
                .toArray();
        return Arrays.stream(epochs).allMatch(epoch -> epoch > 0)
                ? Arrays.stream(epochs).sum()
                : 0;
    }

    /** Returns whether all changes of streams are reported. */
    public boolean isComplete() {
        return isCovered(layout.streams());
    }

    /** Returns whether changes of streams are being missed because the connection is lost. */
    public boolean isInterrupted() {
        return store.eventEpoch(layout.streams() + "/") == MetaStore.EVENTS_INTERRUPTED;
    }

    /** See {@link MetaStore#sessionTimeout}. */
    public Duration sessionTimeout(Duration requested) {
        return store.sessionTimeout(requested);
    }

    private boolean isCovered(String root) {
        return store.eventEpoch(root + "/") != MetaStore.NO_EVENTS;
    }

    public ProcessRegistry.Subscription subscribe(Listener listener) {
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    @Override
    public void close() {
        // The watches of single nodes come first, so that they are not set on the server when their tree ends.
        for (int i = watches.size() - 1; i >= 0; i--) {
            watches.get(i).close();
        }
    }
}
