package io.daybook.ledger.client;

import static io.daybook.ledger.client.ClientWorld.payload;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.metrics.Distribution;
import io.daybook.base.metrics.Metrics.Reading;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the metrics of a ledger client, using fake bookies. */
final class ClientMetricsTest {
    private final ClientWorld cluster = new ClientWorld(11, 4);
    private final LedgerClient client = cluster.client("c");

    @AfterEach
    void closeClient() {
        client.close();
        cluster.world.runFor(Duration.ofMinutes(1));
    }

    private <T> T await(CompletableFuture<T> future) {
        return cluster.world.await(future);
    }

    @Test
    void timesAppendsReadsRecoveriesAndMetadata() {
        LedgerWriter writer = await(client.create(LedgerOptions.DEFAULT));
        cluster.fill(writer, 20);
        LedgerReader reader = await(client.openAndRecover(writer.ledger(), OpenOptions.DEFAULT));
        await(reader.read(0, 19)).close();

        assertThat(durations("daybook.client.append.seconds").count()).isEqualTo(20);
        assertThat(durations("daybook.client.append.seconds").maxNanos()).isPositive();
        assertThat(value("daybook.client.append.bytes")).isGreaterThan(20 * 7);
        assertThat(durations("daybook.client.quorum.seconds").count()).isBetween(1L, 20L);
        assertThat(durations("daybook.client.read.seconds").count()).isBetween(1L, 20L);
        assertThat(value("daybook.client.read.tries"))
                .isGreaterThanOrEqualTo(durations("daybook.client.read.seconds").count());
        assertThat(durations("daybook.client.recovery.seconds").count()).isEqualTo(1);
        assertThat(durations("daybook.metadata.seconds", "kind", "write").count())
                .isPositive();
    }

    @Test
    void countsFailuresByKindAndEnsembleChanges() {
        LedgerWriter writer = await(client.create(LedgerOptions.DEFAULT));
        cluster.fill(writer, 1);
        cluster.kill(writer.metadata().lastFragment().bookies().get(0).value());
        cluster.fill(writer, 1);
        cluster.world.runFor(Duration.ofSeconds(20));
        await(cluster.client("other").openAndRecover(writer.ledger(), OpenOptions.DEFAULT));
        assertThatThrownBy(() -> await(writer.append(payload("late")))).isInstanceOf(LedgerException.Fenced.class);

        assertThat(durations("daybook.client.ensemble.change.seconds").count()).isEqualTo(1);
        assertThat(value("daybook.client.append.failures", "kind", "fenced")).isEqualTo(1);
        assertThat(value("daybook.client.append.failures", "kind", "window-full"))
                .isZero();
    }

    private Reading reading(String name, String... tags) {
        return client.metrics().read().stream()
                .filter(each -> each.name().equals(name) && each.tags().equals(List.of(tags)))
                .findFirst()
                .orElseThrow(() -> new AssertionError("there is no meter " + name));
    }

    private Distribution durations(String name, String... tags) {
        return ((Reading.Durations) reading(name, tags)).distribution();
    }

    private long value(String name, String... tags) {
        return ((Reading.Count) reading(name, tags)).value();
    }
}
