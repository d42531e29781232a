package io.daybook.proxy.owned;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Loop;
import io.daybook.base.metrics.Metrics;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.sim.SimFaults;
import io.daybook.sim.SimMode;
import io.daybook.sim.SimWorld;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class QuotasTest {
    // Each request is charged 256 bytes in addition to its content.
    private static final int BYTES = 1_000 - 256;
    private final SimWorld world = new SimWorld(1, SimMode.SLOW_LINKS, SimFaults.none());
    private final Loop loop = world.node("proxy").loop("proxy");

    @Test
    void throttlesOnlyTheCallerAboveItsLimit() {
        Quotas quotas = new Quotas(
                new Quotas.Rates(new Limits(Duration.ofMinutes(1), 0, 0, 10_000), loop.clock()),
                loop,
                new OwnedMetrics(new Metrics()));
        List<String> passed = new ArrayList<>();
        List<String> refused = new ArrayList<>();

        loop.execute(() -> {
            for (int i = 0; i < 40; i++) {
                // Each stream stays far below its own limit.
                Target stream = new Target("s" + i % 4, 0, "");
                quotas.admit(
                        stream.withCaller("10.0.0.1"),
                        BYTES,
                        () -> passed.add("first"),
                        e -> refused.add(e.getMessage()));
            }
            quotas.admit(
                    Target.named("s0").withCaller("10.0.0.2"),
                    BYTES,
                    () -> passed.add("second"),
                    e -> refused.add("?"));
            quotas.admit(
                    Target.named("s0").withCaller("10.0.0.1"), 0, () -> passed.add("question"), e -> refused.add("?"));
        });
        world.runFor(Duration.ofMillis(1));

        assertThat(passed).hasSize(23).contains("second", "question");
        assertThat(refused)
                .hasSize(9)
                .containsOnly("the append rate of 10.0.0.1 exceeds a rate limit of this proxy; retry shortly");
    }

    @Test
    void appliesLimitsToAllLoopsTogether() {
        for (Limits limits : List.of(
                new Limits(Duration.ofMinutes(1), 0, 10_000, 0), new Limits(Duration.ofMinutes(1), 0, 0, 10_000))) {
            Quotas.Rates rates = new Quotas.Rates(limits, loop.clock());
            List<String> passed = new ArrayList<>();
            List<StreamException> refused = new ArrayList<>();

            for (Loop each : world.node("proxy").loops("stream", 2).all()) {
                Quotas quotas = new Quotas(rates, each, new OwnedMetrics(new Metrics()));
                Target stream = Target.named(each.name()).withCaller("10.0.0.1");
                each.execute(() -> {
                    for (int i = 0; i < 20; i++) {
                        quotas.admit(
                                stream,
                                BYTES,
                                () -> passed.add(each.inLoop() ? "own loop" : "other loop"),
                                refused::add);
                    }
                });
            }
            world.runFor(Duration.ofSeconds(2));

            assertThat(passed).hasSize(31).containsOnly("own loop");
            assertThat(refused).hasSize(9);
        }
    }

    @Test
    void doesNotChargeRejectedRequestToStreamOrCaller() {
        Quotas quotas = new Quotas(
                new Quotas.Rates(new Limits(Duration.ofMinutes(1), 20_000, 0, 100_000), loop.clock()),
                loop,
                new OwnedMetrics(new Metrics()));
        Quotas narrow = new Quotas(
                new Quotas.Rates(new Limits(Duration.ofMinutes(1), 100_000, 0, 20_000), loop.clock()),
                loop,
                new OwnedMetrics(new Metrics()));
        List<String> passed = new ArrayList<>();

        loop.execute(() -> {
            for (int i = 0; i < 1_000; i++) {
                quotas.admit(Target.named("s").withCaller("10.0.0.1"), BYTES, () -> {}, e -> {});
                narrow.admit(Target.named("s").withCaller("10.0.0.1"), BYTES, () -> {}, e -> {});
            }
            quotas.admit(Target.named("t").withCaller("10.0.0.1"), BYTES, () -> passed.add("other stream"), e -> {});
            narrow.admit(Target.named("s").withCaller("10.0.0.2"), BYTES, () -> passed.add("other caller"), e -> {});
        });
        world.runFor(Duration.ofMillis(1));

        assertThat(passed).containsExactly("other stream", "other caller");
    }
}
