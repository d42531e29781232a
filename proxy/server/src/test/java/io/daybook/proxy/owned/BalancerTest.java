package io.daybook.proxy.owned;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.proxy.owned.Balancer.Load;
import io.daybook.proxy.owned.Balancer.Move;
import io.daybook.proxy.wire.ProxyState;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class BalancerTest {
    private static final long MB = 1 << 20;

    private static ProxyState proxy(String address, long megabytes, boolean draining) {
        return new ProxyState(address, 3, megabytes * MB, draining);
    }

    private static Load load(String stream, long megabytes, int minutes) {
        return new Load(stream, megabytes * MB, Duration.ofMinutes(minutes));
    }

    @Test
    void movesBusiestFittingStreamToLeastLoadedProxy() {
        List<Load> loads = List.of(load("huge", 60, 60), load("large", 30, 60), load("small", 10, 60));

        assertThat(Balancer.choose(
                        loads, List.of(proxy("self", 100, false), proxy("b", 50, false), proxy("c", 20, false))))
                .contains(new Move("large", "c"));
    }

    @Test
    void movesNoStreamUnlessBalanceImproves() {
        List<Load> loads = List.of(load("a", 30, 60), load("b", 30, 60));
        ProxyState self = proxy("self", 60, false);

        assertThat(Balancer.choose(loads, List.of(self))).as("alone").isEmpty();
        assertThat(Balancer.choose(loads, List.of(self, proxy("b", 50, false))))
                .as("nearly even")
                .isEmpty();
        assertThat(Balancer.choose(loads, List.of(self, proxy("b", 0, true))))
                .as("nobody takes any")
                .isEmpty();
        assertThat(Balancer.choose(List.of(load("a", 60, 60)), List.of(self, proxy("b", 0, false))))
                .as("one stream that would only change its place")
                .isEmpty();
        assertThat(Balancer.choose(List.of(load("a", 30, 5)), List.of(self, proxy("b", 0, false))))
                .as("a stream that has just come")
                .isEmpty();
    }
}
