package io.daybook.ledger.metadata;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.RepairHint;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Encodes, decodes and merges the repair hints of a ledger. The format is described in
 * docs/internals/formats/metadata.md.
 */
final class RepairHintFormat {
    /** The maximum number of ranges in one node. */
    static final int HINTS_MAX = 256;

    private static final String HEADER = "DaybookRepairHints\t1";
    private static final Comparator<RepairHint> ORDER = Comparator.comparingLong(RepairHint::fragment)
            .thenComparingInt(RepairHint::slot)
            .thenComparing(hint -> hint.bookie().value())
            .thenComparingLong(RepairHint::firstEntry);

    private RepairHintFormat() {}

    static byte[] encode(List<RepairHint> hints) {
        StringBuilder text = new StringBuilder(HEADER).append('\n');
        for (RepairHint hint : hints) {
            text.append(hint.fragment()).append('\t').append(hint.slot()).append('\t');
            text.append(hint.bookie()).append('\t');
            text.append(hint.firstEntry()).append('\t').append(hint.lastEntry()).append('\n');
        }
        return text.toString().getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Parses the content of a node.
     *
     * @throws MalformedMetadataException if {@code data} is not a valid list of hints
     */
    static List<RepairHint> decode(byte[] data) {
        String[] lines = new String(data, StandardCharsets.UTF_8).split("\n", -1);
        if (!lines[0].equals(HEADER) || !lines[lines.length - 1].isEmpty() || lines.length > HINTS_MAX + 2) {
            throw malformed("it does not begin with '%s', is truncated, or has more than %d ranges"
                    .formatted(HEADER, HINTS_MAX));
        }
        List<RepairHint> hints = new ArrayList<>();
        for (int i = 1; i < lines.length - 1; i++) {
            hints.add(hint(lines[i]));
        }
        return hints;
    }

    private static RepairHint hint(String line) {
        String[] parts = line.split("\t", -1);
        if (parts.length != 5 || !BookieId.valid(parts[2])) {
            throw malformed("the line '%s' does not consist of fragment, slot, bookie, first entry and last entry"
                    .formatted(line));
        }
        try {
            var hint = new RepairHint(
                    Long.parseLong(parts[0]),
                    Integer.parseInt(parts[1]),
                    new BookieId(parts[2]),
                    Long.parseLong(parts[3]),
                    Long.parseLong(parts[4]));
            if (hint.slot() < 0 || hint.firstEntry() < hint.fragment() || hint.lastEntry() < hint.firstEntry()) {
                throw malformed("the line '%s' has an invalid slot or entry range".formatted(line));
            }
            return hint;
        } catch (NumberFormatException notANumber) {
            throw malformed("the line '%s' contains an invalid number".formatted(line));
        }
    }

    private static MalformedMetadataException malformed(String reason) {
        return new MalformedMetadataException(reason, null);
    }

    /**
     * Returns the union of two lists, in which adjacent or overlapping ranges of one slot are merged. If that leaves
     * more than {@link #HINTS_MAX} ranges, all ranges of each slot are merged into one, and any remaining excess is
     * dropped from the end.
     */
    static List<RepairHint> merged(List<RepairHint> existing, List<RepairHint> added) {
        List<RepairHint> all = new ArrayList<>(existing);
        all.addAll(added);
        all.sort(ORDER);
        List<RepairHint> merged = merged(all, 1);
        if (merged.size() > HINTS_MAX) {
            merged = merged(all, Long.MAX_VALUE);
        }
        return merged.subList(0, Math.min(merged.size(), HINTS_MAX));
    }

    private static List<RepairHint> merged(List<RepairHint> sorted, long gapMax) {
        List<RepairHint> result = new ArrayList<>();
        for (RepairHint hint : sorted) {
            RepairHint last = result.isEmpty() ? null : result.getLast();
            if (last != null
                    && last.fragment() == hint.fragment()
                    && last.slot() == hint.slot()
                    && last.bookie().equals(hint.bookie())
                    && hint.firstEntry() - last.lastEntry() <= gapMax) {
                long end = Math.max(last.lastEntry(), hint.lastEntry());
                result.set(
                        result.size() - 1,
                        new RepairHint(last.fragment(), last.slot(), last.bookie(), last.firstEntry(), end));
            } else {
                result.add(hint);
            }
        }
        return result;
    }
}
