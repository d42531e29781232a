package io.daybook.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/**
 * The data of a simulated file, independent of its name: the content that reads return, the durable content, and the
 * ordered list of unsynced changes.
 */
final class SimInode {
    static final int SECTOR_BYTES = 512;

    private SimBytes live = new SimBytes();
    private SimBytes durable = new SimBytes();
    private final List<Change> pending = new ArrayList<>();
    // The numbers of the sectors that cannot be read.
    private final TreeSet<Long> badSectors = new TreeSet<>();
    // True if reads return data that will never become durable.
    private boolean lostPages;

    /**
     * A write of {@code data} at {@code position}, or, if {@code resize} is set, a change of the size to
     * {@code position}.
     */
    private record Change(long position, byte[] data, boolean resize) {

        void apply(SimBytes to) {
            if (resize) {
                to.resize(position);
            } else {
                to.write(position, data, 0, data.length);
            }
        }
    }

    long size() {
        return live.size();
    }

    SimBytes live() {
        return live;
    }

    SimBytes durable() {
        return durable;
    }

    boolean dirty() {
        return !pending.isEmpty() || lostPages;
    }

    void makeUnreadable(long position) {
        badSectors.add(position / SECTOR_BYTES);
    }

    boolean isUnreadable(long position, int length) {
        return !badSectors.isEmpty()
                && length > 0
                && !badSectors
                        .subSet(position / SECTOR_BYTES, (position + length - 1) / SECTOR_BYTES + 1)
                        .isEmpty();
    }

    void write(long position, byte[] data) {
        if (!badSectors.isEmpty() && data.length > 0) {
            // A drive remaps a bad sector when the sector is written.
            badSectors
                    .subSet(position / SECTOR_BYTES, (position + data.length - 1) / SECTOR_BYTES + 1)
                    .clear();
        }
        Change change = new Change(position, data, false);
        change.apply(live);
        pending.add(change);
    }

    void resize(long size) {
        Change change = new Change(size, new byte[0], true);
        change.apply(live);
        pending.add(change);
    }

    /** Simulates a lost write: the data is visible in the page cache, but never reaches the disk. */
    void lose(long position, byte[] data) {
        live.write(position, data, 0, data.length);
        lostPages = true;
    }

    /** Simulates a misdirected write: the data reaches the disk at {@code wrongPosition}. */
    void misdirect(long position, long wrongPosition, byte[] data) {
        live.write(position, data, 0, data.length);
        pending.add(new Change(wrongPosition, data, false));
        lostPages = true;
    }

    void sync() {
        for (int i = 0; i < pending.size(); i++) {
            pending.get(i).apply(durable);
        }
        pending.clear();
    }

    /**
     * Simulates a failed sync as on Linux: the dirty pages are marked clean, so reads still return them but no later
     * sync writes them.
     */
    void failSync() {
        pending.clear();
        lostPages = true;
    }

    /** Drops the page cache, so that reads return only the durable content and the pending changes. */
    void evict() {
        if (lostPages) {
            lostPages = false;
            live = durable.copy();
            for (Change change : pending) {
                change.apply(live);
            }
        }
    }

    void flipBit(long position, int bit) {
        durable.flipBit(position, bit);
        live.flipBit(position, bit);
    }

    /** Simulates a power failure. {@code outcome} determines which pending changes become durable. */
    void crash(SimDisk.CrashOutcome outcome, SimRandom random) {
        int n = pending.size();
        switch (outcome) {
            case ALL -> sync();
            case NONE -> {}
            case PREFIX -> apply(random.below(n + 1));
            case WRITES ->
                pending.forEach(change -> {
                    if (random.flip()) {
                        change.apply(durable);
                    }
                });
            case SECTORS -> pending.forEach(change -> tear(change, random, false));
            case TORN -> {
                int completeWrites = random.below(n + 1);
                apply(completeWrites);
                if (completeWrites < n) {
                    tear(pending.get(completeWrites), random, true);
                }
            }
        }
        pending.clear();
        lostPages = false;
        live = durable.copy();
    }

    private void apply(int count) {
        for (int i = 0; i < count; i++) {
            pending.get(i).apply(durable);
        }
    }

    /**
     * Simulates a torn write by storing a prefix or a random subset of its sectors. The file may grow even if the data
     * is not stored.
     */
    private void tear(Change change, SimRandom random, boolean prefix) {
        if (change.resize || change.data.length == 0) {
            if (random.flip()) {
                change.apply(durable);
            }
            return;
        }
        long end = change.position + change.data.length;
        if (end > durable.size() && random.flip()) {
            durable.resize(end);
        }
        long firstSector = change.position / SECTOR_BYTES;
        long sectors = (end + SECTOR_BYTES - 1) / SECTOR_BYTES - firstSector;
        long kept = prefix ? random.between(0, sectors) : sectors;
        for (long sector = 0; sector < kept; sector++) {
            if (prefix || random.flip()) {
                long from = Math.max(change.position, (firstSector + sector) * SECTOR_BYTES);
                long to = Math.min(end, (firstSector + sector + 1) * SECTOR_BYTES);
                durable.write(from, change.data, (int) (from - change.position), (int) (to - from));
            }
        }
    }
}
