package io.daybook.ledger.metadata;

import io.daybook.ledger.LedgerMetadata;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/**
 * Entries that were confirmed and are on no bookie any more (R75), noted among the custom pairs of their ledger's record for people who look at it. The ledger keeps its
 * end, and nothing that is safe depends on the note. Format: docs/formats/metadata.md, section 3.
 */
public final class DamagedEntries {
    public static final String KEY = "daybook.damage";

    private static final int RANGES_MAX = 256;
    private static final int FIRST_FORMAT_WITH_CUSTOM = 2;
    private static final byte[] NOTHING = {};

    private DamagedEntries() {}

    /** The entries noted in {@code record}: last id by first id of each range. What cannot be read says nothing. */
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
                // says nothing
            }
        }
        return ranges;
    }

    /** Returns a test for the entries that are certainly lost. No bookie is expected to have a copy of them. */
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
     * {@code record} with {@code lost} noted too, the very same if it was already. Of more than 256 ranges the last one covers what is above it.
     *
     * @param lost last id by first id of each range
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

    /** Returns {@code record} without any note of lost entries. */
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
