package io.daybook.ledger.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.Password;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.identity.Cookie;
import io.daybook.ledger.metadata.identity.CookieStore;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Loses the response to each metadata write in turn, both after and without applying the write (R7). */
final class LostResponsesTest {
    private static final MetadataUri URI = MetadataUri.parse("zk+hierarchical://metadata:2181/cluster/ledgers");
    private static final LedgerId LEDGER = new LedgerId(7);
    private static final BookieId BOOKIE = new BookieId("b1:3181");
    private static final BookieServiceInfo INFO =
            BookieServiceInfo.of(new HostPort("b1", 3181), new TreeMap<>(Map.of("daybook.boot", "5")));

    private SimWorld world;
    private SimNode node;
    private Loop loop;
    private ClusterLayout cluster;

    /** Runs one operation, and asserts the result that must hold whichever response was lost. */
    private interface Scenario {
        void run(CountedStore store);
    }

    @Test
    void initializesClusterOnce() {
        withEachResponseLost(false, store -> {
            ClusterLayout created = world.await(ClusterLayout.init(store, URI, node.entropy(), loop));

            assertThat(created.tree()).isEqualTo(LedgerTree.HIERARCHICAL);
            assertThat(created.instanceId())
                    .matches("[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}");
            assertThat(world.metadata().children("/cluster/ledgers"))
                    .containsExactlyInAnyOrder("INSTANCEID", "LAYOUT", "available");
            assertThatThrownBy(() -> world.await(ClusterLayout.init(node.metaStore(), URI, node.entropy(), loop)))
                    .isInstanceOfSatisfying(
                            MetaException.class,
                            refused -> assertThat(refused.kind()).isEqualTo(MetaException.Kind.NODE_EXISTS));
            assertThat(world.await(ClusterLayout.openOrInit(node.metaStore(), URI, node.entropy(), loop)))
                    .isEqualTo(created);
        });
    }

    @Test
    void createsLedgerOnceAndRecognizesItByToken() {
        withEachResponseLost(true, store -> {
            NewLedger created = world.await(ledgers(store).create(LEDGER, newMetadata(), loop));

            assertThat(created).isNotNull();
            assertThat(created.record().version()).isZero();
            LedgerMetadata stored =
                    world.await(ledgers(node.metaStore()).read(LEDGER, loop)).value();
            assertThat(stored.creationToken())
                    .isPositive()
                    .isEqualTo(created.record().value().creationToken());
        });
    }

    @Test
    void reportsConflictForLedgerOfAnotherClient() {
        withEachResponseLost(true, store -> {
            world.await(ledgers(node.metaStore()).create(LEDGER, newMetadata(), loop));
            byte[] theirs =
                    world.metadata().node("/cluster/ledgers/00/0000/L0007").data();

            assertThat(world.await(ledgers(store).create(LEDGER, newMetadata(), loop)))
                    .isNull();

            assertThat(world.metadata().node("/cluster/ledgers/00/0000/L0007").data())
                    .isEqualTo(theirs);
        });
    }

    @Test
    void neverGeneratesIdTwice() {
        withEachResponseLost(true, store -> {
            LedgerMetadataStore ownStore = ledgers(store);
            NewLedger first = world.await(ownStore.create(newMetadata(), loop));
            NewLedger second = world.await(ownStore.create(newMetadata(), loop));
            NewLedger third = world.await(ledgers(node.metaStore()).create(newMetadata(), loop));

            assertThat(first.id()).isLessThan(second.id());
            assertThat(second.id()).isLessThan(third.id());
            assertThat(world.await(ownStore.list(loop)))
                    .containsExactly(
                            first.id().value(), second.id().value(), third.id().value());
        });
    }

    @Test
    void appliesChangeOnceAndReturnsItsVersion() {
        withEachResponseLost(true, store -> {
            world.await(ledgers(node.metaStore()).create(LEDGER, newMetadata(), loop));
            LedgerMetadata next = newMetadata().withState(LedgerState.IN_RECOVERY);

            CasOutcome outcome = world.await(ledgers(store).compareAndSet(LEDGER, next, 0, loop));

            assertThat(outcome)
                    .isInstanceOfSatisfying(
                            CasOutcome.Applied.class,
                            applied -> assertThat(applied.written().version()).isEqualTo(1));
            assertThat(world.metadata().node("/cluster/ledgers/00/0000/L0007").version())
                    .isEqualTo(1);
        });
    }

