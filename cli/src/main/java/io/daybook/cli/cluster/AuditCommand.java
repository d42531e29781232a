package io.daybook.cli.cluster;

import io.daybook.base.exec.Futures;
import io.daybook.base.time.SystemClock;
import io.daybook.bookie.repair.CopyAudit;
import io.daybook.bookie.repair.RepairStatus;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.ledger.LedgerTable;
import io.daybook.cli.output.JsonOutput;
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
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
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
            "          daybook cluster audit --copies             reads every copy of every entry",
            "          daybook cluster audit --copies --repair    also marks the ledgers that lack copies"
        })
public final class AuditCommand extends ConnectedCommand {
    private static final int MARKS_MAX = 1000;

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
        // Read the risks before the repair marks. The auditor turns a risk into a mark, so in the opposite order a
        // problem could be missed by both reads.
        CopyRisks risks = risks(access);
        RepairStatus status = status(access, MARKS_MAX);
        Map<String, Object> summary = new LinkedHashMap<>();
        summary.put("repair", status.on() ? "on" : "off");
        summary.put(
                "auditor", status.auditor() == null ? "none" : status.auditor().value());
        summary.put("ledgersToRepair", status.marked());
        summary.put("ledgersWithHints", risks.hintedLedgers());
        summary.put("bookiesAtRisk", risks.bookies().size());
        if (output.json()) {
            System.out.println(JsonOutput.line(summary));
        } else {
            summary.forEach((name, value) -> System.out.println("%-16s %s".formatted(name, value)));
        }
        if (!risks.bookies().isEmpty()) {
            Table table = new Table("bookie", "state", "problem");
            risks.bookies().forEach(risk -> table.row(risk.bookie(), risk.kind(), risk.problem()));
            table.print(System.out, output.json());
        }
        if (!status.marks().isEmpty()) {
            LedgerTable table = new LedgerTable(access, "ledger", "bookie", "reason", "since", "obstacle");
            status.marks()
                    .forEach(mark -> mark.missing()
                            .forEach((bookie, reasons) -> table.row(
                                    mark.ledger(),
                                    mark.ledger(),
                                    bookie,
                                    reasons.stream()
                                            .map(RepairReason::description)
                                            .collect(Collectors.joining(", ")),
                                    mark.sinceMillis() == 0 ? "" : Instant.ofEpochMilli(mark.sinceMillis()),
                                    mark.obstacle())));
            table.print(System.out, output.json());
        }
        return status.marked() == 0 && risks.isEmpty();
    }

    private static RepairStatus status(RepairAccess access, int marksMax) {
        return RepairStatus.read(
                        access.store(),
                        access.store().cluster(),
                        marksMax,
                        access.home().loop())
                .join();
    }

    /** Reads the risks, and omits the bookies that are down but are not in any ledger's ensemble. */
    private static CopyRisks risks(RepairAccess access) {
        CopyRisks risks = CopyRisks.read(
                        access.store(),
                        access.store().cluster(),
                        access.registry(),
                        access.home().loop())
                .join();
        Set<BookieId> down = risks.of(CopyRisks.Kind.DOWN);
        return down.isEmpty()
                ? risks
                : risks.withDownOnly(new CopyAudit(access).inUse(down).join());
    }

    /** Returns whether every copy of every ledger exists. */
    private boolean auditCopies(RepairAccess access) {
        CopyAudit audit = new CopyAudit(access);
        long[] ledgers = access.home().metadata().list(access.home().loop()).join();
        LedgerTable table = new LedgerTable(access, "ledger", "bookie", "missing", "problem");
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
                        underReplicated += found.whole() ? 0 : 1;
                    }
                } catch (CompletionException failure) {
                    if (!(Futures.cause(failure) instanceof MalformedMetadataException malformed)) {
                        throw failure;
                    }
                    table.row(ledger, ledgers[i], "", "", String.valueOf(malformed.getMessage()));
                    underReplicated++;
                }
                progress.reach(i + 1);
            }
        }
        if (underReplicated > 0) {
            table.print(System.out, output.json());
        }
        if (marked > 0) {
            warnIfRepairIsOff(access);
        }
        printSummary(ledgers.length, entries, underReplicated, marked);
        return underReplicated == 0;
    }

    private static void addRows(LedgerTable table, CopyAudit.Copies found) {
        LedgerId ledger = found.ledger();
        found.missing().forEach((bookie, count) -> table.row(ledger, ledger.value(), bookie, count, ""));
        found.damaged()
                .forEach((bookie, count) -> table.row(ledger, ledger.value(), bookie, count, "has damaged copies"));
        found.silent().forEach((bookie, problem) -> table.row(ledger, ledger.value(), bookie, "", problem));
    }

    /** Prints a warning if repair is switched off, because requested repairs then do not start. */
    public static void warnIfRepairIsOff(RepairAccess access) {
        if (!status(access, 0).on()) {
            System.err.println("repair is switched off; nothing is copied until 'daybook cluster repair --on'");
        }
    }

    private void printSummary(int ledgers, long entries, int underReplicated, int marked) {
        Map<String, Object> summary = new LinkedHashMap<>();
        summary.put("ledgers", ledgers);
        summary.put("sealedEntries", entries);
        summary.put("ledgersThatLackCopies", underReplicated);
        String text = "%d ledgers with %d sealed entries; %d lack copies".formatted(ledgers, entries, underReplicated);
        if (repair) {
            summary.put("ledgersMarked", marked);
            text += "; %d are marked for repair".formatted(marked);
        }
        System.out.println(output.json() ? JsonOutput.line(summary) : text);
    }
}
