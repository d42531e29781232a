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
 * Collects the entries of a fragment that no available bookie can return, although a lost bookie may still have them.
 *
 * <p>The repair splits the fragment around these entries: they keep the old ensemble, and all other entries get the new
 * bookies (R75). If there are many unreadable ranges, only the first few are split off. Everything from the last of
 * those ranges onwards keeps the old ensemble until the next attempt.
 *
 * <p>Thread safety: confined to one loop.
 */
final class UnreadableEntries {
    /** Splitting never increases the number of fragments of a ledger beyond this limit. */
    static final int FRAGMENTS_MAX = 64;

    // The maximum number of ranges that one attempt splits off.
    private static final int RUNS_MAX = 8;
    // The copy stops at this many unreadable entries, because a whole bookie is then probably unreadable.
    private static final int ENTRIES_MAX = 1_000;
    // If the rest of the fragment keeps the old ensemble, a split is made only after at least this many entries.
    private static final int WORTHWHILE = 1_000;

    private final Replication replication;
    private final int runsMax;
    // Entries are striped, so consecutive entries of one bookie can be up to an ensemble size apart. They form one
    // range.
    private final EntryRanges runs;
    private int count;
    private String why = "";
    private boolean cut;

    private UnreadableEntries(Replication replication, int runsMax) {
        this.replication = replication;
        this.runsMax = runsMax;
        this.runs = new EntryRanges(replication.ensemble());
    }

    /** Creates a collector for a fragment of {@code metadata} that may be split around unreadable entries. */
    static UnreadableEntries splitting(LedgerMetadata record) {
        int room = (FRAGMENTS_MAX - record.fragments().size()) / 2;
        return new UnreadableEntries(record.replication(), Math.min(RUNS_MAX, room));
    }

    /**
     * Creates a collector for a fragment whose ensemble does not change, so that unreadable entries are only skipped.
     */
    static UnreadableEntries skipping(LedgerMetadata record) {
        return new UnreadableEntries(record.replication(), ENTRIES_MAX);
    }

    /** Creates a collector for a fragment that must be copied completely or not at all. */
    static UnreadableEntries refusing(LedgerMetadata record) {
        return new UnreadableEntries(record.replication(), 0);
    }

    /** Returns whether a single unreadable entry must stop the copy and leave the fragment unchanged. */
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

    /**
     * Returns whether so many entries are unreadable that this attempt should copy no further entries.
     *
     * @param known the lowest entry id whose outcome is still unknown
     */
    boolean tooMany(long known) {
        return count >= ENTRIES_MAX
                || count > 0 && runs.lastByFirst().headMap(known).size() >= runsMax;
    }

    /** Records that the copy stopped early, so the entries after the last unreadable one were not all checked. */
    void cut() {
        cut = true;
    }

    /** Describes the unreadable entries for an operator. There must be at least one. */
    String words() {
        return "%s %s%s cannot be read: %s"
                .formatted(count == 1 ? "entry" : "entries", runs, cut ? " and maybe later ones" : "", why);
    }

    /**
     * The result of splitting a fragment.
     *
     * @param pieces the fragments that replace it
     * @param waiting those of the pieces that contain unreadable entries
     */
    record Split(List<Fragment> pieces, List<Fragment> waiting) {}

    /**
     * Splits {@code fragment} around the unreadable entries, and puts the new bookies into the pieces that were copied.
     *
     * @param last the last entry of the fragment
     * @param replacements the new bookie for each replaced slot
     */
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

    /** Returns the ranges that keep the old ensemble, as a map from first to last entry. */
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
