package io.daybook.admin.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.daybook.admin.cluster.BookieSummary.State;
import io.daybook.bookie.repair.RepairStatus;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.repair.CopyRisks;
import io.daybook.ledger.metadata.repair.RepairMark;
import io.daybook.ledger.metadata.repair.RepairReason;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The JSON responses of {@code /api/v2/overview}, {@code nodes}, {@code bookies}, {@code repair} and {@code operations}, which are all
 * derived from one {@link ClusterState}. The fields are documented in openapi.json, and must never be renamed.
 */
final class ClusterResponses {
    private ClusterResponses() {}

    /**
     * The response of {@code /api/v2/overview}. The last three components are null if the metadata has never been read.
     */
    record Overview(
            long time,
            @Nullable String cluster,
            boolean streams,
            String health,
            List<Finding> findings,
            BookieCounts bookies,
            @Nullable Integer ledgersToRepair,
            @Nullable Integer bookiesAtRisk,
            @Nullable Integer operations) {}

    record BookieCounts(long writable, long readOnly, long down) {}

    /** The response of {@code /api/v2/nodes}. */
    record NodeList(boolean current, boolean mixedVersions, List<ClusterNode> nodes) {}

    record BookieList(boolean current, List<BookieRow> bookies) {}

    /**
     * One bookie in the response of {@code /api/v2/bookies}. If the last status request failed, {@code silence} is its
     * error message. If it succeeded, {@code report} is the status.
     */
    record BookieRow(
            String id,
            State state,
            @Nullable String address,
            @Nullable String labels,
            @Nullable String adminPort,
            @Nullable String silence,
            @Nullable ObjectNode report) {}

    /** The response of {@code /api/v2/repair}. */
    sealed interface Repair {}

    /** The response if the metadata has never been read. */
    record RepairUnknown(boolean current) implements Repair {}

    record RepairDetails(
            boolean current,
            boolean on,
            @Nullable String auditor,
            int ledgers,
            List<BookieRisk> risks,
            long hintedLedgers,
            boolean allCopies,
            WorkProgress progress,
            List<MarkedLedger> marks)
            implements Repair {}

    record BookieRisk(String bookie, CopyRisks.Kind kind, String problem) {}

    record MarkedLedger(
            long ledger, @JsonInclude(Include.NON_DEFAULT) long since, List<MissingCopies> missing) {}

    record MissingCopies(String bookie, List<String> reasons) {}

    record OperationList(boolean current, List<OperationRow> operations) {}

    record OperationRow(
            String bookie,
            String operation,
            @JsonInclude(Include.NON_DEFAULT) long until,
            @Nullable WorkProgress progress,
            String undoneBy) {}

    /**
     * @param findings the findings with their start times, most severe first
     * @param streams whether this server also serves the stream API
     */
    static Overview overview(ClusterState state, List<Finding> findings, @Nullable String clusterId, boolean streams) {
        ClusterMetadata metadata = state.metadata();
        return new Overview(
                state.timeMillis(),
                clusterId,
                streams,
                Finding.health(findings),
                findings,
                new BookieCounts(state.count(State.WRITABLE), state.count(State.READ_ONLY), state.count(State.DOWN)),
                metadata == null ? null : metadata.repairs().marked(),
                metadata == null ? null : risks(state, metadata).size(),
                metadata == null ? null : metadata.operations().size());
    }

    static NodeList nodes(ClusterState state) {
        List<ClusterNode> nodes = ClusterNode.all(state);
        return new NodeList(state.current(), ClusterNode.daybookVersions(nodes).size() > 1, nodes);
    }

    static BookieList bookies(ClusterState state) {
        return new BookieList(
                state.current(),
                state.bookies().stream().map(ClusterResponses::row).toList());
    }

    private static BookieRow row(BookieSummary bookie) {
        return new BookieRow(
                bookie.id().value(),
                bookie.state(),
                Objects.toString(bookie.address(), null),
                bookie.labels().isEmpty() ? null : bookie.labels().toString(),
                Objects.toString(bookie.adminPort(), null),
                bookie.poll().error(),
                bookie.poll().json());
    }

    static Repair repair(ClusterState state, WorkProgress progress) {
        ClusterMetadata metadata = state.metadata();
        if (metadata == null) {
            return new RepairUnknown(false);
        }
        RepairStatus repairs = metadata.repairs();
        List<BookieRisk> risks = risks(state, metadata);
        long hinted = metadata.risks().hintedLedgers();
        return new RepairDetails(
                state.current(),
                repairs.on(),
                Objects.toString(repairs.auditor(), null),
                repairs.marked(),
                risks,
                hinted,
                state.current() && repairs.marked() == 0 && risks.isEmpty() && hinted == 0,
                progress,
                repairs.marks().stream()
                        .map(mark -> new MarkedLedger(mark.ledger().value(), mark.sinceMillis(), missingCopies(mark)))
                        .toList());
    }

    /** Returns each bookie whose copies of the marked ledger are missing, with the reasons. */
    static List<MissingCopies> missingCopies(RepairMark mark) {
        return mark.missing().entrySet().stream()
                .map(entry -> new MissingCopies(
                        entry.getKey().value(),
                        entry.getValue().stream().map(RepairReason::description).toList()))
                .toList();
    }

    /**
     * Returns the bookies whose copies are at risk. The metadata can be seconds older than the registrations, so a
     * bookie counts as down if either source says so.
     */
    private static List<BookieRisk> risks(ClusterState state, ClusterMetadata metadata) {
        Stream<CopyRisks.Risk> down = state.bookies().stream()
                .filter(bookie -> bookie.state() == State.DOWN)
                .map(bookie -> CopyRisks.Risk.down(bookie.id()));
        Stream<CopyRisks.Risk> others = metadata.risks().bookies().stream()
                .filter(risk -> risk.kind() != CopyRisks.Kind.DOWN || !state.isDown(risk.bookie()));
        return Stream.concat(down, others)
                .map(risk -> new BookieRisk(risk.bookie().value(), risk.kind(), risk.problem()))
                .toList();
    }

    /** @param drains the progress of moving ledgers off read-only bookies */
    static OperationList operations(ClusterState state, Map<BookieId, WorkProgress> drains) {
        List<OperationRow> rows = state.operations().stream()
                .map(operation -> new OperationRow(
                        operation.bookie().value(),
                        operation.kind().words(),
                        operation.untilMillis(),
                        operation.kind() == BookieOperation.Kind.READ_ONLY ? drains.get(operation.bookie()) : null,
                        "daybook " + operation.undoneBy()))
                .toList();
        return new OperationList(state.current(), rows);
    }
}
