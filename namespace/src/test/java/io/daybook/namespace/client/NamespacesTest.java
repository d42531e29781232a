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
    void theExampleOfTheReadmeWorks() {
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
    void aMalformedUriIsRejectedImmediately() {
        assertThatThrownBy(() -> Namespaces.connect("here")).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void aClusterThatDoesNotRespondIsUnavailable() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            String unresponsiveAddress = "127.0.0.1:" + silent.getLocalPort();

            var connected = Namespaces.connect("zk+hierarchical://" + unresponsiveAddress + "/ledgers");

            assertThatThrownBy(connected::join)
                    .hasCauseInstanceOf(StreamException.Unavailable.class)
                    .hasMessageContaining(unresponsiveAddress);
        }
    }

    @Test
    void closeIsSafeTwiceConcurrentlyAndInACallback() {
        try (Namespace twice = Namespaces.connect(uri).join()) {
            twice.close();
        }
        Namespace atOnce = Namespaces.connect(uri).join();
        soon(CompletableFuture.allOf(
                CompletableFuture.runAsync(atOnce::close), CompletableFuture.runAsync(atOnce::close)));
        Namespace inAStage = Namespaces.connect(uri).join();
        soon(inAStage.list("").thenAccept(names -> inAStage.close()));
        inAStage.close();

        assertThatThrownBy(() -> soon(inAStage.list(""))).hasCauseInstanceOf(StreamException.Closed.class);
    }

    @Test
    void aLedgerClientAndItsResultsCanBeClosedTwiceAndInACallback() {
        LedgerClient client = LedgerClients.connect(uri).join();
        LedgerWriter writer = soon(client.create(LedgerOptions.DEFAULT));
        soon(writer.append(Unpooled.copiedBuffer(new byte[] {1})));
        soon(writer.append(Unpooled.copiedBuffer(new byte[] {2})));
        soon(writer.close());
        LedgerReader reader = soon(client.open(writer.ledger(), OpenOptions.DEFAULT));
        LedgerEntries first = soon(reader.read(0, 0));
        first.close();
        LedgerEntries second = soon(reader.read(1, 1));
        // A second close must not release the memory that the second result now uses.
        first.close();

        assertThat(second.entries().get(0).bytes()).containsExactly(2);
        assertThatThrownBy(() -> first.entries().get(0).bytes()).isInstanceOf(IllegalStateException.class);
        second.close();
        reader.close();
        reader.close();
        soon(client.list().thenAccept(all -> client.close()));
        client.close();
        assertThatThrownBy(() -> soon(client.list())).hasCauseInstanceOf(LedgerException.HandleClosed.class);
    }

    @Test
    void closeFailsPendingCalls() {
        Namespace namespace = Namespaces.connect(uri).join();
        Namespace owner = Namespaces.connect(uri).join();
        soon(owner.create("awaited", StreamConfig.DEFAULT));
        soon(owner.openWriter("awaited"));
        StreamReader reader = soon(namespace.openReader("awaited", StartPosition.head()));
        CompletableFuture<Records> next = reader.next();
        CompletableFuture<StreamWriter> writer =
                namespace.openWriter("awaited", WriterOptions.waiting(Duration.ofSeconds(Long.MAX_VALUE)));

        namespace.close();

        assertThatThrownBy(() -> soon(next)).hasCauseInstanceOf(StreamException.Closed.class);
        assertThatThrownBy(() -> soon(writer)).hasCauseInstanceOf(StreamException.Closed.class);
        owner.close();
    }

    @Test
    void blockingInACallbackFailsWithAnExplanation() {
        try (Namespace namespace = Namespaces.connect(uri).join()) {
            soon(namespace.create("impatient", StreamConfig.DEFAULT));
            StreamWriter writer = soon(namespace.openWriter("impatient"));

            CompletableFuture<AppendResult> second = writer.append(LogRecord.of("first"))
                    .thenApply(done -> writer.append(LogRecord.of("second")).join());

            assertThatThrownBy(() -> soon(second))
                    .hasCauseInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("db-client-0")
                    .hasMessageContaining("thenCompose");
            assertThat(soon(writer.append(LogRecord.of("third"))).firstOffset()).isEqualTo(2);
        }
    }

    @Test
    void aBugOnTheLoopFailsPendingCallsAndCloseStillWorks() {
        CompletableFuture<String> reported = new CompletableFuture<>();
        NettyLoops threads =
                NettyLoops.start("broken", 1, SystemClock.INSTANCE, (name, failure) -> reported.complete(name));
        Loop loop = threads.loops().all().get(0);
        NettyTransport transport = NettyTransport.open(threads, DataSize.mebibytes(5));
        MetaStore store = soon(ZooKeeperMetaStore.open(cluster.uri(), Duration.ofSeconds(10), loop));
        Entropy entropy = new SecureEntropy();
        LedgerClient ledgers = soon(
                LedgerClients.open(ClientConfig.DEFAULT, cluster.uri(), store, transport, threads.loops(), entropy));
        Namespace namespace = soon(Namespaces.open(
                NamespaceConfig.DEFAULT, store, ledgers, threads.loops(), entropy, SystemClock.INSTANCE));
        soon(namespace.create("broken", StreamConfig.DEFAULT));
        StreamWriter writer = soon(namespace.openWriter("broken"));
        StreamReader reader = soon(namespace.openReader("broken", StartPosition.head()));
        LedgerWriter ledger = soon(ledgers.create(LedgerOptions.DEFAULT));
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

        assertThat(soon(reported)).isEqualTo("broken-0");
        for (CompletableFuture<?> each : waiting) {
            assertThatThrownBy(() -> soon(each)).isInstanceOf(IllegalArgumentException.class);
        }
        assertThatThrownBy(() -> soon(writer.append(LogRecord.of("late"))))
                .hasCauseInstanceOf(StreamException.Closed.class);
        namespace.close();
        ledgers.close();
        transport.close();
        store.close();
        threads.close();
    }

    private static <T> T soon(CompletableFuture<T> future) {
        try {
            return future.get(20, TimeUnit.SECONDS);
        } catch (ExecutionException failed) {
            throw new IllegalArgumentException(failed.getMessage(), failed.getCause());
        } catch (InterruptedException | TimeoutException late) {
            throw new AssertionError(late);
        }
    }
}
