package io.daybook.ledger.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.protocol.Operation;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ConnectionPoolTest extends PoolFixture {
    @Test
    void sendsEntriesSeparatelyWithoutGroupAddSupport() {
        add(3, 0, TIMEOUT, 100, 30, 5_000);
        for (long entry = 3; entry < 10; entry++) {
            add(3, entry, TIMEOUT);
        }

        until(10);

        for (int i = 0; i < 10; i++) {
            assertThat(reported.ends.get(i)).isEqualTo(new AddResults.Result(i, Status.OK, null));
        }
        assertThat(bookie.requests)
                .hasSize(10)
                .allMatch(r -> r instanceof Request.Add && !r.tag().v3());
        assertThat(bookie.connections).hasSize(1);
        assertThat(onLoopGet(() -> pool.outstandingBytes(BOOKIE))).isZero();
    }

    @Test
    void usesV3ForAllRequestsIfConfigured() {
        pool = pool(PoolConfig.of(WireChoice.V3));
        add(3, 0, TIMEOUT);
        add(3, 1, TIMEOUT);

        until(2);

        assertThat(bookie.requests).hasSize(2).allMatch(r -> r.tag().v3());
        assertThat(reported.ends).allMatch(end -> end.status() == Status.OK && end.failure() == null);
    }

    @Test
    void eachRequestUsesAProtocolVersionThatSupportsIt() {
        List<Promise<?>> calls = new ArrayList<>();
        calls.add(call(read(1), Response.Read.class, TIMEOUT));
        calls.add(
                call(new Request.BatchRead(Tag.V2, 3, 0, 0, 5, 1000, false, null), Response.BatchRead.class, TIMEOUT));
        calls.add(call(Request.Read.poll(Tag.V2, 3, 6, 1000), Response.Read.class, TIMEOUT));
        calls.add(call(
                new Request.WriteLac(Tag.V2, 3, 6, KEY, Unpooled.buffer().writeZero(20)),
                Response.WriteLac.class,
                TIMEOUT));
        calls.add(call(new Request.ReadLac(Tag.V2, 3), Response.ReadLac.class, TIMEOUT));
        calls.add(call(new Request.Force(Tag.V2, 3), Response.Force.class, TIMEOUT));
        calls.add(call(new Request.BookieInfo(Tag.V2, 3), Response.BookieInfo.class, TIMEOUT));
        calls.add(call(new Request.ListEntries(Tag.V2, 3), Response.ListEntries.class, TIMEOUT));

        calls.forEach(world::await);

        assertThat(bookie.requests)
                .filteredOn(r -> !r.tag().v3())
                .extracting(Request::operation)
                .containsExactly(Operation.READ, Operation.BATCH_READ);
        assertThat(bookie.requests).hasSize(8);
        assertThat(bookie.connections).hasSize(2);
    }

    @Test
    void asksForEpochsOverASeparateConnection() {
        world.await(call(new Request.ReadLac(Tag.V2, 3), Response.ReadLac.class, TIMEOUT));
        world.await(call(new Request.BookieInfo(Tag.V2, 0, List.of(1L)), Response.BookieInfo.class, TIMEOUT));

        assertThat(bookie.connections).hasSize(2);
    }

    @Test
    void r107SendsForceOnlyOverConnectionOfEarlierResponses() {
        List<Integer> numbers = new ArrayList<>();
        addDeferred(0, numbers);
        addDeferred(1, numbers);
        world.runUntil(() -> numbers.size() == 2, Duration.ofSeconds(1));
        Request.Add add = (Request.Add) bookie.requests.get(0);
        assertThat(add.tag().v3() && add.deferredSync() && !add.recovery()).isTrue();
        assertThat(numbers.get(1)).isEqualTo(numbers.get(0));
        assertThat(world.await(force(numbers.get(0))).status()).isEqualTo(Status.OK);

        world.network().reset("client", "b1");
        world.runFor(Duration.ofMillis(100));
        UnreachableException lost = failure(force(numbers.get(0)));
        assertThat(lost.sent()).isFalse();
        assertThat(lost).hasMessageContaining("the connection that carried its earlier responses is lost");

        addDeferred(2, numbers);
        world.runUntil(() -> numbers.size() == 3, Duration.ofSeconds(1));
        assertThat(numbers.get(2)).isNotEqualTo(numbers.get(0));
        assertThat(failure(force(numbers.get(0))).sent()).isFalse();
        assertThat(world.await(force(numbers.get(2))).status()).isEqualTo(Status.OK);
        assertThat(bookie.requests.stream().filter(r -> r instanceof Request.Force))
                .hasSize(2);
        assertThat(bodies).allMatch(body -> body.refCnt() == 0);
        assertThat(onLoopGet(() -> pool.outstandingBytes(BOOKIE))).isZero();
    }

    private void addDeferred(long entryId, List<Integer> numbers) {
        ByteBuf body = Unpooled.buffer().writeLong(3).writeLong(entryId).writeZero(84);
        bodies.add(body);
        var add = new Request.Add(Tag.V2, 3, entryId, KEY, body, false, true);
        onLoop(() -> pool.callTraced(BOOKIE, add, Response.Add.class, TIMEOUT).thenAccept(traced -> {
            assertThat(traced.response().status()).isEqualTo(Status.OK);
            assertThat(traced.response().entryId()).isEqualTo(entryId);
            numbers.add(traced.connection());
        }));
    }

    private Promise<Response.Force> force(int connection) {
        return onLoopGet(() -> pool.force(BOOKIE, 3, connection, TIMEOUT));
    }

    @Test
    void reportsNotSentWhenBookieIsNotListening() {
        pool = new ConnectionPool(
                node.transport(),
                loop,
                (id, asked) -> {
                    Promise<HostPort> promise = asked.promise();
                    promise.complete(new HostPort("b1", 1));
                    return promise;
                },
                PoolConfig.DEFAULT);
        add(3, 0, TIMEOUT);

        until(1);

        assertThat(reported.ends.get(0).failure().sent()).isFalse();
        assertThat(reported.ends.get(0).failure())
                .hasMessageContaining("request to bookie b1 was not sent: no connection to it");
    }

    @Test
    void reportsNotSentWhenBookieIsUnregistered() {
        world.tolerate(IllegalStateException.class::isInstance);
        Promise<Response.Read> promise =
                onLoopGet(() -> pool.call(new BookieId("b9"), read(1), Response.Read.class, TIMEOUT));

        UnreachableException failure = failure(promise);
        assertThat(failure.sent()).isFalse();
        assertThat(failure).hasMessageContaining("b9 is not registered");
    }

    @Test
    void retriesConnectAfterBackoff() {
        world.network().isolate("b1");
        assertThat(failure(call(read(1), Response.Read.class, TIMEOUT)).sent()).isFalse();
        world.network().healAll();

        long before = world.now();
        assertThat(failure(call(read(2), Response.Read.class, TIMEOUT)))
                .hasMessageContaining("the next attempt follows shortly");
        assertThat(Duration.ofNanos(world.now() - before)).isLessThan(Duration.ofMillis(10));
        world.runFor(Duration.ofMillis(60));
        assertThat(world.await(call(read(3), Response.Read.class, TIMEOUT)).entryId())
                .isEqualTo(3);
    }

    @Test
    void reportsUnknownOutcomeAndReconnectsAfterLostConnection() {
        bookie.script(null);
        add(3, 0, TIMEOUT);
        Promise<Response.Read> read = call(read(1), Response.Read.class, TIMEOUT);
        world.runUntil(() -> bookie.requests.size() == 2, Duration.ofSeconds(1));
        assertThat(onLoopGet(() -> pool.outstandingBytes(BOOKIE))).isEqualTo(100);

        world.network().reset("client", "b1");

        until(1);
        assertThat(reported.ends.get(0).failure().sent()).isTrue();
        assertThat(failure(read).sent()).isTrue();
        assertThat(onLoopGet(() -> pool.outstandingBytes(BOOKIE))).isZero();
        bookie.script((conn, request) -> ScriptedBookie.send(conn, Response.withStatus(request, Status.OK)));
        world.runFor(Duration.ofMillis(200));
        assertThat(world.await(call(read(1), Response.Read.class, TIMEOUT)).status())
                .isEqualTo(Status.OK);
    }

    @Test
    void eachCallHasItsOwnTimeOut() {
        bookie.script(null);
        long start = world.now();
        Promise<Response.Read> slow = call(read(1), Response.Read.class, Duration.ofSeconds(9));
        Promise<Response.Read> fast = call(read(2), Response.Read.class, Duration.ofMillis(300));

        assertThat(failure(fast).sent()).isTrue();
        assertThat(Duration.ofNanos(world.now() - start)).isBetween(Duration.ofMillis(299), Duration.ofMillis(310));
        assertThat(slow).isNotDone();
        assertThat(failure(slow)).hasMessageContaining("did not respond to READ of ledger 3 in time");
        assertThat(Duration.ofNanos(world.now() - start)).isBetween(Duration.ofMillis(8999), Duration.ofMillis(9010));
        assertThat(bookie.closedConnections).isZero();
    }

    @Test
    void rg22_replacesSilentConnectionAfterFirstTimeout() {
        bookie.script(null);
        assertThat(failure(call(read(1), Response.Read.class, TIMEOUT))).hasMessageContaining("in time");
        bookie.script((conn, request) -> ScriptedBookie.send(conn, Response.withStatus(request, Status.OK)));
        // The connection never received a response, so wait for the reconnect backoff.
        world.runFor(Duration.ofMillis(100));

        assertThat(world.await(call(read(2), Response.Read.class, TIMEOUT)).status())
                .isEqualTo(Status.OK);
        assertThat(bookie.connections).hasSize(2);
    }

    /** The opposite case: the connection is slow but alive. */
    @Test
    void rg22_keepsConnectionThatStillDeliversResponses() {
        bookie.script((conn, request) -> {
            if (request.operation() == Operation.READ_LAC) {
                ScriptedBookie.send(conn, Response.withStatus(request, Status.OK));
            }
        });
        pool = pool(PoolConfig.of(WireChoice.V3));
        Promise<Response.Read> unanswered = call(read(1), Response.Read.class, TIMEOUT);
        world.runFor(Duration.ofSeconds(3));
        world.await(call(new Request.ReadLac(Tag.V2, 3), Response.ReadLac.class, TIMEOUT));
        assertThat(failure(unanswered)).hasMessageContaining("in time");
        world.await(call(new Request.ReadLac(Tag.V2, 3), Response.ReadLac.class, TIMEOUT));

        assertThat(bookie.connections).hasSize(1);
        assertThat(bookie.closedConnections).isZero();
    }

    @Test
    void doesNotMatchLateV2ResponseToAnotherRequest() {
        bookie.script(null);
        Promise<Response.Read> plain = call(read(5), Response.Read.class, Duration.ofMillis(100));
        failure(plain);
        Promise<Response.Read> fencing = call(Request.Read.fencing(Tag.V2, 3, 5, KEY), Response.Read.class, TIMEOUT);
        world.runUntil(() -> bookie.requests.size() == 2, Duration.ofSeconds(1));
        Request late = bookie.requests.get(0);
        assertThat(bookie.requests.get(1).tag().v3())
                .as("the second request uses v3, whose responses carry a transaction id")
                .isTrue();

        bookie.connections
                .get(0)
                .loop()
                .execute(() -> ScriptedBookie.send(
                        bookie.connections.get(0), Response.withStatus(late, Status.NO_SUCH_ENTRY)));
        world.runFor(Duration.ofMillis(100));

        assertThat(fencing).isNotDone();
        assertThat(bookie.closedConnections).isZero();
        bookie.connections
                .get(1)
                .loop()
                .execute(() -> ScriptedBookie.send(
                        bookie.connections.get(1), Response.withStatus(bookie.requests.get(1), Status.FENCED)));
        assertThat(world.await(fencing).status()).isEqualTo(Status.FENCED);
        bookie.script((conn, request) -> ScriptedBookie.send(conn, Response.withStatus(request, Status.OK)));
        assertThat(world.await(call(read(5), Response.Read.class, TIMEOUT))
                        .tag()
                        .v3())
                .as("after the late response, the same read uses v2 again")
                .isFalse();
    }

    @Test
    void dropsLateV3Response() {
        bookie.script(null);
        failure(call(new Request.Force(Tag.V2, 3), Response.Force.class, Duration.ofMillis(100)));

        bookie.connections
                .get(0)
                .loop()
                .execute(() -> ScriptedBookie.send(
                        bookie.connections.get(0), Response.withStatus(bookie.requests.get(0), Status.OK)));
        world.runFor(Duration.ofMillis(100));

        assertThat(bookie.closedConnections).isZero();
    }

    @Test
    void identicalRequestsUseDifferentProtocolVersions() {
        bookie.script(null);
        call(read(1), Response.Read.class, TIMEOUT);
        call(read(1), Response.Read.class, TIMEOUT);
        world.runUntil(() -> bookie.requests.size() == 2, Duration.ofSeconds(1));

        assertThat(bookie.requests).extracting(r -> r.tag().v3()).containsExactlyInAnyOrder(false, true);
    }

    @Test
    void closesConnectionOnUnsolicitedResponse() {
        for (Response wrong : List.of(
                new Response.Add(Tag.V2, Status.OK, 99, 0),
                new Response.Read(
                        Tag.V2, Status.OK, 3, 8, Unpooled.buffer().writeZero(40), Long.MIN_VALUE, Long.MIN_VALUE),
                new Response.BatchRead(Tag.V2, Status.OK, 3, 0, 12345, List.of()))) {
            bookie.script((conn, request) -> ScriptedBookie.send(conn, wrong));
            int before = bookie.closedConnections;
            Promise<Response.Read> read = call(read(1), Response.Read.class, TIMEOUT);

            assertThat(failure(read)).hasMessageContaining("sent a response that matches no request");

            world.runFor(Duration.ofMillis(500));
            assertThat(bookie.closedConnections).isGreaterThan(before);
        }
    }

    @Test
    void closesConnectionOnResponseWithWrongLedgerOrType() {
        bookie.script((conn, request) -> ScriptedBookie.send(conn, new Response.Force(request.tag(), Status.OK, 4)));
        assertThat(failure(call(new Request.Force(Tag.V2, 3), Response.Force.class, TIMEOUT)))
                .hasMessageContaining("responded with FORCE of ledger 4 to FORCE of ledger 3");

        world.runFor(Duration.ofMillis(500));
        bookie.script((conn, request) -> ScriptedBookie.send(conn, new Response.Force(request.tag(), Status.OK, 3)));
        assertThat(failure(call(new Request.ReadLac(Tag.V2, 3), Response.ReadLac.class, TIMEOUT)))
                .hasMessageContaining("sent a response that matches no request");
    }

    @Test
    void convertsHeaderOnlyResponseToRequestedType() {
        bookie.script((conn, request) ->
                ScriptedBookie.send(conn, new Response.Plain(request.tag(), request.operation(), Status.UNAUTHORIZED)));

        Response.ReadLac response = world.await(call(new Request.ReadLac(Tag.V2, 3), Response.ReadLac.class, TIMEOUT));

        assertThat(response.status()).isEqualTo(Status.UNAUTHORIZED);
        assertThat(response.ledgerId()).isEqualTo(3);
    }

    @Test
    void waitingRequestsAreLimitedExceptForAdds() {
        pool = pool(PoolConfig.of(WireChoice.V2_FOR_ADDS_AND_READS, DataSize.bytes(150)));
        world.network().isolate("b1");
        add(3, 0, TIMEOUT);
        add(3, 1, TIMEOUT);
        call(read(1), Response.Read.class, TIMEOUT);
        call(read(2), Response.Read.class, TIMEOUT);

        UnreachableException refused = failure(call(read(3), Response.Read.class, TIMEOUT));

        assertThat(refused.sent()).isFalse();
        assertThat(refused).hasMessageContaining("150B of requests are already waiting to be sent");
        assertThat(onLoopGet(() -> pool.outstandingBytes(BOOKIE))).isEqualTo(200);
        world.network().healAll();
        until(2);
    }

    @Test
    void reportsNotSentWhenRequestTimesOutInQueue() {
        world.network().isolate("b1");

        UnreachableException failure = failure(call(read(1), Response.Read.class, Duration.ofMillis(100)));

        assertThat(failure.sent()).isFalse();
        assertThat(failure).hasMessageContaining("timed out waiting for a connection");
    }

    @Test
    void closingFailsRequestsInFlightAndRefusesNewOnes() {
        bookie.script(null);
        Promise<Response.Read> before = call(read(1), Response.Read.class, TIMEOUT);
        world.runUntil(() -> bookie.requests.size() == 1, Duration.ofSeconds(1));

        onLoop(pool::close);

        assertThat(failure(before).sent()).isTrue();
        UnreachableException after = failure(call(read(2), Response.Read.class, TIMEOUT));
        assertThat(after.sent()).isFalse();
        assertThat(after).hasMessageContaining("this client is closed");
        assertThat(failure(onLoopGet(() -> pool.call(new BookieId("b2"), read(1), Response.Read.class, TIMEOUT))))
                .hasMessageContaining("this client is closed");
        world.runFor(Duration.ofSeconds(1));
        assertThat(bookie.closedConnections).isOne();
    }

    @Test
    void closesConnectionOnMalformedResponse() {
        bookie.script((conn, request) -> conn.send(Unpooled.buffer().writeZero(3)));

        assertThat(failure(call(read(1), Response.Read.class, TIMEOUT)).sent()).isTrue();
        assertThatThrownBy(() -> {
                    throw failure(call(read(1), Response.Read.class, TIMEOUT));
                })
                .isInstanceOf(UnreachableException.class);
    }

    private ConnectionPool poolWithFramesOf(long bytesMax) {
        return new ConnectionPool(
                node.transport(),
                loop,
                new BookieResolver() {
                    @Override
                    public Promise<HostPort> resolve(BookieId id, Loop asked) {
                        return ConnectionPoolTest.this.resolve(id, asked);
                    }

                    @Override
                    public long frameBytesMax(BookieId id) {
                        return bytesMax;
                    }
                },
                PoolConfig.DEFAULT);
    }

    @ParameterizedTest
    @ValueSource(longs = {Long.MAX_VALUE, 1 << 20})
    void suspectsOnlyLargestEntryAfterDisconnectIfLimitIsUnknown(long frameBytesMax) {
        pool = poolWithFramesOf(frameBytesMax);
        bookie.script(null);
        add(1, 0, TIMEOUT);
        add(1, 1, TIMEOUT, 1_016);
        add(1, 2, TIMEOUT);
        world.runUntil(() -> bookie.requests.size() == 3, Duration.ofSeconds(1));

        world.network().reset("client", "b1");

        until(3);
        assertThat(reported.ends)
                .filteredOn(end -> end.failure().possiblyOversized())
                .extracting(AddResults.Result::entryId)
                .isEqualTo(frameBytesMax == Long.MAX_VALUE ? List.of(1L) : List.of());
        assertThat(reported.ends.get(0).entryId()).isEqualTo(1);
    }

    @Test
    void refusesOversizedEntryAndKeepsConnection() {
        pool = poolWithFramesOf(1_000);
        add(1, 0, TIMEOUT);
        world.runFor(Duration.ofSeconds(1));

        add(1, 1, TIMEOUT, 1_016);
        add(1, 2, TIMEOUT);
        world.runFor(Duration.ofSeconds(1));

        assertThat(reported.ends).extracting(AddResults.Result::entryId).containsExactlyInAnyOrder(0L, 1L, 2L);
        assertThat(reported.ends)
                .filteredOn(end -> end.failure() != null)
                .singleElement()
                .satisfies(end -> {
                    assertThat(end.failure().sent()).isFalse();
                    assertThat(end.failure()).hasMessageContaining("1016").hasMessageContaining("frame-size-max");
                });
        assertThat(bookie.connections).hasSize(1);
        assertThat(bodies).allMatch(body -> body.refCnt() == 0);
    }
}
