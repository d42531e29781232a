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
 * One run: a ledger is written while bookies go, some of them for good, and machines that get stuck and lose their locks repair it. In the end every entry must be
 * on as many bookies as were promised, all of them there.
 */
final class RepairStory {
    private static final Duration SEALED_WITHIN = Duration.ofSeconds(60);
    private static final Duration REPAIRED_WITHIN = Duration.ofMinutes(30);
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private final SimWorld world;
    private final LedgerPlan plan;
    private final SimRandom random;
    private final LedgerWitness witness;
    private final List<CoreBookie> bookies = new ArrayList<>();
    private final List<RepairMachine> machines = new ArrayList<>();
    private final Set<BookieId> lost = new TreeSet<>();
    private final OpenOptions options;

    RepairStory(SimWorld world, LedgerPlan plan) {
        this.world = world;
        this.plan = plan;
        this.random = world.random("repair story");
        this.witness = new LedgerWitness(world, ClientNode.CLUSTER.root(), false);
        this.options = OpenOptions.DEFAULT.withPassword(plan.password());
        witness.repaired();
        world.plan(plan);
        world.observe(witness);
    }

    void tell() {
        SimNode admin = world.node("admin");
        ClusterLayout layout = world.await(
                ClusterLayout.init(admin.metaStore(), ClientNode.CLUSTER, admin.entropy(), admin.loop("main")));
        for (int i = 1; i <= plan.replication().ensemble() + 2; i++) {
            CoreBookie bookie = new CoreBookie(world.node("b" + i), layout, plan, 100_000, witness);
            bookies.add(bookie);
            bookie.start();
        }
        world.runFor(Duration.ofSeconds(1));
        ClientNode writing = new ClientNode(world.node("writer"), plan.config(), plan, witness);
        LedgerClient client = world.await(writing.open());
        LedgerWriter writer = world.await(client.create(LedgerOptions.DEFAULT
                .withReplication(plan.replication())
                .withDigestType(plan.digest())
                .withPassword(plan.password())));
        witness.ledger(writer.ledger());
        startMachines();

        WritingActor actor = new WritingActor(writing, writer, plan, random.split("writer"), List.of());
        writing.loop().execute(actor::start);
        trouble();
        heal();

        LedgerReader reader = sealed(writer);
        untilRepaired(new RepairMarks(admin.metaStore(), layout), admin);
        LedgerMetadata end = Objects.requireNonNull(witness.closed());
        copies();
        readBack(reader, end);
        actor.check(end);
    }

    private void startMachines() {
        Duration lostAfter = Duration.ofNanos(random.flip() ? 0 : random.between(0, 20 * SECOND));
        for (int i = 1; i <= random.between(1, 3); i++) {
            RepairConfig config =
                    new RepairConfig(true, lostAfter, DataSize.bytes(random.magnitude(1_000, 1 << 30)), false);
            RepairMachine machine = new RepairMachine(world.node("m" + i), config, witness);
            machines.add(machine);
            machine.start();
        }
    }

    // ---- meanwhile

    private void trouble() {
        Timetable timetable = new Timetable(world);
        long span = random.magnitude(SECOND, 200 * SECOND);
        for (int i = 0; i < random.between(1, 8); i++) {
            timetable.in(random.between(0, span), () -> strike(timetable));
        }
        if (random.flip()) {
            LedgerPlan.drawFaults(random.split("faults"), world.faults());
        }
        timetable.runUntil(world.now() + span + 30 * SECOND);
    }

    private void strike(Timetable timetable) {
        CoreBookie bookie = bookies.get(random.below(bookies.size()));
        SimNode machine = machines.get(random.below(machines.size())).node();
        long time = random.magnitude(SECOND / 10, 60 * SECOND);
        int kind = random.below(10);
        if (!world.happens("strike")) {
            return;
        }
        world.note("trouble", "repair", kind, 0);
        switch (kind) {
            case 0, 1, 2 -> lose(bookie);
            case 3, 4 -> away(bookie.node(), timetable, time);
            case 5 -> machine.pause(Duration.ofNanos(time));
            case 6 -> away(machine, timetable, time);
            case 7 -> world.metadata().expireSession(machine.name());
            case 8 -> world.metadata().loseNextReply(random.flip());
            default -> world.node("writer").crash();
        }
    }

