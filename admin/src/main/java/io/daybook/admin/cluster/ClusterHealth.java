package io.daybook.admin.cluster;

import static io.daybook.admin.cluster.Finding.Severity.CRITICAL;
import static io.daybook.admin.cluster.Finding.Severity.NOTE;
import static io.daybook.admin.cluster.Finding.Severity.WARNING;

import io.daybook.admin.cluster.BookieOperation.Kind;
import io.daybook.admin.cluster.BookieReport.DirectoryUsage;
import io.daybook.admin.cluster.BookieSummary.State;
import io.daybook.bookie.repair.RepairStatus;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.RestoreReport;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.repair.CopyRisks;
import io.daybook.ledger.metadata.repair.RepairMark;
import io.daybook.ledger.metadata.repair.RepairReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's health check. Derives {@link Finding}s from a snapshot: what is wrong, on which bookie and disk, and
 * what the operator should do. The console turns the words "bookie ID" in a finding's sentence into a link.
 */
final class ClusterHealth {
    /** The number of writable bookies that a ledger with the default replication needs. */
    private static final int DEFAULT_ENSEMBLE_SIZE = 3;

    /** A disk with less free space than this leaves the operator little time to react. */
    static final int FREE_PERCENT_MIN = 10;

    private static final Duration REPAIR_OVERDUE_AFTER = Duration.ofHours(1);

    private static final String WHEN_FREED =
            "Deleted data frees its space after 5 min to 1 h by default. To free it now:";
    static final String SILENT_PORT =
            "Check whether the process hangs or a firewall blocks the port. If the port uses HTTPS, a command needs the client.tls settings. Error: ";

    private static final String FREE_SPACE = "daybook cluster free-space";

    private final ClusterState state;
    private final List<Finding> findings = new ArrayList<>();

    private ClusterHealth(ClusterState state) {
        this.state = state;
    }

    /** Returns all findings, most severe first. Findings of equal severity are in the order of the checks. */
    static List<Finding> of(ClusterState state) {
        ClusterHealth health = new ClusterHealth(state);
        ClusterMetadata metadata = state.metadata();
        health.checkAvailability();
        if (metadata != null) {
            health.checkRestore(metadata.restoreReports());
        }
        health.checkSlowDisks();
        state.bookies().forEach(health::checkBookie);
        health.checkLocalAdminPorts();
        if (metadata != null) {
            metadata.risks().bookies().forEach(health::checkRisk);
            health.checkRepairs(metadata.repairs());
        }
        health.checkZones(state.zones());
        health.findings.addAll(NodeHealth.of(state));
        return health.findings.stream()
                .sorted(Comparator.comparing(Finding::severity))
                .toList();
    }

    private void checkAvailability() {
        long writable = state.count(State.WRITABLE);
        if (!state.current()) {
            String sentence =
                    "The metadata store is not responding. Ledgers cannot be created or closed, and this report may be out of date.";
            findings.add(
                    Finding.of(CRITICAL, "metadata-away", sentence).withAdvice("Check the ZooKeeper servers.", ""));
        } else if (writable < DEFAULT_ENSEMBLE_SIZE) {
            String subject =
                    writable == 0 ? "No bookie is" : writable == 1 ? "Only one bookie is" : "Only two bookies are";
            String sentence = "%s writable, but new ledgers with the default replication need %d."
                    .formatted(subject, DEFAULT_ENSEMBLE_SIZE);
            findings.add(Finding.of(CRITICAL, "few-writable", sentence)
                    .withAdvice(
                            "Start more bookies, or make the read-only ones writable. Streams need only their ack quorum.",
                            ""));
        }
    }

    private void checkRestore(@Nullable List<Versioned<RestoreReport>> reports) {
        if (reports != null) {
            String sentence =
                    "The metadata was restored from a backup or an archive, so garbage collection is stopped. Ledger copies that the metadata does not account for: %d."
                            .formatted(reports.stream()
                                    .mapToLong(report -> report.value().count())
                                    .sum());
            String advice =
                    "After a restore from the archive, only resume-gc is left. Otherwise finish 'daybook cluster restore' if you have not; after a restore of ZooKeeper's own files, streams are unavailable until you run it with --in-place. Salvage what you need, then run 'daybook cluster resume-gc'. To list the ledgers:";
            findings.add(Finding.of(CRITICAL, "metadata-restored", sentence)
                    .withAdvice(advice, "daybook cluster restore-report"));
        }
    }

