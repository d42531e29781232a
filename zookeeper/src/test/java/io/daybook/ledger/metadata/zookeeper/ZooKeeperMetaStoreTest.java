package io.daybook.ledger.metadata.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStoreContract;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.base.time.Clock;
import io.daybook.base.time.SystemClock;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Password;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.CasOutcome;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.ledger.metadata.repair.RepairLocks;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.suite.TestPorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
final class ZooKeeperMetaStoreTest extends MetaStoreContract {
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(4);

    @TempDir
    static Path directory;

    private static LoopbackServer server;
    private static ThreadLoop loop;
    private static int tests;

    private ZooKeeperMetaStore store;
    private ZooKeeperMetaStore other;

    @BeforeAll
    static void startServer() {
        server = LoopbackServer.start(directory, 0);
        loop = ThreadLoop.start("db-test", SystemClock.INSTANCE);
    }

    @AfterAll
    static void stopServer() {
        server.close();
        loop.close();
    }

    @BeforeEach
    void connect() {
        tests++;
        store = Awaiting.real(ZooKeeperMetaStore.open(server.uri(), SESSION_TIMEOUT, loop));
        other = Awaiting.real(ZooKeeperMetaStore.open(server.uri(), SESSION_TIMEOUT, loop));
    }

    @AfterEach
    void disconnect() {
        store.close();
        other.close();
    }

    @Override
    protected MetaStore store() {
        return store;
    }

    @Override
    protected MetaStore otherStore() {
        return other;
    }

    @Override
    protected Loop loop() {
        return loop;
    }

    @Override
    protected String root() {
        return "/test-" + tests;
    }

    /**
     * Expires the session in the way that ZooKeeper documents: opens a second connection to it and closes that
     * connection.
     */
    @Override
    protected void expireSession() {
        try {
            ZooKeeper originalClient = store.connection();
            CompletableFuture<Void> connected = new CompletableFuture<>();
            ZooKeeper secondClient = new ZooKeeper(
                    server.address().toString(),
                    (int) SESSION_TIMEOUT.toMillis(),
                    event -> connected.complete(null),
                    originalClient.getSessionId(),
                    originalClient.getSessionPasswd());
            Awaiting.real(connected);
            secondClient.close();
        } catch (Exception failed) {
            throw new AssertionError(failed);
        }
    }

    @Override
    protected <T> T await(CompletionStage<T> stage) {
        return Awaiting.real(stage);
    }

    @Test
    void acceptsAResponseThatHasWaitedForABusyLoopBeyondTheTimeout() {
        AtomicLong nanos = new AtomicLong();
        Clock clock = new Clock() {
            @Override
            public long nanos() {
                return nanos.get();
            }

            @Override
            public long millis() {
                return 0;
            }
        };
        try (ThreadLoop busy = ThreadLoop.start("db-busy", clock)) {
            CompletableFuture<String> created = new CompletableFuture<>();
            busy.execute(() -> {
                store.create(root(), new byte[0], MetaStore.Mode.PERSISTENT, busy)
                        .onComplete(created::complete, created::completeExceptionally);
                // Responses arrive in order.
                CountDownLatch arrived = new CountDownLatch(1);
                store.get(root(), loop).onComplete(node -> arrived.countDown(), created::completeExceptionally);
                Awaiting.until("the response has arrived", () -> arrived.getCount() == 0);
                nanos.addAndGet(Duration.ofMinutes(1).toNanos());
            });

            assertThat(Awaiting.real(created)).isEqualTo(root());
        }
    }

    @Test
    void reportsWhichAddressDidNotRespond(@TempDir Path elsewhere) {
        HostPort silent;
        try (LoopbackServer gone = LoopbackServer.start(elsewhere, TestPorts.reserve())) {
            silent = gone.address();
        }
        MetadataUri uri = new MetadataUri(List.of(silent), null, "/ledgers");

        assertThatThrownBy(() -> await(ZooKeeperMetaStore.open(uri, SESSION_TIMEOUT, Duration.ofMillis(300), loop)))
                .isInstanceOfSatisfying(
                        MetaException.class,
                        failure -> assertThat(failure.kind()).isEqualTo(Kind.UNAVAILABLE))
                .hasMessageContaining(silent.toString())
                .hasMessageContaining("check that one is running there");
    }

    @Test
    void rejectsRequestsThatWouldMakeZooKeeperDropTheConnection() {
        assertThatThrownBy(() -> await(store.create("/big", new byte[1 << 20], MetaStore.Mode.PERSISTENT, loop)))
                .isInstanceOfSatisfying(
                        MetaException.class,
                        failure -> assertThat(failure.kind()).isEqualTo(Kind.REFUSED))
                .hasMessageContaining("1048576 bytes");
    }