    @Test
    void returnsCurrentMetadataOnConflict() {
        withEachResponseLost(true, store -> {
            LedgerMetadataStore other = ledgers(node.metaStore());
            world.await(other.create(LEDGER, newMetadata(), loop));
            world.await(other.compareAndSet(LEDGER, newMetadata().withClosed(3, 30), 0, loop));

            CasOutcome outcome = world.await(
                    ledgers(store).compareAndSet(LEDGER, newMetadata().withState(LedgerState.IN_RECOVERY), 0, loop));

            assertThat(outcome).isInstanceOfSatisfying(CasOutcome.Conflict.class, conflict -> {
                assertThat(conflict.current().version()).isEqualTo(1);
                assertThat(conflict.current().value().state()).isEqualTo(LedgerState.CLOSED);
            });
        });
    }

    @Test
    void deletesLedgerAndEmptyParents() {
        withEachResponseLost(true, store -> {
            world.await(ledgers(node.metaStore()).create(LEDGER, newMetadata(), loop));

            CasOutcome outcome = world.await(ledgers(store).delete(LEDGER, 0, loop));

            assertThat(outcome).isInstanceOf(CasOutcome.Gone.class);
            assertThat(world.metadata().node("/cluster/ledgers/00/0000/L0007")).isNull();
            assertThat(world.metadata().node(cluster.ownRoot() + "/tombstones/07/7"))
                    .isNotNull();
            assertThat(world.await(ledgers(store).deleted(LEDGER, loop))).isTrue();
            assertThat(world.await(ledgers(store).create(LEDGER, newMetadata(), loop)))
                    .as("the id of a deleted ledger is never reused (R3)")
                    .isNull();
            assertThat(world.await(ledgers(store).compareAndSet(LEDGER, newMetadata(), 0, loop)))
                    .isInstanceOf(CasOutcome.Gone.class);
            assertThat(world.await(ledgers(store).delete(LEDGER, 0, loop))).isInstanceOf(CasOutcome.Gone.class);
        });
    }

    @Test
    void createsChangesAndRemovesCookieOnce() {
        withEachResponseLost(true, store -> {
            CookieStore cookies = new CookieStore(store, cluster);
            Cookie first = new Cookie(BOOKIE, List.of("/j"), List.of("/l"), cluster.instanceId(), null);
            Cookie second = new Cookie(BOOKIE, List.of("/j"), List.of("/l", "/m"), cluster.instanceId(), null);

            assertThat(world.await(cookies.create(first, loop))).isEqualTo(new WriteOutcome.Applied(0));
            assertThat(world.await(cookies.create(second, loop))).isInstanceOf(WriteOutcome.Conflict.class);
            assertThat(world.await(cookies.update(second, 0, loop))).isEqualTo(new WriteOutcome.Applied(1));
            assertThat(world.await(cookies.read(BOOKIE, loop))).isEqualTo(new Versioned<>(second, 1));
            assertThat(world.await(new BookieRegistry(store, cluster).all(loop)))
                    .containsExactly(BOOKIE);
            assertThat(world.await(cookies.delete(BOOKIE, 0, loop))).isInstanceOf(WriteOutcome.Conflict.class);
            world.await(cookies.delete(BOOKIE, 1, loop));
            assertThat(world.await(cookies.read(BOOKIE, loop))).isNull();
        });
    }

    @Test
    void registersMovesAndUnregistersBookie() {
        withEachResponseLost(true, store -> {
            BookieRegistry registry = new BookieRegistry(store, cluster);

            assertThat(world.await(registry.register(BOOKIE, INFO, false, loop)))
                    .isTrue();
            assertThat(world.await(registry.find(BOOKIE, loop)).readOnly()).isFalse();
            assertThat(world.await(registry.move(BOOKIE, INFO, true, loop))).isTrue();
            assertThat(world.metadata().node(registry.path(BOOKIE, false))).isNull();
            assertThat(world.await(registry.find(BOOKIE, loop)).readOnly()).isTrue();
            assertThat(world.await(registry.resolve(BOOKIE, loop))).isEqualTo(new HostPort("b1", 3181));
            BookieRegistry otherRegistry =
                    new BookieRegistry(world.node("other").metaStore(), cluster);
            assertThat(world.await(otherRegistry.register(BOOKIE, INFO, true, loop)))
                    .isFalse();
            world.await(registry.unregister(BOOKIE, loop));
            assertThat(world.await(registry.find(BOOKIE, loop))).isNull();
        });
    }

