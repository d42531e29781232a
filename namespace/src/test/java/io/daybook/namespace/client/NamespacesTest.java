package io.daybook.namespace.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.base.time.SystemClock;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.ledger.metadata.zookeeper.ZooKeeperMetaStore;
import io.daybook.ledger.transport.NettyLoops;
import io.daybook.ledger.transport.NettyTransport;
import io.daybook.namespace.Namespace;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class NamespacesTest {
    private static EmbeddedBookies cluster;
    private static String uri;

    @BeforeAll
    static void start() {
        cluster = EmbeddedBookies.start(3);
        uri = cluster.uri().toString();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void runsReadmeExample() {
        try (Namespace namespace = Namespaces.connect(uri).join()) {
            namespace.create("numbers", StreamConfig.DEFAULT).join();
            StreamWriter writer = namespace.openWriter("numbers").join();
            writer.append(LogRecord.of("hello")).join();
            writer.close().join();
        }

        try (Namespace namespace = Namespaces.connect(uri).join();
                StreamReader reader =
                        namespace.openReader("numbers", StartPosition.head()).join()) {
            assertThat(reader.next().join()).extracting(ReadRecord::text).containsExactly("hello");
        }
    }

    @Test
    void rejectsMalformedUriImmediately() {
        assertThatThrownBy(() -> Namespaces.connect("here")).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void reportsUnresponsiveClusterAsUnavailable() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            String unresponsiveAddress = "127.0.0.1:" + silent.getLocalPort();

            var connected = Namespaces.connect("zk+hierarchical://" + unresponsiveAddress + "/ledgers");

            assertThatThrownBy(connected::join)
                    .hasCauseInstanceOf(StreamException.Unavailable.class)
                    .hasMessageContaining(unresponsiveAddress);
        }
    }

    @Test
    void allowsRepeatedAndConcurrentCloseAndCloseInCallback() {
        try (Namespace twice = Namespaces.connect(uri).join()) {
            twice.close();
        }
        Namespace atOnce = Namespaces.connect(uri).join();
        awaitWithTimeout(CompletableFuture.allOf(
                CompletableFuture.runAsync(atOnce::close), CompletableFuture.runAsync(atOnce::close)));
        Namespace inAStage = Namespaces.connect(uri).join();
        awaitWithTimeout(inAStage.list("").thenAccept(names -> inAStage.close()));
        inAStage.close();

        assertThatThrownBy(() -> awaitWithTimeout(inAStage.list(""))).hasCauseInstanceOf(StreamException.Closed.class);
    }

    @Test
    void allowsClosingLedgerClientAndResultsTwiceOrInCallback() {
        LedgerClient client = LedgerClients.connect(uri).join();
        LedgerWriter writer = awaitWithTimeout(client.create(LedgerOptions.DEFAULT));
        awaitWithTimeout(writer.append(Unpooled.copiedBuffer(new byte[] {1})));
        awaitWithTimeout(writer.append(Unpooled.copiedBuffer(new byte[] {2})));
        awaitWithTimeout(writer.close());
        LedgerReader reader = awaitWithTimeout(client.open(writer.ledger(), OpenOptions.DEFAULT));
        LedgerEntries first = awaitWithTimeout(reader.read(0, 0));
        first.close();
        LedgerEntries second = awaitWithTimeout(reader.read(1, 1));
        // A second close must not release the memory that the second result now uses.
        first.close();

        assertThat(second.entries().get(0).bytes()).containsExactly(2);
        assertThatThrownBy(() -> first.entries().get(0).bytes()).isInstanceOf(IllegalStateException.class);
        second.close();
        reader.close();
        reader.close();
        awaitWithTimeout(client.list().thenAccept(all -> client.close()));
        client.close();
        assertThatThrownBy(() -> awaitWithTimeout(client.list()))
                .hasCauseInstanceOf(LedgerException.HandleClosed.class);
    }

    @Test
    void closeFailsPendingCalls() {
        Namespace namespace = Namespaces.connect(uri).join();
        Namespace owner = Namespaces.connect(uri).join();
        awaitWithTimeout(owner.create("awaited", StreamConfig.DEFAULT));
        awaitWithTimeout(owner.openWriter("awaited"));
        StreamReader reader = awaitWithTimeout(namespace.openReader("awaited", StartPosition.head()));
        CompletableFuture<Records> next = reader.next();
        CompletableFuture<StreamWriter> writer =
                namespace.openWriter("awaited", WriterOptions.waiting(Duration.ofSeconds(Long.MAX_VALUE)));

        namespace.close();

        assertThatThrownBy(() -> awaitWithTimeout(next)).hasCauseInstanceOf(StreamException.Closed.class);
        assertThatThrownBy(() -> awaitWithTimeout(writer)).hasCauseInstanceOf(StreamException.Closed.class);
        owner.close();
    }

    @Test
    void rejectsBlockingCallInCallback() {
        try (Namespace namespace = Namespaces.connect(uri).join()) {
            awaitWithTimeout(namespace.create("impatient", StreamConfig.DEFAULT));
            StreamWriter writer = awaitWithTimeout(namespace.openWriter("impatient"));

            CompletableFuture<AppendResult> second = writer.append(LogRecord.of("first"))
                    .thenApply(done -> writer.append(LogRecord.of("second")).join());

            assertThatThrownBy(() -> awaitWithTimeout(second))
                    .hasCauseInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("db-client-")
                    .hasMessageContaining("thenCompose");
            assertThat(awaitWithTimeout(writer.append(LogRecord.of("third"))).firstOffset())
                    .isEqualTo(2);
        }
    }

    @Test
    void failsPendingCallsAndStillClosesAfterBugOnLoop() {
        CompletableFuture<String> reported = new CompletableFuture<>();
        NettyLoops threads =
                NettyLoops.start("broken", 1, SystemClock.INSTANCE, (name, failure) -> reported.complete(name));
        Loop loop = threads.loops().all().get(0);
        NettyTransport transport = NettyTransport.open(threads, DataSize.mebibytes(5));
        MetaStore store = awaitWithTimeout(ZooKeeperMetaStore.open(cluster.uri(), Duration.ofSeconds(10), loop));
        Entropy entropy = new SecureEntropy();
        LedgerClient ledgers = awaitWithTimeout(
                LedgerClients.open(ClientConfig.DEFAULT, cluster.uri(), store, transport, threads.loops(), entropy));
        Namespace namespace = awaitWithTimeout(Namespaces.open(
                NamespaceConfig.DEFAULT, store, ledgers, threads.loops(), entropy, SystemClock.INSTANCE));
        awaitWithTimeout(namespace.create("broken", StreamConfig.DEFAULT));
        StreamWriter writer = awaitWithTimeout(namespace.openWriter("broken"));
        StreamReader reader = awaitWithTimeout(namespace.openReader("broken", StartPosition.head()));
        LedgerWriter ledger = awaitWithTimeout(ledgers.create(LedgerOptions.DEFAULT));
        List<CompletableFuture<?>> waiting = new ArrayList<>();

        loop.execute(() -> {
            waiting.add(writer.append(LogRecord.of("lost")));
            waiting.add(writer.flush());
            waiting.add(writer.closed());
            waiting.add(reader.next());
            waiting.add(namespace.describe("broken"));
            waiting.add(ledger.append(Unpooled.copiedBuffer(new byte[1])));
            waiting.add(ledgers.list());
            throw new IllegalStateException("a bug");
        });

        assertThat(awaitWithTimeout(reported)).isEqualTo("broken-0");
        for (CompletableFuture<?> each : waiting) {
            assertThatThrownBy(() -> awaitWithTimeout(each)).isInstanceOf(IllegalArgumentException.class);
        }
        assertThatThrownBy(() -> awaitWithTimeout(writer.append(LogRecord.of("late"))))
                .hasCauseInstanceOf(StreamException.Closed.class);
        namespace.close();
        ledgers.close();
        transport.close();
        store.close();
        threads.close();
    }

    private static <T> T awaitWithTimeout(CompletableFuture<T> future) {
        try {
            return future.get(20, TimeUnit.SECONDS);
        } catch (ExecutionException failed) {
            throw new IllegalArgumentException(failed.getMessage(), failed.getCause());
        } catch (InterruptedException | TimeoutException late) {
            throw new AssertionError(late);
        }
    }
}
