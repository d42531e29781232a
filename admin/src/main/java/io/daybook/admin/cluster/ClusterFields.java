package io.daybook.admin.cluster;

import io.daybook.admin.cluster.BookieFacts.State;
import io.daybook.ledger.metadata.repair.CopyRisks;
import io.daybook.ledger.metadata.repair.RepairMark;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The state of the cluster as fields for JSON, one method for each path of the API. */
final class ClusterFields {
    private ClusterFields() {}

    /**
     * The overview.
     *
     * @param findings what is to be said, the worst first
     * @param withBeginnings the same as fields
     * @param id of the cluster
     * @param streams whether this server answers for streams
     */
    static Map<String, Object> overview(
            ClusterState state,
            List<Finding> findings,
            List<Map<String, Object>> withBeginnings,
            @Nullable String id,
            boolean streams) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("time", state.timeMillis());
        if (id != null) {
            fields.put("cluster", id);
        }
        fields.put("streams", streams);
        fields.put(
                "health",
                findings.isEmpty() || findings.get(0).severity() == Finding.Severity.NOTE
                        ? "OK"
                        : findings.get(0).severity().name());
        fields.put("findings", withBeginnings);
        Map<String, Object> counts = new LinkedHashMap<>();
        counts.put("writable", state.count(State.WRITABLE));
        counts.put("readOnly", state.count(State.READ_ONLY));
        counts.put("down", state.count(State.DOWN));
        fields.put("bookies", counts);
        ClusterRecords records = state.records();
        if (records != null) {
            fields.put("ledgersToRepair", records.repairs().ledgers());
            fields.put("bookiesAtRisk", risks(state, records).size());
            fields.put("operations", records.operations().size());
        }
        return fields;
    }

    static Map<String, Object> bookies(ClusterState state) {
        List<Object> bookies = new ArrayList<>();
        for (BookieFacts bookie : state.bookies()) {
            Map<String, Object> one = new LinkedHashMap<>();
            one.put("id", bookie.id().value());
            one.put("state", bookie.state().name());
            if (bookie.address() != null) {
                one.put("address", bookie.address().toString());
            }
            if (!bookie.labels().isEmpty()) {
                one.put("labels", bookie.labels().toString());
            }
            if (bookie.adminPort() != null) {
                one.put("adminPort", bookie.adminPort().toString());
            }
            if (!bookie.answer().silence().isEmpty()) {
                one.put("silence", bookie.answer().silence());
            }
            Map<String, Object> said = bookie.answer().report();
            if (said != null) {
                Map<String, Object> report = new LinkedHashMap<>(said);
                report.remove(BookieReport.HISTORY); // it is long, and findings have what follows from it
                one.put("report", report);
            }
            bookies.add(one);
        }
        return of(state, "bookies", bookies);
    }

    static Map<String, Object> repair(ClusterState state, Countdown progress) {
        ClusterRecords records = state.records();
        if (records == null) {
            return Map.of("current", false);
        }
        Repairs repairs = records.repairs();
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("current", state.current());
        fields.put("on", repairs.on());
        if (repairs.auditor() != null) {
            fields.put("auditor", repairs.auditor().value());
        }
        fields.put("ledgers", repairs.ledgers());
        List<Object> risks = risks(state, records);
        fields.put("risks", risks);
        fields.put("hintedLedgers", records.risks().hintedLedgers());
        fields.put(
                "allCopies",
                state.current()
                        && repairs.ledgers() == 0
                        && risks.isEmpty()
                        && records.risks().hintedLedgers() == 0);
        fields.put("progress", progress.json());
        List<Object> marks = new ArrayList<>();
        for (RepairMark mark : repairs.marks()) {
            Map<String, Object> one = new LinkedHashMap<>();
            one.put("ledger", mark.ledger().value());
            if (mark.sinceMillis() > 0) {
                one.put("since", mark.sinceMillis());
            }
            one.put("missing", RepairFields.missing(mark));
            marks.add(one);
        }
        fields.put("marks", marks);
        return fields;
    }

    /** The records can be seconds older than the state, so a bookie is listed if either says that it is down. */
    private static List<Object> risks(ClusterState state, ClusterRecords records) {
        List<Object> risks = new ArrayList<>();
        state.bookies().stream()
                .filter(bookie -> bookie.state() == State.DOWN)
                .forEach(bookie -> risks.add(json(CopyRisks.Risk.down(bookie.id()))));
        records.risks().bookies().stream()
                .filter(risk -> risk.kind() != CopyRisks.Kind.DOWN || !state.isDown(risk.bookie()))
                .forEach(risk -> risks.add(json(risk)));
        return risks;
    }

    private static Map<String, Object> json(CopyRisks.Risk risk) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("bookie", risk.bookie().value());
        fields.put("kind", risk.kind().name());
        fields.put("problem", risk.problem());
        return fields;
    }

    /** @param progress of those that have a bookie emptied, by its id */
    static Map<String, Object> operations(ClusterState state, Map<String, Countdown> progress) {
        List<Object> operations = new ArrayList<>();
        ClusterRecords records = state.records();
        for (BookieOperation operation : records == null ? List.<BookieOperation>of() : records.operations()) {
            Map<String, Object> one = new LinkedHashMap<>();
            one.put("bookie", operation.bookie().value());
            one.put("operation", operation.kind().words());
            if (operation.untilMillis() > 0) {
                one.put("until", operation.untilMillis());
            }
            Countdown left = progress.get(operation.bookie().value());
            if (operation.kind() == BookieOperation.Kind.READ_ONLY && left != null) {
                one.put("progress", left.json());
            }
            one.put("undoneBy", "daybook " + operation.undoneBy());
            operations.add(one);
        }
        return of(state, "operations", operations);
    }

    private static Map<String, Object> of(ClusterState state, String name, List<Object> all) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("current", state.current());
        fields.put(name, all);
        return fields;
    }
}
