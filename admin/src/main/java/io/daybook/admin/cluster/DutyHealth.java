package io.daybook.admin.cluster;

import static io.daybook.admin.cluster.Finding.Severity.WARNING;

import io.daybook.admin.cluster.NamespaceSource.DutyTrouble;
import io.daybook.admin.cluster.NamespaceSource.NamespaceState;
import io.daybook.admin.cluster.NamespaceSource.Work;
import io.daybook.base.error.ShellQuoting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The part of {@link ClusterHealth} that reports the work of janitors that fails or is overdue. */
final class DutyHealth {
    private static final String START_BOOKIES = "Start the bookies that are down, and make read-only ones writable.";

    private DutyHealth() {}

    static List<Finding> of(ClusterState state) {
        // Janitors pause during a restore, which has its own finding.
        boolean paused = state.metadata() != null && state.metadata().restoreReports() != null;
        List<Finding> findings = new ArrayList<>();
        for (NamespaceState namespace : state.namespaces()) {
            for (DutyTrouble problem : namespace.problems()) {
                if (!problem.cause().isEmpty()) {
                    findings.add(failing(namespace, problem).withSince(problem.sinceMillis(), false));
                } else if (!paused) {
                    findings.add(
                            overdue(namespace, problem, state.timeMillis()).withSince(problem.sinceMillis(), false));
                }
            }
        }
        return findings;
    }

    private static Finding failing(NamespaceState namespace, DutyTrouble problem) {
        String sentence =
                "%s fails for %s: %s.".formatted(title(problem.work()), subject(namespace, problem), problem.cause());
        Finding finding = Finding.of(WARNING, kind(problem, "failing"), sentence);
        if (problem.work() == Work.ARCHIVE) {
            return finding.withAdvice(
                    "Meanwhile, segments are neither copied nor compacted. Remove the cause on that janitor's machine, or in the store; the janitor retries by itself. To test the store, and list all streams:",
                    "daybook archive status " + namespace.options());
        }
        if (problem.name().isEmpty()) {
            return finding.withAdvice("Remove the cause; the janitor retries within a minute.", "");
        }
        String stream = ShellQuoting.quote(problem.name()) + " " + namespace.options();
        return problem.work() == Work.COMPACTION
                ? finding.withAdvice(
                        START_BOOKIES
                                + " 'daybook stream check NAME --records' finds unreadable records. Then retry without the backoff:",
                        "daybook stream compact " + stream)
                : finding.withAdvice(
                        START_BOOKIES
                                + " Give a lost segment up with 'daybook stream force-close NAME --segment SEQ --accept-loss'. The janitor retries within a minute. To find such a segment:",
                        "daybook stream check " + stream);
    }

    private static Finding overdue(NamespaceState namespace, DutyTrouble problem, long nowMillis) {
        String sentence = "%s is overdue for %s: janitor %s has not caught up for %d min."
                .formatted(
                        title(problem.work()),
                        problem.id().isEmpty() ? "namespace " + namespace.name() : subject(namespace, problem),
                        problem.janitor(),
                        Duration.ofMillis(nowMillis - problem.sinceMillis()).toMinutes());
        return Finding.of(WARNING, kind(problem, "overdue"), sentence)
                .withAdvice(
                        problem.work() == Work.RETENTION
                                ? "That janitor's log shows which requests are slow. If it shows none, stop its process, so that another janitor is elected."
                                : "Restart that janitor's process with a higher janitor.rewrite.rate. If there are many streams, more janitors share them.",
                        "");
    }

    private static String kind(DutyTrouble problem, String state) {
        return problem.work().name().toLowerCase(Locale.ROOT) + "-" + state;
    }

    private static String title(Work work) {
        return switch (work) {
            case RECOVERY -> "The recovery of a dead writer's segment";
            case RETENTION -> "Retention";
            case PURGE -> "Freeing the space after a deletion";
            case COMPACTION -> "Compaction";
            case ARCHIVE -> "Archiving";
        };
    }

    private static String subject(NamespaceState namespace, DutyTrouble problem) {
        String first = problem.id().isEmpty()
                ? "the copy of the settings"
                : problem.name().isEmpty() ? "the stream with the id " + problem.id() : "stream " + problem.name();
        String others = problem.streams() == 1 ? "" : " and %d more".formatted(problem.streams() - 1);
        return "%s%s in namespace %s".formatted(first, others, namespace.name());
    }
}
