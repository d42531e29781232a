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
 * depends on these ranges. The format is described in docs/internals/formats/metadata.md, section 3.
 */
public final class DamagedEntries {
    public static final String KEY = "daybook.damage";

    private static final int RANGES_MAX = 256;
    private static final int FIRST_FORMAT_WITH_CUSTOM = 2;
    private static final byte[] EMPTY = {};

    private DamagedEntries() {}

    /** Returns the recorded ranges as a map from first to last entry id. Malformed lines are ignored. */
    public static SortedMap<Long, Long> of(LedgerMetadata metadata) {
        SortedMap<Long, Long> ranges = new TreeMap<>();
        String text = new String(metadata.custom().getOrDefault(KEY, EMPTY), StandardCharsets.UTF_8);
        for (String line : text.split("\n")) {
            int tab = line.indexOf('\t');
            try {
                if (tab > 0) {
                    ranges.put(Long.parseLong(line.substring(0, tab)), Long.parseLong(line.substring(tab + 1)));
                }
            } catch (NumberFormatException malformed) {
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
    public static LedgerMetadata withLostEntries(LedgerMetadata metadata, SortedMap<Long, Long> lost) {
        if (lost.isEmpty() || metadata.formatVersion() < FIRST_FORMAT_WITH_CUSTOM) {
            return metadata;
        }
        SortedMap<Long, Long> all = of(metadata);
        lost.forEach((first, last) -> all.merge(first, last, Math::max));
        byte[] text = encode(all);
        if (Arrays.equals(text, metadata.custom().get(KEY))) {
            return metadata;
        }
        Map<String, byte[]> custom = new TreeMap<>(metadata.custom());
        custom.put(KEY, text);
        return metadata.withCustom(custom);
    }

    /** Returns the metadata without any recorded ranges. */
    public static LedgerMetadata cleared(LedgerMetadata metadata) {
        Map<String, byte[]> custom = new TreeMap<>(metadata.custom());
        return custom.remove(KEY) == null ? metadata : metadata.withCustom(custom);
    }

    private static byte[] encode(SortedMap<Long, Long> ranges) {
        TreeMap<Long, Long> merged = new TreeMap<>();
        ranges.forEach((first, last) -> {
            Map.Entry<Long, Long> previous = merged.lastEntry();
            if (previous != null && (previous.getValue() >= first - 1 || merged.size() == RANGES_MAX)) {
                merged.put(previous.getKey(), Math.max(previous.getValue(), last));
            } else {
                merged.put(first, last);
            }
        });
        StringBuilder text = new StringBuilder();
        merged.forEach(
                (first, last) -> text.append(first).append('\t').append(last).append('\n'));
        return text.toString().getBytes(StandardCharsets.UTF_8);
    }
}
