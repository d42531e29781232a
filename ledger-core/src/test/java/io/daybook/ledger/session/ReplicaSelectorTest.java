package io.daybook.ledger.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.Replication;
import io.daybook.ledger.placement.Quarantine;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ReplicaSelectorTest {
    private static final long MILLI = 1_000_000;
    private static final List<BookieId> BOOKIES = List.of(new BookieId("a"), new BookieId("b"), new BookieId("c"));

    private final Quarantine slow = new Quarantine(new SimWorld(1).node("n").clock(), Duration.ofSeconds(5));
    private final Map<BookieId, Long> silentNanos = new HashMap<>();
    private final ReplicaSelector replicas =
            new ReplicaSelector(slow, bookie -> silentNanos.getOrDefault(bookie, 0L), bookie -> false, 200 * MILLI);

    private ReplicaSelector.Search search(long entry, boolean several) {
        return replicas.search(
                new LedgerId(0), new Replication(3, 3, 2), new Fragment(0, BOOKIES), entry, 1024, several);
    }

    private static BookieId next(ReplicaSelector.Search search) {
        BookieId next = search.next(0);
        assertThat(next).isNotNull();
        return next;
    }

    @Test
    void rotatesPreferredBookieBetweenRuns() {
        assertThat(next(search(0, true))).isEqualTo(next(search(4000, true))).isNotEqualTo(next(search(5000, true)));
    }

    @Test
    void triesRecentlyFailedBookieLast() {
        BookieId best = next(search(0, false));
        slow.add(best, "failed");

        ReplicaSelector.Search search = search(0, false);

        assertThat(List.of(next(search), next(search))).doesNotContain(best);
        assertThat(next(search)).isEqualTo(best);
        assertThat(search.next(0)).isNull();
    }

    @Test
    void triesSlowBookiesBeforeSilentOnesAndTheLongestSilenceLast() {
        BOOKIES.forEach(bookie -> slow.add(bookie, "slow"));
        silentNanos.put(BOOKIES.get(0), 300 * MILLI);
        silentNanos.put(BOOKIES.get(2), 900 * MILLI);

        ReplicaSelector.Search search = search(0, false);

        assertThat(List.of(next(search), next(search), next(search)))
                .containsExactly(BOOKIES.get(1), BOOKIES.get(0), BOOKIES.get(2));
    }

    @Test
    void avoidsABookieOnceItHasBeenSilentForTheMaximumHedgeDelay() {
        BookieId best = next(search(0, false));
        silentNanos.put(best, 199 * MILLI);
        assertThat(next(search(0, false))).isEqualTo(best);

        silentNanos.put(best, 200 * MILLI);
        assertThat(next(search(0, false))).isNotEqualTo(best);
    }

    @Test
    void reportsEntryMissingOnlyIfEveryResponseIsDefinite() {
        ReplicaSelector.Search search = search(0, false);
        search.absent(next(search));
        search.damaged(next(search));
        BookieId last = next(search);
        assertThat(search.exhausted()).isFalse();

        search.unknown(last);

        assertThat(search.exhausted()).isTrue();
        assertThat(search.certain()).isFalse();
        assertThat(search).hasToString("1 without it, 1 with a damaged copy [b], 1 without a definite response");
    }

    @Test
    void usesTheMaximumDelayUntilItHasEnoughSamples() {
        assertThat(hedgedAfter(false)).isEqualTo(200);

        answers(100, 4 * MILLI);

        assertThat(hedgedAfter(false)).isBetween(8L, 10L);
        assertThat(hedgedAfter(true)).as("another kind of read").isEqualTo(200);
    }

    @Test
    void theHedgeDelayFollowsThe99thPercentile() {
        answers(990, 4 * MILLI);
        answers(5, 50 * MILLI);
        assertThat(hedgedAfter(false)).isLessThanOrEqualTo(12);

        answers(50, 50 * MILLI);
        assertThat(hedgedAfter(false)).isBetween(100L, 130L);
    }

    @Test
    void oldLatenciesDecay() {
        answers(4000, 50 * MILLI);

        answers(60_000, MILLI);

        assertThat(hedgedAfter(false)).isLessThan(5);
    }

    @Test
    void keepsHedgeDelayWithinBounds() {
        answers(1000, 1);
        assertThat(hedgedAfter(false)).isEqualTo(2);

        answers(10_000, Long.MAX_VALUE / 4);
        assertThat(hedgedAfter(false)).isEqualTo(200);
    }

    @Test
    void hedgesOneReadInTwentyAfterAnInitialBurst() {
        answers(100, MILLI);
        int hedged = 0;
        for (int i = 0; i < 10_000; i++) {
            ReplicaSelector.Search search = search(0, false);
            next(search);
            hedged += search.hedge(10 * MILLI) ? 1 : 0;
        }

        assertThat(hedged).isBetween(500, 510);
    }

    @Test
    void hedgesAndMarksBookieSlowAfterMaximumDelay() {
        for (int i = 0; i < 100; i++) {
            ReplicaSelector.Search search = search(0, false);
            BookieId first = next(search);

            assertThat(search.hedge(200 * MILLI)).isTrue();

            assertThat(slow.contains(first)).isTrue();
        }
    }

    /** Returns the number of milliseconds after which a read is also sent to a second bookie. */
    private long hedgedAfter(boolean several) {
        ReplicaSelector.Search search = search(0, several);
        next(search);
        long millis = 0;
        while (!search.hedge(millis * MILLI)) {
            millis++;
        }
        return millis;
    }

    private void answers(int count, long nanos) {
        for (int i = 0; i < count; i++) {
            ReplicaSelector.Search search = search(0, false);
            search.recordLatency(next(search), nanos);
        }
    }
}
