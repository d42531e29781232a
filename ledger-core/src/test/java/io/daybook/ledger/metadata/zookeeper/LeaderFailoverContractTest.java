package io.daybook.ledger.metadata.zookeeper;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStoreContract;
import io.daybook.base.time.SystemClock;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the contract against three servers. The leader is killed before each test, so the test starts during the
 * election, with suspended sessions, and continues on the two remaining servers.
 */
@Tag("process")
@Timeout(120)
final class LeaderFailoverContractTest extends MetaStoreContract {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @TempDir
    static Path directory;

    private static Ensemble ensemble;
    private static ThreadLoop loop;
    private static int tests;

    private ZooKeeperMetaStore store;
    private ZooKeeperMetaStore other;

    @BeforeAll
    static void startEnsemble() throws Exception {
        ensemble = new Ensemble(directory);
        loop = ThreadLoop.start("db-test", SystemClock.INSTANCE);
    }

    @AfterAll
    static void stopEnsemble() throws Exception {
        ensemble.close();
        loop.close();
    }

    @BeforeEach
    void connectAndKillLeader() {
        tests++;
        store = await(ZooKeeperMetaStore.open(ensemble.uri(), TIMEOUT, TIMEOUT, loop));
        other = await(ZooKeeperMetaStore.open(ensemble.uri(), TIMEOUT, TIMEOUT, loop));
        CompletableFuture<Void> bothSuspended = CompletableFuture.allOf(suspension(store), suspension(other));
        ensemble.killLeader();
        // A write on a connection that is about to be lost would be ambiguous, which LeaderFailoverTest covers.
        await(bothSuspended);
    }

    @AfterEach
    void disconnectAndRestart() throws Exception {
        store.close();
        other.close();
        ensemble.restartKilled();
    }

    private static CompletableFuture<Void> suspension(MetaStore client) {
        CompletableFuture<Void> suspended = new CompletableFuture<>();
        client.watchSession(
                state -> {
                    if (state == MetaStore.Session.SUSPENDED) {
                        suspended.complete(null);
                    }
                },
                loop);
        return suspended;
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

    /** Closes the session through a second connection. */
    @Override
    protected void expireSession() {
        try {
            ZooKeeper originalClient = store.connection();
            CompletableFuture<Void> connected = new CompletableFuture<>();
            ZooKeeper secondClient = new ZooKeeper(
                    ensemble.uri().connectString(),
                    (int) TIMEOUT.toMillis(),
                    event -> {
                        if (event.getState() == KeeperState.SyncConnected) {
                            connected.complete(null);
                        }
                    },
                    originalClient.getSessionId(),
                    originalClient.getSessionPasswd());
            await(connected);
            secondClient.close();
        } catch (Exception failed) {
            throw new AssertionError(failed);
        }
    }

    @Override
    protected <T> T await(CompletionStage<T> stage) {
        return Awaiting.real(stage);
    }
}