    @Test
    void neverSendsSessionBoundRequestInAnotherSession() {
        MetaStore bound = store.inSession(store.sessionId());
        assertThat(await(bound.get("/", loop))).isNotNull();
        CompletableFuture<Void> renewed = new CompletableFuture<>();
        store.watchSession(
                state -> {
                    if (state == MetaStore.Session.RENEWED) {
                        renewed.complete(null);
                    }
                },
                loop);

        expireSession();
        await(renewed);

        assertThatThrownBy(() -> await(bound.create("/late", new byte[0], MetaStore.Mode.PERSISTENT, loop)))
                .isInstanceOfSatisfying(
                        MetaException.class,
                        failure -> assertThat(failure.kind()).isEqualTo(Kind.UNAVAILABLE));
        assertThat(await(store.get("/late", loop))).isNull();
    }

    @Test
    void rejectsInvalidPaths() {
        assertThatThrownBy(() -> await(store.get("no-slash", loop)))
                .isInstanceOfSatisfying(
                        MetaException.class,
                        failure -> assertThat(failure.kind()).isEqualTo(Kind.REFUSED));
        assertThatThrownBy(() -> store.watch("no-slash", () -> {}, loop)).isInstanceOf(IllegalArgumentException.class);

        // After an expiry, the store registers every watch again.
        expireSession();

        await(store.getLinearizable("/", loop));
    }

    @Test
    void waitsDuringAnOutageAndThenReportsThatNoServerResponds(@TempDir Path elsewhere) {
        LoopbackServer first = LoopbackServer.start(elsewhere, TestPorts.reserve());
        int port = first.address().port();
        try (ZooKeeperMetaStore client = Awaiting.real(ZooKeeperMetaStore.open(first.uri(), SESSION_TIMEOUT, loop))) {
            await(client.ensure("/a/b", loop));
            await(client.ensure("/c", loop));
            CompletableFuture<Void> suspended = new CompletableFuture<>();
            client.watchSession(
                    state -> {
                        if (state == MetaStore.Session.SUSPENDED) {
                            suspended.complete(null);
                        }
                    },
                    loop);
            CompletableFuture<Void> changed = new CompletableFuture<>();
            client.watch("/a", () -> changed.complete(null), loop);

            first.close();
            await(suspended);
            CompletionStage<List<String>> whileDown = client.children("/a", loop);
            CompletionStage<Void> written = client.delete("/c", MetaStore.ANY_VERSION, loop);
            try (LoopbackServer second = LoopbackServer.start(elsewhere, port)) {
                assertThat(await(whileDown)).containsExactly("b");
                // The write had not been sent, so it could safely wait for the reconnect.
                await(written);
                // The watcher is notified after the reconnect, because the node may have changed.
                await(changed);
            }

            assertThatThrownBy(() -> await(client.get("/a", loop)))
                    .isInstanceOfSatisfying(
                            MetaException.class,
                            failure -> assertThat(failure.kind()).isEqualTo(Kind.UNAVAILABLE))
                    .hasMessageContaining("127.0.0.1:" + port);
        }
    }

    @Test
    void opensANewSessionWhenTheServerWasRestoredFromABackup(@TempDir Path newer, @TempDir Path older) {
        LoopbackServer first = LoopbackServer.start(newer, TestPorts.reserve());
        int port = first.address().port();
        try (ZooKeeperMetaStore client = await(ZooKeeperMetaStore.open(first.uri(), Duration.ofMinutes(1), loop))) {
            await(client.ensure("/a/b/c/d/e/f", loop));
            long session = client.sessionId();

            first.close();

            try (LoopbackServer restored = LoopbackServer.start(older, port)) {
                assertThat(await(client.get("/a", loop))).isNull();
                assertThat(client.sessionId()).isNotEqualTo(session);
            }
        }
    }

    /** The test counts transactions by their ids, which ZooKeeper assigns only to operations that a quorum commits. */
    @Test
    void linearizableReadsShareTransactions() {
        ZxidClient connection = (ZxidClient) store.connection();
        await(store.get("/", loop));
        long before = connection.lastZxid();

        List<CompletionStage<MetaStore.Node>> reads = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            reads.add(store.getLinearizable("/", loop));
        }
        reads.forEach(this::await);

