package io.daybook.bookie.journal;

import java.util.List;

/**
 * The point up to which a flush can release a journal.
 *
 * @param position the end of the durable records
 * @param bulkFiles the bulk files that were finished since the previous checkpoint, which all lie below
 *     {@code position}
 */
public record JournalCheckpoint(JournalPosition position, List<BulkFile> bulkFiles) {
    public JournalCheckpoint {
        bulkFiles = List.copyOf(bulkFiles);
    }
}
