package io.daybook.ledger.metadata;

import io.daybook.ledger.BookieId;
import java.util.Collections;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The ledgers that a bookie stores but that the metadata does not account for, after the metadata was restored.
 *
 * @param complete false until the bookie has compared its ledgers with the metadata
 * @param ledgers the ledgers by reason; a reason without ledgers is omitted
 */
public record RestoreReport(BookieId bookie, boolean complete, SortedMap<Reason, LedgerRanges> ledgers) {

    /** Why the metadata does not account for a ledger. */
    public enum Reason {
        /** There is no ledger with this id. */
        MISSING,
        /** The id now belongs to a different ledger. */
        REUSED,
        /** The ledger does not list this bookie. */
        UNASSIGNED,
        /** The id has a tombstone, which may come from a different ledger with the same id. */
        DELETED;

        /** Returns the name that is used in metadata, logs and command output. */
        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public RestoreReport {
        ledgers = Collections.unmodifiableSortedMap(new TreeMap<>(ledgers));
    }

    /** Returns the number of ledgers in this report. */
    public long count() {
        return ledgers.values().stream().mapToLong(LedgerRanges::count).sum();
    }

    byte[] encode() {
        SortedMap<String, String> fields = new TreeMap<>();
        fields.put("complete", Boolean.toString(complete));
        ledgers.forEach((reason, ranges) -> {
            fields.put(reason.label(), ranges.text());
            fields.put(reason.label() + "-count", Long.toString(ranges.count()));
        });
        return NodeFields.encode(fields);
    }

    static RestoreReport decode(BookieId bookie, String path, byte[] data) {
        Map<String, String> fields = NodeFields.decode(path, data);
        SortedMap<Reason, LedgerRanges> ledgers = new TreeMap<>();
        for (Reason reason : Reason.values()) {
            String text = fields.get(reason.label());
            if (text != null) {
                ledgers.put(reason, new LedgerRanges(NodeFields.number(path, fields, reason.label() + "-count"), text));
            }
        }
        return new RestoreReport(bookie, Boolean.parseBoolean(fields.get("complete")), ledgers);
    }
}
