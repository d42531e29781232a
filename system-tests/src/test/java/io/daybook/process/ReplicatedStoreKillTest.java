package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.suite.NumberProperty;
import io.daybook.suite.Soak;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs three processes of the key-value store of tutorial 8, directly and through proxies. Kills and pauses their leader,
 * proxies and bookies, and checks that the writes and the exact reads of all three are linearizable.
 */
@SuppressWarnings("NullAway.Init") // JUnit and run set the fields
class ReplicatedStoreKillTest {
    private static final int KEYS = 3;
    private static final int WRITES_PER_STEP = 50;

    private enum Fault {
        KILL_LEADER,
        PAUSE_LEADER,
        KILL_PROXY,
        PAUSE_PROXY,
        KILL_BOOKIE,
        PAUSE_BOOKIE
    }

    @TempDir
    private Path directory;

    private final List<RegisterHistory> keys =
            Stream.generate(RegisterHistory::new).limit(KEYS).toList();
    private final List<Client> clients = new ArrayList<>();
    private final AtomicLong values = new AtomicLong();
    private final AtomicLong writes = new AtomicLong();
    private final AtomicLong reads = new AtomicLong();
    private final AtomicLong snapshots = new AtomicLong();
    private StoreCluster cluster;
    private volatile Client leader;

    /** Sends random commands to one process until it is killed. */
    private final class Client {
        private final DaybookProcess store;
        private final CompletableFuture<Void> ended;
        private final AtomicLong ownReads = new AtomicLong();
        private volatile boolean killed;

        Client(int index, boolean proxied, long seed) throws IOException {
            this.store = cluster.startStore("store" + index, proxied);
            this.ended = CompletableFuture.runAsync(() -> run(new Random(seed)), task -> new Thread(task).start());
        }

        private void run(Random random) {
            try {
                while (!killed) {
                    send(random.nextInt(KEYS), random.nextInt(400));
                }
            } catch (IOException exited) {
                if (!killed) {
                    throw new UncheckedIOException(exited);
                }
            }
        }

        private void send(int key, int choice) throws IOException {
            RegisterHistory history = keys.get(key);
            String value = "v" + values.incrementAndGet();
            boolean puts = choice > 200;
            long start = puts ? history.startWrite(value) : history.start();
            String response = StoreCluster.send(
                    store, choice == 0 ? "snapshot" : puts ? "put " + key + " " + value : "get " + key);
            assertThat(response)
                    .matches("(was|is) .*|saved|failed (NOT_APPLIED|UNKNOWN): .*")
                    .doesNotContain("has stopped; closed()");
            if (response.startsWith("was ")) {
                history.onWritten(start, value, response.substring("was ".length()));
                leader = this;
                writes.incrementAndGet();
            } else if (response.startsWith("is ")) {
                history.onRead(start, response.substring("is ".length()));
                reads.incrementAndGet();
                ownReads.incrementAndGet();
            } else if (response.equals("saved")) {
                snapshots.incrementAndGet();
            } else if (puts && response.startsWith("failed NOT_APPLIED")) {
                history.onRefused(value);
            }
        }

        void kill() throws InterruptedException {
            killed = true;
            store.kill();
            ended.join();
        }
    }

    @Test
    @Tag("process")
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void staysLinearizableThroughEachFault() throws Exception {
        run(NumberProperty.asSeed("daybook.seed", 1), Duration.ZERO);
    }

    @Test
    @Tag("soak")
    @Timeout(value = 1, unit = TimeUnit.DAYS)
    void staysLinearizableThroughManyFaults() {
        Duration duration = Duration.ofSeconds(
                NumberProperty.asLong("daybook.seconds", Soak.share(2).toSeconds()));
        Soak.once("ReplicatedStoreKillTest", seed -> run(seed, duration));
    }

    private void run(long seed, Duration duration) throws Exception {
        Random random = new Random(seed);
        try (StoreCluster started = new StoreCluster(directory);
                AutoCloseable _stores = this::killStores) {
            cluster = started;
            cluster.start(4, 2);
            for (int i = 0; i < 3; i++) {
                clients.add(new Client(i, i > 0, random.nextLong()));
            }
            awaitAll();
            long start = System.nanoTime();
            int faults = 0;
            for (; faults < Fault.values().length || System.nanoTime() - start < duration.toNanos(); faults++) {
                Fault fault =
                        Fault.values()[faults < Fault.values().length ? faults : random.nextInt(Fault.values().length)];
                System.out.printf("%s after %,d writes%n", fault, writes.get());
                inject(fault, random);
                awaitAll();
            }
            awaitMore(snapshots, 1, "the leader takes a snapshot");
            killStores();
            keys.forEach(RegisterHistory::check);

            System.out.printf(
                    "%d faults, %,d writes, %,d reads and %,d snapshots%n",
                    faults, writes.get(), reads.get(), snapshots.get());
        }
    }

    private void inject(Fault fault, Random random) throws Exception {
        KafkaProxyProcess proxy = cluster.proxies.get(random.nextInt(cluster.proxies.size()));
        int bookie = random.nextInt(cluster.bookies.size());
        Client victim = leader;
        switch (fault) {
            case KILL_LEADER -> {
                int index = clients.indexOf(victim);
                victim.kill();
                clients.set(index, new Client(index, random.nextBoolean(), random.nextLong()));
            }
            case PAUSE_LEADER -> pause(victim.store, random);
            case KILL_PROXY -> {
                proxy.process().kill();
                awaitWrites();
                proxy.restart();
            }
            case PAUSE_PROXY -> pause(proxy.process(), random);
            case KILL_BOOKIE -> {
                cluster.bookies.get(bookie).kill();
                awaitWrites();
                cluster.restartBookie(bookie);
            }
            case PAUSE_BOOKIE -> pause(cluster.bookies.get(bookie), random);
        }
    }

    /** The store must continue during the pause, which can outlast the failure detectors and the leases. */
    private void pause(DaybookProcess process, Random random) throws Exception {
        process.signal("STOP");
        assertThat(process.process().waitFor(random.nextInt(12_000), TimeUnit.MILLISECONDS))
                .isFalse();
        awaitWrites();
        process.signal("CONT");
    }

    private void awaitWrites() {
        awaitMore(writes, WRITES_PER_STEP, "the store accepts writes");
    }

    private void awaitAll() {
        awaitWrites();
        clients.forEach(client -> awaitMore(client.ownReads, 5, "each replica serves reads"));
    }

    private void awaitMore(AtomicLong counter, int more, String what) {
        long target = counter.get() + more;
        Awaitility.await(what).atMost(Duration.ofMinutes(2)).until(() -> {
            clients.forEach(client -> client.ended.getNow(null));
            return counter.get() >= target;
        });
    }

    private void killStores() throws InterruptedException {
        // Kill all before any failure is reported.
        for (Client client : clients) {
            client.killed = true;
            client.store.kill();
        }
        clients.forEach(client -> client.ended.join());
    }
}
