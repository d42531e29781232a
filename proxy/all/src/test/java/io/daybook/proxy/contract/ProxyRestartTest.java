package io.daybook.proxy.contract;

import static io.daybook.proxy.contract.ClientContract.assertThatFailureOf;
import static io.daybook.proxy.contract.ClientContract.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.ProxyClient;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The contract holds while proxies stop, crash and return. */
@Timeout(60)
class ProxyRestartTest {
    private final String name = ClientContract.newName();

    /** The start of the shared cluster must not count towards the timeout of the first test. */
    @BeforeAll
    static void startCluster() {
        assertThat(ClientKind.proxyUrl()).isNotEmpty();
    }

    private Daybook connect(String uri, Map<String, String> settings) {
        Daybook daybook = Daybook.connect(uri, settings);
        daybook.createIfMissing(name);
        return daybook;
    }

    @Test
    void failsOverWritersReadersAndCursorsWhenProxyStops() {
        String stopping = ClientKind.proxies().start(ProxyConfig.DEFAULT);
        try (Daybook daybook = connect(ClientKind.uriOf(stopping, ClientKind.proxyUrl()), Map.of());
                LogReader reader = daybook.openReader(name, "c")) {
            StreamWriter writer = await(daybook.async().openWriter(name));
            List<CompletableFuture<AppendResult>> results = new ArrayList<>();
            for (int i = 0; i < 2_000; i++) {
                results.add(writer.append(LogRecord.of("" + i)));
                if (i == 1_000) {
                    await(results.get(500));
                    ClientKind.proxies().stop(stopping);
                }
            }

            for (int i = 0; i < 2_000; i++) {
                assertThat(await(results.get(i)).firstOffset()).isEqualTo(i);
                assertThat(reader.next().text()).isEqualTo("" + i);
            }
            reader.commit();
            assertThat(await(daybook.async().cursors(name)).get(0).offset()).isEqualTo(2_000);
        }
    }

    @Test
    void retriesEveryOperationUntilOnlyProxyRestarts() throws IOException {
        try (TcpRelay relay = new TcpRelay(ClientKind.proxyUrl());
                Daybook daybook = connect(ClientKind.uriOf(relay.address()), Map.of())) {
            Namespace namespace = daybook.async();
            StreamWriter writer = await(namespace.openWriter(name));
            await(writer.append(LogRecord.of("a")));
            StreamReader reader = await(namespace.openReader(name, StartPosition.offset(1)));
            StreamCursor cursor = await(namespace.openCursor(name, "c", CursorOptions.DEFAULT));

            relay.cut();
            CompletableFuture<AppendResult> append = writer.append(LogRecord.of("b"));
            CompletableFuture<Records> read = reader.next();
            CompletableFuture<Void> commit = cursor.commit(1);
            CompletableFuture<StreamInfo> description = namespace.describe(name);
            Awaiting.until("the client has retried", () -> relay.refused() >= 3);
            relay.restore();

            assertThat(await(append).firstOffset()).isEqualTo(1);
            assertThat(ClientContract.texts(await(read))).containsExactly("b");
            assertThat(await(description).name()).isEqualTo(name);
            await(commit);
            assertThat(await(namespace.cursors(name)).get(0).offset()).isEqualTo(1);
        }
    }

    @Test
    void doesNotResumeCursorAfterAnotherConsumerAcquiredAndReleasedIt() throws IOException {
        try (TcpRelay relay = new TcpRelay(ClientKind.proxyUrl());
                Daybook daybook = connect(ClientKind.uriOf(relay.address()), Map.of());
                Daybook other = ClientKind.PROXY.connect()) {
            CursorOptions takeOver = CursorOptions.DEFAULT.withTakeOver(true);
            StreamCursor cursor = await(daybook.async().openCursor(name, "c", takeOver));

            relay.cut();
            await(await(other.async().openCursor(name, "c", takeOver)).release());
            relay.restore();

            assertThatFailureOf(cursor.closed()).isInstanceOf(StreamException.CursorFenced.class);
            assertThatFailureOf(cursor.commit(0)).isInstanceOf(StreamException.CursorFenced.class);
        }
    }

