package io.daybook.admin.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.daybook.ledger.BookieId;
import java.util.Comparator;
import java.util.List;

/**
 * One result of the cluster's health check: a problem, or an intended state that an operator should know about. The
 * overview serializes findings as they are, without their empty fields.
 *
 * @param severity how urgent the finding is
 * @param kind a machine-readable type, such as {@code slow-disk}
 * @param bookie the affected bookie; empty if the finding is about the whole cluster
 * @param directory the affected directory; empty if the finding is not about a disk
 * @param sentence a human-readable description
 * @param advice what the operator should do; may be empty
 * @param command a suggested command; may be empty
 * @param sinceMillis when the problem began, in epoch milliseconds; 0 if unknown, until {@link FirstSeenTimes} sets it
 * @param orEarlier whether the problem already existed at the first check, and so may be older than {@code sinceMillis}
 */
@JsonInclude(Include.NON_EMPTY)
public record Finding(
        Severity severity,
        String kind,
        String bookie,
        String directory,
        String sentence,
        String advice,
        String command,
        @JsonProperty("since") long sinceMillis,
        @JsonInclude(Include.NON_DEFAULT) boolean orEarlier) {

    /** The severities, from the most to the least severe. */
    public enum Severity {
        /** Data or a service is lost, or the next failure will lose it. */
        CRITICAL,
        /** The cluster is degraded, but may recover without help. */
        WARNING,
        /** The state is intended. */
        NOTE
    }

    /** Creates a finding about the whole cluster, without advice or start time. */
    static Finding of(Severity severity, String kind, String sentence) {
        return new Finding(severity, kind, "", "", sentence, "", "", 0, false);
    }

    /** Returns the health of a cluster with these findings: OK, WARNING or CRITICAL. */
    static String health(List<Finding> findings) {
        Severity worst = findings.stream()
                .map(Finding::severity)
                .min(Comparator.naturalOrder())
                .orElse(Severity.NOTE);
        return worst == Severity.NOTE ? "OK" : worst.name();
    }

    Finding withLocation(BookieId id, String path) {
        return new Finding(severity, kind, id.value(), path, sentence, advice, command, sinceMillis, orEarlier);
    }

    Finding withAdvice(String text, String commandLine) {
        return new Finding(severity, kind, bookie, directory, sentence, text, commandLine, sinceMillis, orEarlier);
    }

    Finding withSince(long millis, boolean maybeEarlier) {
        return new Finding(severity, kind, bookie, directory, sentence, advice, command, millis, maybeEarlier);
    }

    /** Identifies the same problem across checks, even if the numbers in its description change. */
    String key() {
        return kind + "|" + bookie + "|" + directory;
    }
}
