package io.daybook.proxy.kafka.server;

import static io.daybook.proxy.kafka.server.EmbeddedConnections.BUDGET_BYTES;
import static io.daybook.proxy.kafka.server.EmbeddedConnections.received;
import static io.daybook.proxy.kafka.server.EmbeddedConnections.send;
import static io.daybook.proxy.kafka.server.RawRequests.frame;
import static io.daybook.proxy.kafka.server.RawRequests.ints;
import static io.daybook.proxy.kafka.server.RawRequests.metadata;
import static io.daybook.proxy.kafka.server.RawRequests.produce;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.daybook.base.time.SystemClock;
import io.daybook.proxy.access.AccessConfig;
import io.daybook.proxy.access.Authenticator;
import io.daybook.proxy.memory.MemoryBudget;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.proxy.service.ServiceLimits;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ProduceResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

final class KafkaConnectionTest {
    private static final int SPARE_BYTES = BUDGET_BYTES / 16;
    private static final byte[] NO_RECORDS = {};
    private static final Duration SECOND = Duration.ofSeconds(1);

    private final EmbeddedConnections port = new EmbeddedConnections(Authenticator.DISABLED);
    private final EmbeddedChannel channel = port.connect();
    private final Reservation spare = port.requests.newReservation();

    @AfterEach
    void releasesEverything() {
        spare.close();
        port.close();
        assertThat(port.requests.used()).isZero();
        assertThat(port.requests.waiting()).isZero();
        assertThat(port.responses.used()).isZero();
        assertThat(port.metric("daybook.proxy.kafka.connections")).isZero();
    }

    private void respond(int call) {
        port.calls.get(call).response().complete(new ProduceResponse(new ProduceResponseData()));
        port.runTasks();
    }

    private List<Integer> correlationIds() {
        return received(channel).stream().map(ByteBuffer::getInt).toList();
    }

    static Stream<Arguments> badInput() {
        // No tagged fields in the header, then 131,071 topics with empty names.
        ByteBuffer names = ByteBuffer.allocate(300_000).putInt(0x00808008);
        while (names.hasRemaining()) {
            names.putShort((short) 0x0100);
        }
        return Stream.of(
                arguments(ints(-1), "malformed", "-1 is not the size"),
                arguments(ints(0), "malformed", "0 is not the size"),
                arguments(ints(0x16030102), "malformed", "the client uses TLS"),
                arguments(
                        ints(ProduceSplitter.REQUEST_BYTES_MAX + 1),
                        "oversized",
                        "the limit is 104857600; lower the client's max.request.size"),
                arguments(
                        ints(ServiceLimits.REQUEST_BYTES_MAX + 1, 0x30001, 0, 0), "oversized", "only Produce requests"),
                arguments(ints(ServiceLimits.REQUEST_BYTES_MAX + 1, 1, 0, 0), "unsupported", "Produce version 1"),
                arguments(frame(3, 1, ints(Integer.MAX_VALUE)), "malformed", "Metadata version 1"),
                arguments(frame(3, 1, ints(1, 0x7fff0000)), "malformed", "Metadata version 1"),
                arguments(frame(36, 1, ints(Integer.MAX_VALUE)), "malformed", "SaslAuthenticate version 1"),
                arguments(frame(3, 9, names.array()), "oversized", "more than 250000 fields"),
                arguments(frame(999, 0, ints()), "unsupported", "'c' requested API 999 version 0"),
                arguments(frame(26, 1, ints()), "unsupported", "'c' requested EndTxn version 1"),
                arguments(frame(3, 10, ints()), "unsupported", "Metadata version 10"),
                arguments(frame(0, 2, ints()), "unsupported", "Produce version 2"),
                arguments(frame(17, 2, ints()), "unsupported", "SaslHandshake version 2"));
    }

    @ParameterizedTest(name = "{2}")
    @MethodSource("badInput")
    void closesOnlyTheConnectionWithBadInputAfterItsEarlierResponses(byte[] input, String reason, String message) {
        EmbeddedChannel other = port.connect();
        send(channel, produce(1, NO_RECORDS));
        send(channel, input);
        respond(0);

        assertThat(correlationIds()).containsExactly(1);
        assertThat(channel.isOpen()).isFalse();
        assertThat(port.log)
                .singleElement()
                .asString()
                .contains(message)
                .doesNotContain("denied")
                .hasLineCount(1);
        assertThat(port.metric("daybook.proxy.kafka.disconnects", "reason", reason))
                .isOne();
        send(other, metadata(1));
        assertThat(port.calls).hasSize(2);
    }

