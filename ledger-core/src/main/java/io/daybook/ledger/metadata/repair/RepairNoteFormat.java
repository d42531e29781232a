package io.daybook.ledger.metadata.repair;

import io.daybook.ledger.BookieId;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Encodes and decodes the note that accompanies a repair mark. It has one line per bookie and reason, and optionally
 * one {@code obstacle} line that says why the last repair has failed. Malformed lines are ignored.
 */
final class RepairNoteFormat {
    private static final String OBSTACLE = "obstacle\t";
    private static final int OBSTACLE_CHARS_MAX = 1_000;

    private RepairNoteFormat() {}

    static SortedMap<BookieId, Set<RepairReason>> decode(byte[] data) {
        SortedMap<BookieId, Set<RepairReason>> reasons = new TreeMap<>();
        for (String line : new String(data, StandardCharsets.UTF_8).split("\n")) {
            int tab = line.indexOf('\t');
            RepairReason reason = tab < 0 ? null : RepairReason.of(line.substring(0, tab));
            if (reason != null && BookieId.valid(line.substring(tab + 1))) {
                put(reasons, new BookieId(line.substring(tab + 1)), reason);
            }
        }
        return reasons;
    }

    static byte[] with(byte[] data, Collection<BookieId> bookies, RepairReason reason) {
        SortedMap<BookieId, Set<RepairReason>> reasons = decode(data);
        bookies.forEach(bookie -> put(reasons, bookie, reason));
        return encode(reasons, obstacle(data));
    }

    static byte[] without(byte[] data, BookieId bookie) {
        SortedMap<BookieId, Set<RepairReason>> reasons = decode(data);
        reasons.remove(bookie);
        return encode(reasons, obstacle(data));
    }

    /** Returns why the last repair has failed, or an empty string if no failure is recorded. */
    static String obstacle(byte[] data) {
        return new String(data, StandardCharsets.UTF_8)
                .lines()
                .filter(line -> line.startsWith(OBSTACLE))
                .map(line -> line.substring(OBSTACLE.length()))
                .findFirst()
                .orElse("");
    }

    static byte[] withObstacle(byte[] data, String obstacle) {
        return encode(decode(data), obstacle);
    }

    /** Converts {@code obstacle} to a single line of limited length. */
    static String toSingleLine(String obstacle) {
        String line = obstacle.replaceAll("\\s+", " ");
        return line.length() <= OBSTACLE_CHARS_MAX ? line : line.substring(0, OBSTACLE_CHARS_MAX) + "…";
    }

    private static void put(Map<BookieId, Set<RepairReason>> reasons, BookieId bookie, RepairReason reason) {
        reasons.computeIfAbsent(bookie, absent -> EnumSet.noneOf(RepairReason.class))
                .add(reason);
    }

    private static byte[] encode(SortedMap<BookieId, Set<RepairReason>> reasons, String obstacle) {
        StringBuilder text = new StringBuilder();
        reasons.forEach((bookie, bookieReasons) -> bookieReasons.forEach(
                reason -> text.append(reason).append('\t').append(bookie).append('\n')));
        if (!obstacle.isEmpty()) {
            text.append(OBSTACLE).append(obstacle).append('\n');
        }
        return text.toString().getBytes(StandardCharsets.UTF_8);
    }
}
