package io.daybook.admin.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.admin.AdminJson;
import io.daybook.admin.cluster.BookieSummary.State;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.HostPort;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.BookieServiceInfo;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.identity.Cookie;
import io.daybook.ledger.metadata.identity.CookieStore;
import io.daybook.ledger.metadata.identity.OperatorCommandStore;
import io.daybook.ledger.metadata.repair.CopyRisks;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class ClusterViewTest {
    private static final MetadataUri URI = MetadataUri.parse("zk+hierarchical://metadata:2181/ledgers");

    private final SimWorld world = new SimWorld(1);
    private final SimNode server = world.node("server");
    private final Loop loop = server.loop("admin");
    private final ClusterLayout cluster =
            world.await(ClusterLayout.init(server.metaStore(), URI, server.entropy(), loop));
    private final Map<String, CompletableFuture<Map<String, Object>>> reports = new TreeMap<>();
    private final ClusterView view = new ClusterView(
            server.metaStore(),
            cluster,
            new BookiePoller(port -> reports.get(port.host()).thenApply(AdminJson::compact), loop),
            loop);

    @Test
    void reportsRestoredMetadataUntilCollectionIsResumed() {
        RestoreReports restore = new RestoreReports(server.metaStore(), cluster);
        world.await(restore.stopCollection(new BookieId("b1"), loop));
        assertThat(ClusterHealth.of(state())).anyMatch(each -> each.kind().equals("metadata-restored"));

        world.await(restore.resumeCollection(world.await(restore.list(loop)), loop));
        world.runFor(Duration.ofSeconds(5));

        assertThat(ClusterHealth.of(state())).noneMatch(each -> each.kind().equals("metadata-restored"));
    }

    @Test
    void doesNotDelaySnapshotForUnresponsiveBookie() {
        bookie("b1", true);
        bookie("b2", true);
        reports.put("b1", CompletableFuture.completedFuture(Map.of("journals", List.of())));
        reports.put("b2", new CompletableFuture<>());

        long begun = world.now();
        ClusterState state = state();

        assertThat(Duration.ofNanos(world.now() - begun)).isLessThan(Duration.ofMillis(500));
        assertThat(state.current()).isTrue();
        assertThat(state.bookies()).extracting(each -> each.report() != null).containsExactly(true, false);
        // The request to b2 has not timed out yet.
        assertThat(ClusterHealth.of(state)).noneMatch(each -> each.kind().equals("silent"));
    }

    @Test
    void reportsDownAndUnresponsiveBookiesWithTheStartTime() {
        bookie("b1", true);
        bookie("b2", false);
        bookie("b3", true);
        reports.put("b1", CompletableFuture.completedFuture(Map.of("journals", List.of())));
        reports.put("b3", CompletableFuture.failedFuture(new IOException("connection refused")));

        ClusterState first = state();
        world.runFor(Duration.ofMinutes(1));
        ClusterState state = state();

        assertThat(state.count(State.DOWN)).isEqualTo(1);
        assertThat(ClusterHealth.of(state))
                .anySatisfy(down -> {
                    assertThat(down.kind()).isEqualTo("down");
                    assertThat(down.bookie()).isEqualTo("b2");
                })
                .anySatisfy(silent -> {
                    assertThat(silent.kind()).isEqualTo("silent");
                    assertThat(silent.bookie()).isEqualTo("b3");
                    assertThat(silent.advice()).contains("connection refused");
                    assertThat(silent.sinceMillis()).isEqualTo(first.timeMillis());
                });
    }

    @Test
    void distinguishesRemoteLoopbackAdminPortFromLocalBookie() {
        // Both bookies advertise this address, but only the local bookie b1 responds at it.
        HostPort home = new HostPort("127.0.0.1", 8080);
        bookie("b1", true, home);
        bookie("b2", true, home);
        reports.put("127.0.0.1", CompletableFuture.completedFuture(Map.of("id", "b1", "journals", List.of())));

        ClusterState state = state();

        assertThat(state.bookies()).extracting(each -> each.report() != null).containsExactly(true, false);
        assertThat(ClusterHealth.of(state)).noneMatch(each -> each.kind().equals("silent"));
        assertThat(ClusterHealth.of(state)).anySatisfy(note -> {
            assertThat(note.kind()).isEqualTo("unseen");
            assertThat(note.sentence()).endsWith("of bookie b2.");
            assertThat(note.severity()).isEqualTo(Finding.Severity.NOTE);
        });
    }

    @Test
    void reportsAFailedDisk() {
        bookie("b1", true);
        Map<String, Object> works = Map.of("path", "/disk1", "freeBytes", 50, "totalBytes", 100, "failed", false);
        Map<String, Object> failed = Map.of("path", "/disk2", "problem", "it cannot be read", "failed", true);
        reports.put("b1", CompletableFuture.completedFuture(Map.of("directories", List.of(works, failed))));

        assertThat(ClusterHealth.of(state()))
                .filteredOn(each -> each.kind().equals("dead-disk"))
                .singleElement()
                .satisfies(dead -> {
                    assertThat(dead.bookie()).isEqualTo("b1");
                    assertThat(dead.directory()).isEqualTo("/disk2");
                });
    }

    @Test
    void keepsTheLastStateDuringAMetadataOutage() {
        bookie("b1", true);
        reports.put("b1", CompletableFuture.completedFuture(Map.of("journals", List.of())));
        state();

        world.metadata().outage(true);
        world.runFor(Duration.ofMinutes(1));
        ClusterState state = state();

        assertThat(state.current()).isFalse();
        assertThat(state.bookies()).hasSize(1);
        assertThat(ClusterHealth.of(state).get(0).kind()).isEqualTo("metadata-away");
    }

    @Test
    void recoversIfTheFirstRequestCameDuringAnOutage() {
        bookie("b1", true);
        reports.put("b1", CompletableFuture.completedFuture(Map.of("journals", List.of())));
        world.metadata().outage(true);
        ClusterState during = state();
        world.runFor(Duration.ofMinutes(1));

        world.metadata().outage(false);
        world.runFor(Duration.ofMinutes(1));
        state();
        world.runFor(Duration.ofSeconds(5));
        ClusterState after = state();

        assertThat(during.current()).isFalse();
        assertThat(after.current()).isTrue();
        assertThat(after.bookies()).hasSize(1);
    }

    @Test
    void reportsOperatorReadOnlyCommandAsNote() {
        bookie("b1", true);
        reports.put("b1", CompletableFuture.completedFuture(Map.of("journals", List.of())));
        OperatorCommandStore orders = new OperatorCommandStore(server.metaStore(), cluster);
        world.await(orders.update(new BookieId("b1"), reported -> reported.withReadOnly(true), loop));
        BookieRegistry registry = new BookieRegistry(server.metaStore(), cluster);
        world.await(registry.move(new BookieId("b1"), info("b1", new HostPort("b1", 8080)), true, loop));

        ClusterState state = state();

        assertThat(ClusterHealth.of(state)).anySatisfy(note -> {
            assertThat(note.kind()).isEqualTo("read-only");
            assertThat(note.severity()).isEqualTo(Finding.Severity.NOTE);
            assertThat(note.command()).isEqualTo("daybook bookie readonly b1 --off");
        });
        assertThat(state.operations()).hasSize(1);
    }

    @Test
    void doesNotReportFullReplicationWhileBookieIsDown() {
        bookie("b1", true);
        reports.put("b1", CompletableFuture.completedFuture(Map.of("journals", List.of())));
        assertThat(repair(state()).allCopies()).isTrue();

        bookie("b2", false);
        world.runFor(Duration.ofSeconds(5));

        ClusterResponses.RepairDetails repair = repair(state());
        assertThat(repair.ledgers()).isZero();
        assertThat(repair.allCopies()).isFalse();
        assertThat(repair.risks())
                .containsExactly(new ClusterResponses.BookieRisk("b2", CopyRisks.Kind.DOWN, "is down"));
    }

    @Test
    void warnsOfABookieThatHasLostDataBeforeAnyLedgerIsMarked() {
        bookie("b1", false);
        BookieServiceInfo wiped = BookieServiceInfo.of(
                new HostPort("b1", 3181), new TreeMap<>(Map.of(BookieServiceInfo.INCARNATION, "2")));
        world.await(new BookieRegistry(server.metaStore(), cluster).register(new BookieId("b1"), wiped, false, loop));

        ClusterState state = state();

        assertThat(repair(state).allCopies()).isFalse();
        assertThat(ClusterHealth.of(state)).anyMatch(each -> each.sentence().equals("Bookie b1 has lost data."));
    }

    private static ClusterResponses.RepairDetails repair(ClusterState state) {
        return (ClusterResponses.RepairDetails) ClusterResponses.repair(state, WorkProgress.NONE);
    }

    private ClusterState state() {
        CompletableFuture<ClusterState> state = new CompletableFuture<>();
        loop.execute(() -> view.state().thenAccept(state::complete));
        return world.await(state);
    }

    /** Adds a bookie to the cluster, and registers it if {@code up} is set. */
    private void bookie(String name, boolean up) {
        bookie(name, up, new HostPort(name, 8080));
    }

    private void bookie(String name, boolean up, HostPort admin) {
        BookieId id = new BookieId(name);
        world.await(new CookieStore(server.metaStore(), cluster)
                .create(new Cookie(id, List.of("/j"), List.of("/d"), cluster.instanceId(), null), loop));
        if (up) {
            world.await(new BookieRegistry(server.metaStore(), cluster).register(id, info(name, admin), false, loop));
        }
    }

    private static BookieServiceInfo info(String name, HostPort admin) {
        return BookieServiceInfo.of(
                        new HostPort(name, 3181), new TreeMap<>(Map.of(BookieServiceInfo.FEATURES, "durable-fence")))
                .withAdmin(admin);
    }
}
