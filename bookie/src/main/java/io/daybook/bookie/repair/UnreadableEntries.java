package io.daybook.bookie.repair;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Replication;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Entries of a fragment that no bookie delivers, although a lost one may have them. The fragment is split around them: they keep their bookies, and all others are on new ones (R75). When there are
 * many, the first few are split off, and everything from the last of these on stays as it is until the next attempt. Belongs to a loop.
 */
final class UnreadableEntries {
    /** Of a ledger's record; one with as many is not split. */
    static final int FRAGMENTS_MAX = 64;

    private static final int RUNS_MAX = 8; // split off at once
    private static final int ENTRIES_MAX = 1_000; // it is the bookie that cannot be read, not some entries
    private static final int WORTHWHILE = 1_000; // entries, if more are left as they are

    private final Replication replication;
    private final int runsMax;
    private final EntryRanges runs; // what one bookie lacks in a row is up to an ensemble's size apart
    private int count;
    private String why = "";
    private boolean cut;

    private UnreadableEntries(Replication replication, int runsMax) {
        this.replication = replication;
        this.runsMax = runsMax;
        this.runs = new EntryRanges(replication.ensemble());
    }

    /** For a fragment that may be split, one of those in {@code record}. */
    static UnreadableEntries splitting(LedgerMetadata record) {
        int room = (FRAGMENTS_MAX - record.fragments().size()) / 2;
        return new UnreadableEntries(record.replication(), Math.min(RUNS_MAX, room));
    }

    /** For a fragment that keeps its bookies anyway. */
    static UnreadableEntries skipping(LedgerMetadata record) {
        return new UnreadableEntries(record.replication(), ENTRIES_MAX);
    }

    /** For a fragment of which all is copied or nothing. */
    static UnreadableEntries refusing(LedgerMetadata record) {
        return new UnreadableEntries(record.replication(), 0);
    }

    /** Whether one is enough to leave the fragment as it is. */
    boolean refused() {
        return runsMax <= 0;
    }

    boolean isEmpty() {
        return count == 0;
    }

    void add(long entry, String reason) {
        runs.add(entry);
        count++;
        why = reason;
    }

    /** Whether there are so many that nothing after them is to be copied now; of the entries before {@code known} it is certain whether they can be read. */
    boolean tooMany(long known) {
        return count >= ENTRIES_MAX
                || count > 0 && runs.lastByFirst().headMap(known).size() >= runsMax;
    }

    /** The entries after the last of these were not looked at. */
    void cut() {
        cut = true;
    }

    /** For people; there must be some. */
    String words() {
        return "%s %s%s cannot be read: %s"
                .formatted(count == 1 ? "entry" : "entries", runs, cut ? " and maybe later ones" : "", why);
    }

    /**
     * What becomes of a fragment.
     *
     * @param pieces in its place
     * @param waiting those with entries that cannot be read
     */
    record Split(List<Fragment> pieces, List<Fragment> waiting) {}

    /** Puts {@code replacements}, bookies by slot, into {@code fragment}, up to its entry {@code last}, where everything was copied. */
    Split split(Fragment fragment, long last, SortedMap<Integer, BookieId> replacements) {
        List<Fragment> pieces = new ArrayList<>();
        List<Fragment> waiting = new ArrayList<>();
        long next = fragment.firstEntry();
        for (Map.Entry<Long, Long> run : kept(fragment, last, replacements).entrySet()) {
            if (run.getKey() > next) {
                pieces.add(with(replacements, fragment, next));
            }
            SortedMap<Integer, BookieId> empty = new TreeMap<>(replacements);
            empty.keySet().removeIf(slot -> replication.held(slot, run.getKey(), run.getValue() + 1) > 0);
            waiting.add(with(empty, fragment, run.getKey()));
            pieces.add(waiting.get(waiting.size() - 1));
            next = run.getValue() + 1;
        }
        if (next <= last || pieces.isEmpty()) {
            pieces.add(with(replacements, fragment, next));
        }
        return new Split(pieces, waiting);
    }

    /** The ranges that keep their bookies. */
    private SortedMap<Long, Long> kept(Fragment fragment, long last, SortedMap<Integer, BookieId> replacements) {
        SortedMap<Long, Long> kept = new TreeMap<>();
        for (Map.Entry<Long, Long> run : runs.lastByFirst().entrySet()) {
            kept.put(run.getKey(), run.getValue());
            if (kept.size() == runsMax) {
                break;
            }
        }
        if (kept.isEmpty()) {
            return kept;
        }
        boolean rest = cut || kept.size() < runs.lastByFirst().size();
        if (rest) {
            kept.put(kept.lastKey(), last);
        }
        boolean whole = replacements.isEmpty() || rest && kept.lastKey() - fragment.firstEntry() < WORTHWHILE;
        return whole ? new TreeMap<>(Map.of(fragment.firstEntry(), last)) : kept;
    }

    private static Fragment with(SortedMap<Integer, BookieId> replacements, Fragment fragment, long first) {
        List<BookieId> bookies = new ArrayList<>(fragment.bookies());
        replacements.forEach(bookies::set);
        return new Fragment(first, bookies);
    }
}
