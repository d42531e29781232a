package io.daybook.cli.cluster;

import io.daybook.base.exec.Promise;
import io.daybook.base.time.SystemClock;
import io.daybook.bookie.repair.CopyAudit;
import io.daybook.bookie.repair.CopyAudit.OnlyCopies;
import io.daybook.cli.ledger.LedgerTable;
import io.daybook.cli.output.OutputOptions;
import io.daybook.cli.output.Progress;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.client.RepairAccess;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/**
 * Verifies, before a bookie's data is discarded, that other bookies have readable copies. Prints the entries that have
 * no such copy.
 */
public final class OtherCopiesCheck {
    private OtherCopiesCheck() {}

    /** Entries without a readable copy. {@code lastEntry} is a number, or an empty string if the end is unknown. */
    record RangeRow(String ledger, long firstEntry, Object lastEntry, String reason, String stream, String owner) {}

    /**
     * Reads every entry of {@code bookie} from the other bookies. If some have no intact copy, prints them and fails
     * the command.
     *
     * @param lossAdvice what to do if the entries are permanently lost, as the end of a sentence
     */
    public static void verifyBookie(RepairAccess access, BookieId bookie, OutputOptions output, String lossAdvice) {
        CopyAudit audit = new CopyAudit(access);
        CopyAudit.BookieLedgers bookieLedgers = audit.ledgersOn(bookie).join();
        int failed = search(access, bookieLedgers.ledgers(), ledger -> audit.onlyOn(bookie, ledger), output);
        if (failed > 0) {
            throw new CommandFailure(
                    ExitCode.REFUSED,
                    "%d ledgers may have entries that only bookie %s has intact; start the bookies that do not respond, close open ledgers, and run this command again, or, if the entries are permanently lost, %s"
                            .formatted(failed, bookie, lossAdvice));
        }
        if (!bookieLedgers.certain()) {
            throw unreadableMetadata(bookie);
        }
        System.err.printf(
                "other bookies have every entry of the %d ledgers of bookie %s, with correct checksums%n",
                bookieLedgers.ledgers().size(), bookie);
    }

    /**
     * Reads one copy of every sealed entry in the cluster. If some have no intact copy, prints them and fails the
     * command. The metadata no longer says which ledgers were on {@code bookie}, but its disks may hold their last
     * intact copy.
     */
    public static void verifyCluster(RepairAccess access, BookieId bookie, OutputOptions output) {
        List<LedgerId> ledgers = Arrays.stream(access.clientLoop()
                        .metadata()
                        .list(access.clientLoop().loop())
                        .join())
                .mapToObj(LedgerId::new)
                .toList();
        int failed = search(access, ledgers, new CopyAudit(access)::unreadable, output);
        if (failed > 0) {
            throw new CommandFailure(
                    ExitCode.REFUSED,
                    "%d ledgers have entries without a readable copy, and the disks of bookie %s may still hold one; keep the disks, start the bookies that do not respond, and run this command again, or accept the loss with --no-verify"
                            .formatted(failed, bookie));
        }
    }

    /**
     * Returns the failure to report if some ledger metadata is unreadable, so that ledgers may still need
     * {@code bookie}.
     */
    public static CommandFailure unreadableMetadata(BookieId bookie) {
        return new CommandFailure(
                ExitCode.REFUSED,
                "the metadata of some ledgers cannot be read, and they may need bookie %s; 'daybook cluster audit --copies' lists them"
                        .formatted(bookie));
    }

    /** Prints the entries that {@code search} finds, and returns the number of ledgers that have any. */
    static int search(
            RepairAccess access,
            List<LedgerId> ledgers,
            Function<LedgerId, Promise<List<OnlyCopies>>> search,
            OutputOptions output) {
        LedgerTable<RangeRow> table = new LedgerTable<>(access, RangeRow.class);
        int failed = 0;
        try (Progress progress = new Progress("verifying copies", "ledgers", ledgers.size(), SystemClock.INSTANCE)) {
            for (int i = 0; i < ledgers.size(); i++) {
                List<OnlyCopies> found = search.apply(ledgers.get(i)).join();
                for (OnlyCopies range : found) {
                    Object last = range.last() < 0 ? "" : range.last();
                    table.add(
                            range.ledger(),
                            (stream, owner) -> new RangeRow(
                                    range.ledger().toString(), range.first(), last, range.why(), stream, owner));
                }
                failed += found.isEmpty() ? 0 : 1;
                progress.reach(i + 1);
            }
        }
        if (failed > 0) {
            table.print(output);
        }
        return failed;
    }
}
