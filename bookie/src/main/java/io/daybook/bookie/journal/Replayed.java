package io.daybook.bookie.journal;

import java.util.List;

/**
 * The result of replaying a journal, which is needed to open it for writing. All readable records have been passed to
 * the visitor, even if the journal is corrupt.
 */
public sealed interface Replayed {

    /** Returns the end of the last valid group. The next group records this as its synced position. */
    JournalPosition tail();

    /** Returns the number of replayed records. */
    long records();

    /** Returns the salt of the journal's checksums, or 0 if the journal does not exist yet. */
    int salt();

    /** Returns the numbers of the files that must be kept for salvage instead of being recycled. */
    List<Long> damagedFiles();

    /** All acknowledged records were found. A torn last group may have been dropped, but it was never acknowledged. */
    record Clean(JournalPosition tail, long records, int salt) implements Replayed {
        @Override
        public List<Long> damagedFiles() {
            return List.of();
        }
    }

    /**
     * Records that may have been acknowledged are lost, so the bookie must mark its ledgers as suspect (R36, R79).
     *
     * @param where the position at which the first loss starts
     * @param why a description for the operator
     */
    record Corrupt(
            JournalPosition tail, long records, int salt, List<Long> damagedFiles, JournalPosition where, String why)
            implements Replayed {
        public Corrupt {
            damagedFiles = List.copyOf(damagedFiles);
        }
    }
}
