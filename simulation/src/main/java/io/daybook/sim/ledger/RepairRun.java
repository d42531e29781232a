package io.daybook.sim.ledger;

import io.daybook.base.config.DataSize;
import io.daybook.bookie.repair.RepairConfig;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/**
 * One run of the repair scenario. A ledger is written while bookies crash, some of them permanently. The machines that
 * repair the ledger are paused, crash and lose their locks. At the end, every entry must be on an ack quorum of live
 * bookies.
 */
final class RepairRun {
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration REPAIR_TIMEOUT = Duration.ofMinutes(30);
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private final SimWorld world;
    private final LedgerPlan plan;
    private final SimRandom random;
    private final LedgerChecker checker;
    private final List<MemoryBookie> bookies = new ArrayList<>();
    private final List<RepairMachine> machines = new ArrayList<>();
    private final Set<BookieId> lost = new TreeSet<>();
    private final OpenOptions options;

    RepairRun(SimWorld world, LedgerPlan plan) {
        this.world = world;
        this.plan = plan;
        this.random = world.random("repair story");
        this.checker = new LedgerChecker(world, ClientNode.CLUSTER.root(), false);
        this.options = OpenOptions.DEFAULT.withPassword(plan.password());
        checker.allowRepairs();
        world.plan(plan);
        world.observe(checker);
    }

    void run() {
        SimNode admin = world.node("admin");
        ClusterLayout layout = world.await(
                ClusterLayout.init(admin.metaStore(), ClientNode.CLUSTER, admin.entropy(), admin.loop("main")));
        for (int i = 1; i <= plan.replication().ensemble() + 2; i++) {
            MemoryBookie bookie = new MemoryBookie(world.node("b" + i), layout, plan, 100_000, checker);
            bookies.add(bookie);
            bookie.start();
        }
        world.runFor(Duration.ofSeconds(1));
        ClientNode writerNode = new ClientNode(world.node("writer"), plan.config(), plan, checker);
        LedgerClient client = world.await(writerNode.open());
        LedgerWriter writer = world.await(client.create(LedgerOptions.DEFAULT
                .withReplication(plan.replication())
                .withDigestType(plan.digest())
                .withPassword(plan.password())));
        checker.ledger(writer.ledger());
        startMachines();

        WritingActor actor = new WritingActor(writerNode, writer, plan, random.split("writer"), List.of());
        writerNode.loop().execute(actor::start);
        runFaultPhase();
        heal();

        LedgerReader reader = recoverLedger(writer);
        awaitRepair(new RepairMarks(admin.metaStore(), layout), admin);
        LedgerMetadata end = Objects.requireNonNull(checker.closed());
        checkCopies();
        readBack(reader, end);
        actor.check(end);
    }

    private void startMachines() {
        Duration lostAfter = Duration.ofNanos(random.flip() ? 0 : random.between(0, 20 * SECOND));
        for (int i = 1; i <= random.between(1, 3); i++) {
            RepairConfig config =
                    new RepairConfig(true, lostAfter, DataSize.bytes(random.magnitude(1_000, 1 << 30)), false);
            RepairMachine machine = new RepairMachine(world.node("m" + i), config, checker);
            machines.add(machine);
            machine.start();
        }
    }

    // ---- fault phase

    private void runFaultPhase() {
        FaultScheduler scheduler = new FaultScheduler(world);
        long span = random.magnitude(SECOND, 200 * SECOND);
        for (int i = 0; i < random.between(1, 8); i++) {
            scheduler.schedule(random.between(0, span), () -> injectFault(scheduler));
        }
        if (random.flip()) {
            LedgerPlan.drawFaults(random.split("faults"), world.faults());
        }
        scheduler.runUntil(world.now() + span + 30 * SECOND);
    }

    private void injectFault(FaultScheduler scheduler) {
        MemoryBookie bookie = bookies.get(random.below(bookies.size()));
        SimNode machine = machines.get(random.below(machines.size())).node();
        long time = random.magnitude(SECOND / 10, 60 * SECOND);
        int kind = random.below(10);
        if (!world.happens("strike")) {
            return;
        }
        world.note("trouble", "repair", kind, 0);
        switch (kind) {
            case 0, 1, 2 -> lose(bookie);
            case 3, 4 -> crashAndRestart(bookie.node(), scheduler, time);
            case 5 -> machine.pause(Duration.ofNanos(time));
            case 6 -> crashAndRestart(machine, scheduler, time);
            case 7 -> world.metadata().expireSession(machine.name());
            case 8 -> world.metadata().loseNextReply(random.flip());
            default -> world.node("writer").crash();
        }
    }

