package io.daybook.process;

import io.daybook.cli.CommandOutcome;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.namespace.Daybook;
import io.daybook.suite.NumberProperty;
import io.daybook.suite.Soak;
import io.daybook.suite.TestPorts;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Repeatedly kills bookies, ZooKeeper and a stream's owner with SIGKILL under load, and restarts them. Checks that
 * every acknowledged entry is read back unchanged and in order, and that the stream has each record exactly once.
 */
@Timeout(value = 8, unit = TimeUnit.MINUTES)
class KillTest {
    private static final int BOOKIES = 3;
    // The minimum number of entries that are acknowledged between two kills.
    private static final int ENTRIES = 400;
    // The maximum number of records that are read between two kills.
    private static final int RECORDS = 1_000;
    // The number of kills before the test switches to new ledgers and a new stream. This limits the size of the input,
    // which each new stream owner must read again from the start.
    private static final int KILLS_PER_ROUND = 25;

    @TempDir
    @SuppressWarnings("NullAway.Init") // JUnit sets it
    private Path directory;

    // ZooKeeper, followed by the bookies.
    private final List<DaybookProcess> servers = new ArrayList<>();
    private String metadata = "";
    private int killed;

    /**
     * The processes that are killed together.
     *
     * @param bookie the bookie's number, starting at 1, or 0 for none
     */
    private record Victims(boolean owner, int bookie, boolean zooKeeper) {
        static final Victims OWNER = new Victims(true, 0, false);
        static final Victims FIRST_BOOKIE = new Victims(false, 1, false);
        static final Victims ZOOKEEPER = new Victims(false, 0, true);

        /** Chooses one to three processes at random. */
        static Victims draw(Random random) {
            boolean zooKeeper = random.nextInt(5) == 0;
            int bookie = random.nextBoolean() ? 1 + random.nextInt(BOOKIES) : 0;
            return new Victims((bookie == 0 && !zooKeeper) || random.nextBoolean(), bookie, zooKeeper);
        }
    }

    @AfterEach
    void stop() throws Exception {
        for (DaybookProcess server : servers) {
            server.kill();
        }
    }

    @Test
    @Tag("process")
    void survivesKillOfOwnerBookieAndZooKeeper() throws Exception {
        startCluster();
        try (LedgerClient client = LedgerClients.connect(metadata).join();
                Daybook daybook = Daybook.connect(metadata);
                OwnedStream stream = new OwnedStream(directory.resolve("owner.log"), daybook, metadata, "orders")) {
            LedgerLoad load = new LedgerLoad(client);
            load.start();
            for (Victims victims : List.of(Victims.OWNER, Victims.FIRST_BOOKIE, Victims.ZOOKEEPER)) {
                load.awaitAcknowledged(ENTRIES);
                stream.follow(RECORDS);
                killAndRestart(victims, stream);
            }
            load.awaitAcknowledged(ENTRIES);
            load.stop();
            load.verify();
            stream.verify();
        }
    }

    @Test
    @Tag("process")
    void survivesThirtyKills() throws Exception {
        run(NumberProperty.asSeed("daybook.seed", 1), 30);
    }

    @Test
    @Tag("soak")
    @Timeout(value = 1, unit = TimeUnit.DAYS)
    void survivesManyKills() {
        // A kill takes about two seconds.
        Soak.once("KillTest", seed -> run(seed, 1 + (int) Soak.share(6).toSeconds() / 2));
    }

    private void run(long seed, int kills) throws Exception {
        System.out.println("KillTest seed " + seed);
        Random random = new Random(seed);
        startCluster();
        try (LedgerClient client = LedgerClients.connect(metadata).join();
                Daybook daybook = Daybook.connect(metadata)) {
            while (killed < kills) {
                round(client, daybook, random, Math.min(KILLS_PER_ROUND, kills - killed));
                System.out.printf("%d kills%n", killed);
            }
        }
    }

    private void startCluster() throws Exception {
        servers.add(startZooKeeper(Integer.toString(TestPorts.reserve())));
        metadata = servers.get(0).awaitReady().replaceAll(".*metadata=(\\S+).*", "$1");
        CommandOutcome.daybook("cluster", "init", "--metadata", metadata).assertSucceeded(1);
        for (int i = 1; i <= BOOKIES; i++) {
            servers.add(startBookie(i));
        }
        for (int i = 1; i <= BOOKIES; i++) {
            servers.get(i).awaitReady();
        }
    }

    private void round(LedgerClient client, Daybook daybook, Random random, int kills) throws Exception {
        String name = "round" + (killed + kills);
        try (OwnedStream stream = new OwnedStream(directory.resolve("owner.log"), daybook, metadata, name)) {
            LedgerLoad load = new LedgerLoad(client);
            load.start();
            for (int end = killed + kills; killed < end; ) {
                load.awaitAcknowledged(ENTRIES + random.nextInt(ENTRIES));
                stream.follow(random.nextInt(RECORDS));
                killAndRestart(Victims.draw(random), stream);
            }
            load.stop();
            load.verify();
            stream.verify();
        }
    }

    private void killAndRestart(Victims victims, OwnedStream stream) throws Exception {
        int bookie = victims.bookie();
        if (victims.owner()) {
            stream.killOwner();
            killed++;
        }
        if (bookie > 0) {
            servers.get(bookie).kill();
            killed++;
        }
        if (victims.zooKeeper()) {
            servers.get(0).kill();
            killed++;
            servers.set(0, startZooKeeper(metadata.replaceAll(".*:(\\d+)/.*", "$1")));
            servers.get(0).awaitReady();
        }
        if (bookie > 0) {
            servers.set(bookie, startBookie(bookie));
        }
        if (victims.owner()) {
            stream.followNewOwner();
        }
        if (bookie > 0) {
            servers.get(bookie).awaitReady();
        }
    }

    private DaybookProcess startZooKeeper(String port) throws Exception {
        return start(
                "zookeeper",
                "zookeeper",
                "--data",
                directory.resolve("zookeeper").toString(),
                "--port",
                port);
    }

    private DaybookProcess startBookie(int i) throws Exception {
        return DaybookProcess.bookie(
                directory.resolve("bookie-" + i),
                metadata,
                "bookie.id=bookie-" + i,
                "memory=128MiB",
                "bookie.journal.file-size-max=16MiB",
                "metadata.session-timeout=4s");
    }

    private DaybookProcess start(String name, String... arguments) throws Exception {
        return DaybookProcess.start(directory.resolve(name + ".log"), List.of(arguments));
    }
}