    private void checkBookie(BookieSummary bookie) {
        BookieId id = bookie.id();
        BookieReport report = bookie.report();
        if (bookie.state() == State.DOWN) {
            findings.add(down(bookie).withLocation(id, ""));
        } else if (bookie.state() == State.READ_ONLY) {
            findings.add(readOnly(id, report == null ? List.of() : report.readOnlyReasons())
                    .withLocation(id, ""));
        }
        String error = bookie.poll().error();
        if (error != null && !bookie.adminPortIsLocalOnly()) {
            String sentence = "Bookie %s is registered, but its admin port %s is not responding."
                    .formatted(id, bookie.adminPort());
            findings.add(Finding.of(WARNING, "silent", sentence)
                    .withLocation(id, "")
                    .withAdvice(SILENT_PORT + error, "")
                    .withSince(bookie.poll().failingSinceMillis(), false));
        }
        if (report != null) {
            report.directories().forEach(directory -> checkDirectory(id, directory));
        }
        if (hasOperation(id, Kind.NO_COLLECTION)) {
            boolean needed = findings.stream()
                    .anyMatch(each -> each.bookie().equals(id.value())
                            && each.severity() == WARNING
                            && Set.of("full-disk", "read-only").contains(each.kind()));
            String sentence = "Garbage collection is suspended on bookie %s, so deleted data frees no space.";
            findings.add(Finding.of(needed ? WARNING : NOTE, "gc-suspended", sentence.formatted(id))
                    .withLocation(id, "")
                    .withAdvice("To resume it:", "daybook bookie gc %s --resume".formatted(id)));
        }
    }

    private Finding readOnly(BookieId id, List<String> reasons) {
        if (hasOperation(id, Kind.READ_ONLY)) {
            return Finding.of(NOTE, "read-only", "Bookie %s was set to read-only by an operator.".formatted(id))
                    .withAdvice(
                            "To make it writable again, which also cancels a drain:",
                            "daybook bookie readonly %s --off".formatted(id));
        }
        String detail = reasons.isEmpty() ? "" : ": " + String.join("; ", reasons);
        return Finding.of(WARNING, "read-only", "Bookie %s is read-only%s.".formatted(id, detail))
                .withAdvice("If a disk is full, delete or truncate streams. " + WHEN_FREED, FREE_SPACE);
    }

    private Finding down(BookieSummary bookie) {
        BookieId id = bookie.id();
        if (hasOperation(id, Kind.MAINTENANCE)) {
            return Finding.of(
                    NOTE, "maintenance", "Bookie %s is down for maintenance.%s".formatted(id, consequence(bookie)));
        }
        String detail = bookie.address() == null ? "" : "; its last address was " + bookie.address();
        return Finding.of(WARNING, "down", "Bookie %s is down%s.%s".formatted(id, detail, consequence(bookie)))
                .withAdvice(
                        "Restart it. If it has lost its disks, first run 'daybook bookie rejoin %s --config bookie.yaml' on its machine. Only if that machine will not return:"
                                .formatted(id),
                        "daybook bookie replace " + id);
    }

    /** Says how many ledgers have a copy on a bookie that is down, and when their repair starts. */
    private String consequence(BookieSummary bookie) {
        Integer ledgers = bookie.outage().ledgers();
        if (!state.current()) {
            return "";
        }
        if (ledgers != null && ledgers == 0) {
            return " No ledger has a copy on it.";
        }
        String subject =
                ledgers == null ? "Ledgers may have" : ledgers == 1 ? "One ledger has" : ledgers + " ledgers have";
        return " %s a copy on it; %s.".formatted(subject, repairStart(bookie));
    }

    private String repairStart(BookieSummary bookie) {
        ClusterMetadata metadata = state.metadata();
        Duration delay = bookie.outage().untilRepair();
        if (metadata != null && !metadata.repairs().on()) {
            return "automatic repair is disabled";
        }
        if (delay == null || metadata == null || metadata.repairs().auditor() == null) {
            return "repair starts only when an auditor is elected and bookie.repair.lost-after has passed";
        }
        long maintenanceMillis = state.operations().stream()
                .filter(each -> each.bookie().equals(bookie.id()) && each.kind() == Kind.MAINTENANCE)
                .mapToLong(each -> each.untilMillis() - state.timeMillis())
                .max()
                .orElse(0);
        long millis = Math.max(delay.toMillis(), maintenanceMillis);
        long minutes = Duration.ofMillis(millis + 59_999).toMinutes();
        boolean noSpare = state.count(State.WRITABLE) < DEFAULT_ENSEMBLE_SIZE;
        String start = millis > 0
                ? "repair starts in %d min".formatted(minutes)
                : noSpare
                        ? "repair is due"
                        : metadata.repairs().marked() > 0
                                ? "repair has started"
                                : "none is marked for repair yet, and a ledger with a write quorum of 1 cannot be repaired";
        return noSpare ? start + ", but needs another writable bookie" : start;
    }

