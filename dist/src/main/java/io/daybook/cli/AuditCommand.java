package io.daybook.cli;

import io.daybook.base.time.SystemClock;
import io.daybook.bookie.repair.CopyAudit;
import io.daybook.bookie.repair.RepairStatus;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.client.RepairAccess;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code daybook cluster audit}: which ledgers lack copies. */
@Command(
        name = "audit",
        description = {
            "Prints who looks for lost copies, and which ledgers wait for repair and why.",
            "Exit status 7: some do, or with --copies, some copies are missing."
        },
        footer = {
            "",
            "Examples: daybook cluster audit",
            "          daybook cluster audit --copies    asks the bookies for every entry of every ledger"
        })
final class AuditCommand extends OnCluster {
    private static final int MARKS_MAX = 1000;

    @Option(
            names = "--copies",
            description = "compare what the bookies have with the record of each ledger; takes a moment per ledger")
    private boolean copies;

    @Override
    int run(Connection connection) {
        try (RepairAccess access = connection.repairs()) {
            RepairStatus status = RepairStatus.read(
                            access.store(),
                            access.store().cluster(),
                            MARKS_MAX,
                            access.home().loop())
                    .join();
            boolean fine = copies ? compare(access) : status.marked() == 0;
            if (!copies) {
                print(status);
            }
            return fine ? ExitCode.OK : ExitCode.PROBLEMS;
        }
    }

    private void print(RepairStatus status) {
        Map<String, Object> summary = new LinkedHashMap<>();
        summary.put("repair", status.on() ? "on" : "off");
        summary.put(
                "auditor", status.auditor() == null ? "none" : status.auditor().value());
        summary.put("ledgersToRepair", status.marked());
        if (output.json()) {
            System.out.println(JsonOutput.line(summary));
        } else {
            summary.forEach((name, value) -> System.out.println("%-16s %s".formatted(name, value)));
        }
        if (!status.marks().isEmpty()) {
            Table table = new Table("ledger", "bookie", "reason", "since", "obstacle");
            status.marks()
                    .forEach(mark -> mark.missing()
                            .forEach((bookie, reasons) -> table.row(
                                    mark.ledger(),
                                    bookie,
                                    reasons.stream().map(each -> each.words()).collect(Collectors.joining(", ")),
                                    mark.sinceMillis() == 0 ? "" : Instant.ofEpochMilli(mark.sinceMillis()),
                                    mark.obstacle())));
            table.print(System.out, output.json());
        }
    }

    /** Whether every copy of every ledger is there. */
    private boolean compare(RepairAccess access) {
        CopyAudit audit = new CopyAudit(access);
        long[] ledgers = access.home().metadata().list(access.home().loop()).join();
        Table table = new Table("ledger", "bookie", "missing", "problem");
        List<LedgerId> lacking = new ArrayList<>();
        long entries = 0;
        try (Progress progress = new Progress("auditing", "ledgers", ledgers.length, SystemClock.INSTANCE)) {
            for (long id : ledgers) {
                CopyAudit.Copies found = audit.of(new LedgerId(id)).join();
                progress.step(1);
                if (found == null) {
                    continue;
                }
                entries += found.entries();
                found.missing().forEach((bookie, count) -> table.row(id, bookie, count, ""));
                found.silent().forEach((bookie, why) -> table.row(id, bookie, "", why));
                if (!found.whole()) {
                    lacking.add(found.ledger());
                }
            }
        }
        if (!lacking.isEmpty()) {
            table.print(System.out, output.json());
        }
        Map<String, Object> summary = new LinkedHashMap<>();
        summary.put("ledgers", ledgers.length);
        summary.put("sealedEntries", entries);
        summary.put("ledgersThatLackCopies", lacking.size());
        System.out.println(
                output.json()
                        ? JsonOutput.line(summary)
                        : "%d ledgers with %d sealed entries; %d lack copies"
                                .formatted(ledgers.length, entries, lacking.size()));
        return lacking.isEmpty();
    }
}
