package io.daybook.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.base.metrics.Metrics;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.follow.SharedTails;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.owned.Appends;
import io.daybook.proxy.owned.Limits;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.sim.SimFaults;
import io.daybook.sim.SimLoop;
import io.daybook.sim.SimMode;
import io.daybook.sim.SimWorld;
import io.daybook.sim.stream.SimProxyLinks;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.Codec;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests that a proxy with two loops spreads its streams, and serves each of them on one loop. */
class LoopSpreadTest {
    // This address is not a URL, so the other proxies of the cluster do not call it.
    private static final String PROXY = "proxy";

    private final SimWorld world = new SimWorld(1, SimMode.SLOW_LINKS, SimFaults.none());
    private final SimCluster cluster = new SimCluster(world, 2);
    private final SimCluster.Client client = world.await(cluster.connect(cluster.newNode(PROXY)));
    private final Namespace namespace = client.namespace();
    // The other proxies do not respond, so this proxy keeps all streams.
    private final OwnedStreams proxy = new OwnedStreams(
            namespace,
            Limits.idle(Duration.ofDays(1)),
            PROXY,
            new SimProxyLinks(world, world.random("links"), PROXY, address -> null, () -> true),
            client.loops());

    @Test
    void givesNoLoopMoreThan65PercentOf64Streams() {
        List<Target> streams = own(64);
        for (int round = 0; round < 3; round++) {
            streams.forEach(stream -> world.await(append(stream)));
        }

        List<Long> bytes = namespace.metrics().series().stream()
                .filter(series -> series.name().equals("daybook.client.loop.append.bytes"))
                .map(Metrics.Series::value)
                .toList();
        long total = bytes.stream().mapToLong(Long::longValue).sum();
        assertThat(total).isGreaterThan(64 * 4 * 1_000);
        assertThat(bytes).hasSize(2).allMatch(part -> part <= total * 65 / 100);
        assertThat(world.await(proxy.state()).streams()).isEqualTo(64);
        assertThat(world.await(proxy.ownedNames())).hasSize(64).isSorted();
    }

    @Test
    void servesStreamWithoutTheOtherLoop() {
        Target stream = own(8).stream()
                .filter(each -> client.loops().indexOf(each.id()) == 1)
                .findFirst()
                .orElseThrow();
        Appends session = proxy.openSession(Target.named(stream.name()), 0);
        world.await(session.append(records(), AppendOptions.DEFAULT));
        LogStream handle = world.await(namespace.open(stream.name()));
        StreamCursor cursor = world.await(handle.openCursor("c", CursorOptions.DEFAULT));
        SharedTails tails = new SharedTails(
                namespace,
                client.loops(),
                ProxyMemory.of(DataSize.mebibytes(64), client.loop().clock()));
        world.runFor(Duration.ofSeconds(1));

        ((SimLoop) client.loop()).close();

        StreamReader follower = world.await(tails.open(handle, StartPosition.tail(), ReaderOptions.DEFAULT));
        assertThat(world.await(append(stream)).firstOffset()).isEqualTo(2);
        assertThat(world.await(session.append(records(), AppendOptions.DEFAULT)).firstOffset())
                .isEqualTo(3);
        assertThat(world.await(follower.next()).records().get(0).offset()).isEqualTo(2);
        world.await(cursor.commit(3));
    }

    @Test
    void keepsOrderOfAppendsThatWaitForTheStreamId() {
        for (Target stream : own(4)) {
            Appends session = proxy.openSession(Target.named(stream.name()), 0);
            List<CompletableFuture<AppendResult>> results = new ArrayList<>();
            for (int i = 0; i < 20; i++) {
                results.add(session.append(records(), AppendOptions.DEFAULT));
                world.runFor(Duration.ofNanos(200_000));
            }

            assertThat(results.stream().map(result -> world.await(result).firstOffset()))
                    .isSorted();
        }
    }

    @Test
    void failsLaterAppendsOfSessionForMissingStream() {
        Appends session = proxy.openSession(Target.named("missing"), 0);
        CompletableFuture<AppendResult> first = session.append(records(), AppendOptions.DEFAULT);
        CompletableFuture<AppendResult> second = session.append(records(), AppendOptions.DEFAULT);
        world.runFor(Duration.ofSeconds(5));

        assertThatThrownBy(() -> first.getNow(null)).hasCauseInstanceOf(StreamException.NotFound.class);
        assertThatThrownBy(() -> second.getNow(null)).hasCauseInstanceOf(StreamException.Closed.class);
    }

    @Test
    void drainsAllLoops() {
        List<Target> streams = own(8);

        world.await(proxy.transfers().drain());

        assertThat(world.await(proxy.ownedNames())).isEmpty();
        List<CompletableFuture<AppendResult>> refused =
                streams.stream().map(this::append).toList();
        world.runFor(Duration.ofMinutes(1));
        assertThat(refused).allMatch(CompletableFuture::isCompletedExceptionally);
        world.await(proxy.transfers().resume());
        streams.forEach(stream -> world.await(append(stream)));
    }

    /** Creates streams, and appends one record to each. */
    private List<Target> own(int count) {
        List<Target> streams = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            LogStream stream = world.await(namespace.create("s" + i, StreamConfig.DEFAULT.withCodec(Codec.NONE)));
            streams.add(Target.named(stream.name()).withId(stream.id().value()));
        }
        streams.stream().map(this::append).toList().forEach(world::await);
        return streams;
    }

    private CompletableFuture<AppendResult> append(Target stream) {
        return proxy.append(stream, records(), AppendOptions.DEFAULT);
    }

    private static List<LogRecord> records() {
        return List.of(LogRecord.of(new byte[1_000]));
    }
}
