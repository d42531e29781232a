package io.daybook.sim;

import io.daybook.base.seam.MetaStore.Node;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** One path in the metadata tree. It keeps its last few states, so that stale reads can be served. */
final class SimZnode {
    private static final int HISTORY_LENGTH = 8;

    private final String path;
    private final @Nullable SimZnode parent;
    // Also contains recently deleted children.
    private final TreeMap<String, SimZnode> children = new TreeMap<>();
    private final List<State> states = new ArrayList<>();
    private final Map<SimMetaStore, List<SimMetaStore.Watcher>> watchers = new LinkedHashMap<>();
    private boolean trimmed;
    private int sequence;

    /** The state of the node as of the given change number. {@code node} is null if the node did not exist then. */
    private record State(long change, @Nullable Node node) {}

    SimZnode(String path, @Nullable SimZnode parent) {
        this.path = path;
        this.parent = parent;
    }

    String path() {
        return path;
    }

    @Nullable
    SimZnode parent() {
        return parent;
    }

    /** Returns the current state, or null if the node does not exist. */
    @Nullable
    Node now() {
        return states.isEmpty() ? null : states.getLast().node;
    }

    /** Returns the state as of {@code change}, or the oldest retained state if the history is too short. */
    @Nullable
    Node at(long change) {
        for (int i = states.size() - 1; i >= 0; i--) {
            if (states.get(i).change <= change) {
                return states.get(i).node;
            }
        }
        return trimmed ? states.get(0).node : null;
    }

    void update(long change, @Nullable Node node) {
        states.add(new State(change, node));
        if (node == null) {
            // A node that is created again starts with a new sequence counter.
            sequence = 0;
        }
        if (states.size() > HISTORY_LENGTH) {
            states.remove(0);
            trimmed = true;
        }
    }

    /** Removes the states that {@code change} added. */
    void undo(long change) {
        states.removeIf(state -> state.change == change);
    }

    /** Replaces the whole history, so that no stale read returns an earlier state. */
    void reset(long change, @Nullable Node node, int nextSequence) {
        states.clear();
        states.add(new State(change, node));
        trimmed = true;
        sequence = nextSequence;
    }

    int sequence() {
        return sequence;
    }

    int nextSequence() {
        return sequence++;
    }

    @Nullable
    SimZnode child(String name) {
        return children.get(name);
    }

    SimZnode childOrNew(String name) {
        return children.computeIfAbsent(name, n -> new SimZnode(path.equals("/") ? "/" + n : path + "/" + n, this));
    }

    /**
     * Removes {@code child} by identity, because it may already have been removed and replaced by another entry with
     * the same name.
     */
    void removeChild(SimZnode child) {
        children.remove(child.path.substring(child.path.lastIndexOf('/') + 1), child);
    }

    List<String> namesAt(long change) {
        List<String> names = new ArrayList<>();
        children.forEach((name, child) -> {
            if (child.at(change) != null) {
                names.add(name);
            }
        });
        return List.copyOf(names);
    }

    boolean hasChildren() {
        for (SimZnode child : children.values()) {
            if (child.now() != null) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether this entry can be removed: the node does not exist, and has no children or watchers. */
    boolean isUnused() {
        return now() == null && children.isEmpty() && watchers.isEmpty();
    }

    void watch(SimMetaStore.Watcher watcher) {
        watchers.computeIfAbsent(watcher.client(), client -> new ArrayList<>()).add(watcher);
    }

    void unwatch(SimMetaStore.Watcher watcher) {
        List<SimMetaStore.Watcher> ofClient = watchers.get(watcher.client());
        if (ofClient != null && ofClient.remove(watcher) && ofClient.isEmpty()) {
            watchers.remove(watcher.client());
        }
    }

    void notifyWatchers() {
        for (List<SimMetaStore.Watcher> ofClient : List.copyOf(watchers.values())) {
            List.copyOf(ofClient).forEach(SimMetaStore.Watcher::changed);
        }
    }

    Iterable<SimZnode> all() {
        return children.values();
    }
}
