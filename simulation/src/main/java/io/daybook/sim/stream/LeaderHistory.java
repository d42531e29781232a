package io.daybook.sim.stream;

import java.util.TreeMap;

/** Checks the invariants of the {@code leaders} scenario, which docs/internals/testing.md lists. */
final class LeaderHistory {
    private final TreeMap<Long, String> records = new TreeMap<>();
    private final TreeMap<String, Long> offsets = new TreeMap<>();
    private long acknowledgedTail;
    private int terms;

    /** Returns the offset after the last record that any client has had acknowledged. */
    long acknowledgedTail() {
        return acknowledgedTail;
    }

    /** Returns a number for the new leader's term. */
    int onTakeover() {
        return ++terms;
    }

    /** Notes an acknowledged append of a leader that had applied the records before {@code applied}. */
    void onAcknowledged(String leader, String command, long offset, long applied) {
        StreamHistory.require(
                offset == applied,
                "L1",
                "%s stored %s at offset %d, but has applied only the records before %d",
                leader,
                command,
                offset,
                applied);
        onStored(command, offset);
    }

    /** Notes an acknowledged append of any client. */
    void onStored(String command, long offset) {
        onRead(offset, command);
        acknowledgedTail = Math.max(acknowledgedTail, offset + 1);
    }

    /** Notes a successful barrier or truncation that was requested when the acknowledged tail was {@code seenTail}. */
    void onConfirmed(String leader, long applied, long seenTail) {
        StreamHistory.require(
                applied >= seenTail,
                "L2",
                "%s was confirmed as the leader at offset %d, after another writer had reached %d",
                leader,
                applied,
                seenTail);
    }

    void onRead(long offset, String command) {
        String other = records.putIfAbsent(offset, command);
        Long earlier = offsets.putIfAbsent(command, offset);
        StreamHistory.require(
                other == null || other.equals(command), "L3", "offset %d holds both %s and %s", offset, other, command);
        StreamHistory.require(
                earlier == null || earlier == offset,
                "L3",
                "%s is stored at the offsets %d and %d",
                command,
                earlier,
                offset);
    }
}