        assertThat(connection.lastZxid() - before).isBetween(1L, 999L);
    }

    @ParameterizedTest
    @ValueSource(ints = {ZooDefs.Perms.READ, ZooDefs.Perms.CREATE})
    void commitsLinearizableReadRegardlessOfRootAcl(int permissions) throws Exception {
        ZxidClient connection = (ZxidClient) store.connection();
        await(store.ensure(root(), loop));
        ACL restricted = new ACL(permissions | ZooDefs.Perms.ADMIN, ZooDefs.Ids.ANYONE_ID_UNSAFE);
        connection.setACL("/", Collections.singletonList(restricted), -1);
        try {
            long before = connection.lastZxid();

            assertThat(await(store.getLinearizable(root(), loop))).isNotNull();

            assertThat(connection.lastZxid()).isGreaterThan(before);
        } finally {
            connection.setACL("/", ZooDefs.Ids.OPEN_ACL_UNSAFE, -1);
        }
    }

    @Test
    void triesTheNextServerWhenOneIsUnresponsive() throws Exception {
        try (SilentRelay silent = SilentRelay.unresponsiveServer();
                SilentRelay another = SilentRelay.unresponsiveServer()) {
            MetadataUri uri =
                    new MetadataUri(List.of(silent.address(), another.address(), server.address()), null, "/ledgers");
            List<CompletionStage<ZooKeeperMetaStore>> opening = new ArrayList<>();
            for (int i = 0; i < 10; i++) {
                // Each client starts with a random server, so the test opens several.
                opening.add(ZooKeeperMetaStore.open(uri, SESSION_TIMEOUT, Duration.ofSeconds(3), loop));
            }

            opening.forEach(each -> await(each).close());
        }
    }

    /** The client notices the silence after two thirds of the session timeout. */
    @Test
    @Tag("process")
    void keepsTheSessionWhenItsServerFallsSilent() throws Exception {
        try (SilentRelay first = SilentRelay.to(server.address());
                SilentRelay second = SilentRelay.to(server.address())) {
            MetadataUri uri = new MetadataUri(List.of(first.address(), second.address()), null, "/ledgers");
            try (ZooKeeperMetaStore client = await(ZooKeeperMetaStore.open(uri, Duration.ofSeconds(10), loop))) {
                long session = client.sessionId();
                boolean onFirst = client.connection()
                        .toString()
                        .contains(":" + first.address().port() + " lastZxid");

                (onFirst ? first : second).beSilent();

                await(client.get("/", loop));
                assertThat(client.sessionId()).isEqualTo(session);
            }
        }
    }

    @Test
    void disablesSaslAndItsReverseLookupWithoutALogin() {
        assertThat(store.connection().getClientConfig().isSaslClientEnabled()).isFalse();
    }

    @Test
    void closesEvenIfTheServerIsUnresponsive() throws Exception {
        try (SilentRelay relay = SilentRelay.to(server.address())) {
            MetadataUri uri = new MetadataUri(List.of(relay.address()), null, "/ledgers");
            ZooKeeperMetaStore client = await(ZooKeeperMetaStore.open(uri, Duration.ofSeconds(60), loop));

            relay.beSilent();

            // Waiting for the server would take as long as the connection timeout of 40 s.
            await(CompletableFuture.runAsync(client::close));
        }
    }

    @Test
    void reportsAConnectionThatIsLostWhileAWatchIsRemoved() throws Exception {
        try (SilentRelay relay = SilentRelay.to(server.address());
                ZooKeeperMetaStore client = await(ZooKeeperMetaStore.open(
                        new MetadataUri(List.of(relay.address()), null, "/ledgers"), Duration.ofSeconds(60), loop))) {
            CompletableFuture<MetaStore.Session> next = new CompletableFuture<>();
            CompletableFuture<Void> armed = new CompletableFuture<>();
            MetaStore.Watch watch = client.watch("/", () -> armed.complete(null), loop);
            await(armed);
            client.watchSession(next::complete, loop);

            relay.dropResponses(true);
            watch.close();
            // The server handles requests in order, so it has received the removal once this node exists.
            client.create("/after-removal", new byte[0], MetaStore.Mode.EPHEMERAL, loop);
            Awaitility.await().until(() -> await(store.get("/after-removal", loop)) != null);
            relay.disconnect();
            relay.dropResponses(false);

            assertThat(await(next)).isEqualTo(MetaStore.Session.SUSPENDED);
        }
    }

    @Test
    void endsTheSessionBeforeCloseReturns() {
        ZooKeeperMetaStore client = await(ZooKeeperMetaStore.open(server.uri(), Duration.ofSeconds(60), loop));
        await(client.create("/closing", new byte[0], MetaStore.Mode.EPHEMERAL, loop));

        client.close();

        assertThat(await(store.getLinearizable("/closing", loop))).isNull();
    }

    @Test
    void appliesTheSystemPropertiesOfZooKeeper() {
        String property = "zookeeper.ssl.trustStore.type";
        System.setProperty(property, "PEM");
        try (ZooKeeperMetaStore client = await(ZooKeeperMetaStore.open(server.uri(), SESSION_TIMEOUT, loop))) {
            assertThat(client.connection())
                    .extracting(handle -> handle.getClientConfig().getProperty(property))
                    .isEqualTo("PEM");
        } finally {
            System.clearProperty(property);
        }
    }

    @Test
    void usesTheNegotiatedSessionTimeout() {
        Duration requestedTimeout = Duration.ofMinutes(5);
        try (ZooKeeperMetaStore client = await(ZooKeeperMetaStore.open(server.uri(), requestedTimeout, loop))) {
            assertThat(client.sessionTimeout(requestedTimeout)).isEqualTo(Duration.ofMinutes(1));
        }
    }

    @Test
    void watchesWorkWithTheOptimizedWatchManager(@TempDir Path elsewhere) {
        try (LoopbackServer optimized = startWith(
                        elsewhere,
                        Map.of(
                                "zookeeper.watchManagerName",
                                "org.apache.zookeeper.server.watch.WatchManagerOptimized"));
                ZooKeeperMetaStore client = await(ZooKeeperMetaStore.open(optimized.uri(), SESSION_TIMEOUT, loop))) {
            await(client.ensure("/a", loop));
            CompletableFuture<Void> grown = new CompletableFuture<>();
            client.watch(
                    "/a",
                    () -> client.children("/a", loop).thenAccept(names -> {
                        if (names.size() < 3) {
                            client.create("/a/" + names.size(), new byte[0], MetaStore.Mode.PERSISTENT, loop);
                        } else {
                            grown.complete(null);
                        }
                    }),
                    loop);

            await(grown);
        }
    }

    @Test
    void reportsThatTheServerRequiresAuthentication(@TempDir Path elsewhere) {
        try (LoopbackServer strict = startWith(
                elsewhere,
                Map.of("zookeeper.enforce.auth.enabled", "true", "zookeeper.enforce.auth.schemes", "digest"))) {
            assertThatThrownBy(() ->
                            await(ZooKeeperMetaStore.open(strict.uri(), SESSION_TIMEOUT, Duration.ofSeconds(1), loop)))
                    .isInstanceOfSatisfying(
                            MetaException.class,
                            failure -> assertThat(failure.kind()).isEqualTo(Kind.REFUSED))
                    .hasMessageContaining("log in");
        }
    }

    /** Starts a server with settings that ZooKeeper reads from system properties. */
    private static LoopbackServer startWith(Path directory, Map<String, String> settings) {
        settings.forEach(System::setProperty);
        try {
            return LoopbackServer.start(directory, 0);
        } finally {
            settings.keySet().forEach(System::clearProperty);
        }
    }

    /** The server must enforce that a repair's metadata change comes from the session that holds the lock. */
    @Test
    void rejectsRepairLockOfEndedSession() {
        await(ClusterLayout.openOrInit(store, server.uri(), new SecureEntropy(), loop));
        SameClusterStore same = await(SameClusterStore.open(store, server.uri(), loop));
        await(new RepairMarks(same, same.cluster()).prepare(loop));
        BookieId bookie = new BookieId("b1");
        RepairLocks locks = new RepairLocks(same, same.cluster(), bookie);
        LedgerMetadata metadata = LedgerMetadata.open(
                new Replication(1, 1, 1), DigestType.CRC32C, Password.EMPTY, List.of(bookie), 0, 0, Map.of());
        LedgerId ledger = await(
                        new LedgerMetadataStore(same, same.cluster(), new SecureEntropy()).create(metadata, loop))
                .id();
        LedgerMetadata next = metadata.withClosed(-1, 0);
        RepairLocks.Lock first = await(locks.take(ledger, loop));
        assertThat(await(locks.take(ledger, loop))).isNull();
        assertThat(await(locks.compareAndSet(first, next, 0, new TreeMap<>(), loop)))
                .isInstanceOf(CasOutcome.Applied.class);

        expireSession();

        assertThatThrownBy(() -> await(locks.compareAndSet(first, next, 1, new TreeMap<>(), loop)))
                .isInstanceOf(MetaException.class)
                .hasMessageContaining("is lost");
        RepairLocks.Lock second = await(locks.take(ledger, loop));
        assertThat(second).isNotNull();
        assertThatThrownBy(() -> await(locks.compareAndSet(first, next, 1, new TreeMap<>(), loop)))
                .hasMessageContaining("is lost");
        assertThat(await(locks.compareAndSet(second, next, 1, new TreeMap<>(), loop)))
                .isInstanceOf(CasOutcome.Applied.class);
        same.close();
    }
}
