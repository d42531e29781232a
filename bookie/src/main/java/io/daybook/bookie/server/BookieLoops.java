package io.daybook.bookie.server;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import java.util.List;

/**
 * The threads of a bookie, by role.
 *
 * @param serving the event loops that own ledgers and connections; must never block
 * @param control starts and stops the components and maintains the registration; must never block
 * @param journals one loop per journal, which writes and syncs it; may block
 * @param journalFiles one loop per journal, which preallocates its files and advances its checkpoint mark; may block
 * @param flush writes entry logs and the index; may block
 * @param readers read entries from disk; may block
 */
public record BookieLoops(Loops serving, Loop control, Loops journals, Loops journalFiles, Loop flush, Loops readers) {

    /** Creates the loops of a bookie with one journal. */
    public BookieLoops(Loops serving, Loop control, Loop journal, Loop files, Loop flush, Loops readers) {
        this(serving, control, new Loops(List.of(journal)), new Loops(List.of(files)), flush, readers);
    }

    /** Returns the loop that writes the first journal. */
    public Loop journal() {
        return journals.all().get(0);
    }

    /** Returns the loop that preallocates the files of the first journal. */
    public Loop files() {
        return journalFiles.all().get(0);
    }
}
