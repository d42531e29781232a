package io.daybook.bookie.tools;

import io.daybook.bookie.entrylog.EntryRun;
import io.daybook.bookie.entrylog.FileContents;
import io.daybook.bookie.repair.EntryRanges;
import io.daybook.bookie.tools.EntryLogFiles.EntryFile;
import io.daybook.ledger.LedgerId;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The result of verifying every block of one entry log.
 *
 * <p>{@code daybook bookie inspect entrylog} prints the nested records, so their component names are JSON fields.
 *
 * @param ledgerEntries the entries of the selected ledger; empty if no ledger was selected
 * @param damagedLedgers the ledgers with entries in damaged blocks; empty if the file is healthy
 */
public record EntryLogInspection(
        FileSummary summary, List<EntryRange> ledgerEntries, Set<LedgerId> damagedLedgers, boolean healthy) {

    public enum State {
        WHOLE,
        DAMAGED,
        MISSING,
        /** An incomplete flush left the file behind. It is not used, and its entries are still in the journal. */
        UNLISTED
    }

    public record FileSummary(
            long file, long bytes, State state, long entries, int ledgers, long blocks, long damagedBlocks) {}

    /** Consecutive entries of one ledger that are all intact or all damaged. */
    public record EntryRange(long file, long firstEntry, long lastEntry, State state) {}

    /** Accumulates the blocks of a file. */
    private static final class Scan implements EntryLogFiles.BlockReceiver {
        private final @Nullable Long selectedLedger;
        private final Set<Long> ledgers = new TreeSet<>();
        private final Set<LedgerId> damagedLedgers = new TreeSet<>();
        private final EntryRanges intactEntries = new EntryRanges();
        private final EntryRanges damagedEntries = new EntryRanges();
        private long entries;
        private long blocks;
        private long damagedBlocks;

        Scan(@Nullable Long selectedLedger) {
            this.selectedLedger = selectedLedger;
        }

        @Override
        public void accept(List<EntryRun> runs, @Nullable ByteBuf block) {
            boolean damaged = block == null;
            blocks++;
            damagedBlocks += damaged ? 1 : 0;
            for (EntryRun run : runs) {
                ledgers.add(run.ledgerId());
                entries += run.ids().count();
                if (damaged) {
                    damagedLedgers.add(new LedgerId(run.ledgerId()));
                }
                if (Objects.equals(selectedLedger, run.ledgerId())) {
                    run.ids().forEach(damaged ? damagedEntries::append : intactEntries::append);
                }
            }
        }
    }

    /**
     * Verifies one of the entry logs in {@code files}.
     *
     * @param ledger the ledger whose entries to list, or null for none
     */
    public static EntryLogInspection run(EntryLogFiles files, EntryFile file, @Nullable Long ledger)
            throws IOException {
        FileContents contents = files.contents(file);
        Scan scan = new Scan(ledger);
        files.forEachBlock(file, contents, scan);

        boolean unlisted = file.listing() == null && files.manifest().copies() > 0;
        boolean healthy = unlisted || (contents.complete() && scan.damagedBlocks == 0);
        Path path = file.path();
        State state = path == null ? State.MISSING : unlisted ? State.UNLISTED : healthy ? State.WHOLE : State.DAMAGED;
        long number = file.number();
        long bytes = path == null ? 0 : Files.size(path);
        FileSummary summary = new FileSummary(
                number, bytes, state, scan.entries, scan.ledgers.size(), scan.blocks, scan.damagedBlocks);

        List<EntryRange> ranges = new ArrayList<>();
        scan.intactEntries
                .all()
                .forEach(ids -> ranges.add(new EntryRange(number, ids.first(), ids.last(), State.WHOLE)));
        scan.damagedEntries
                .all()
                .forEach(ids -> ranges.add(new EntryRange(number, ids.first(), ids.last(), State.DAMAGED)));
        return new EntryLogInspection(summary, ranges, healthy ? Set.of() : scan.damagedLedgers, healthy);
    }
}
