package io.daybook.proxy.kafka.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.StreamEpochs;
import io.daybook.proxy.owned.PingResult;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OutageScopeTest {
    private static boolean isNew(PingResult response) {
        return OutageScope.hasNewChanges(new PingResult("a", false, 3), response);
    }

    @Test
    void takesOnlyChangesAndStartsAsSignsThatAnotherProxyHasZooKeeper() {
        assertThat(isNew(new PingResult("a", false, 4))).isTrue();
        assertThat(isNew(new PingResult("b", false, 3))).isTrue();
        assertThat(isNew(new PingResult("a", true, 3))).isFalse();
        assertThat(isNew(PingResult.REFUSED)).isFalse();
    }

    @Test
    void takesASilentProxyForHungOnlyIfMostBookiesRespondAndNoneHasZooKeeper() {
        assertThat(OutageScope.suggestsIsolation(survey(2, false, false), false))
                .isFalse();
        assertThat(OutageScope.suggestsIsolation(survey(2, false, true), true)).isTrue();
        assertThat(OutageScope.suggestsIsolation(survey(1, false), true)).isTrue();
        assertThat(OutageScope.suggestsIsolation(new StreamEpochs.Survey(5, 3, List.of()), true))
                .isTrue();
    }

    @Test
    void reliesOnAnotherProxyIfTheBookiesDoNotReportTheirConnection() {
        assertThat(OutageScope.suggestsIsolation(survey(3), true)).isFalse();
        assertThat(OutageScope.suggestsIsolation(survey(3), false)).isTrue();
    }

    private static StreamEpochs.Survey survey(int responded, Boolean... connected) {
        return new StreamEpochs.Survey(
                3,
                responded,
                Stream.of(connected)
                        .map(each -> new StreamEpochs(
                                Duration.ZERO, List.of(), 1, new StreamEpochs.Registry(each, Map.of())))
                        .toList());
    }
}
