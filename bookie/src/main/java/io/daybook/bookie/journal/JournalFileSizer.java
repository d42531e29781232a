package io.daybook.bookie.journal;

import java.util.ArrayDeque;

/**
 * Chooses the size of the next zero-filled journal file.
 *
 * <p>Each byte of a new file is written twice, first as a zero, so files should grow only if the journal would otherwise
 * need many of them. The size therefore follows the amount of data that waits for a flush. The number of files in use is
 * no measure of that: it includes files that are almost released, and files that a change of load has left almost empty.
 *
 * <p>Thread safety: confined to the journal loop.
 */
final class JournalFileSizer {
    /** The size of files under light load. */
    static final long FILE_BYTES_MIN = 64 << 20;

    // The ends of the finished files that are not released yet, oldest first.
    private final ArrayDeque<JournalPosition> ends = new ArrayDeque<>();
    private JournalPosition released = new JournalPosition(0, 0);

    /** Records that the journal has left a zero-filled file, whose last group ends at {@code end}. */
    void onFileFinished(JournalPosition end) {
        ends.add(end);
    }

    /** Records that all data before {@code position} has been flushed. */
    void onRelease(JournalPosition position) {
        if (position.compareTo(released) > 0) {
            released = position;
            ends.removeIf(end -> end.file() < position.file());
        }
    }

    /** Returns half of the unreleased bytes of finished files, rounded down to a power of two, or the minimum. */
    long nextFileBytes() {
        long unreleased = 0;
        for (JournalPosition end : ends) {
            unreleased += end.offset() - (end.file() == released.file() ? released.offset() : 0);
        }
        return Math.max(FILE_BYTES_MIN, Long.highestOneBit(unreleased / 2));
    }
}