    @Test
    void survivesCorruptedRequests() {
        Random random = new Random(1);
        for (int i = 0; i < 500; i++) {
            byte[] request = i % 2 == 0 ? produce(1, new byte[10]) : metadata(1);
            request[4 + random.nextInt(request.length - 4)] = (byte) random.nextInt();
            send(port.connect(), request);
        }
        assertThat(port.metric("daybook.proxy.kafka.disconnects", "reason", "malformed"))
                .isPositive();
        assertThat(port.metric("daybook.proxy.kafka.disconnects", "reason", "failed"))
                .isZero();
    }

    @Test
    void respondsToNewerApiVersionsInVersionZero() {
        send(channel, frame(ApiKeys.API_VERSIONS.id, 99, ints(-1, -1)));

        ApiVersionsResponse response = (ApiVersionsResponse) AbstractResponse.parseResponse(
                received(channel).get(0), RawRequests.header(ApiKeys.API_VERSIONS, 0, 7));
        assertThat(response.data().errorCode()).isEqualTo(Errors.UNSUPPORTED_VERSION.code());
        assertThat(response.apiVersion(ApiKeys.API_VERSIONS.id).maxVersion()).isEqualTo((short) 4);
        assertThat(channel.isOpen()).isTrue();
        assertThat(port.metric("daybook.proxy.kafka.errors", "api", "ApiVersions", "error", "UNSUPPORTED_VERSION"))
                .isOne();
    }

    @Test
    void assemblesRequestFromPieces() {
        byte[] records = new byte[100_000];
        new Random(1).nextBytes(records);
        byte[] request = produce(1, records);
        for (int at = 0, length = 1; at < request.length; at += length++) {
            send(channel, Arrays.copyOfRange(request, at, Math.min(at + length, request.length)));
        }

        var topic = port.calls
                .get(0)
                .request()
                .message(ProduceRequest.class)
                .data()
                .topicData()
                .iterator()
                .next();
        assertThat(((MemoryRecords) topic.partitionData().get(0).records()).buffer())
                .isEqualTo(ByteBuffer.wrap(records));
    }

    @Test
    void stopsReadingAtSixteenRequestsAndRespondsInOrder() {
        for (int id = 0; id < 18; id++) {
            send(channel, produce(id, NO_RECORDS));
        }
        assertThat(port.calls).hasSize(16);
        assertThat(channel.config().isAutoRead()).isFalse();

        respond(1);
        assertThat(correlationIds()).isEmpty();
        respond(0);
        assertThat(correlationIds()).containsExactly(0, 1);
        assertThat(port.calls).hasSize(18);
        assertThat(channel.config().isAutoRead()).isTrue();
    }

    @Test
    void runsOtherRequestsAlone() {
        send(channel, produce(0, NO_RECORDS));
        send(channel, metadata(1));
        send(channel, metadata(2));
        assertThat(port.calls).hasSize(1);
        respond(0);
        assertThat(port.calls).hasSize(2);
    }

    @Test
    void sendsNothingAfterFailedRequest() {
        send(channel, produce(0, NO_RECORDS));
        send(channel, produce(1, NO_RECORDS));
        respond(1);
        port.calls.get(0).response().completeExceptionally(Errors.NOT_LEADER_OR_FOLLOWER.exception());

        assertThat(correlationIds()).isEmpty();
        assertThat(channel.isOpen()).isFalse();
        assertThat(port.log).hasSize(1);
    }

    @Test
    void reservesMemoryForReceivedBytesOnly() {
        send(channel, ints(ServiceLimits.REQUEST_BYTES_MAX, 0));
        assertThat(port.requests.used()).isLessThan(1_000);
    }

    /** Uses up the spare memory, in which the first requests of any connection would otherwise be served. */
    private void occupySpareMemory() {
        try (Reservation others = port.requests.newReservation()) {
            others.resize(BUDGET_BYTES);
            spare.expedite(true);
            assertThat(spare.tryResize(SPARE_BYTES)).isTrue();
        }
    }

    @Test
    void servesALightConnectionWhileOthersHoldTheBudget() {
        try (Reservation others = port.requests.newReservation()) {
            others.resize(BUDGET_BYTES);
            send(channel, produce(1, new byte[50_000]));
            assertThat(port.calls).hasSize(1);
        }
    }

    @Test
    void waitsForMemoryButServesSmallRequests() {
        occupySpareMemory();
        try (Reservation others = port.requests.newReservation()) {
            others.resize(BUDGET_BYTES);
            send(channel, produce(1, new byte[50_000]));
            assertThat(port.calls).isEmpty();
            assertThat(channel.config().isAutoRead()).isFalse();
            send(port.connect(), metadata(1));
            assertThat(port.calls).hasSize(1);
        }
        port.runTasks();
        assertThat(port.calls).hasSize(2);
        assertThat(port.requests.used()).isGreaterThan(SPARE_BYTES + 50_000);
    }

