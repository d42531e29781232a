package io.daybook.sim.ledger;

import io.daybook.base.config.DataSize;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Password;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.sim.SimFaults;
import io.daybook.sim.SimRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * The random parameters of one run: the ledger's replication, the settings of bookies and clients, and the number and
 * timing of faults.
 *
 * <p>Seven of eight runs are small, with only a few entries. Most bugs need few entries, and many short runs find more
 * bugs than one long run in the same time.
 *
 * @param bookies the number of registered bookies, 1 to 6
 * @param bookieLoops the number of loops that serve ledgers on each bookie
 * @param residentLedgers the number of ledgers that each bookie keeps in memory before it evicts idle ones
 * @param looksUpMetadata whether a bookie looks up a ledger's metadata before it stores anything for the ledger
 * @param durableFences whether bookies advertise that a fence is durable before they respond, which BookKeeper's
 *     bookies do not
 * @param groups which bookies advertise group adds: 0 none, 1 some, 2 all
 * @param stridedReads whether bookies advertise strided reads, which BookKeeper's bookies do not
 * @param syncNanos the sync latency of each in-memory bookie, which determines how much a crash can lose
 * @param skipGracePeriods whether a recovery continues as soon as enough bookies have responded
 * @param recoveryReadAhead the number of entries that a recovery reads ahead, or 0 for the default
 * @param entries the number of entries to write
 * @param paceNanos the writer's average pause between two bursts, or 0 to write as fast as the window allows
 * @param burst the maximum number of entries in one burst
 * @param extraLedgers the number of additional ledgers that the same client writes in the same loop passes
 * @param closes whether the writer closes the ledger after its last entry
 * @param sendsExplicitLac whether the writer occasionally sends its LAC without an entry
 * @param deferredSync whether appends are acknowledged before they are synced, and forced occasionally (R106)
 * @param explicitIds whether the writer chooses the entry ids, and appends each pair in reverse order (R40)
 * @param spanNanos the duration of the fault phase
 * @param timedFaults the number of faults injected at random times, in addition to those that occur at a rate
 * @param triggeredFaults the number of faults that are triggered by a {@link ProtocolStep}
 * @param takeovers the number of clients that recover the ledger during the fault phase, 0 to 3
 * @param restartAtEnd whether all bookies lose power once more after the ledger is closed
 * @param bulk whether the writer appends bursts of large entries, so that journals on disk write bulk files
 */
