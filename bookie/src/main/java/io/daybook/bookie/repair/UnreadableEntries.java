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
    /** Splitting never increases the number of fragments of a ledger beyond this limit, apart from those of R52a. */
    static final int MAX_FRAGMENTS = 64;

    // The maximum number of ranges that one attempt splits off.
    private static final int MAX_RANGES = 8;
    // The copy stops at this many unreadable entries, because a whole bookie is then probably unreadable.
    private static final int MAX_ENTRIES = 1_000;
    // A split that leaves the rest of the fragment on the old ensemble is made only if at least this many entries
    // precede it.
    private static final int MIN_ENTRIES_BEFORE_SPLIT = 1_000;

    private final Replication replication;
    private final int maxRanges;
    // Entries are striped, so consecutive entries of one bookie can be up to an ensemble size apart. They form one
    // range.
    private final EntryRanges ranges;
    private int count;
    private String lastReason = "";
    private boolean stoppedEarly;

    private UnreadableEntries(Replication replication, int maxRanges) {
        this.replication = replication;
        this.maxRanges = maxRanges;
        this.ranges = new EntryRanges(replication.ensemble());
    }

    /** Creates a collector for a fragment of {@code metadata} that may be split around unreadable entries. */
    static UnreadableEntries splitting(LedgerMetadata metadata) {
        int possibleSplits = (MAX_FRAGMENTS - countedFragments(metadata)) / 2;
        return new UnreadableEntries(metadata.replication(), Math.min(MAX_RANGES, possibleSplits));
    }

    /** Leaves out the fragments of one entry each that a recovery can add at the end (R52a). */
    private static int countedFragments(LedgerMetadata metadata) {
        List<Fragment> fragments = metadata.fragments();
        int count = fragments.size();
        while (count > 1
                && fragments.get(count - 1).firstEntry()
                        == fragments.get(count - 2).firstEntry() + 1) {
            count--;
        }
        return count;
    }

    /**
     * Creates a collector for a fragment whose ensemble does not change, so that unreadable entries are only skipped.
     */
    static UnreadableEntries skipping(LedgerMetadata metadata) {
        return new UnreadableEntries(metadata.replication(), MAX_ENTRIES);
    }

    /** Creates a collector for a fragment that must be copied completely or not at all. */
    static UnreadableEntries allOrNothing(LedgerMetadata metadata) {
        return new UnreadableEntries(metadata.replication(), 0);
    }

    /** Returns whether a single unreadable entry must stop the copy and leave the fragment unchanged. */
    boolean isAllOrNothing() {
        return maxRanges <= 0;
    }

    boolean isEmpty() {
        return count == 0;
    }

    void add(long entry, String reason) {
        ranges.add(entry);
        count++;
        lastReason = reason;
    }

    /**
     * Returns whether so many entries are unreadable that this attempt should copy no further entries.
     *
     * @param firstPending the lowest entry id whose outcome is still unknown
     */
    boolean tooMany(long firstPending) {
        return count >= MAX_ENTRIES || count > 0 && ranges.countStartingBefore(firstPending) >= maxRanges;
    }

    /** Records that the copy stopped early, so the entries after the last unreadable one were not all checked. */
    void markStoppedEarly() {
        stoppedEarly = true;
    }

    /** Describes the unreadable entries for an operator. There must be at least one. */
    String describe() {
        return "%s %s%s cannot be read: %s"
                .formatted(
                        count == 1 ? "entry" : "entries",
                        ranges,
                        stoppedEarly ? " and maybe later ones" : "",
                        lastReason);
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
        for (Map.Entry<Long, Long> range :
                unchangedRanges(fragment, last, replacements).entrySet()) {
            if (range.getKey() > next) {
                pieces.add(replaced(replacements, fragment, next));
            }
            SortedMap<Integer, BookieId> empty = new TreeMap<>(replacements);
            empty.keySet().removeIf(slot -> replication.held(slot, range.getKey(), range.getValue() + 1) > 0);
            waiting.add(replaced(empty, fragment, range.getKey()));
            pieces.add(waiting.getLast());
            next = range.getValue() + 1;
        }
        if (next <= last || pieces.isEmpty()) {
            pieces.add(replaced(replacements, fragment, next));
        }
        return new Split(pieces, waiting);
    }

    /** Returns the ranges that keep the old ensemble, as a map from first to last entry. */
    private SortedMap<Long, Long> unchangedRanges(
            Fragment fragment, long last, SortedMap<Integer, BookieId> replacements) {
        SortedMap<Long, Long> unchangedRanges = new TreeMap<>();
        for (Map.Entry<Long, Long> range : ranges.lastByFirst().entrySet()) {
            unchangedRanges.put(range.getKey(), range.getValue());
            if (unchangedRanges.size() == maxRanges) {
                break;
            }
        }
        if (unchangedRanges.isEmpty()) {
            return unchangedRanges;
        }
        boolean keepsRest =
                stoppedEarly || unchangedRanges.size() < ranges.all().size();
        if (keepsRest) {
            unchangedRanges.put(unchangedRanges.lastKey(), last);
        }
        boolean keepsAll = replacements.isEmpty()
                || keepsRest && unchangedRanges.lastKey() - fragment.firstEntry() < MIN_ENTRIES_BEFORE_SPLIT;
        return keepsAll ? new TreeMap<>(Map.of(fragment.firstEntry(), last)) : unchangedRanges;
    }

    private static Fragment replaced(SortedMap<Integer, BookieId> replacements, Fragment fragment, long first) {
        List<BookieId> bookies = new ArrayList<>(fragment.bookies());
        replacements.forEach(bookies::set);
        return new Fragment(first, bookies);
    }
}
