package io.daybook.ledger.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.protocol.Request;
import io.daybook.sim.SimLoop;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests a connection pool on a simulated network that delays frames and breaks connections. */
final class ConnectionPoolFaultsTest {
    private static final BookieId BOOKIE = new BookieId("b1");

    @Test
    void reportsImmediateConnectFailureAsynchronously() {
        SimWorld world = new SimWorld(1);
        world.tolerate(IllegalStateException.class::isInstance);
        SimNode client = world.node("client");
        SimLoop loop = client.loop("loop-0");
        var pool = new ConnectionPool(
                client.transport(),
                loop,
                (id, asked) -> {
                    Promise<HostPort> unknown = asked.promise();
                    unknown.completeExceptionally(new IllegalStateException("it has no address"));
                    return unknown;
                },
                PoolConfig.of(WireChoice.V3));
        var ends = new AddResults();

        loop.enter(() -> {
            pool.add(BOOKIE, AddResults.group(1, 0, 16), Duration.ofSeconds(1), ends.of(0));
            assertThat(ends.ends).isEmpty();
        });
        world.runUntilIdle();

        assertThat(ends.ends)
                .singleElement()
                .satisfies(end -> assertThat(end.failure()).hasMessageContaining("it has no address"));
    }

    @Test
    void everyAddCompletesExactlyOnceUnderAnyFault() {
        for (long seed = 0; seed < 12; seed++) {
            SimWorld rough = SimWorld.exploring(seed, false);
            var server = new ScriptedBookie(rough.node("b1"));
            SimNode client = rough.node("client");
            SimLoop mine = client.loop("loop-0");
            WireChoice wire = seed % 2 == 0 ? WireChoice.V2_FOR_ADDS_AND_READS : WireChoice.V3;
            var lonely = new ConnectionPool(
                    client.transport(),
                    mine,
                    (id, asked) -> {
                        Promise<HostPort> promise = asked.promise();
                        asked.execute(() -> promise.complete(server.address()));
                        return promise;
                    },
                    PoolConfig.of(wire));
            var ends = new AddResults();
            List<ByteBuf> sent = new ArrayList<>();
            for (int i = 0; i < 200; i++) {
                // Send each entry twice.
                long entry = i / 2;
                Request.GroupAdd add = AddResults.group(1, entry, 16 + 50 * (i % 7));
                sent.add(add.entries());
                mine.schedule(i * 3_000_000L, () -> lonely.add(BOOKIE, add, Duration.ofMillis(400), ends.of(entry)));
            }
            rough.runFor(Duration.ofMillis(200));
            rough.network().reset("client", "b1");
            rough.runFor(Duration.ofMillis(100));
            rough.network().isolate("b1");
            rough.runFor(Duration.ofMillis(150));
            rough.heal();
            rough.runFor(Duration.ofSeconds(90));

            assertThat(ends.ends).as("seed %d", seed).hasSize(200);
            assertThat(ends.ends.stream().filter(end -> end.failure() == null))
                    .as("seed %d", seed)
                    .isNotEmpty();
            assertThat(sent).as("seed %d", seed).allMatch(body -> body.refCnt() == 0);
            assertThat(lonely.outstandingBytes(BOOKIE)).isZero();
        }
    }
}
