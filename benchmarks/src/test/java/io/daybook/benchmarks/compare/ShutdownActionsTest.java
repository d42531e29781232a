package io.daybook.benchmarks.compare;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ShutdownActionsTest {
    private final List<String> stopped = new ArrayList<>();
    private final ShutdownActions stops = new ShutdownActions();

    @Test
    void actionsRunOnceInReverseOrder() {
        stops.add(() -> stopped.add("metadata"));
        stops.add(() -> stopped.add("servers"));
        stops.add(() -> stopped.add("client"));

        stops.run();
        stops.run();

        assertThat(stopped).containsExactly("client", "servers", "metadata");
    }

    @Test
    void runsActionImmediatelyIfAddedDuringShutdown() {
        stops.run();

        stops.add(() -> stopped.add("client"));

        assertThat(stopped).containsExactly("client");
    }

    @Test
    void clearedActionsDoNotRun() {
        stops.add(() -> stopped.add("client"));
        stops.clear();

        stops.run();

        assertThat(stopped).isEmpty();
    }
}