    @Test
    void letsOrdinaryRequestPassVeryLargeOneThatWaitsForMemory() {
        try (Reservation others = port.requests.newReservation()) {
            others.resize(BUDGET_BYTES * 3 / 4);
            send(channel, produce(1, new byte[3 << 20]));
            send(port.connect(), produce(1, new byte[50_000]));
            assertThat(port.calls).hasSize(1);
        }
        port.pass(SECOND);
        assertThat(port.calls).hasSize(2);
    }

    @Test
    void servesAVeryLargeRequestWhileOthersQueueForMemory() {
        occupySpareMemory();
        try (Reservation others = port.requests.newReservation()) {
            others.resize(BUDGET_BYTES);
            send(port.connect(), produce(1, new byte[50_000]));
            send(channel, produce(1, new byte[3 << 20]));
            assertThat(port.calls).hasSize(1);
            assertThat(port.requests.waiting()).isOne();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {50_000, 3 << 20})
    void closesAConnectionThatWaitsTooLongForMemory(int size) {
        occupySpareMemory();
        try (Reservation others = port.requests.newReservation()) {
            others.resize(BUDGET_BYTES);
            send(channel, ints(size, 0));
            port.pass(ServiceLimits.REQUEST_TIMEOUT.plus(SECOND));
            assertThat(channel.isOpen()).isTrue();
            port.pass(RequestFrames.MEMORY_TIMEOUT);
        }
        assertThat(port.metric("daybook.proxy.kafka.disconnects", "reason", "overloaded"))
                .isOne();
    }

    @Test
    void completesInterleavedRequestsThatExceedTheBudgetTogether() {
        occupySpareMemory();
        byte[] request = produce(1, new byte[BUDGET_BYTES / 4]);
        List<EmbeddedChannel> clients = Stream.generate(port::connect).limit(8).toList();
        clients.forEach(client -> send(client, Arrays.copyOf(request, 4_000)));
        clients.forEach(client -> send(client, Arrays.copyOfRange(request, 4_000, request.length)));

        for (int call = 0; call < clients.size(); call++) {
            assertThat(port.requests.used()).isLessThanOrEqualTo(BUDGET_BYTES + SPARE_BYTES);
            respond(call);
            port.runTasks();
        }
    }

    @Test
    void evictsStalledSenderWhenMemoryIsScarce() {
        occupySpareMemory();
        byte[] request = produce(1, new byte[BUDGET_BYTES * 2 / 5]);
        send(channel, Arrays.copyOf(request, request.length - 1));
        send(port.connect(), request);
        assertThat(port.calls).isEmpty();

        port.pass(MemoryBudget.STALL_TIMEOUT.plus(SECOND));
        assertThat(channel.isOpen()).isFalse();
        assertThat(port.calls).hasSize(1);
    }

    @Test
    void chargesUnsentResponseAndStartsNoFurtherRequest() {
        channel.pipeline().addFirst(new ChannelOutboundHandlerAdapter() {
            @Override
            public void flush(ChannelHandlerContext unreadSocket) {}
        });
        send(channel, metadata(1));
        send(channel, produce(2, NO_RECORDS));
        MetadataResponseData large = new MetadataResponseData();
        for (int i = 0; i < 10; i++) {
            large.topics().add(new MetadataResponseData.MetadataResponseTopic().setName(i + "n".repeat(10_000)));
        }
        port.calls.get(0).response().complete(new MetadataResponse(large, (short) 9));
        port.runTasks();
        assertThat(port.responses.used()).isGreaterThan(100_000);
        assertThat(port.calls).hasSize(1);

        port.pass(MemoryBudget.STALL_TIMEOUT);
        try (Reservation other = port.responses.newReservation()) {
            other.tryResize(BUDGET_BYTES);
        }
        port.runTasks();
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void closesConnectionThatTricklesItsRequest() {
        send(channel, ints(1_000));
        for (int second = 0; second < 60; second++) {
            send(channel, new byte[1]);
            port.pass(SECOND);
        }
        assertThat(channel.isOpen()).isTrue();
        port.pass(SECOND);
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void closesIdleConnectionButNotOneThatWaitsForResponse() {
        EmbeddedChannel waiting = port.connect();
        send(waiting, metadata(1));
        port.pass(KafkaConnection.IDLE_TIMEOUT.plus(SECOND));

        assertThat(channel.isOpen()).isFalse();
        assertThat(waiting.isOpen()).isTrue();
        assertThat(port.log).isEmpty();
    }

    @Test
    void appliesRequestsThatPrecedeTheEndOfInput() {
        for (int id = 0; id < 17; id++) {
            send(channel, produce(id, NO_RECORDS));
        }
        channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        for (int call = 0; call < 17; call++) {
            assertThat(port.calls.get(call).response().complete(null)).isTrue();
            port.runTasks();
        }
        assertThat(correlationIds()).isEmpty();
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void cancelsWaitingRequestWhenClientLeaves() {
        send(channel, metadata(1));
        channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        port.runTasks();
        assertThat(port.calls.get(0).response()).isCancelled();
    }

    @Test
    void sendsResponsesInFlightBeforeShuttingDown() {
        send(channel, produce(1, NO_RECORDS));
        channel.pipeline().fireUserEventTriggered(KafkaConnection.SHUT_DOWN);
        send(channel, produce(2, NO_RECORDS));
        respond(0);

        assertThat(correlationIds()).containsExactly(1);
        assertThat(port.calls).hasSize(1);
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void closesTheConnectionIfAResponseCannotBeEncoded() {
        send(channel, metadata(1));
        MetadataResponseData huge = new MetadataResponseData() {
            @Override
            public int size(ObjectSerializationCache cache, short version) {
                throw new OutOfMemoryError("planted");
            }
        };
        port.calls.get(0).response().complete(new MetadataResponse(huge, (short) 9));
        port.runTasks();
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void sendsNothingToAThrottledProducerWithoutAcksThatHasLeft() {
        send(channel, produce(1, NO_RECORDS));
        port.calls.get(0).request().connection().throttle(SECOND);
        port.calls.get(0).response().complete(null);
        send(channel, frame(ApiKeys.API_VERSIONS.id, 0, ints()));
        send(channel, produce(2, NO_RECORDS));
        channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
        port.pass(SECOND);

        assertThat(port.calls).hasSize(2);
        assertThat(correlationIds()).isEmpty();
    }

    @Test
    void delaysOnlyTheMovesOfItsTopicsAndForALimitedTime() {
        EmbeddedChannel other = port.connect();
        send(channel, produce(1, NO_RECORDS));
        send(other, metadata(1));
        CompletableFuture<Void> moved = new CompletableFuture<>();
        CompletableFuture<Void> unrelated = port.unacknowledged.prepare("u/1", moved);
        CompletableFuture<Void> prepared = port.unacknowledged.prepare("t/1", moved);
        port.pass(UnacknowledgedProducers.TIMEOUT.minus(SECOND));
        assertThat(unrelated).isDone();
        assertThat(prepared).isNotDone();
        port.pass(SECOND);
        assertThat(prepared).isDone();
        assertThat(other.isOpen()).isTrue();

        moved.complete(null);
        port.pass(Duration.ofMinutes(1));
        send(port.connect(), metadata(1));
        assertThat(port.calls).hasSize(2);
        port.pass(UnacknowledgedProducers.REFRESH_TIME);
        send(port.connect(), metadata(1));
        assertThat(port.calls).hasSize(3);
    }

    @Test
    void storesABacklogThatOutlastsAMoveAndDelaysAStopForIt() {
        for (int id = 0; id < 20; id++) {
            send(channel, produce(id, NO_RECORDS));
        }
        CompletableFuture<Void> prepared = port.unacknowledged.prepare(null, new CompletableFuture<Void>());
        port.runTasks();
        port.pass(UnacknowledgedProducers.TIMEOUT);
        assertThat(prepared).isDone();
        CompletableFuture<Void> stop = port.unacknowledged.awaitBacklogs();

        for (int call = 0; call < 20; call++) {
            port.pass(SECOND);
            assertThat(stop).isNotDone();
            assertThat(port.calls.get(call).response().complete(null)).isTrue();
            port.runTasks();
        }
        port.pass(SECOND);
        assertThat(stop).isDone();
    }

    @Test
    void storesALongBacklogDespiteARefusalAndBeforeTheRecordsOfALaterConnection() {
        for (int id = 0; id < 20; id++) {
            send(channel, produce(id, NO_RECORDS));
        }
        CompletableFuture<Void> moved = new CompletableFuture<>();
        CompletableFuture<Void> prepared = port.unacknowledged.prepare("t", moved);
        port.runTasks();
        port.calls.get(0).response().completeExceptionally(Errors.MESSAGE_TOO_LARGE.exception());
        port.pass(UnacknowledgedProducers.TIMEOUT);
        assertThat(prepared).isDone();
        moved.complete(null);
        send(port.connect(), metadata(1));
        port.pass(Duration.ofMinutes(1));
        send(port.connect(), produce(20, NO_RECORDS));

        for (int call = 1; call < 20; call++) {
            port.calls.get(call).response().complete(null);
            port.runTasks();
        }
        assertThat(port.calls).hasSize(20);
        port.pass(SECOND);
        assertThat(port.calls).hasSize(21);
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void awaitsTheLastRequestOfAnOverdueBacklog() {
        send(channel, produce(1, NO_RECORDS));
        CompletableFuture<Void> prepared = port.unacknowledged.prepare(null, new CompletableFuture<Void>());
        port.runTasks();
        port.pass(UnacknowledgedProducers.TIMEOUT);
        assertThat(prepared).isDone();
        CompletableFuture<Void> stop = port.unacknowledged.awaitBacklogs();
        send(channel, produce(2, NO_RECORDS));
        channel.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);

        for (int call = 0; call < 2; call++) {
            // The second request starts between two checks.
            channel.advanceTimeBy(500, TimeUnit.MILLISECONDS);
            port.runTasks();
            assertThat(stop).isNotDone();
            port.calls.get(call).response().complete(null);
            port.runTasks();
        }
        assertThat(stop).isDone();
    }

    @Test
    void servesAProducerThatIgnoresItsDismissalUntilARecordIsRefused() {
        send(channel, produce(1, NO_RECORDS));
        port.calls.get(0).response().complete(null);
        CompletableFuture<Void> prepared = port.unacknowledged.prepare("t", new CompletableFuture<Void>());
        port.runTasks();
        port.pass(Duration.ofMinutes(1));
        assertThat(prepared).isDone();

        send(channel, produce(2, NO_RECORDS));
        assertThat(port.calls.get(1).request().connection().isExempt()).isFalse();
        CompletableFuture<Void> nextMove = port.unacknowledged.prepare("t", new CompletableFuture<Void>());
        port.runTasks();
        assertThat(nextMove).isDone();

        port.calls.get(1).response().completeExceptionally(Errors.UNKNOWN_TOPIC_OR_PARTITION.exception());
        port.runTasks();
        assertThat(channel.isOpen()).isFalse();
    }

    @Test
    void servesAReconnectedProducerAfterItsDismissedConnection() {
        send(channel, produce(1, NO_RECORDS));
        CompletableFuture<Void> prepared = port.unacknowledged.prepare(null, new CompletableFuture<Void>());
        port.runTasks();
        send(port.connect(), produce(2, NO_RECORDS));
        assertThat(port.calls).hasSize(1);

        respond(0);
        port.pass(SECOND.multipliedBy(2));
        assertThat(port.calls).hasSize(2);
        assertThat(prepared).isNotDone();
    }

    @Test
    void delaysAMoveForAFirstRequestThatWaitsForMemory() {
        occupySpareMemory();
        CompletableFuture<Void> prepared;
        try (Reservation others = port.requests.newReservation()) {
            others.resize(BUDGET_BYTES);
            send(channel, produce(1, new byte[50_000]));
            prepared = port.unacknowledged.prepare(null, new CompletableFuture<Void>());
            port.pass(SECOND);
        }
        port.pass(SECOND);
        assertThat(prepared).isNotDone();
        respond(0);
        port.pass(SECOND.multipliedBy(2));
        assertThat(prepared).isDone();
    }

    @Test
    void limitsUnauthenticatedClients() {
        try (Authenticator enabled = new Authenticator(AccessConfig.NONE, true, SystemClock.INSTANCE);
                EmbeddedConnections secured = new EmbeddedConnections(enabled)) {
            EmbeddedChannel silent = secured.connect();
            List<byte[]> refused = List.of(
                    ints(KafkaConnection.UNAUTHENTICATED_BYTES_MAX + 1),
                    metadata(1),
                    RawRequests.handshake("GSSAPI"),
                    RawRequests.authenticate("\0user\0token"));
            for (byte[] input : refused) {
                EmbeddedChannel client = secured.connect();
                send(client, input);
                assertThat(client.isOpen()).isFalse();
            }
            assertThat(secured.calls).isEmpty();
            assertThat(secured.log)
                    .filteredOn(line -> line.startsWith("denied "))
                    .hasSize(3);
            assertThat(Stream.generate(secured::connect).limit(100).filter(EmbeddedChannel::isOpen))
                    .hasSize(63);

            send(silent, frame(ApiKeys.API_VERSIONS.id, 0, ints()));
            assertThat(received(silent)).hasSize(1);
            secured.pass(KafkaConnection.AUTHENTICATION_TIMEOUT);
            assertThat(silent.isOpen()).isFalse();
        }
    }
}