    @Test
    void waitsForStoreToResolveAmbiguousWrite() {
        newWorld(1);
        initCluster();
        world.await(ledgers(node.metaStore()).create(LEDGER, newMetadata(), loop));
        CountedStore store = new CountedStore(node.metaStore(), world, 1, true);

        var change = ledgers(store).compareAndSet(LEDGER, newMetadata().withClosed(3, 30), 0, loop);
        world.runFor(Duration.ofMillis(1));
        world.metadata().outage(true);
        world.runFor(Duration.ofMinutes(5));
        assertThat(change).isNotDone();
        world.metadata().outage(false);

        assertThat(world.await(change)).isInstanceOf(CasOutcome.Applied.class);
    }

    @Test
    void reportsUnknownOutcomeOnlyIfStoreIsClosed() {
        newWorld(1);
        initCluster();
        world.await(ledgers(node.metaStore()).create(LEDGER, newMetadata(), loop));
        CountedStore store = new CountedStore(node.metaStore(), world, 1, true);

        var change = ledgers(store).compareAndSet(LEDGER, newMetadata().withClosed(3, 30), 0, loop);
        world.runFor(Duration.ofMillis(1));
        node.metaStore().close();

        assertThatThrownBy(() -> world.await(change))
                .isInstanceOfSatisfying(
                        LedgerException.MetadataFailed.class,
                        failure -> assertThat(failure.outcome()).isEqualTo(LedgerException.Outcome.UNKNOWN));
    }

    @Test
    void appliesAllConcurrentChangesUnderFaults() {
        for (long seed = 0; seed < 60; seed++) {
            world = SimWorld.exploring(seed, false);
            node = world.node("a");
            loop = node.loop("meta");
            initCluster();
            world.await(retryUntilSuccess(() -> ledgers(node.metaStore()).create(LEDGER, newMetadata(), loop)));
            int applied = 0;

            for (int i = 0; i < 6; i++) {
                var outcomes = List.of("b", "c").stream()
                        .map(name -> {
                            SimNode client = world.node(name);
                            Loop clientLoop = client.loop("meta");
                            LedgerMetadataStore store =
                                    new LedgerMetadataStore(client.metaStore(), cluster, client.entropy());
                            int expected = world.metadata()
                                    .node("/cluster/ledgers/00/0000/L0007")
                                    .version();
                            return store.compareAndSet(
                                    LEDGER,
                                    newMetadata().withCustom(Map.of(name, new byte[] {1})),
                                    expected,
                                    clientLoop);
                        })
                        .toList();
                for (var outcome : outcomes) {
                    try {
                        applied += world.await(outcome) instanceof CasOutcome.Applied ? 1 : 0;
                    } catch (LedgerException.MetadataFailed unavailable) {
                        assertThat(unavailable.outcome()).isEqualTo(LedgerException.Outcome.NOT_APPLIED);
                    }
                }
            }

            assertThat(world.metadata().node("/cluster/ledgers/00/0000/L0007").version())
                    .as("writes that were reported as applied, seed %d", seed)
                    .isEqualTo(applied);
        }
    }

    // ---- helpers

    private void withEachResponseLost(boolean cluster, Scenario scenario) {
        for (boolean applied : new boolean[] {true, false}) {
            int writes = 1;
            for (int lost = 0; lost <= writes; lost++) {
                // With 0, no response is lost.
                newWorld(lost);
                if (cluster) {
                    initCluster();
                }
                CountedStore store = new CountedStore(node.metaStore(), world, lost, applied);
                scenario.run(store);
                writes = Math.max(writes, lost == 0 ? store.writes() : 0);
            }
        }
    }

    private void newWorld(long seed) {
        world = new SimWorld(seed);
        node = world.node("a");
        loop = node.loop("meta");
    }

    private void initCluster() {
        cluster = world.await(
                retryUntilSuccess(() -> ClusterLayout.openOrInit(node.metaStore(), URI, node.entropy(), loop)));
    }

    /** Repeats an operation until it succeeds. */
    private <T> Promise<T> retryUntilSuccess(Supplier<Promise<T>> operation) {
        return operation.get().recoverWith(Exception.class, failure -> retryUntilSuccess(operation));
    }

    private LedgerMetadataStore ledgers(MetaStore store) {
        return new LedgerMetadataStore(store, cluster, node.entropy());
    }

    private static LedgerMetadata newMetadata() {
        return LedgerMetadata.open(
                new Replication(1, 1, 1), DigestType.CRC32C, Password.EMPTY, List.of(BOOKIE), 1000, 0, Map.of());
    }
}
