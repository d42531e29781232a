package io.daybook.bookie.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk.Access;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.bookie.BookieException.Refused;
import io.daybook.bookie.disk.Layout;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.identity.BookieIdentity;
import io.daybook.ledger.metadata.identity.Cookie;
import io.daybook.ledger.metadata.identity.CookieStore;
import io.daybook.sim.RegressionCheck;
import io.daybook.sim.SimDisk.CrashOutcome;
import io.daybook.sim.SimFaults;
import io.daybook.sim.SimMetadata;
import io.daybook.sim.SimMode;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class IdentityTest {
    private static final MetadataUri URI = MetadataUri.parse("zk+hierarchical://metadata:2181/ledgers");
    private static final BookieId BOOKIE = new BookieId("b1:3181");
    private static final Layout LAYOUT = new Layout(Path.of("/journal"), Path.of("/data"));

    private SimWorld world = new SimWorld(1);
    private SimNode node = world.node("b1");
    private ClusterLayout cluster = newCluster();

    @Test
    void createsANewBookieAndRecognizesItAtTheNextStart() {
        Identity created = start(BOOKIE, LAYOUT);

        BookieIdentity stored = stored(BOOKIE);
        assertThat(created).isEqualTo(new Identity(BOOKIE, 1, false, LAYOUT));
        assertThat(stored.formatted()).isTrue();
        assertThat(stored.directories()).containsOnlyKeys("/journal", "/data");
        assertThat(stored.directories().get("/data"))
                .isNotEqualTo(stored.directories().get("/journal"));
        assertThat(node.disk().durableContent(Layout.cookie(LAYOUT.data())))
                .as("the BookKeeper cookie is the same in metadata and directories")
                .isEqualTo(world.metadata().node("/ledgers/cookies/b1:3181").data());
        assertThat(Cookie.decode(node.disk().durableContent(Layout.cookie(LAYOUT.journal())))
                        .instanceId())
                .isEqualTo(cluster.instanceId());
        assertThat(BookieIdentity.decode(node.disk().durableContent(Layout.identity(LAYOUT.data()))))
                .isEqualTo(stored.of("/data"));

        node.crash();
        node.restart();

        assertThat(start(BOOKIE, LAYOUT)).isEqualTo(created);
        assertThat(stored(BOOKIE)).isEqualTo(stored);
        assertThat(node.disk().openFiles()).isZero();
    }

    @Test
    void allowsJournalAndDataInOneDirectory() {
        Layout sharedLayout = new Layout(Path.of("/all"), Path.of("/all"));

        start(BOOKIE, sharedLayout);

        assertThat(stored(BOOKIE).directories()).containsOnlyKeys("/all");
        assertThat(start(BOOKIE, sharedLayout)).isEqualTo(new Identity(BOOKIE, 1, false, sharedLayout));
    }

    /** Starts the bookie again after its first start has crashed. */
    private interface Restart {
        Identity of(BookieId bookie, Layout layout);
    }

    /**
     * RG-35: a bookie that crashes during its very first start must be able to start again. The bug that this guards
     * against is a start that requires either a complete identity or none at all.
     */
    @Test
    void rg35CompletesInterruptedFirstStart() {
        RegressionCheck.of(this::crashesAtEveryStepOfTheFirstStart)
                .passesWith(this::start)
                .failsWith(
                        "a partly created bookie is refused",
                        (bookie, layout) -> {
                            boolean journal = node.disk().exists(Layout.cookie(layout.journal()));
                            boolean data = node.disk().exists(Layout.cookie(layout.data()));
                            boolean known = world.metadata().node("/ledgers/cookies/" + bookie) != null;
                            if (journal != data || data != known) {
                                throw new IllegalStateException("the bookie is partly created");
                            }
                            return start(bookie, layout);
                        },
                        "partly created");
    }

    private void crashesAtEveryStepOfTheFirstStart(Restart restart) {
        int steps = 0;
        for (CrashOutcome outcome : CrashOutcome.values()) {
            for (int crashAfter = 0; ; crashAfter++) {
                freshWorld(crashAfter);
                Promise<Identity> first = establish(BOOKIE, LAYOUT);
                int done = 0;
                while (done < crashAfter && !first.isDone() && world.step()) {
                    done++;
                }
                if (first.isDone()) {
                    // The start completed before the crash, so a crash after each step has been tested.
                    break;
                }
                node.disk().nextCrash(outcome);
                node.crash();
                node.restart();

                assertThat(restart.of(BOOKIE, LAYOUT)).isEqualTo(new Identity(BOOKIE, 1, false, LAYOUT));

                BookieIdentity stored = stored(BOOKIE);
                node.crash();
                node.restart();
                assertThat(restart.of(BOOKIE, LAYOUT)).isEqualTo(new Identity(BOOKIE, 1, false, LAYOUT));
                assertThat(stored(BOOKIE)).isEqualTo(stored);
                steps++;
            }
        }
        assertThat(steps).as("number of crash points tested").isGreaterThan(100);
    }

    @Test
    void creationToleratesLostResponses() {
        for (long seed = 0; seed < 60; seed++) {
            SimFaults faults = SimFaults.none();
            faults.metaLostReply = 400_000;
            world = new SimWorld(seed, SimMode.UNIFORM, SimFaults.none());
            node = world.node("b1");
            cluster = newCluster();
            world.faults().metaLostReply = faults.metaLostReply;

            assertThat(start(BOOKIE, LAYOUT)).as("seed %d", seed).isEqualTo(new Identity(BOOKIE, 1, false, LAYOUT));
            assertThat(start(BOOKIE, LAYOUT)).as("seed %d", seed).isEqualTo(new Identity(BOOKIE, 1, false, LAYOUT));
        }
    }

    @Test
    void refusesADirectoryThatLostItsFiles() {
        start(BOOKIE, LAYOUT);
        delete(Layout.cookie(LAYOUT.data()));
        delete(Layout.identity(LAYOUT.data()));

        assertRefused(BOOKIE, LAYOUT, "/data has no cookie", "mount the disk");
    }

    /**
     * RG-34: a bookie that has an empty disk and its old id must not count as a replica. It starts only if the operator
     * accepts the loss, and then with a new incarnation.
     */
    @Test
    void rg34RefusesEmptyDiskWithOldBookieId() {
        RegressionCheck.<Boolean>of(accepted -> {
                    freshWorld(34);
                    lossAccepted = false;
                    start(BOOKIE, LAYOUT);
                    delete(Layout.cookie(LAYOUT.data()));
                    delete(Layout.identity(LAYOUT.data()));
                    lossAccepted = accepted;

                    assertRefused(BOOKIE, LAYOUT, "/data has no cookie");
                })
                .passesWith(false)
                .failsWith("the loss is accepted", true, "Expecting code to raise a throwable");
        assertThat(start(BOOKIE, LAYOUT).loss()).as("the data loss is recorded").isTrue();
    }

    @Test
    void refusesADirectoryOfAnotherBookie() {
        start(BOOKIE, LAYOUT);
        BookieId other = new BookieId("b2:3181");
        start(other, new Layout(Path.of("/journal2"), Path.of("/data2")));

        assertRefused(
                other, LAYOUT, "/journal belongs to another bookie", "bookie id is b2:3181 here but b1:3181 there");
        move(Layout.cookie(Path.of("/data2")), Layout.cookie(Path.of("/data")));
        assertRefused(BOOKIE, LAYOUT, "/data belongs to another bookie", "bookie id is b1:3181 here but b2:3181 there");
    }

    @Test
    void refusesAnOldCopyOfItsOwnDirectory() {
        start(BOOKIE, LAYOUT);
        byte[] old = node.disk().content(Layout.identity(LAYOUT.data()));
        freshWorldKeepingDisk(old);

        assertRefused(BOOKIE, LAYOUT, "/data is not the one that bookie b1:3181 was using last", "incarnation 1");
    }

    @Test
    void recognizesDirectoriesByContentNotByPath() {
        start(BOOKIE, LAYOUT);
        assertThat(new String(node.disk().content(Layout.identity(LAYOUT.data())), StandardCharsets.UTF_8))
                .as("as written before there were generations")
                .doesNotContain("generation");
        Layout elsewhere = new Layout(Path.of("/mnt/journal"), Path.of("/mnt/data"));
        moveDirectory(LAYOUT.journal(), elsewhere.journal());

        Layout partlyMoved = new Layout(elsewhere.journal(), LAYOUT.data());
        assertThat(start(BOOKIE, partlyMoved)).isEqualTo(new Identity(BOOKIE, 1, false, partlyMoved));
        moveDirectory(LAYOUT.data(), elsewhere.data());
        assertThat(start(BOOKIE, elsewhere)).isEqualTo(new Identity(BOOKIE, 1, false, elsewhere));

        renew(elsewhere);
        assertThat(stored(BOOKIE).directories()).containsOnlyKeys("/mnt/journal", "/mnt/data");
        assertThat(Cookie.decode(world.metadata()
                                .node("/ledgers/cookies/b1:3181")
                                .data())
                        .ledgerDirs())
                .as("the directories that BookKeeper tools display")
                .containsExactly("/mnt/data");
        assertThat(start(BOOKIE, elsewhere)).isEqualTo(new Identity(BOOKIE, 1, false, elsewhere));
    }

    @Test
    void keepsTheOriginalOrderOfDirectories() {
        Path journal = Path.of("/journal");
        Path firstData = Path.of("/one");
        Path secondData = Path.of("/two");
        Layout first = new Layout(journal, firstData, List.of(secondData));
        start(BOOKIE, first);

        assertThat(start(BOOKIE, new Layout(journal, secondData, List.of(firstData)))
                        .directories())
                .isEqualTo(first);
        assertRefused(
                BOOKIE, new Layout(firstData, journal, List.of(secondData)), "/one", "does not contain its journal");
        assertRefused(
                BOOKIE, new Layout(journal, firstData), "are fewer than the bookie had", "entries in [/one, /two]");
    }

    @Test
    void refusesACopyFromAnEarlierGenerationAtAnyPath() {
        for (boolean moved : List.of(false, true)) {
            freshWorld(5);
            start(BOOKIE, LAYOUT);
            renew(LAYOUT);
            Layout copy = moved ? new Layout(Path.of("/old/journal"), Path.of("/old/data")) : LAYOUT;
            byte[] cookie = node.disk().content(Layout.cookie(LAYOUT.data()));
            byte[] journal = node.disk().content(Layout.identity(LAYOUT.journal()));
            byte[] data = node.disk().content(Layout.identity(LAYOUT.data()));
            renew(LAYOUT);

            moveDirectory(LAYOUT.journal(), Path.of("/new/journal"));
            moveDirectory(LAYOUT.data(), Path.of("/new/data"));
            write(Layout.cookie(copy.journal()), cookie);
            write(Layout.cookie(copy.data()), cookie);
            write(Layout.identity(copy.journal()), journal);
            write(Layout.identity(copy.data()), data);

            assertRefused(BOOKIE, copy, "may be an old copy", "generation 1", "generation 2");
            Layout correctLayout = new Layout(Path.of("/new/journal"), Path.of("/new/data"));
            assertThat(start(BOOKIE, correctLayout)).isEqualTo(new Identity(BOOKIE, 1, false, correctLayout));
        }
    }

    @Test
    void incrementsTheGenerationOnlyIfAllDirectoriesAreCurrent() {
        start(BOOKIE, LAYOUT);
        renew(LAYOUT);
        byte[] old = node.disk().content(Layout.identity(LAYOUT.data()));
        renew(LAYOUT);
        BookieIdentity before = stored(BOOKIE);
        moveDirectory(LAYOUT.data(), Path.of("/unmounted"));

        assertThatThrownBy(() -> renew(LAYOUT))
                .isInstanceOf(Refused.class)
                .hasMessageContaining("/data is not the one");
        assertRefused(BOOKIE, LAYOUT, "/data has no cookie", "mount the disk");
        write(Layout.identity(LAYOUT.data()), old);
        assertThatThrownBy(() -> renew(LAYOUT))
                .isInstanceOf(Refused.class)
                .hasMessageContaining("/data is not the one");

        assertThat(stored(BOOKIE)).isEqualTo(before);
        assertThat(BookieIdentity.decode(node.disk().content(Layout.identity(LAYOUT.journal()))))
                .isEqualTo(before.of("/journal"));
        assertThat(node.disk().exists(Layout.cookie(LAYOUT.data()))).isFalse();
    }

    @Test
    void acceptsDirectoriesNewerThanRestoredMetadata() {
        start(BOOKIE, LAYOUT);
        Node old = world.metadata().node(BookieIdentity.path(cluster, BOOKIE));
        renew(LAYOUT);
        renew(LAYOUT);
        world.await(node.metaStore().cas(BookieIdentity.path(cluster, BOOKIE), old.data(), -1, loop()));

        assertThat(start(BOOKIE, LAYOUT)).isEqualTo(new Identity(BOOKIE, 1, false, LAYOUT));
        renew(LAYOUT);
        assertThat(stored(BOOKIE).generation()).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void keepsADirectoryThatHasMissedRenewalsWhenItWritesItsIdentityBack(boolean nodesLost) {
        SimMetadata.Backup withoutBookie = world.metadata().backup();
        Identity identity = start(BOOKIE, LAYOUT);
        BookieIdentity stored = stored(BOOKIE);
        BookieIdentity ahead = new BookieIdentity(BOOKIE, stored.instanceId(), 1, 5, stored.directories(), true);
        delete(Layout.identity(LAYOUT.journal()));
        write(Layout.identity(LAYOUT.journal()), ahead.of("/journal").encode());
        if (nodesLost) {
            world.metadata().restore(withoutBookie);
            world.runFor(Duration.ofSeconds(15));
        }

        world.await(identity.restore(context(node, loop())));

        assertThat(stored(BOOKIE)).isEqualTo(stored);
        assertThat(start(BOOKIE, LAYOUT)).isEqualTo(identity);
    }

    @Test
    void detectsTheLossOfADirectoryThatTheRestoredMetadataDoesNotList() {
        start(BOOKIE, LAYOUT);
        SimMetadata.Backup before = world.metadata().backup();
        Path added = Path.of("/added");
        Layout larger = Layout.of(List.of(LAYOUT.journal()), List.of(LAYOUT.data(), added));
        Identity identity = start(BOOKIE, larger);
        node.disk().wipe(added);
        world.metadata().restore(before);
        world.runFor(Duration.ofSeconds(15));

        world.await(identity.restore(context(node, loop())));

        assertThatThrownBy(() -> start(BOOKIE, larger)).hasMessageContaining("has no cookie");
    }

    @Test
    void refusesDirectoriesOfABookieThatTheClusterDoesNotKnow() {
        start(BOOKIE, LAYOUT);
        CookieStore cookies = new CookieStore(node.metaStore(), cluster);
        world.await(cookies.delete(BOOKIE, 0, loop()));

        assertRefused(BOOKIE, LAYOUT, "cookie of bookie b1:3181 was removed");

        world.await(node.metaStore().delete(BookieIdentity.path(cluster, BOOKIE), 1, loop()));
        assertRefused(BOOKIE, LAYOUT, "directory /journal belongs to bookie b1:3181", "has no bookie b1:3181");
    }

    @Test
    void refusesToCreateABookieInANonEmptyDirectory() {
        write(Path.of("/data/holiday.jpg"), new byte[] {1});

        assertRefused(BOOKIE, LAYOUT, "/data is not empty, it contains 'holiday.jpg'");
        assertThat(world.metadata().node("/ledgers/cookies"))
                .as("nothing half-made")
                .isNull();
    }

    @Test
    void refusesIdOfBookKeeperBookie() {
        Cookie bookKeeperCookie = new Cookie(BOOKIE, List.of("/journal"), List.of("/data"), cluster.instanceId(), null);
        world.await(new CookieStore(node.metaStore(), cluster).create(bookKeeperCookie, loop()));

        assertRefused(BOOKIE, LAYOUT, "is an Apache BookKeeper bookie");
    }

    @Test
    void refusesABookieOfAnotherCluster() {
        start(BOOKIE, LAYOUT);
        ClusterLayout elsewhere = world.await(ClusterLayout.init(
                node.metaStore(), MetadataUri.parse("zk://metadata:2181/other"), node.entropy(), loop()));
        cluster = elsewhere;

        assertRefused(BOOKIE, LAYOUT, "belongs to bookie b1:3181", "another cluster");
    }

    @Test
    void allowsAtMostOneOfTwoConcurrentCreations() {
        for (int seed = 0; seed < 50; seed++) {
            freshWorld(seed);
            SimNode twin = world.node("b1-twin");

            Promise<Identity> first = establish(BOOKIE, LAYOUT);
            // The number of steps that the first process is ahead of the second.
            int lead = seed;
            while (lead-- > 0 && world.step()) {
                continue;
            }
            Promise<Identity> second = Identity.establish(BOOKIE, LAYOUT, false, context(twin, twin.loop("meta")));
            int succeeded = 0;
            for (Promise<Identity> each : List.of(first, second)) {
                try {
                    world.await(each);
                    succeeded++;
                } catch (Refused refused) {
                    assertThat(refused).hasMessageContaining("b1:3181");
                }
            }

            assertThat(succeeded).as("lead of %d steps", seed).isLessThanOrEqualTo(1);
        }
    }

    // Test helpers.

    private void freshWorld(long seed) {
        world = new SimWorld(seed);
        node = world.node("b1");
        cluster = newCluster();
    }

    /** Sets up a bookie that was created again after the identity file {@code old} was copied. */
    private void freshWorldKeepingDisk(byte[] old) {
        freshWorld(9);
        start(BOOKIE, LAYOUT);
        // The copy gets the current cluster id, but has a different directory id.
        BookieIdentity now = stored(BOOKIE);
        BookieIdentity copy = BookieIdentity.decode(old);
        BookieIdentity stale =
                new BookieIdentity(BOOKIE, now.instanceId(), copy.incarnation(), 0, copy.directories(), true);
        delete(Layout.identity(LAYOUT.data()));
        write(Layout.identity(LAYOUT.data()), stale.encode());
    }

    private ClusterLayout newCluster() {
        return world.await(ClusterLayout.init(node.metaStore(), URI, node.entropy(), loop()));
    }

    private Loop loop() {
        return node.loop("meta");
    }

    private boolean lossAccepted;

    private Promise<Identity> establish(BookieId bookie, Layout layout) {
        return Identity.establish(bookie, layout, lossAccepted, context(node, loop()));
    }

    private Identity.Context context(SimNode machine, Loop loop) {
        return new Identity.Context(cluster, machine.metaStore(), machine.disk(), machine.entropy(), loop);
    }

    private Identity start(BookieId bookie, Layout layout) {
        return world.await(establish(bookie, layout));
    }

    private BookieIdentity stored(BookieId bookie) {
        Node found = world.metadata().node(BookieIdentity.path(cluster, bookie));
        return BookieIdentity.decode(found.data());
    }

    private void assertRefused(BookieId bookie, Layout layout, String... fragments) {
        long before = world.metadata().node("/ledgers").childrenVersion();
        var refusal = assertThatThrownBy(() -> start(bookie, layout)).isInstanceOf(Refused.class);
        for (String fragment : fragments) {
            refusal.hasMessageContaining(fragment);
        }
        assertThat(world.metadata().node("/ledgers").childrenVersion()).isEqualTo(before);
    }

    private void delete(Path file) {
        world.await(node.disk().delete(file, loop()));
    }

    private void renew(Layout layout) {
        world.await(new Identity(BOOKIE, 1, false, layout).incrementGeneration(context(node, loop())));
    }

    private void moveDirectory(Path from, Path to) {
        world.await(node.disk().createDirectories(to.resolve("current"), loop()));
        move(Layout.cookie(from), Layout.cookie(to));
        move(Layout.identity(from), Layout.identity(to));
    }

    private void move(Path from, Path to) {
        world.await(node.disk().rename(from, to, loop()));
    }

    private void write(Path file, byte[] content) {
        world.await(node.disk()
                .createDirectories(file.getParent(), loop())
                .thenCompose(created -> node.disk().create(file, Access.READ_WRITE, loop()))
                .thenCompose(
                        open -> open.write(0, Unpooled.wrappedBuffer(content)).thenCompose(written -> open.close())));
    }
}
