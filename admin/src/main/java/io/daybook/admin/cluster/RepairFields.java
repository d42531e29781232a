package io.daybook.admin.cluster;

import io.daybook.ledger.metadata.repair.RepairMark;
import io.daybook.ledger.metadata.repair.RepairReason;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** What is marked for repair as fields for JSON. */
final class RepairFields {
    private RepairFields() {}

    /** Each bookie whose copies are missing, and why. */
    static List<Object> missing(RepairMark mark) {
        List<Object> missing = new ArrayList<>();
        mark.missing().forEach((bookie, reasons) -> {
            Map<String, Object> one = new LinkedHashMap<>();
            one.put("bookie", bookie.value());
            one.put("reasons", reasons.stream().map(RepairReason::description).toList());
            missing.add(one);
        });
        return missing;
    }
}
