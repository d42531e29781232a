package io.daybook.cli.cluster;

import io.daybook.base.exec.Futures;
import io.daybook.base.time.SystemClock;
import io.daybook.bookie.repair.CopyAudit;
import io.daybook.bookie.repair.RepairStatus;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.ledger.LedgerTable;
import io.daybook.cli.output.Progress;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.repair.CopyRisks;
import io.daybook.ledger.metadata.repair.RepairReason;
import java.time.Instant;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code daybook cluster audit}: reports the ledgers that lack copies, and the bookies that put copies at risk. */
@Command(
        name = "audit",
        description = {
            "Reports under-replicated ledgers and the bookies that put copies at risk. It prints the current auditor, the ledgers that wait for repair, and the bookies that hold copies but are down, wiped or suspect.",
            "Exits with 7 if there are such ledgers or bookies. With --copies, exits with 7 if a copy is missing, damaged or unavailable."
        },
        footer = {
            "",
            "Examples: daybook cluster audit",
            "          daybook cluster audit --copies             # reads every copy of every entry",
            "          daybook cluster audit --copies --repair    # also marks the ledgers that lack copies"
        })
public final class AuditCommand extends ConnectedCommand {
    private static final int MARKS_MAX = 1000;
    private static final int STATUS_NAME_WIDTH = 16;

    @Option(
            names = "--copies",
            description = "read every copy of every entry from the bookies, and verify its checksum")
    private boolean copies;

    @Option(
            names = "--no-verify",
            description =
                    "with --copies: only compare the bookies' lists of entries, which is fast but does not detect new corruption")
    private boolean noVerify;

    @Option(names = "--repair", description = "with --copies: mark ledgers with missing or damaged copies for repair")
    private boolean repair;

    record Status(String repair, String auditor, long ledgersToRepair, long ledgersWithHints, int bookiesAtRisk) {}

    record RiskRow(String bookie, String state, String problem) {}

    /** A ledger that is marked for repair, and one bookie whose copies of that ledger are missing. */
    record MarkRow(
            String ledger, String bookie, String reason, String since, String obstacle, String stream, String owner) {}

    /** A finding of {@code --copies}. {@code missing} is a number of entries, or an empty string if it is unknown. */
    record CopyRow(long ledger, String bookie, Object missing, String problem, String stream, String owner) {}

    /** The totals of {@code --copies}. {@code ledgersMarked} is null without {@code --repair}. */
    record CopySummary(
            int ledgers,
            long sealedEntries,
            int ledgersThatLackCopies,
            @Nullable Integer ledgersMarked) {}

    @Override
    protected void check() {
        if (!copies && (repair || noVerify)) {
            throw new CommandFailure(
                    ExitCode.USAGE, "%s needs --copies".formatted(repair ? "--repair" : "--no-verify"));
        }
    }

    @Override
    protected int run(Connection connection) {
        try (RepairAccess access = connection.repairs()) {
            boolean healthy = copies ? auditCopies(access) : printStatus(access);
            return healthy ? ExitCode.OK : ExitCode.PROBLEMS;
        }
    }

    /** Returns whether no copy is known to be missing or at risk. */
    private boolean printStatus(RepairAccess access) {
        // Read the bookies at risk before the ledgers that are marked for repair. The auditor may meanwhile resolve a
        // risk by marking the affected ledgers. In the opposite order, both reads could then miss the problem.
        CopyRisks risks = risks(access);
        RepairStatus status = status(access, MARKS_MAX);
        output.printFields(
                new Status(
                        status.on() ? "on" : "off",
                        Objects.toString(status.auditor(), "none"),
                        status.marked(),
                        risks.hintedLedgers(),
                        risks.bookies().size()),
                STATUS_NAME_WIDTH);
        if (!risks.bookies().isEmpty()) {
            Table<RiskRow> table = new Table<>(RiskRow.class);
            risks.bookies()
                    .forEach(risk -> table.add(
                            new RiskRow(risk.bookie().value(), risk.kind().name(), risk.problem())));
            output.print(table);
        }
        if (!status.marks().isEmpty()) {
            printMarks(access, status);
        }
        return status.marked() == 0 && risks.isEmpty();
    }

