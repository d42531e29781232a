package io.daybook.ledger.metadata;

import io.daybook.ledger.LedgerMetadata;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/**
 * Records the acknowledged entries of a ledger that no bookie has any more (R75). The ranges are stored in the ledger's
 * custom metadata as information for operators. The last entry id of the ledger does not change, and no safety property
 * depends on these ranges. The format is described in docs/formats/metadata.md, section 3.
 */
public final class DamagedEntries {
    public static final String KEY = "daybook.damage";

    private static final int RANGES_MAX = 256;
    private static final int FIRST_FORMAT_WITH_CUSTOM = 2;
    private static final byte[] NOTHING = {};

    private DamagedEntries() {}

    /** Returns the recorded ranges as a map from first to last entry id. Malformed lines are ignored. */
    public static SortedMap<Long, Long> of(LedgerMetadata record) {
        SortedMap<Long, Long> ranges = new TreeMap<>();
        String text = new String(record.custom().getOrDefault(KEY, NOTHING), StandardCharsets.UTF_8);
        for (String line : text.split("\n")) {
            int tab = line.indexOf('\t');
            try {
                if (tab > 0) {
                    ranges.put(Long.parseLong(line.substring(0, tab)), Long.parseLong(line.substring(tab + 1)));
                }
            } catch (NumberFormatException notOurs) {
                // A malformed line is skipped, because the ranges are only informational.
            }
        }
        return ranges;
    }

    /** Returns a predicate for the entries that are certainly lost. No bookie is expected to have a copy of them. */
    public static LongPredicate lostIn(LedgerMetadata metadata) {
        TreeMap<Long, Long> ranges = new TreeMap<>(of(metadata));
        if (ranges.size() >= RANGES_MAX) {
            // The last range of a full list can also cover intact entries.
            ranges.pollLastEntry();
        }
        return entry -> {
            Map.Entry<Long, Long> range = ranges.floorEntry(entry);
            return range != null && entry <= range.getValue();
        };
    }

    /**
     * Returns the metadata with {@code lost} added to its ranges, or the same instance if nothing changes. At most 256
     * ranges are stored; the last one is extended to cover any further ranges.
     *
     * @param lost the ranges as a map from first to last entry id
     */
    public static LedgerMetadata withLostEntries(LedgerMetadata record, SortedMap<Long, Long> lost) {
        if (lost.isEmpty() || record.formatVersion() < FIRST_FORMAT_WITH_CUSTOM) {
            return record;
        }
        SortedMap<Long, Long> all = of(record);
        lost.forEach((first, last) -> all.merge(first, last, Math::max));
        byte[] text = encode(all);
        if (Arrays.equals(text, record.custom().get(KEY))) {
            return record;
        }
        Map<String, byte[]> custom = new TreeMap<>(record.custom());
        custom.put(KEY, text);
        return record.withCustom(custom);
    }

    /** Returns the metadata without any recorded ranges. */
    public static LedgerMetadata cleared(LedgerMetadata record) {
        Map<String, byte[]> custom = new TreeMap<>(record.custom());
        return custom.remove(KEY) == null ? record : record.withCustom(custom);
    }

    private static byte[] encode(SortedMap<Long, Long> ranges) {
        TreeMap<Long, Long> joined = new TreeMap<>();
        ranges.forEach((first, last) -> {
            Map.Entry<Long, Long> before = joined.lastEntry();
            if (before != null && (before.getValue() >= first - 1 || joined.size() == RANGES_MAX)) {
                joined.put(before.getKey(), Math.max(before.getValue(), last));
            } else {
                joined.put(first, last);
            }
        });
        StringBuilder text = new StringBuilder();
        joined.forEach(
                (first, last) -> text.append(first).append('\t').append(last).append('\n'));
        return text.toString().getBytes(StandardCharsets.UTF_8);
    }
}