    /** For good: fewer than Qa bookies may go so, that much the protocol promises to survive. */
    private void lose(CoreBookie bookie) {
        if (lost.size() < plan.replication().ackQuorum() - 1 && lost.add(bookie.id())) {
            bookie.node().program(life -> {}); // whoever has its name and address then knows nothing of ledgers
            if (bookie.node().alive()) {
                bookie.crash();
            }
        }
    }

    private static void away(SimNode node, Timetable timetable, long nanos) {
        if (node.alive()) {
            node.crash();
        }
        timetable.in(nanos, () -> {
            if (!node.alive()) {
                node.restart();
            }
        });
    }

    private void heal() {
        world.heal();
        world.note("story", "healed", 0, 0);
    }

    // ---- after

    private LedgerReader sealed(LedgerWriter writer) {
        ClientNode judging = new ClientNode(world.node("judge"), ClientConfig.DEFAULT, plan, witness);
        TakeoverActor judge = new TakeoverActor(judging, writer.ledger(), options, SECOND / 10);
        judge.start();
        world.runUntil(() -> judge.reader() != null, SEALED_WITHIN);
        LedgerReader reader = judge.reader();
        if (reader == null) {
            throw LedgerWitness.violation(
                    "I16", "not sealed %s after everything had healed: %s", SEALED_WITHIN, judge.lastFailure());
        }
        return reader;
    }

    private void untilRepaired(RepairMarks marks, SimNode looker) {
        long until = world.now() + REPAIRED_WITHIN.toNanos();
        while (namesLost() || !world.await(marks.list(looker.loop("main"))).isEmpty()) {
            if (world.now() > until) {
                throw LedgerWitness.violation(
                        "I16",
                        "not repaired %s after everything had healed: %s are gone, the record names %s",
                        REPAIRED_WITHIN,
                        lost,
                        witness.record().fragments());
            }
            world.runFor(Duration.ofSeconds(5));
        }
    }

    private boolean namesLost() {
        return plan.replication().ackQuorum() > 1
                && witness.record().fragments().stream()
                        .anyMatch(fragment -> fragment.bookies().stream().anyMatch(lost::contains));
    }

    /** I5, I17: each entry is on an ack quorum of the bookies that the record names, all of which are there. */
    private void copies() {
        LedgerMetadata now = witness.record();
        Replication replication = now.replication();
        for (long id = 0; id <= now.lastEntry(); id++) {
            int found = 0;
            for (int i = 0; i < replication.writeQuorum(); i++) {
                BookieId bookie = now.fragmentOf(id).bookies().get(replication.slot(id, i));
                if (!lost.contains(bookie) && witness.bookie(bookie).durable(witness.ledgerId(), id)) {
                    found++;
                }
            }
            if (found < replication.ackQuorum()) {
                throw LedgerWitness.violation(
                        "I17", "entry %d is on %d bookies after the repair, fragments %s", id, found, now.fragments());
            }
        }
    }

    /** I1, I4. */
    private void readBack(LedgerReader reader, LedgerMetadata end) {
        for (long id = 0; id <= end.lastEntry(); id++) {
            try (LedgerEntries entries = read(reader, id)) {
                for (LedgerEntry entry : entries) {
                    witness.content(id, entry.bytes(), "the repaired ledger");
                }
            }
        }
    }

    /** Reads, again while connections that broke are made anew. */
    private LedgerEntries read(LedgerReader reader, long id) {
        long until = world.now() + SEALED_WITHIN.toNanos();
        while (true) {
            try {
                return world.await(reader.read(id, id));
            } catch (LedgerException.ReadFailed transientFailure) {
                if (world.now() > until) {
                    throw transientFailure;
                }
                world.runFor(Duration.ofMillis(200));
            }
        }
    }
}