    private void checkDirectory(BookieId id, DirectoryUsage directory) {
        String path = directory.path();
        long freePercent = directory.totalBytes() > 0 ? 100 * directory.freeBytes() / directory.totalBytes() : 100;
        if (directory.failed()) {
            String sentence = "The disk of %s has failed, and bookie %s continues without it.".formatted(path, id);
            findings.add(Finding.of(WARNING, "dead-disk", sentence)
                    .withLocation(id, path)
                    .withAdvice(
                            "Mount an empty disk in its place, or remove the directory from the configuration. Then stop the bookie, run this command on its machine, and start it again:",
                            "daybook bookie rejoin %s --config bookie.yaml".formatted(id)));
        } else if (freePercent < FREE_PERCENT_MIN) {
            String sentence =
                    "The disk of %s on bookie %s is nearly full: %d %% free.".formatted(path, id, freePercent);
            findings.add(Finding.of(WARNING, "full-disk", sentence)
                    .withLocation(id, path)
                    .withAdvice(
                            "Add a directory, add a bookie and run 'daybook cluster rebalance', or shorten the retention of streams. "
                                    + WHEN_FREED,
                            FREE_SPACE));
        }
    }

    private boolean hasOperation(BookieId id, Kind kind) {
        return state.operations().stream().anyMatch(each -> each.bookie().equals(id) && each.kind() == kind);
    }

    private void checkSlowDisks() {
        List<SlowDisks.Journal> journals = new ArrayList<>();
        for (BookieSummary bookie : state.bookies()) {
            BookieReport report = bookie.report();
            if (report != null) {
                report.journals()
                        .forEach(each -> journals.add(new SlowDisks.Journal(bookie.id(), report.syncTimes(each))));
            }
        }
        for (SlowDisks.SlowJournal slow : SlowDisks.findSlow(journals)) {
            String directory = slow.journal().times().directory();
            BookieId id = slow.journal().bookie();
            String sentence =
                    "The disk of journal %s on bookie %s is slow: its %s sync latency is %s, %d times that of other bookies (%s)."
                            .formatted(
                                    directory,
                                    id,
                                    slow.measure() == SlowDisks.Measure.MEDIAN ? "median" : "p99",
                                    formatMillis(slow.millis()),
                                    slow.times(),
                                    formatMillis(slow.peersMillis()));
            long since =
                    slow.minutesSlow() == 0 ? 0 : state.timeMillis() - TimeUnit.MINUTES.toMillis(slow.minutesSlow());
            findings.add(Finding.of(WARNING, "slow-disk", sentence)
                    .withLocation(id, directory)
                    .withAdvice(
                            "Writes wait for this disk. Inspect it, for example with iostat -x. To stop writes to the bookie meanwhile:",
                            "daybook bookie readonly " + id)
                    .withSince(since, false));
        }
    }

    /**
     * Adds a note about the bookies that cannot be polled because their admin port listens only on loopback, as it does
     * by default.
     */
    private void checkLocalAdminPorts() {
        List<BookieId> ids = state.bookies().stream()
                .filter(bookie -> bookie.poll().error() != null && bookie.adminPortIsLocalOnly())
                .map(BookieSummary::id)
                .toList();
        if (!ids.isEmpty()) {
            String bookies = ids.size() == 1 ? "bookie " + ids.get(0) : ids.size() + " bookies";
            findings.add(
                    Finding.of(NOTE, "unseen", "This server cannot show the disks and load of %s.".formatted(bookies))
                            .withAdvice(
                                    "Admin ports listen on loopback by default. Set bookie.admin.bind to make them reachable.",
                                    ""));
        }
    }

    /** Reports a bookie with lost or damaged data. Bookies that are down are reported by {@link #checkBookie}. */
    private void checkRisk(CopyRisks.Risk risk) {
        if (risk.kind() != CopyRisks.Kind.DOWN) {
            findings.add(Finding.of(WARNING, "suspect", "Bookie %s %s.".formatted(risk.bookie(), risk.problem()))
                    .withLocation(risk.bookie(), "")
                    .withAdvice(
                            "Repair copies the entries back from other bookies. An open ledger counts until it is closed, which for a stream is when its segment rolls. To see what the repair is waiting for:",
                            "daybook cluster audit"));
        }
    }

    private void checkZones(ZoneSurvey.@Nullable Result zones) {
        if (zones == null) {
            findings.add(Finding.of(
                            NOTE,
                            "zones-unchecked",
                            "The placement of copies across zones was not checked, because the ledgers could not be read yet.")
                    .withAdvice("Try again, or use the console, which continues the check in the background.", ""));
            return;
        }
        if (zones.avoidable() > 0) {
            findings.add(Finding.of(WARNING, "zone-quorum", quorumInOneZone(zones, zones.avoidable()))
                    .withAdvice(
                            "Set client.placement.policy=zone-aware on proxies, janitors and clients. To move the copies of closed ledgers apart, set bookie.repair.spread=true on all bookies.",
                            ""));
        }
        if (zones.unavoidable() > 0) {
            findings.add(Finding.of(NOTE, "few-zones", quorumInOneZone(zones, zones.unavoidable()))
                    .withAdvice("No placement avoids this. Add bookies in another zone, or raise the ack quorum.", ""));
        }
    }

