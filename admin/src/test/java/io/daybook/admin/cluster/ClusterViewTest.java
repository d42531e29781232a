package io.daybook.admin.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.admin.AdminJson;
import io.daybook.admin.cluster.BookieSummary.State;
import io.daybook.admin.cluster.NamespaceSource.DutyTrouble;
import io.daybook.admin.cluster.NamespaceSource.NamespaceState;
import io.daybook.admin.cluster.NamespaceSource.RegisteredProxy;
import io.daybook.admin.cluster.NamespaceSource.Work;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.HostPort;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Password;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.BookieServiceInfo;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.identity.Cookie;
import io.daybook.ledger.metadata.identity.CookieStore;
import io.daybook.ledger.metadata.identity.OperatorCommandStore;
import io.daybook.ledger.metadata.repair.AuditState;
import io.daybook.ledger.metadata.repair.AuditorElection;
import io.daybook.ledger.metadata.repair.CopyRisks;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.ledger.metadata.repair.RepairReason;
import io.daybook.ledger.metadata.repair.RepairSettings;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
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
    private final Map<String, String> metricsPages = new TreeMap<>();
    private final Map<String, CompletableFuture<String>> srvrResponses =
            new TreeMap<>(Map.of("z1", srvr("leader"), "z2", srvr("follower"), "z3", srvr("follower")));
    private final List<NamespaceState> namespaces = new ArrayList<>();
    private final ClusterView view = new ClusterView(
            server.metaStore(),
            cluster,
            new ClusterSources(
                    (port, path) -> path.equals("/metrics")
                            ? CompletableFuture.completedFuture(
                                    metricsPages.getOrDefault(port.host(), "").getBytes(StandardCharsets.UTF_8))
                            : reports.get(port.host()).thenApply(AdminJson::compact),
                    MetadataUri.parse("zk://z1,z2,z3/ledgers").servers(),
                    address -> srvrResponses
                            .get(address.host())
                            .thenApply(text -> ZooKeeperMember.parse(address, text, 0)),
                    (store, layout, caller) -> caller.completed(List.copyOf(namespaces))),
            ClusterView.Timeouts.CONSOLE,
            loop);

    @Test
    void reportsZooKeeperServerThatIsDownWhileTheQuorumHolds() {
        srvrResponses.put("z3", CompletableFuture.failedFuture(new IOException("Connection refused")));

        ClusterState state = state();

        assertThat(sentence(state, "zookeeper-down"))
                .isEqualTo("ZooKeeper server z3:2181 is not responding. The ensemble cannot tolerate another failure.");
        assertThat(ClusterNode.all(state))
                .extracting(node -> node.state() + node.roles() + node.version())
                .containsExactly("UP[leader]3.9.5", "UP[follower]3.9.5", "DOWN[]null");
    }

    @Test
    void reportsEachZooKeeperServerWithoutAQuorum() {
        world.metadata().outage(true);
        srvrResponses.put(
                "z1", CompletableFuture.completedFuture("This ZooKeeper instance is not currently serving requests\n"));
        srvrResponses.put("z2", new CompletableFuture<>());
        srvrResponses.put("z3", CompletableFuture.failedFuture(new IOException("Connection refused")));

        ClusterState state = state();

        assertThat(Finding.health(ClusterHealth.of(state))).isEqualTo("CRITICAL");
        assertThat(ClusterNode.all(state))
                .extracting(ClusterNode::state)
                .containsExactly("NO_QUORUM", "UNKNOWN", "DOWN");
    }

    @Test
    void reportsMixedVersionsAndANamespaceWithoutJanitor() {
        bookie("b1", true);
        reports.put("b1", CompletableFuture.completedFuture(Map.of()));
        RegisteredProxy proxy = new RegisteredProxy("http://p1:3180", null, "2.0");
        namespaces.add(new NamespaceState("default", true, proxy.url(), List.of(proxy)));
        namespaces.add(new NamespaceState("orders", true, null, List.of()));
        namespaces.add(new NamespaceState("unused", false, null, List.of()));

        ClusterState state = state();

        assertThat(ClusterResponses.nodes(state).mixedVersions()).isTrue();
        assertThat(sentence(state, "mixed-versions")).endsWith(": 2.0, unknown.");
        assertThat(sentence(state, "no-janitor")).startsWith("No janitor runs for namespace orders, so");
    }

    @Test
    void reportsTheFailingAndOverdueWorkOfEachNamespace() {
        namespaces.add(new NamespaceState(
                "default",
                true,
                "j1",
                List.of(),
                List.of(),
                List.of(
                        new DutyTrouble(Work.ARCHIVE, "j1", 3, "01", "events", "janitor j1 reports: HTTP 403", 1),
                        new DutyTrouble(Work.RETENTION, "j1", 1, "", "", "", 1)),
                null));
        namespaces.add(new NamespaceState(
                "shop",
                true,
                "j2",
                List.of(),
                List.of(),
                List.of(new DutyTrouble(Work.COMPACTION, "j2", 1, "02", "it's", "too few bookies", 1)),
                "/apps"));

        ClusterState state = state();

        assertThat(sentence(state, "archive-failing"))
                .isEqualTo(
                        "Archiving fails for stream events and 2 more in namespace default: janitor j1 reports: HTTP 403.");
        assertThat(sentence(state, "retention-overdue"))
                .startsWith("Retention is overdue for namespace default: janitor j1");
        assertThat(DutyHealth.of(state))
                .allMatch(finding -> finding.severity() == Finding.Severity.WARNING)
                .extracting(Finding::command)
                .containsExactly(
                        "daybook archive status --namespace default",
                        "",
                        "daybook stream compact \"it's\" --namespace shop --stream-root /apps");
    }

    @Test
    void reportsARepairThatFailsOrIsOverdueButNotADrainThatWaits() {
        RepairMarks marks = new RepairMarks(server.metaStore(), cluster);
        world.await(marks.prepare(loop));
        new AuditorElection(server.metaStore(), cluster, new BookieId("b1"), loop, elected -> {});
        LedgerId drained = new LedgerId(1);
        List<BookieId> bookies = List.of(new BookieId("b1"));
        world.await(
                marks.add(drained, bookies, RepairReason.LEAVING, loop.clock().millis(), loop));
        world.await(marks.recordFailure(world.await(marks.read(drained, loop)), "the ledger is open, and so on", loop));
        world.await(marks.add(
                new LedgerId(2), bookies, RepairReason.GONE, loop.clock().millis(), loop));
        world.runFor(Duration.ofMinutes(59));
        assertThat(ClusterHealth.of(state())).noneMatch(each -> each.kind().startsWith("repair-"));

        world.await(marks.recordFailure(world.await(marks.read(drained, loop)), "no bookie can take the copies", loop));
        world.runFor(Duration.ofMinutes(2));

        ClusterState state = state();
        assertThat(sentence(state, "repair-failing"))
                .isEqualTo("The repair of ledger 1 fails: no bookie can take the copies.");
        assertThat(sentence(state, "repair-overdue")).startsWith("The repair of ledger 2 has been waiting");
    }

    @Test
    void distinguishesTwoBuildsOfOneVersion() {
        List<RegisteredProxy> proxies = List.of(
                new RegisteredProxy("http://p1:3180", null, "2.0+0123456789ab"),
                new RegisteredProxy("http://p2:3180", null, "2.0+ba9876543210"));
        namespaces.add(new NamespaceState("default", true, "http://p1:3180", proxies));

        assertThat(sentence(state(), "mixed-versions")).endsWith(": 2.0+0123456789ab, 2.0+ba9876543210.");
    }

    @Test
    void reportsUnresponsiveProxyAndExpiringCertificate() {
        reports.put("p1", CompletableFuture.completedFuture(Map.of()));
        reports.put("p2", CompletableFuture.failedFuture(new IOException("timed out")));
        long now = loop.clock().millis() / 1000;
        String sample = "daybook_tls_certificate_expiry_seconds{file=\"a.pem\"} %s\n";
        metricsPages.put("p1", sample.formatted((double) (now + 86_400)));
        metricsPages.put("p2", sample.formatted((double) (now + 15 * 86_400)));
        namespaces.add(new NamespaceState(
                "default",
                false,
                null,
                List.of(
                        new RegisteredProxy("http://p1:3180", new HostPort("p1", 8080), null),
                        new RegisteredProxy("http://p2:3180", new HostPort("p2", 8080), null),
                        new RegisteredProxy("http://p3:3180", new HostPort("127.0.0.1", 8080), null))));

        ClusterState state = state();

        assertThat(state.proxyErrors()).containsOnlyKeys("http://p2:3180");
        assertThat(sentence(state, "certificate-expiry"))
                .startsWith("A certificate of proxy http://p1:3180 expires at")
                .doesNotContain("p2");
    }

    @Test
    void countsTheLedgersOfADownBookieAndSaysWhenRepairStarts() {
        for (String name : List.of("b1", "b2", "b3")) {
            bookie(name, true);
            reports.put(name, CompletableFuture.completedFuture(Map.of()));
        }
        bookie("b4", false);
        BookieId down = new BookieId("b4");
        LedgerMetadataStore ledgers = new LedgerMetadataStore(server.metaStore(), cluster, server.entropy());
        for (int id = 1; id <= 3; id++) {
            List<BookieId> ensemble = List.of(new BookieId("b1"), id < 3 ? down : new BookieId("b2"));
            world.await(ledgers.create(
                    new LedgerId(id),
                    LedgerMetadata.open(
                            new Replication(2, 2, 2), DigestType.CRC32C, Password.EMPTY, ensemble, 0, 0, Map.of()),
                    loop));
        }
        world.await(new RepairMarks(server.metaStore(), cluster).prepare(loop));
        world.await(new RepairSettings(server.metaStore(), cluster).setDelay(Duration.ofMinutes(5), loop));
        new AuditorElection(server.metaStore(), cluster, new BookieId("b1"), loop, elected -> {});
        world.runFor(Duration.ofSeconds(5));
        world.await(AuditState.in(server.metaStore(), cluster)
                .update(down, before -> new AuditState(1, Duration.ofSeconds(70), 0, false), loop));

        assertThat(sentence(state(), "down")).endsWith("2 ledgers have a copy on it; repair starts in 4 min.");
    }

    private static CompletableFuture<String> srvr(String mode) {
        return CompletableFuture.completedFuture(
                "Zookeeper version: 3.9.5-abc, built on\nMode: " + mode + "\nNode count: 5\n");
    }

    private static String sentence(ClusterState state, String kind) {
        return ClusterHealth.of(state).stream()
                .filter(each -> each.kind().equals(kind))
                .findFirst()
                .orElseThrow()
                .sentence();
    }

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
                    assertThat(down.advice())
                            .contains("lost its disks, first run 'daybook bookie rejoin", "will not return");
                    assertThat(down.command()).startsWith("daybook bookie replace");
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
                    assertThat(dead.command()).startsWith("daybook bookie rejoin b1 ");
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

    @Test
    void warnsOfAnAckQuorumInOneZone() {
        bookiesInZones("a", "a", "b", "c");
        ledgerOn("b1", "b2", "b3");
        ledgerOn("b1", "b3", "b4");

        assertThat(zoneFindings()).singleElement().satisfies(finding -> {
            assertThat(finding.severity()).isEqualTo(Finding.Severity.WARNING);
            assertThat(finding.sentence()).contains("in 3 zones", "1 of the 2 newest ledgers");
        });
    }

    @Test
    void onlyNotesAnAckQuorumInOneZoneIfThereAreTooFewZones() {
        bookiesInZones("a", "a", "b");
        ledgerOn("b1", "b2", "b3");

        assertThat(zoneFindings()).extracting(Finding::severity).containsExactly(Finding.Severity.NOTE);
    }

    @Test
    void saysThatTheZonesAreUncheckedUntilTheLedgersHaveBeenRead() {
        bookiesInZones("a", "a", "b", "c");
        for (int i = 0; i < 1_000; i++) {
            ledgerOn("b1", "b2", "b3");
        }
        world.network().latency("server", SimWorld.METADATA, Duration.ofMillis(25));

        assertThat(zoneFindings()).extracting(Finding::kind).containsExactly("zones-unchecked");
        world.runFor(Duration.ofSeconds(10));
        assertThat(zoneFindings()).extracting(Finding::kind).containsExactly("zone-quorum");
    }

    @Test
    void acceptsLedgersThatSpanTheZones() {
        bookiesInZones("a", "a", "b", "c");
        ledgerOn("b1", "b3", "b4");

        assertThat(zoneFindings()).isEmpty();
    }

    @Test
    void acceptsAClusterInOneZone() {
        bookiesInZones("a", "a", "a");
        ledgerOn("b1", "b2", "b3");

        assertThat(zoneFindings()).isEmpty();
    }

    private List<Finding> zoneFindings() {
        return ClusterHealth.of(state()).stream()
                .filter(finding -> finding.kind().contains("zone"))
                .toList();
    }

    /** Registers the bookies b1, b2, … in these zones. */
    private void bookiesInZones(String... zones) {
        for (int i = 0; i < zones.length; i++) {
            String name = "b" + (i + 1);
            BookieServiceInfo info = BookieServiceInfo.of(
                    new HostPort(name, 3181), new TreeMap<>(Map.of(BookieServiceInfo.LABELS, "zone=" + zones[i])));
            world.await(
                    new BookieRegistry(server.metaStore(), cluster).register(new BookieId(name), info, false, loop));
        }
    }

    private void ledgerOn(String... names) {
        List<BookieId> ensemble = Arrays.stream(names).map(BookieId::new).toList();
        world.await(new LedgerMetadataStore(server.metaStore(), cluster, server.entropy())
                .create(
                        LedgerMetadata.open(
                                Replication.DEFAULT, DigestType.CRC32C, Password.EMPTY, ensemble, 0, 0, Map.of()),
                        loop));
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
