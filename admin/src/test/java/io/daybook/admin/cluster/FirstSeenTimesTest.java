package io.daybook.admin.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.admin.cluster.Finding.Severity;
import io.daybook.ledger.BookieId;
import java.util.List;
import org.junit.jupiter.api.Test;

final class FirstSeenTimesTest {
    private final FirstSeenTimes times = new FirstSeenTimes();

    @Test
    void marksFindingsOfFirstCheckAsPossiblyOlder() {
        assertThat(times.update(List.of(down("b1")), 1_000))
                .containsExactly(down("b1").withSince(1_000, true));

        assertThat(times.update(List.of(down("b1"), down("b2")), 2_000))
                .containsExactly(down("b1").withSince(1_000, true), down("b2").withSince(2_000, false));
    }

    @Test
    void usesKnownStartTimeAndNeverMovesItForward() {
        times.update(List.of(down("b1").withSince(400, false)), 1_000);

        assertThat(times.update(List.of(down("b1").withSince(900, false)), 2_000))
                .containsExactly(down("b1").withSince(400, false));
    }

    @Test
    void resetsStartTimeWhenFindingReappears() {
        times.update(List.of(down("b1")), 1_000);
        times.update(List.of(), 2_000);

        assertThat(times.update(List.of(down("b1")), 3_000))
                .containsExactly(down("b1").withSince(3_000, false));
    }

    private static Finding down(String bookie) {
        return Finding.of(Severity.WARNING, "down", "Bookie " + bookie + " is down.")
                .withLocation(new BookieId(bookie), "");
    }
}