    private void printMarks(RepairAccess access, RepairStatus status) {
        LedgerTable<MarkRow> table = new LedgerTable<>(access, MarkRow.class);
        for (var mark : status.marks()) {
            String since = mark.sinceMillis() == 0
                    ? ""
                    : Instant.ofEpochMilli(mark.sinceMillis()).toString();
            mark.missing().forEach((bookie, reasons) -> {
                String reason = reasons.stream().map(RepairReason::description).collect(Collectors.joining(", "));
                table.add(
                        mark.ledger(),
                        (stream, owner) -> new MarkRow(
                                mark.ledger().toString(),
                                bookie.value(),
                                reason,
                                since,
                                mark.obstacle(),
                                stream,
                                owner));
            });
        }
        table.print(output);
    }

    private static RepairStatus status(RepairAccess access, int marksMax) {
        return RepairStatus.read(
                        access.store(),
                        access.store().cluster(),
                        marksMax,
                        access.clientLoop().loop())
                .join();
    }

    /** Reads the risks, and omits the bookies that are down but are not in any ledger's ensemble. */
    private static CopyRisks risks(RepairAccess access) {
        CopyRisks risks = CopyRisks.read(
                        access.store(),
                        access.store().cluster(),
                        access.registry(),
                        access.clientLoop().loop())
                .join();
        Set<BookieId> down = risks.of(CopyRisks.Kind.DOWN);
        return down.isEmpty()
                ? risks
                : risks.withDownOnly(new CopyAudit(access).inUse(down).join());
    }

    /** Returns whether every copy of every ledger exists. */
    private boolean auditCopies(RepairAccess access) {
        CopyAudit audit = new CopyAudit(access);
        long[] ledgers =
                access.clientLoop().metadata().list(access.clientLoop().loop()).join();
        LedgerTable<CopyRow> table = new LedgerTable<>(access, CopyRow.class);
        long entries = 0;
        int underReplicated = 0;
        int marked = 0;
        try (Progress progress = new Progress("auditing", "ledgers", ledgers.length, SystemClock.INSTANCE)) {
            for (int i = 0; i < ledgers.length; i++) {
                LedgerId ledger = new LedgerId(ledgers[i]);
                try {
                    CopyAudit.Copies found = (noVerify ? audit.of(ledger) : audit.verify(ledger)).join();
                    if (found != null) {
                        entries += found.entries();
                        addRows(table, found);
                        marked += repair && audit.requestRepair(found).join() ? 1 : 0;
                        underReplicated += found.isComplete() ? 0 : 1;
                    }
                } catch (CompletionException failure) {
                    if (!(Futures.cause(failure) instanceof MalformedMetadataException malformed)) {
                        throw failure;
                    }
                    addRow(table, ledger, "", "", String.valueOf(malformed.getMessage()));
                    underReplicated++;
                }
                progress.reach(i + 1);
            }
        }
        if (underReplicated > 0) {
            table.print(output);
        }
        if (marked > 0) {
            warnIfRepairIsOff(access);
        }
        printSummary(ledgers.length, entries, underReplicated, marked);
        return underReplicated == 0;
    }

    private static void addRows(LedgerTable<CopyRow> table, CopyAudit.Copies found) {
        LedgerId ledger = found.ledger();
        found.missing().forEach((bookie, count) -> addRow(table, ledger, bookie.value(), count, ""));
        found.damaged().forEach((bookie, count) -> addRow(table, ledger, bookie.value(), count, "has damaged copies"));
        found.unchecked().forEach((bookie, problem) -> addRow(table, ledger, bookie.value(), "", problem));
    }

    private static void addRow(
            LedgerTable<CopyRow> table, LedgerId ledger, String bookie, Object missing, String problem) {
        table.add(ledger, (stream, owner) -> new CopyRow(ledger.value(), bookie, missing, problem, stream, owner));
    }

    /** Prints a warning if repair is switched off, because requested repairs then do not start. */
    public static void warnIfRepairIsOff(RepairAccess access) {
        if (!status(access, 0).on()) {
            System.err.println("repair is switched off; nothing is copied until 'daybook cluster repair --on'");
        }
    }

    private void printSummary(int ledgers, long entries, int underReplicated, int marked) {
        String text = "%d ledgers with %d sealed entries; %d lack copies".formatted(ledgers, entries, underReplicated);
        if (repair) {

            text += "; %d are marked for repair".formatted(marked);
        }
        output.print(new CopySummary(ledgers, entries, underReplicated, repair ? marked : null), text);
    }
}
