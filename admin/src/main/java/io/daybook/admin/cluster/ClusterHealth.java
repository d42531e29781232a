package io.daybook.admin.cluster;

import io.daybook.admin.cluster.BookieFacts.State;
import io.daybook.admin.cluster.BookieOperation.Kind;
import io.daybook.admin.cluster.BookieReport.DiskRoom;
import io.daybook.admin.cluster.Finding.Severity;
import io.daybook.admin.cluster.SlowDisks.Measure;
import io.daybook.admin.cluster.SlowDisks.Slow;
import io.daybook.ledger.metadata.RestoreReport;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.repair.CopyRisks;
import io.daybook.ledger.metadata.repair.RepairMark;
import io.daybook.ledger.metadata.repair.RepairReason;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Says what is wrong with a cluster, which bookie and disk it is about, and what to do. */
final class ClusterHealth {
    private static final int COPIES = 3; // of each entry, unless somebody chose otherwise
    private static final int FREE_PERCENT_MIN = 10; // below it there is little time left to act

    private final ClusterState state;
    private final List<Finding> findings = new ArrayList<>();

    private ClusterHealth(ClusterState state) {
        this.state = state;
    }

    /** What is to be said of {@code state}, the worst first. */
    static List<Finding> of(ClusterState state) {
        ClusterHealth health = new ClusterHealth(state);
        health.cluster();
        health.restoredMetadata();
        health.slowDisks();
        state.bookies().forEach(health::bookie);
        health.unseen();
        health.suspects();
        health.repairs();
        health.findings.sort(Comparator.comparing(Finding::severity)); // keeps the order of equal ones
        return List.copyOf(health.findings);
    }

    private void cluster() {
        if (!state.current()) {
            add(
                    Severity.CRITICAL,
                    "metadata-away",
                    "The metadata store does not answer: no ledger can be made or closed, and what follows may be old.",
                    "Check the ZooKeeper servers.");
            return;
        }
        long writable = state.count(State.WRITABLE);
        if (writable < COPIES && !state.bookies().isEmpty()) {
            add(
                    Severity.CRITICAL,
                    "few-writable",
                    "%s new entries, but new ledgers with %d copies need %d bookies."
                            .formatted(
                                    writable == 0
                                            ? "No bookie takes"
                                            : writable == 1 ? "Only one bookie takes" : "Only two bookies take",
                                    COPIES,
                                    COPIES),
                    "Start more bookies, or free space on those that are read-only.");
        }
    }

    private void restoredMetadata() {
        ClusterRecords records = state.records();
        List<Versioned<RestoreReport>> reports = records == null ? null : records.restoreReports();
        if (reports != null) {
            long copies =
                    reports.stream().mapToLong(report -> report.value().count()).sum();
            findings.add(new Finding(
                    Severity.CRITICAL,
                    "metadata-restored",
                    "",
                    "",
                    "The metadata was restored from a backup, so garbage collection is stopped. Ledger copies that it does not account for: %d."
                            .formatted(copies),
                    "Salvage what you need, then run 'daybook cluster resume-gc'. To list the ledgers:",
                    "daybook cluster restore-report",
                    0));
        }
    }

    // ---- each bookie

    private void bookie(BookieFacts bookie) {
        String id = bookie.id().value();
        if (bookie.state() == State.DOWN) {
            down(bookie, id);
            return;
        }
        BookieReport report = bookie.report();
        if (bookie.state() == State.READ_ONLY) {
            readOnly(id, told(bookie, Kind.READ_ONLY), report == null ? List.of() : report.readOnlyReasons());
        }
        if (!bookie.answer().silence().isEmpty() && !bookie.reportsAtHome()) {
            findings.add(new Finding(
                    Severity.WARNING,
                    "silent",
                    id,
                    "",
                    "Bookie %s is registered, but its admin port %s does not answer.".formatted(id, bookie.adminPort()),
                    "See whether its process hangs, or a firewall stands between: %s."
                            .formatted(bookie.answer().silence()),
                    "",
                    bookie.answer().silentSinceMillis()));
        }
        if (report != null) {
            report.disks().forEach(disk -> disk(id, disk));
        }
    }

    private void readOnly(String id, boolean told, List<String> reasons) {
        findings.add(
                told
                        ? new Finding(
                                Severity.NOTE,
                                "read-only",
                                id,
                                "",
                                "Bookie %s takes no new entries, as it was told.".formatted(id),
                                "To end that:",
                                "daybook bookie readonly %s --off".formatted(id),
                                0)
                        : new Finding(
                                Severity.WARNING,
                                "read-only",
                                id,
                                "",
                                "Bookie %s takes no new entries%s."
                                        .formatted(id, reasons.isEmpty() ? "" : ": " + String.join("; ", reasons)),
                                "",
                                "",
                                0));
    }

    private void down(BookieFacts bookie, String id) {
        if (told(bookie, Kind.MAINTENANCE)) {
            findings.add(new Finding(
                    Severity.NOTE,
                    "maintenance",
                    id,
                    "",
                    "Bookie %s is away for maintenance.".formatted(id),
                    "",
                    "",
                    0));
            return;
        }
        findings.add(new Finding(
                Severity.WARNING,
                "down",
                id,
                "",
                "Bookie %s is down%s.".formatted(id, bookie.address() == null ? "" : "; it was at " + bookie.address()),
                "Start it again. If its disks are lost:",
                "daybook bookie replace " + id,
                0));
    }

