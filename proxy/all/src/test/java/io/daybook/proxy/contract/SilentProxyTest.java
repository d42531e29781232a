package io.daybook.proxy.contract;

import static io.daybook.proxy.contract.ClientContract.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.Namespace;
import io.daybook.stream.AppendResult;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The client leaves a proxy that hangs, and no request fails because of that. */
@Tag("process")
@Timeout(120)
class SilentProxyTest {
    private final String name = ClientContract.newName();

    private static Daybook connect(String... proxies) {
        return Daybook.connect(ClientKind.uriOf(proxies), Map.of("client.proxy.retry-timeout", "1s"));
    }

    @Test
    void movesEveryKindOfCallAndReturnsAfterReply() throws Exception {
        try (TcpRelay first = new TcpRelay(ClientKind.proxyUrl());
                TcpRelay second = new TcpRelay(ClientKind.proxyUrl());
                Daybook daybook = connect(first.address(), second.address());
                Daybook other = ClientKind.PROXY.connect()) {
            Namespace namespace = daybook.async();
            daybook.createIfMissing(name);
            StreamWriter writer = await(namespace.openWriter(name));
            await(writer.append(LogRecord.of("a")));
            StreamReader reader = await(namespace.openReader(name, StartPosition.offset(1)));
            StreamCursor cursor = await(namespace.openCursor(name, "c", CursorOptions.DEFAULT));
            CompletableFuture<StreamCursor> standby = other.async().openCursor(name, "c", CursorOptions.DEFAULT);
            AtomicInteger changes = new AtomicInteger();
            AutoCloseable watch = namespace.watch(changes::incrementAndGet);
            Awaiting.until("the watch has started", () -> changes.get() > 0);

            first.freeze();
            changes.set(0);
            CompletableFuture<AppendResult> append = writer.append(LogRecord.of("b"));
            CompletableFuture<Void> commit = cursor.commit(1);
            CompletableFuture<StreamInfo> description = namespace.describe(name);
            CompletableFuture<LogStream> created = namespace.create(name + "-new");

            assertThat(await(append).firstOffset()).isEqualTo(1);
            assertThat(ClientContract.texts(await(reader.next()))).containsExactly("b");
            await(CompletableFuture.allOf(commit, description, created));
            Awaiting.until("the watch has moved", () -> changes.get() > 0);
            assertThat(first.closedByClient())
                    .as("keepalive has closed no connection")
                    .isZero();

            // The proxy now receives the abandoned requests.
            first.thaw();
            await(cursor.commit(2));
            assertThat(standby).isNotDone();
            await(cursor.release());
            assertThat(await(standby).offset()).isEqualTo(2);

            second.freeze();
            assertThat(await(writer.append(LogRecord.of("c"))).firstOffset()).isEqualTo(2);
            assertThat(ClientContract.texts(await(reader.next()))).containsExactly("c");
            watch.close();
        }
    }

    /** Two requests name the cursor: the query of its epoch, and then the takeover. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void movesCursorTakeover(int frozenRequest) throws Exception {
        try (TcpRelay relay = new TcpRelay(ClientKind.proxyUrl());
                Daybook daybook = connect(relay.address(), ClientKind.proxyUrl())) {
            LogStream stream = await(daybook.async().create(name));
            AtomicInteger requests = new AtomicInteger();
            relay.freezeAt(data -> data.contains("billing") && requests.incrementAndGet() == frozenRequest);

            StreamCursor cursor = await(stream.openCursor("billing", CursorOptions.DEFAULT.withTakeOver(true)));

            assertThat(requests).hasValue(frozenRequest);
            assertThat(relay.closedByClient())
                    .as("keepalive has closed no connection")
                    .isZero();
            relay.thaw();
            await(cursor.commit(0));
            await(cursor.release());
        }
    }

    @Test
    void leavesProxyThatHangsBehindLoadBalancer() throws Exception {
        try (TcpRelay first = new TcpRelay(ClientKind.proxyUrl());
                TcpRelay hung = new TcpRelay(ClientKind.proxyUrl());
                TcpRelay healthy = new TcpRelay(ClientKind.proxyUrl());
                TcpRelay balancer = new TcpRelay("http://" + first.address());
                Daybook daybook = connect(balancer.address())) {
            LogStream stream = await(daybook.async().create(name));
            StreamWriter writer = await(daybook.async().openWriter(name));
            await(writer.append(LogRecord.of("a")));
            StreamReader reader = await(stream.openReader(StartPosition.offset(1)));
            StreamCursor cursor = await(stream.openCursor("c", CursorOptions.DEFAULT));

            hung.freeze();
            balancer.balance(hung, healthy, hung);
            first.freeze();
            CompletableFuture<?> calls =
                    CompletableFuture.allOf(writer.append(LogRecord.of("b")), cursor.commit(1), stream.cursors());

            assertThat(ClientContract.texts(await(reader.next()))).containsExactly("b");
            await(calls);
            assertThat(first.closedByClient())
                    .as("keepalive has closed no connection")
                    .isZero();
            Awaiting.until("the unused probes are closed", () -> hung.closedByClient() >= 2);

            // The proxy now receives the abandoned requests.
            first.thaw();
            await(cursor.commit(2));
            assertThat(await(writer.append(LogRecord.of("c"))).firstOffset()).isEqualTo(2);
        }
    }

    @Test
    void leavesProxiesThatHangDuringHandshake() throws Exception {
        try (TcpRelay first = new TcpRelay(ClientKind.proxyUrl());
                TcpRelay second = new TcpRelay(ClientKind.proxyUrl())) {
            first.freeze();
            second.freeze();
            try (Daybook daybook = connect(first.address(), second.address(), ClientKind.proxyUrl())) {
                daybook.createIfMissing(name);
                assertThat(first.closedByClient())
                        .as("keepalive has closed no connection")
                        .isZero();
            }
        }
    }

    @Test
    void reportsSuccessOfChangeWhoseResponseIsLate() throws Exception {
        try (TcpRelay relay = new TcpRelay(ClientKind.proxyUrl());
                Daybook daybook = connect(relay.address(), ClientKind.proxyUrl())) {
            LogStream stream = await(daybook.async().create(name));

            // Connects the stream's loop, which may not be the one that has created it.
            await(stream.cursors());
            relay.freezeResponses();
            CompletableFuture<?> deletion = stream.delete();
            await(daybook.async().defaults());
            for (int i = 0; i < 20; i++) {
                assertThat(await(daybook.async().list(name))).doesNotContain(name);
            }
            relay.thaw();

            await(deletion);
        }
    }
}
