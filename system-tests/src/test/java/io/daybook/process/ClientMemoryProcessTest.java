package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs {@link ManyClientsLoad} with a heap of 256 MiB, and pauses the cluster. The load saturates the client's loops, so
 * it needs an idle machine: with a fraction of a core, its readers reach their stall limit.
 */
@Tag("benchmark")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class ClientMemoryProcessTest {
    private static final int PAUSE_SECONDS = 4;

    // The lower of the two limits decides how many followers of a backlog the proxy serves at a time.
    private static final Map<String, String> SERVER_MEMORY =
            Map.of(DaybookProcess.HEAP, "2g", DaybookProcess.DIRECT_MEMORY, "2g");

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void runsThousandReadersAndWritersInSmallHeap(boolean proxied, @TempDir Path directory) throws Exception {
        List<String> arguments = DaybookProcess.devOnFreePorts(
                "--data", directory.resolve("data").toString());
        try (DaybookProcess dev = DaybookProcess.start(directory.resolve("dev.log"), SERVER_MEMORY, arguments)) {
            String ready = dev.awaitReady();
            String uri = proxied
                    ? ready.replaceAll(".* http=(\\S+).*", "daybook://$1")
                    : ready.replaceAll(".*metadata=(\\S+).*", "$1");
            try (DaybookProcess load =
                    DaybookProcess.startProgram(ManyClientsLoad.class, directory.resolve("load.log"), uri, "load")) {
                assertThat(load.line()).as(load.errors()).isEqualTo("busy");

                dev.signal("STOP");
                boolean exited = load.process().waitFor(PAUSE_SECONDS, TimeUnit.SECONDS);
                dev.signal("CONT");
                assertThat(exited).as(load.errors()).isFalse();
                load.type("");

                assertThat(load.line()).as(load.errors()).isEqualTo("done");
                assertThat(load.exitCode()).isZero();
            }
        }
    }
}
