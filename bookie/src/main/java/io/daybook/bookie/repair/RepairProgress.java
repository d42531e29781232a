package io.daybook.bookie.repair;

/**
 * The repair work that a bookie has done since it started.
 *
 * @param ledgers the number of ledgers whose repair is complete
 * @param entries the number of entries copied
 * @param bytes the number of bytes copied
 */
public record RepairProgress(long ledgers, long entries, long bytes) {
    static final RepairProgress NONE = new RepairProgress(0, 0, 0);

    RepairProgress plusLedger() {
        return new RepairProgress(ledgers + 1, entries, bytes);
    }

    RepairProgress plusCopies(long moreEntries, long moreBytes) {
        return new RepairProgress(ledgers, entries + moreEntries, bytes + moreBytes);
    }
}
