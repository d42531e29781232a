package io.daybook.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A simulated directory. It keeps the visible entries, the durable entries, and the changes that are not synced yet.
 */
final class SimDirectory {
    // Each value is a SimInode or a SimDirectory.
    private TreeMap<String, Object> live = new TreeMap<>();
    private final TreeMap<String, Object> durable = new TreeMap<>();
    private final List<Change> pending = new ArrayList<>();

    /** One change to the entries. A rename is a single, atomic change. */
    private interface Change {
        void apply();
    }

    @Nullable
    Object get(String name) {
        return live.get(name);
    }

    List<String> names() {
        return List.copyOf(live.keySet());
    }

    boolean isEmpty() {
        return live.isEmpty();
    }

    Iterable<Object> entries() {
        return live.values();
    }

    Iterable<Object> durableEntries() {
        return durable.values();
    }

    void put(String name, Object entry) {
        live.put(name, entry);
        pending.add(() -> durable.put(name, entry));
    }

    void remove(String name) {
        Object entry = live.remove(name);
        pending.add(() -> durable.remove(name, entry));
    }

    /** Moves the entry {@code from} of this directory to {@code name} in {@code target}. */
    void rename(String from, SimDirectory target, String name) {
        Object entry = live.remove(from);
        target.live.put(name, entry);
        Change change = new Change() {
            private boolean done;

            @Override
            public void apply() {
                if (!done) {
                    done = true;
                    durable.remove(from, entry);
                    target.durable.put(name, entry);
                }
            }
        };
        target.pending.add(change);
        if (target != this) {
            // Syncing either directory makes the rename durable.
            pending.add(change);
        }
    }

    void sync() {
        pending.forEach(Change::apply);
        pending.clear();
    }

    /** Simulates a power failure: chooses which of the pending changes become durable. */
    void crash(SimDisk.CrashOutcome outcome, SimRandom random) {
        int n = pending.size();
        switch (outcome) {
            case ALL -> sync();
            case NONE -> {}
            case PREFIX, TORN -> {
                int kept = random.below(n + 1);
                for (int i = 0; i < kept; i++) {
                    pending.get(i).apply();
                }
            }
            case WRITES, SECTORS ->
                pending.forEach(change -> {
                    if (random.flip()) {
                        change.apply();
                    }
                });
        }
        pending.clear();
    }

    /** Makes only the durable entries visible. Call this after {@code crash} has been called on all directories. */
    void revertToDurable() {
        live = new TreeMap<>(durable);
    }
}