record LedgerPlan(
        int bookies,
        int bookieLoops,
        int residentLedgers,
        boolean looksUpMetadata,
        boolean durableFences,
        int groups,
        boolean stridedReads,
        List<Long> syncNanos,
        Replication replication,
        DigestType digest,
        Password password,
        ClientConfig config,
        boolean skipGracePeriods,
        int recoveryReadAhead,
        int entries,
        long paceNanos,
        int burst,
        int extraLedgers,
        boolean closes,
        boolean sendsExplicitLac,
        boolean deferredSync,
        boolean explicitIds,
        long spanNanos,
        int timedFaults,
        int triggeredFaults,
        int takeovers,
        boolean restartAtEnd,
        boolean bulk) {
    private static final long MILLI = 1_000_000L;

    LedgerPlan {
        syncNanos = List.copyOf(syncNanos);
    }

    /** Returns whether {@code bookie} advertises support for group adds. */
    boolean supportsGroupAdds(BookieId bookie) {
        return groups == 2 || groups == 1 && bookie.toString().hashCode() % 2 == 0;
    }

    static LedgerPlan draw(SimRandom random) {
        return draw(random, false);
    }

    static LedgerPlan draw(SimRandom random, boolean bulk) {
        boolean small = random.below(8) != 0;
        Replication replication = replication(random);
        int spare = random.below(8);
        int bookies = replication.ensemble() + (spare == 0 ? 0 : spare < 5 ? 1 : 2);
        // A separate generator, so that these draws do not change the runs of recorded seeds.
        SimRandom kind = random.split("kind of writer");
        long span = random.magnitude((bulk ? 20 : 2) * MILLI, (small ? 300 : 3_000) * MILLI);
        return new LedgerPlan(
                bookies,
                random.below(4) == 0 ? 2 : 1,
                random.split("resident ledgers").flip() ? 1 : 100_000,
                random.below(3) == 0,
                random.below(8) != 0,
                Math.min(2, random.split("groups of adds").below(4)),
                random.split("strided reads").flip(),
                syncs(random, bookies, span),
                replication,
                DigestType.values()[random.below(DigestType.values().length)],
                random.below(4) == 0 ? Password.of("secret") : Password.EMPTY,
                config(random, span, bulk),
                random.flip(),
                random.flip() ? 0 : (int) random.between(1, 3),
                (int) (bulk ? random.between(40, 120) : small ? random.magnitude(1, 8) : random.magnitude(3, 40)),
                bulk ? span / 30 : random.flip() ? 0 : random.magnitude(span / 100, span / 4),
                (int) (bulk ? random.between(8, 16) : random.magnitude(1, 10)),
                Math.max(0, random.split("neighbours").below(8) - 5),
                random.below(3) == 0,
                random.below(4) == 0,
                kind.below(4) == 0,
                kind.below(8) == 0,
                span,
                random.below(3) == 0 ? 0 : (int) random.magnitude(1, small ? 5 : 12),
                random.below(3) == 0 ? 0 : (int) random.between(1, 3),
                takeovers(random),
                random.below(8) == 0,
                bulk);
    }

    private static int takeovers(SimRandom random) {
        int draw = random.below(10);
        return draw == 0 ? 0 : draw < 5 ? 1 : draw < 9 ? 2 : 3;
    }

    /** Draws a common replication most of the time, and otherwise an arbitrary one. Both may be striped. */
    private static Replication replication(SimRandom random) {
        if (random.below(4) != 0) {
            return Replication.parse(
                    switch (random.below(7)) {
                        case 0, 1 -> "3/3/2";
                        case 2, 3 -> "2/2/2";
                        case 4 -> "3/2/2";
                        case 5 -> "4/3/2";
                        default -> "3/3/3";
                    });
        }
        int ensemble = (int) random.between(1, 4);
        int writeQuorum = (int) random.between(1, Math.min(3, ensemble));
        return new Replication(ensemble, writeQuorum, (int) random.between(1, writeQuorum));
    }

    /** Draws the sync latencies, either one for all bookies or one per bookie. */
    private static List<Long> syncs(SimRandom random, int bookies, long span) {
        boolean sameForAll = random.below(3) != 0;
        long longest = Math.max(50_000, span / 4);
        long first = random.flip() ? 100_000 : random.magnitude(20_000, longest);
        List<Long> all = new ArrayList<>();
        for (int i = 0; i < bookies; i++) {
            all.add(sameForAll ? first : random.magnitude(20_000, longest));
        }
        return all;
    }

    private static ClientConfig config(SimRandom random, long span, boolean bulk) {
        long shortest = Math.max(2 * MILLI, span / 50);
        int changes = random.below(8);
        return new ClientConfig(
                Duration.ofNanos(random.magnitude(shortest, 2 * span + 10 * MILLI)),
                Duration.ofNanos(random.magnitude(shortest, 2 * span + 10 * MILLI)),
                (int) random.magnitude(bulk ? 8 : 1, 32),
                DataSize.bytes(random.magnitude(64 << 10, 1 << 20)),
                DataSize.kibibytes(64),
                DataSize.bytes(random.magnitude(4 << 10, 1 << 20)),
                Duration.ofNanos(random.magnitude(MILLI, 200 * MILLI)),
                Duration.ofNanos(random.flip() ? 0 : random.magnitude(MILLI, 2 * span)),
                changes < 2 ? changes + 1 : 32,
                DataSize.bytes(64 << 10),
                random.flip() ? ClientConfig.Wire.V3 : ClientConfig.Wire.V2);
    }

    /**
     * Draws the rates of random faults, and turns about half of the kinds off. Disks are only delayed, and never fail.
     */
    static void drawFaults(SimRandom random, SimFaults faults) {
        faults.connectionBreak = rate(random, 60_000);
        faults.halfOpen = rate(random, 500_000);
        faults.frameDelay = rate(random, 100_000);
        faults.loopStall = rate(random, 20_000);
        faults.metaLostReply = rate(random, 300_000);
        faults.metaUnavailable = rate(random, 200_000);
        faults.metaStaleRead = rate(random, 800_000);
        faults.metaLateWatch = rate(random, 200_000);
        faults.metaDoubleWatch = rate(random, 200_000);
        faults.metaExpiry = rate(random, 20_000);
        faults.rareDecision = rate(random, 500_000);
        faults.diskDelay = rate(random, 50_000);
    }

    private static int rate(SimRandom random, int max) {
        return random.flip() ? 0 : (int) random.magnitude(Math.max(1, max / 1000), max);
    }
}
