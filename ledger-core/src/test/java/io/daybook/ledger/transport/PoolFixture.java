package io.daybook.ledger.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Tag;
import io.daybook.sim.SimLoop;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** A test fixture with one connection pool and one scripted bookie, on a simulated network without faults. */
abstract class PoolFixture {
    static final BookieId BOOKIE = new BookieId("b1");
    static final byte[] KEY = new byte[20];
    static final Duration TIMEOUT = Duration.ofSeconds(5);

    final SimWorld world = new SimWorld(1);
    final SimNode node = world.node("client");
    final SimLoop loop = node.loop("loop-0");
    final ScriptedBookie bookie = new ScriptedBookie(world.node("b1"));
    final AddResults reported = new AddResults();
    final List<ByteBuf> bodies = new ArrayList<>();
    ConnectionPool pool = pool(PoolConfig.DEFAULT);

    ConnectionPool pool(PoolConfig config) {
        return new ConnectionPool(node.transport(), loop, this::resolve, config);
    }

    Promise<HostPort> resolve(BookieId id, Loop asked) {
        Promise<HostPort> promise = asked.promise();
        asked.execute(() -> {
            if (id.equals(BOOKIE)) {
                promise.complete(bookie.address());
            } else {
                promise.completeExceptionally(new IllegalStateException("bookie " + id + " is not registered"));
            }
        });
        return promise;
    }

    void onLoop(Runnable task) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        loop.execute(() -> {
            task.run();
            done.complete(null);
        });
        world.runUntil(done::isDone, Duration.ofSeconds(1));
        assertThat(done).isDone();
    }

    <T> T onLoopGet(Supplier<T> task) {
        List<T> result = new ArrayList<>();
        onLoop(() -> result.add(task.get()));
        return result.get(0);
    }

    void add(long ledgerId, long entryId, Duration timeout) {
        add(ledgerId, entryId, timeout, 100);
    }

    void add(long ledgerId, long first, Duration timeout, int... sizes) {
        Request.GroupAdd group = AddResults.group(ledgerId, first, sizes);
        bodies.add(group.entries());
        onLoop(() -> {
            reported.inCall = true;
            pool.add(BOOKIE, group, timeout, reported.of(first));
            reported.inCall = false;
        });
    }

    <R extends Response> Promise<R> call(Request request, Class<R> response, Duration timeout) {
        return onLoopGet(() -> pool.call(BOOKIE, request, response, timeout));
    }

    UnreachableException failure(Promise<?> promise) {
        world.runUntil(promise::isDone, Duration.ofSeconds(60));
        assertThat(promise).isCompletedExceptionally();
        try {
            promise.getNow(null);
        } catch (java.util.concurrent.CompletionException failed) {
            return (UnreachableException) failed.getCause();
        }
        throw new AssertionError("did not fail");
    }

    void until(int ends) {
        world.runUntil(() -> reported.ends.size() >= ends, Duration.ofSeconds(60));
        assertThat(reported.ends).hasSize(ends);
        assertThat(reported.toldInCall).isFalse();
        assertThat(bodies).allMatch(body -> body.refCnt() == 0);
    }

    static Request.Read read(long entryId) {
        return Request.Read.plain(Tag.V2, 3, entryId);
    }
}
