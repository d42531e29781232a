package io.daybook.proxy.ends;

import static io.daybook.ledger.StreamEpochs.Connection.CONNECTED;
import static io.daybook.ledger.StreamEpochs.Connection.DISCONNECTED;
import static io.daybook.ledger.StreamEpochs.Connection.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.StreamEpochs.Connection;
import io.daybook.ledger.StreamEpochs.Survey;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class IsolationCheckTest {
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(30);

    private final IsolationCheck check = new IsolationCheck();
    private long seconds;

    @Test
    void takesASilentProxyForHungIfNoAckQuorumIsSilent() {
        assertThat(after(60, survey(3, DISCONNECTED, DISCONNECTED), false)).isFalse();
        assertThat(after(3, survey(3, DISCONNECTED), true)).isTrue();
        assertThat(after(3, survey(5, DISCONNECTED, DISCONNECTED, DISCONNECTED), true))
                .isTrue();
    }

    @Test
    void givesTheBookiesTimeToNoticeEachOutage() {
        Survey connected = survey(3, DISCONNECTED, DISCONNECTED, CONNECTED);
        assertThat(after(30, connected, true)).isFalse();
        assertThat(after(3, connected, true)).isTrue();

        check.onProxiesResponded(Duration.ofSeconds(seconds).toNanos());
        assertThat(check.mayBeIsolated()).isFalse();
        assertThat(after(3, connected, true)).isTrue();

        check.reset();

        assertThat(after(30, connected, true)).isFalse();
    }

    @Test
    void waitsForBookiesWithALongerSessionTimeout() {
        Survey connected = new Survey(1, 0, List.of(), List.of(), List.of(CONNECTED), Duration.ofSeconds(90));
        assertThat(after(90, connected, true)).isFalse();
        assertThat(after(3, connected, true)).isTrue();
    }

    @Test
    void ignoresBookiesThatAreBrieflySilent() {
        assertThat(after(2, survey(3), true)).isFalse();
        assertThat(after(1, survey(3, UNKNOWN, UNKNOWN, UNKNOWN), true)).isFalse();
        assertThat(after(2, survey(3), true)).isFalse();
    }

    @Test
    void reliesOnAnotherProxyIfTheBookiesDoNotReportTheirConnection() {
        assertThat(after(60, survey(3, UNKNOWN, UNKNOWN, UNKNOWN), true)).isFalse();
        assertThat(after(3, survey(3, UNKNOWN, UNKNOWN, UNKNOWN), false)).isTrue();
    }

    /** Repeats a survey once a second, and returns the decision. */
    private boolean after(int times, Survey survey, boolean anyProxyResponds) {
        for (int i = 0; i < times; i++) {
            check.onSurvey(
                    survey,
                    anyProxyResponds,
                    SESSION_TIMEOUT,
                    Duration.ofSeconds(seconds++).toNanos());
        }
        return check.mayBeIsolated();
    }

    /** Returns a survey for which all responses were late. */
    private static Survey survey(int bookies, Connection... reachable) {
        return new Survey(bookies, 0, List.of(), List.of(), List.of(reachable));
    }
}
