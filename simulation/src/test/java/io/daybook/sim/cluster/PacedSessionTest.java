package io.daybook.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.metrics.Metrics;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.owned.Appends;
import io.daybook.proxy.owned.Limits;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.sim.SimFaults;
import io.daybook.sim.SimMode;
import io.daybook.sim.SimWorld;
import io.daybook.sim.stream.SimProxyLinks;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests a paced session whose appends exceed the memory in which they can wait for their stream to be acquired. */
final class PacedSessionTest {
    private static final String PROXY = "proxy";

    private final SimWorld world = new SimWorld(1, SimMode.SLOW_LINKS, SimFaults.none());
    private final SimCluster cluster = new SimCluster(world, 2);
    private final SimCluster.Client client = world.await(cluster.connect(cluster.newNode(PROXY)));
    private final Namespace namespace = client.namespace();
    private final OwnedStreams proxy = new OwnedStreams(
            namespace,
            Limits.idle(Duration.ofDays(1)),
            PROXY,
            new SimProxyLinks(world, world.random("links"), PROXY, address -> null, () -> true),
            client.loops());

    @Test
    void storesEachAppendOnceAndInOrder() {
        LogStream stream = world.await(namespace.create("s", StreamConfig.DEFAULT.withCodec(Codec.LZ4)));
        List<CompletableFuture<AppendResult>> results =
                flood(new Target("s", stream.id().value(), ""));

        for (int i = 0; i < results.size(); i++) {
            assertThat(world.await(results.get(i)).firstOffset()).isEqualTo(i);
        }
        assertThat(rejections()).isPositive();
    }

    @Test
    void reportsAFailedAcquisitionWithoutWaitingForSpace() {
        List<CompletableFuture<AppendResult>> results = flood(new Target("missing", 12_345, ""));
        world.runFor(Duration.ofSeconds(10));

        assertThatThrownBy(() -> results.get(0).getNow(null)).hasCauseInstanceOf(StreamException.class);
        assertThat(results).allMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(rejections()).isOne();
    }

    /** Alternates large appends with small ones, which would fit where the large ones do not. */
    private List<CompletableFuture<AppendResult>> flood(Target stream) {
        Appends session =
                proxy.openPacedSession(stream, false, pause -> assertThat(pause).isZero(), () -> false);
        List<LogRecord> large = List.of(LogRecord.of(new byte[1_000_000]));
        List<LogRecord> small = List.of(LogRecord.of(new byte[1]));
        List<CompletableFuture<AppendResult>> results = new ArrayList<>();
        for (int i = 0; i < 140; i++) {
            results.add(session.append(i % 2 == 0 ? large : small, AppendOptions.DEFAULT));
        }
        return results;
    }

    private long rejections() {
        return namespace.metrics().series().stream()
                .filter(series -> series.name().equals("daybook.proxy.refused")
                        && series.tags().contains("waiting"))
                .mapToLong(Metrics.Series::value)
                .sum();
    }
}
