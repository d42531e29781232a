package io.daybook.base.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.IsolatedLoop;
import io.daybook.base.exec.Loop;
import io.daybook.sim.SimWorld;
import org.junit.jupiter.api.Test;

class MetricsByLoopTest {
    @Test
    void sharesMetricsBetweenLoopAndItsIsolatedViews() {
        SimWorld world = new SimWorld(1);
        Loop loop = world.node("a").loop("one");
        MetricsByLoop<Object> metrics = new MetricsByLoop<>(Object::new);

        assertThat(metrics.of(new IsolatedLoop(loop)))
                .isSameAs(metrics.of(new IsolatedLoop(loop)))
                .isSameAs(metrics.of(loop))
                .isNotSameAs(metrics.of(world.node("a").loop("two")));
    }
}
