package io.daybook.cli.dev;

import io.daybook.cli.output.OutputOptions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The first line of output of {@code dev} and {@code zookeeper}, which announces that the servers accept requests.
 *
 * @param http the proxy's address, or null if there is no proxy
 * @param kafka the proxy's address for Kafka clients, or null if that port is off
 */
record ReadyMessage(
        boolean ready,
        String metadata,
        @Nullable String http,
        @Nullable String kafka,
        List<String> bookies,
        long pid) {
    ReadyMessage(String metadata, @Nullable String http, @Nullable String kafka, List<String> bookies) {
        this(true, metadata, http, kafka, bookies, ProcessHandle.current().pid());
    }

    void print(OutputOptions output) {
        output.print(
                this,
                "ready metadata=" + metadata + (http == null ? "" : " http=" + http)
                        + (kafka == null ? "" : " kafka=" + kafka)
                        + (bookies.isEmpty() ? "" : " bookies=" + String.join(",", bookies)));
    }
}
