package io.daybook.bookie.journal;

/**
 * A position in the journal. Positions are ordered by file, and then by offset.
 *
 * @param file the number of the file, starting at 1
 * @param offset the byte offset within the file
 */
public record JournalPosition(long file, long offset) implements Comparable<JournalPosition> {

    @Override
    public int compareTo(JournalPosition other) {
        int byFile = Long.compare(file, other.file);
        return byFile != 0 ? byFile : Long.compare(offset, other.offset);
    }

    @Override
    public String toString() {
        return "file " + file + " offset " + offset;
    }
}