    @Test
    void failsAfterRetryTimeoutAndRecoversWhenProxyRestarts() throws IOException {
        try (TcpRelay relay = new TcpRelay(ClientKind.proxyUrl());
                Daybook daybook =
                        connect(ClientKind.uriOf(relay.address()), Map.of("client.proxy.retry-timeout", "50ms"))) {
            Namespace namespace = daybook.async();
            StreamWriter writer = await(namespace.openWriter(name));
            StreamReader reader = await(namespace.openReader(name, StartPosition.head()));
            StreamCursor cursor = await(namespace.openCursor(name, "c", CursorOptions.DEFAULT));

            relay.cut();
            Awaiting.until("the client has noticed", () -> relay.refused() >= 1);
            CompletableFuture<AppendResult> append = writer.append(LogRecord.of("lost"));
            assertThat(List.of(append, reader.next(), cursor.commit(0), namespace.describe(name)))
                    .allSatisfy(call -> assertThatFailureOf(call)
                            .isInstanceOf(StreamException.Unavailable.class)
                            .hasMessageContaining(relay.address()));
            assertThatFailureOf(append).extracting("outcome").isEqualTo(Outcome.NOT_APPLIED);
            relay.restore();

            assertThat(await(writer.append(LogRecord.of("a"))).firstOffset()).isZero();
            assertThat(ClientContract.texts(await(reader.next()))).containsExactly("a");
            await(cursor.commit(1));
        }
    }

    @Test
    void keepsOrderedWriterStoppedAfterRetryTimeout() throws IOException {
        try (TcpRelay relay = new TcpRelay(ClientKind.proxyUrl());
                Daybook daybook =
                        connect(ClientKind.uriOf(relay.address()), Map.of("client.proxy.retry-timeout", "50ms"))) {
            List<StreamWriter> writers = List.of(
                    await(daybook.namespace().openWriter(name, WriterOptions.ORDERED)),
                    await(daybook.async().openWriter(name, WriterOptions.ORDERED)));

            relay.cut();
            for (StreamWriter writer : writers) {
                assertThatFailureOf(writer.append(LogRecord.of("lost")))
                        .isInstanceOf(StreamException.Unavailable.class);
            }
            relay.restore();

            for (StreamWriter writer : writers) {
                assertThatFailureOf(writer.append(LogRecord.of("later"))).isInstanceOf(StreamException.Closed.class);
                await(writer.close());
            }
            assertThat(daybook.describe(name).tail()).isZero();
        }
    }

    @Test
    void failsToConnectImmediatelyWithoutProxy() throws IOException {
        try (TcpRelay relay = new TcpRelay(ClientKind.proxyUrl())) {
            relay.cut();

            assertThatThrownBy(() -> Daybook.connect(ClientKind.uriOf(relay.address())))
                    .isInstanceOf(StreamException.Unavailable.class)
                    .hasMessageContaining(relay.address())
                    .extracting("outcome")
                    .isEqualTo(Outcome.NOT_APPLIED);
            assertThat(relay.refused()).isEqualTo(1);
            Daybook.connect(ClientKind.uriOf(relay.address(), ClientKind.proxyUrl()))
                    .close();
        }
    }

    @Test
    @Tag("process")
    void skipsProxyThatAcceptsConnectionsButNeverResponds() throws IOException {
        try (ServerSocket frozen = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String uri = ClientKind.uriOf("127.0.0.1:" + frozen.getLocalPort(), ClientKind.proxyUrl());

            await(ProxyClient.connect(uri)).close();
        }
    }

    @Test
    void rejectsMalformedAddress() {
        for (String uri : List.of(
                "daybook:",
                "daybook://",
                "daybook://host",
                "daybook://host:x",
                "daybook://host:99999",
                "daybook://a:1,")) {
            assertThatThrownBy(() -> Daybook.connect(uri)).as(uri).isInstanceOf(IllegalArgumentException.class);
        }
    }

    @Test
    void returnsOffsetsOfNumberedAppendsOfDifferentSizesThroughLostConnections() throws IOException {
        try (TcpRelay relay = new TcpRelay(ClientKind.proxyUrl());
                Daybook daybook = connect(ClientKind.uriOf(relay.address()), Map.of())) {
            StreamWriter writer = await(daybook.namespace().openWriter(name, WriterOptions.takingOver()));
            List<CompletableFuture<AppendResult>> results = new ArrayList<>();
            for (int i = 0; i < 12_000; i++) {
                results.add(writer.append(
                        Collections.nCopies(1 + i % 2, LogRecord.of("r")),
                        AppendOptions.DEFAULT.withProducer(new ProducerSequence(7, 0, i))));
                if (i % 3_000 == 2_999) {
                    await(results.get(i - 2_900));
                    relay.cut();
                    relay.restore();
                }
            }

            for (int i = 0; i < results.size(); i++) {
                assertThat(await(results.get(i)).firstOffset()).isEqualTo(i + i / 2);
            }
        }
    }
}