    private void disk(String id, DiskRoom disk) {
        if (disk.failed()) {
            findings.add(new Finding(
                    Severity.WARNING,
                    "dead-disk",
                    id,
                    disk.directory(),
                    "Bookie %s goes on without %s, whose disk has failed.".formatted(id, disk.directory()),
                    "Mount an empty disk in its place, or take the directory out of the configuration. Then, on that machine:",
                    "daybook bookie start --config bookie.yaml --set bookie.accept-data-loss=true",
                    0));
            return;
        }
        long percent = disk.totalBytes() > 0 ? 100 * disk.freeBytes() / disk.totalBytes() : 100;
        if (percent < FREE_PERCENT_MIN) {
            findings.add(new Finding(
                    Severity.WARNING,
                    "full-disk",
                    id,
                    disk.directory(),
                    "The disk of %s on bookie %s is nearly full: %d %% are free."
                            .formatted(disk.directory(), id, percent),
                    "Add a directory or a bookie, or shorten the retention of streams.",
                    "",
                    0));
        }
    }

    private boolean told(BookieFacts bookie, Kind kind) {
        ClusterRecords records = state.records();
        return records != null
                && records.operations().stream()
                        .anyMatch(each -> each.bookie().equals(bookie.id()) && each.kind() == kind);
    }

    // ---- all bookies

    private void slowDisks() {
        List<SlowDisks.Journal> journals = new ArrayList<>();
        for (BookieFacts bookie : state.bookies()) {
            BookieReport report = bookie.report();
            if (report != null) {
                report.journals().forEach(times -> journals.add(new SlowDisks.Journal(bookie.id(), times)));
            }
        }
        for (Slow slow : SlowDisks.among(journals)) {
            String directory = slow.journal().times().directory();
            String id = slow.journal().bookie().value();
            findings.add(new Finding(
                    Severity.WARNING,
                    "slow-disk",
                    id,
                    directory,
                    "The disk of journal %s on bookie %s is slow: %s takes %s, %d times as long as on other bookies (%s)."
                            .formatted(
                                    directory,
                                    id,
                                    slow.measure() == Measure.HALF ? "a sync" : "one sync in a hundred",
                                    millis(slow.millis()),
                                    slow.times(),
                                    millis(slow.peersMillis())),
                    "Writes wait for it. Look at the disk, for instance with iostat -x. To have no new entries written there meanwhile:",
                    "daybook bookie readonly " + id,
                    slow.minutes() == 0 ? 0 : state.timeMillis() - TimeUnit.MINUTES.toMillis(slow.minutes())));
        }
    }

    /** Those that report on their own machines only, as they do by default. */
    private void unseen() {
        List<String> ids = state.bookies().stream()
                .filter(each -> !each.answer().silence().isEmpty() && each.reportsAtHome())
                .map(each -> each.id().value())
                .toList();
        if (!ids.isEmpty()) {
            add(
                    Severity.NOTE,
                    "unseen",
                    "Nothing is known here of the disks and load of %s."
                            .formatted(ids.size() == 1 ? "bookie " + ids.get(0) : ids.size() + " bookies"),
                    "They report on their own machines only. To see them here, open their admin ports with bookie.admin.bind.");
        }
    }

    /** Bookies that are down have findings of their own. */
    private void suspects() {
        ClusterRecords records = state.records();
        if (records == null) {
            return;
        }
        for (CopyRisks.Risk risk : records.risks().bookies()) {
            if (risk.kind() != CopyRisks.Kind.DOWN) {
                findings.add(new Finding(
                        Severity.WARNING,
                        "suspect",
                        risk.bookie().value(),
                        "",
                        "Bookie %s %s.".formatted(risk.bookie(), risk.problem()),
                        "It gets the entries back from other bookies. To see what the repair waits for:",
                        "daybook cluster audit",
                        0));
            }
        }
    }

    private void repairs() {
        ClusterRecords records = state.records();
        if (records == null) {
            return;
        }
        Repairs repairs = records.repairs();
        String lack = repairs.ledgers() == 1 ? "One ledger lacks" : repairs.ledgers() + " ledgers lack";
        List<RepairMark> lost =
                repairs.marks().stream().filter(ClusterHealth::lacksCopies).toList();
        if (!repairs.on()) {
            findings.add(new Finding(
                    lost.isEmpty() ? Severity.NOTE : Severity.WARNING,
                    "repair-off",
                    "",
                    "",
                    "Repairs are switched off%s.".formatted(lost.isEmpty() ? "" : ". " + lack + " copies"),
                    "To switch them on:",
                    "daybook cluster repair --on",
                    0));
        } else if (!lost.isEmpty()) {
            long since = lost.stream()
                    .mapToLong(RepairMark::sinceMillis)
                    .filter(millis -> millis > 0)
                    .min()
                    .orElse(0);
            findings.add(new Finding(
                    Severity.WARNING,
                    "lost-copies",
                    "",
                    "",
                    lack + " copies, which are being made anew.",
                    "",
                    "",
                    since));
        }
        if (repairs.on()
                && repairs.auditor() == null
                && state.bookies().stream().anyMatch(each -> each.state() != State.DOWN)) {
            add(
                    Severity.WARNING,
                    "no-auditor",
                    "Nobody looks for lost copies at the moment.",
                    "If that lasts for more than a minute, see whether bookie.repair.enabled is off everywhere.");
        }
    }

    /** Else a copy only stands in the wrong place. */
    private static boolean lacksCopies(RepairMark mark) {
        return mark.missing().values().stream()
                .anyMatch(reasons -> reasons.isEmpty()
                        || !Set.of(RepairReason.CROWDED, RepairReason.LEAVING).containsAll(reasons));
    }

    private static String millis(double time) {
        return String.format(Locale.ROOT, time < 10 ? "%.1f ms" : "%.0f ms", time);
    }

    private void add(Severity severity, String kind, String sentence, String advice) {
        findings.add(new Finding(severity, kind, "", "", sentence, advice, "", 0));
    }
}