    private static String quorumInOneZone(ZoneSurvey.Result zones, int ledgers) {
        return "The bookies are in %d zones, but an ack quorum lies in one zone for %d of the %d newest ledgers. The loss of that zone can lose acknowledged entries."
                .formatted(zones.zones(), ledgers, zones.ledgers());
    }

    private void checkRepairs(RepairStatus repairs) {
        String underReplicated =
                (repairs.marked() == 1 ? "One ledger is" : repairs.marked() + " ledgers are") + " under-replicated";
        List<RepairMark> lost =
                repairs.marks().stream().filter(ClusterHealth::lacksCopies).toList();
        if (!repairs.on()) {
            String sentence = "Automatic repair is disabled." + (lost.isEmpty() ? "" : " " + underReplicated + ".");
            findings.add(Finding.of(lost.isEmpty() ? NOTE : WARNING, "repair-off", sentence)
                    .withAdvice("To enable it:", "daybook cluster repair --on"));
            return;
        }
        if (!lost.isEmpty()) {
            long since = lost.stream()
                    .mapToLong(RepairMark::sinceMillis)
                    .filter(millis -> millis > 0)
                    .min()
                    .orElse(0);
            boolean blocked = lost.stream().anyMatch(mark -> RepairStatus.isFailure(mark.obstacle()));
            findings.add(Finding.of(WARNING, "lost-copies", underReplicated + (blocked ? "." : " and being repaired."))
                    .withSince(since, false));
        }
        checkRepairProgress(repairs);
        if (repairs.auditor() == null
                && state.count(State.DOWN) < state.bookies().size()) {
            findings.add(Finding.of(WARNING, "no-auditor", "No auditor is elected, so lost copies are not detected.")
                    .withAdvice(
                            "If this lasts more than a minute, check whether bookie.repair.enabled is false on all bookies.",
                            ""));
        }
    }

    private void checkRepairProgress(RepairStatus repairs) {
        List<RepairMark> marks = repairs.marks();
        List<RepairMark> failing = marks.stream()
                .filter(mark -> RepairStatus.isFailure(mark.obstacle()))
                .toList();
        if (!failing.isEmpty()) {
            String sentence = "The repair of %s fails: %s."
                    .formatted(ledgers(failing), failing.get(0).obstacle());
            findings.add(Finding.of(WARNING, "repair-failing", sentence)
                    .withAdvice(
                            "Start the bookies that are down, or add one that can take the copies; the repair then continues by itself. To list the ledgers with their streams:",
                            "daybook cluster audit"));
        }
        // A drain may take longer, because it only moves copies.
        List<RepairMark> overdue = marks.stream()
                .filter(mark -> lacksCopies(mark)
                        && !RepairStatus.isFailure(mark.obstacle())
                        && mark.sinceMillis() > 0
                        && state.timeMillis() - mark.sinceMillis() > REPAIR_OVERDUE_AFTER.toMillis())
                .toList();
        // Without an auditor, no bookie repairs anything, which is a finding of its own.
        if (!overdue.isEmpty() && repairs.auditor() != null) {
            RepairMark first = overdue.get(0);
            Finding finding = Finding.of(
                    WARNING,
                    "repair-overdue",
                    "The repair of %s has been waiting for more than an hour%s."
                            .formatted(ledgers(overdue), first.obstacle().isEmpty() ? "" : ": " + first.obstacle()));
            findings.add(
                    first.obstacle().isEmpty()
                            ? finding.withAdvice(
                                    "Restart the bookies, one at a time, with a higher bookie.repair.copy-rate. To see the progress:",
                                    "daybook cluster audit")
                            : finding.withAdvice(
                                    "Close the ledger. The owner of a stream continues in a new segment, and any other writer fails:",
                                    "daybook ledger recover " + first.ledger()));
        }
    }

    private static String ledgers(List<RepairMark> marks) {
        return "ledger " + marks.get(0).ledger() + (marks.size() == 1 ? "" : " and others");
    }

    /**
     * Returns whether the marked ledger is missing copies. Returns false if the mark only asks to move existing copies,
     * for better placement or for a drain.
     */
    private static boolean lacksCopies(RepairMark mark) {
        return mark.missing().values().stream()
                .anyMatch(reasons -> reasons.isEmpty()
                        || !Set.of(RepairReason.CROWDED, RepairReason.LEAVING).containsAll(reasons));
    }

    private static String formatMillis(double millis) {
        return String.format(Locale.ROOT, millis < 10 ? "%.1f ms" : "%.0f ms", millis);
    }
}