    /**
     * Removes a bookie permanently. The number of removed bookies in one run stays below the ack quorum, because the
     * protocol tolerates no more.
     */
    private void lose(MemoryBookie bookie) {
        if (lost.size() < plan.replication().ackQuorum() - 1 && lost.add(bookie.id())) {
            // If the node restarts, no bookie runs at its address.
            bookie.node().program(restarted -> {});
            if (bookie.node().alive()) {
                bookie.crash();
            }
        }
    }

    private static void crashAndRestart(SimNode node, FaultScheduler scheduler, long nanos) {
        if (node.alive()) {
            node.crash();
        }
        scheduler.schedule(nanos, () -> {
            if (!node.alive()) {
                node.restart();
            }
        });
    }

    private void heal() {
        world.heal();
        world.note("story", "healed", 0, 0);
    }

    // ---- final checks

    private LedgerReader recoverLedger(LedgerWriter writer) {
        ClientNode verifierNode = new ClientNode(world.node("judge"), ClientConfig.DEFAULT, plan, checker);
        TakeoverActor verifier = new TakeoverActor(verifierNode, writer.ledger(), options, SECOND / 10);
        verifier.start();
        world.runUntil(() -> verifier.reader() != null, CLOSE_TIMEOUT);
        LedgerReader reader = verifier.reader();
        if (reader == null) {
            throw LedgerChecker.violation(
                    "I16",
                    "the ledger is not closed %s after the faults ended: %s",
                    CLOSE_TIMEOUT,
                    verifier.lastFailure());
        }
        return reader;
    }

    private void awaitRepair(RepairMarks marks, SimNode observer) {
        long deadline = world.now() + REPAIR_TIMEOUT.toNanos();
        while (listsLostBookie()
                || !world.await(marks.list(observer.loop("main"))).isEmpty()) {
            if (world.now() > deadline) {
                throw LedgerChecker.violation(
                        "I16",
                        "the ledger is not repaired %s after the faults ended: %s are lost, and the fragments are %s",
                        REPAIR_TIMEOUT,
                        lost,
                        checker.metadata().fragments());
            }
            world.runFor(Duration.ofSeconds(5));
        }
    }

    private boolean listsLostBookie() {
        return plan.replication().ackQuorum() > 1
                && checker.metadata().fragments().stream()
                        .anyMatch(fragment -> fragment.bookies().stream().anyMatch(lost::contains));
    }

    /** Checks that each entry is durable on an ack quorum of the live bookies in its write set (I5, I17). */
    private void checkCopies() {
        LedgerMetadata now = checker.metadata();
        Replication replication = now.replication();
        for (long id = 0; id <= now.lastEntry(); id++) {
            int found = 0;
            for (int i = 0; i < replication.writeQuorum(); i++) {
                BookieId bookie = now.fragmentOf(id).bookies().get(replication.slot(id, i));
                if (!lost.contains(bookie) && checker.bookie(bookie).durable(checker.ledgerId(), id)) {
                    found++;
                }
            }
            if (found < replication.ackQuorum()) {
                throw LedgerChecker.violation(
                        "I17", "entry %d is on %d bookies after the repair, fragments %s", id, found, now.fragments());
            }
        }
    }

    /** Checks that every entry can be read and has the content that the writer appended (I1, I4). */
    private void readBack(LedgerReader reader, LedgerMetadata end) {
        for (long id = 0; id <= end.lastEntry(); id++) {
            try (LedgerEntries entries = read(reader, id)) {
                for (LedgerEntry entry : entries) {
                    checker.checkContent(id, entry.bytes(), "the repaired ledger");
                }
            }
        }
    }

    /** Reads an entry, and retries while broken connections are re-established. */
    private LedgerEntries read(LedgerReader reader, long id) {
        long deadline = world.now() + CLOSE_TIMEOUT.toNanos();
        while (true) {
            try {
                return world.await(reader.read(id, id));
            } catch (LedgerException.ReadFailed transientFailure) {
                if (world.now() > deadline) {
                    throw transientFailure;
                }
                world.runFor(Duration.ofMillis(200));
            }
        }
    }
}
