package io.daybook.namespace.retention;

import io.daybook.stream.metadata.UpkeepMutations;
import io.daybook.stream.writer.WriterConfig;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * The timing of the janitor. {@code readGrace}, {@code fencedDeleteDelay} and {@code ownerLease} must have the same
 * values as in the namespace's writers.
 *
 * @param interval the time from the end of one round to the start of the next
 * @param auditInterval the minimum time between two audits for orphaned ledgers
 * @param ownerAbsence how long the owner of a stream must be without a session before its segment is recovered
 * @param readGrace the deletion delay of ledgers that their writer closed
 * @param fencedDeleteDelay the deletion delay of ledgers whose writer was fenced
 * @param ownerLease how long a fenced writer may still act as the owner of its stream
 */
public record JanitorConfig(
        Duration interval,
        Duration auditInterval,
        Duration ownerAbsence,
        Duration readGrace,
        Duration fencedDeleteDelay,
        Duration ownerLease) {
    private static final Duration OWNER_ABSENCE_MAX = Duration.ofSeconds(20);
    private static final int OWNER_ABSENCE_ROUNDS = 5;

    /** Derives the timing from the delays that writers and janitors share, in section {@code client.stream}. */
    public static JanitorConfig of(WriterConfig writer) {
        Duration interval = writer.upkeepInterval();
        return new JanitorConfig(
                interval,
                writer.fencedDeleteDelay(),
                Collections.min(List.of(OWNER_ABSENCE_MAX, interval.multipliedBy(OWNER_ABSENCE_ROUNDS))),
                writer.readGrace(),
                writer.fencedDeleteDelay(),
                writer.ownerLease());
    }

    /** Returns the maintenance changes of a stream, with these deletion delays. */
    public UpkeepMutations mutations() {
        return new UpkeepMutations(fencedDeleteDelay.toMillis(), readGrace.toMillis());
    }
}
