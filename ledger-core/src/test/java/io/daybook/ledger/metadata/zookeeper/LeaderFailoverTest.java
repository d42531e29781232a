package io.daybook.ledger.metadata.zookeeper;

import static io.daybook.base.exec.Awaiting.real;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.base.time.SystemClock;
import io.daybook.ledger.metadata.MetadataUri;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks that a write is applied at most once when the leader of three servers is killed. */
@Timeout(120)
final class LeaderFailoverTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final byte[] DATA = {1};

    @TempDir
    static Path directory;

    private static Ensemble ensemble;
    private static ThreadLoop loop;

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

    /** The writes are unconditional, so a repeated write would be visible as an extra version or an extra child. */
    @Test
    void reportsLostResponseAsAmbiguousAndDoesNotRepeatWrite() throws Exception {
        try (SilentRelay relay = SilentRelay.to(ensemble.follower());
                ZooKeeperMetaStore observer = open(ensemble.uri());
                ZooKeeperMetaStore client = open(new MetadataUri(List.of(relay.address()), null, "/ledgers"))) {
            for (String name : List.of("set", "multi", "create", "delete", "waiting")) {
                real(client.ensure("/lost/" + name, loop));
            }
            long session = client.sessionId();

            relay.dropResponses(true);
            List<CompletionStage<?>> writes = List.of(
                    client.cas("/lost/set", DATA, MetaStore.ANY_VERSION, loop),
                    client.multi(List.of(new Op.Set("/lost/multi", DATA, MetaStore.ANY_VERSION)), loop),
                    client.create("/lost/create/n-", DATA, Mode.EPHEMERAL_SEQUENTIAL, loop),
                    client.delete("/lost/delete", MetaStore.ANY_VERSION, loop));
            Awaiting.until("the writes are applied", () -> real(observer.get("/lost/delete", loop)) == null);
            real(observer.ensure("/lost/delete", loop));
            CompletionStage<MetaStore.Node> read = client.getLinearizable("/lost/set", loop);
            ensemble.killLeader();

            assertThat(writes)
                    .allSatisfy(write -> assertThat(real(failureKind(write))).isEqualTo(Kind.AMBIGUOUS));
            Awaiting.until("the session is suspended", () -> client.connection() == null);
            CompletionStage<Integer> waiting = client.cas("/lost/waiting", DATA, MetaStore.ANY_VERSION, loop);
            relay.dropResponses(false);

            assertThat(real(read).version()).isOne();
            assertThat(real(waiting)).isOne();
            assertThat(client.sessionId()).isEqualTo(session);
            for (String name : List.of("set", "multi", "waiting")) {
                assertThat(version(client, "/lost/" + name)).as(name).isOne();
            }
            assertThat(real(client.children("/lost/create", loop))).hasSize(1);
            assertThat(real(client.get("/lost/delete", loop))).isNotNull();
        }
        ensemble.restartKilled();
    }

    @Test
    void closingEndsAllThreadsOfTheStore() {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        ZooKeeperMetaStore store = open(ensemble.uri());
        List<Thread> started = Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> !before.contains(thread) && thread.getName().startsWith("db-"))
                .toList();
        assertThat(started)
                .anyMatch(thread -> thread.getName().startsWith("db-curator"))
                .allMatch(Thread::isDaemon);

        store.close();

        Awaiting.until("the threads have ended", () -> started.stream().noneMatch(Thread::isAlive));
    }

    @Test
    @Tag("process")
    void appliesEachWriteAtMostOnceAcrossFailovers() throws Exception {
        try (ZooKeeperMetaStore client = open(ensemble.uri())) {
            AtomicBoolean stop = new AtomicBoolean();
            List<Writer> writers = new ArrayList<>();
            for (int i = 0; i < 16; i++) {
                real(client.ensure("/stream/" + i, loop));
                writers.add(new Writer(client, "/stream/" + i, stop));
            }
            writers.forEach(Writer::write);

            for (int failover = 0; failover < 3; failover++) {
                ensemble.killLeader();
                ensemble.restartKilled();
                for (Writer writer : writers) {
                    int before = writer.acknowledged.get();
                    Awaiting.until(
                            "writes continue", () -> writer.stopped.isDone() || writer.acknowledged.get() > before + 1);
                }
            }
            stop.set(true);

            writers.forEach(writer -> real(writer.stopped));
            assertThat(writers).anyMatch(writer -> writer.ambiguous.get() > 0);
            for (Writer writer : writers) {
                int acknowledged = writer.acknowledged.get();
                assertThat(version(client, writer.path)).isBetween(acknowledged, acknowledged + writer.ambiguous.get());
            }
        }
    }

    /** Increments the version of one node, one write at a time, and counts the outcomes. */
    private static final class Writer {
        private final MetaStore client;
        private final String path;
        private final AtomicBoolean stop;
        private final AtomicInteger acknowledged = new AtomicInteger();
        private final AtomicInteger ambiguous = new AtomicInteger();
        private final CompletableFuture<Void> stopped = new CompletableFuture<>();

        Writer(MetaStore client, String path, AtomicBoolean stop) {
            this.client = client;
            this.path = path;
            this.stop = stop;
        }

        void write() {
            failureKind(client.cas(path, DATA, MetaStore.ANY_VERSION, loop)).thenAccept(kind -> {
                (kind == null ? acknowledged : ambiguous).incrementAndGet();
                if (kind != null && kind != Kind.AMBIGUOUS) {
                    stopped.completeExceptionally(new AssertionError("a write failed with " + kind));
                } else if (stop.get()) {
                    stopped.complete(null);
                } else {
                    write();
                }
            });
        }
    }

    private static ZooKeeperMetaStore open(MetadataUri uri) {
        return real(ZooKeeperMetaStore.open(uri, TIMEOUT, TIMEOUT, loop));
    }

    private static int version(MetaStore client, String path) {
        return real(client.getLinearizable(path, loop)).version();
    }

    /** Completes with null if {@code write} succeeds. */
    private static CompletionStage<Kind> failureKind(CompletionStage<?> write) {
        return write.handle(
                (value, failure) -> failure == null ? null : ((MetaException) Futures.cause(failure)).kind());
    }
}
