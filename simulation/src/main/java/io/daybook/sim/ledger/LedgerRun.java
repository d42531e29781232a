package io.daybook.sim.ledger;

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
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One run of a takeover scenario. A writer appends, a reader tails the ledger and other clients recover it, while
 * faults are injected. Then the faults end, the ledger must be closed, and its entries and replicas are checked.
 */
final class LedgerRun {
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);

    private final SimWorld world;
    private final LedgerPlan plan;
    private final boolean onDisk;
    private final SimRandom random;
    private final LedgerChecker checker;
    private final List<SimBookie> bookies = new ArrayList<>();
    private final List<TakeoverActor> takeovers = new ArrayList<>();
    private final List<ExtraLedgerWriter> extraWriters = new ArrayList<>();
    private final OpenOptions options;
    private @Nullable ClusterLayout layout;

    /**
     * Creates a run.
     *
     * @param onDisk whether the bookies use the real journal and entry store, on simulated disks
     */
    LedgerRun(SimWorld world, LedgerPlan plan, boolean onDisk) {
        this.world = world;
        this.plan = plan;
        this.onDisk = onDisk;
        this.random = world.random("story");
        this.checker = new LedgerChecker(world, ClientNode.CLUSTER.root(), false);
        this.options = OpenOptions.DEFAULT.withPassword(plan.password());
        world.plan(plan);
        world.observe(checker);
    }

    void run() {
        setUpBookies();
        ClientNode writerNode = client("writer");
        LedgerClient client = world.await(writerNode.open());
        LedgerWriter writer = world.await(client.create(LedgerOptions.DEFAULT
                .withReplication(plan.replication())
                .withDigestType(plan.digest())
                .withDeferredSync(plan.deferredSync())
                .withExplicitIds(plan.explicitIds())
                .withPassword(plan.password())));
        checker.ledger(writer.ledger());
        if (plan.deferredSync()) {
            checker.trackLac(writer::lastAddConfirmed);
        }

        for (int i = 0; i < plan.extraLedgers(); i++) {
            LedgerWriter extraLedger = world.await(client.create(LedgerOptions.DEFAULT
                    .withReplication(plan.replication())
                    .withDigestType(plan.digest())
                    .withPassword(plan.password())));
            extraWriters.add(
                    new ExtraLedgerWriter(writerNode, extraLedger, plan.entries(), random.split("neighbour " + i)));
        }
        WritingActor actor = new WritingActor(writerNode, writer, plan, random.split("writer"), extraWriters);
        runFaultPhase(writerNode, writer, actor);
        heal(writer);
        check(actor, writerNode, writer);
    }

    // ---- setup

    private void setUpBookies() {
        SimNode admin = world.node("admin");
        layout = world.await(
                ClusterLayout.init(admin.metaStore(), ClientNode.CLUSTER, admin.entropy(), admin.loop("main")));
        ClusterLayout cluster = layout();
        for (int i = 1; i <= plan.bookies(); i++) {
            SimNode node = world.node("b" + i);
            SimBookie bookie = onDisk
                    ? new DiskBookie(node, plan, checker)
                    : new MemoryBookie(node, cluster, plan, plan.syncNanos().get(i - 1), checker);
            bookies.add(bookie);
            bookie.start();
        }
        String available = ClientNode.CLUSTER.root() + "/available";
        for (int tries = 0; registered(available) < plan.bookies(); tries++) {
            if (tries == 1_000) {
                throw new AssertionError(
                        "the bookies did not register: " + world.metadata().children(available));
            }
            world.runFor(Duration.ofMillis(10));
        }
    }

    private long registered(String available) {
        return world.metadata().children(available).stream()
                .filter(name -> name.startsWith("b"))
                .count();
    }

    private ClusterLayout layout() {
        return Objects.requireNonNull(layout);
    }

    private ClientNode client(String name) {
        return new ClientNode(world.node(name), plan.config(), plan, checker);
    }

    // ---- fault phase

    private void runFaultPhase(ClientNode writerNode, LedgerWriter writer, WritingActor actor) {
        FaultScheduler scheduler = new FaultScheduler(world);
        long end = world.now() + plan.spanNanos() + plan.spanNanos() / 4;
        List<SimNode> clients = new ArrayList<>(List.of(world.node("writer"), world.node("reader")));
        TailingActor tail = new TailingActor(
                client("reader"), writer.ledger(), options, random.magnitude(1_000_000, 10_000_000 + plan.spanNanos()));
        for (int i = 1; i <= plan.takeovers(); i++) {
            takeovers.add(new TakeoverActor(
                    client("r" + i),
                    writer.ledger(),
                    options,
                    random.magnitude(1_000_000, 10_000_000 + plan.spanNanos() / 4)));
            clients.add(world.node("r" + i));
        }
        schedule(scheduler);
        LedgerFaults faults = new LedgerFaults(
                world, random.split("trouble"), scheduler, bookies, clients, this::startOneTakeover, plan);
        faults.slowLinks();
        checker.setStepListener(faults);
        for (int i = 0; i < plan.timedFaults(); i++) {
            scheduler.schedule(random.between(0, plan.spanNanos()), faults::injectFault);
        }
        if (plan.bulk() && random.flip()) {
            scheduler.schedule(random.between(plan.spanNanos() / 10, plan.spanNanos() / 3), faults::crashAllBookies);
        }
        if (random.below(16) == 0) {
            scheduler.schedule(random.between(0, plan.spanNanos()), () -> {
                if (writerNode.isRunning()) {
                    writerNode.loop().execute(writer::abandon);
                }
            });
        }
        LedgerPlan.drawFaults(random.split("faults"), world.faults());
        writerNode.loop().execute(actor::start);
        if (random.below(3) != 0) {
            tail.start();
        }
        scheduler.runUntil(end);
        takeovers.forEach(TakeoverActor::stop);
        tail.stop();
    }

    /** Schedules each takeover at a random time, early in the run, or shortly after the previous takeover. */
    private void schedule(FaultScheduler scheduler) {
        long at = random.between(0, plan.spanNanos());
        for (TakeoverActor takeover : takeovers) {
            at = switch (random.below(3)) {
                case 0 -> random.between(0, plan.spanNanos());
                case 1 -> random.magnitude(50_000, plan.spanNanos());
                default -> at + random.magnitude(1_000, plan.spanNanos() / 4);
            };
            // A journal needs some time under bulk load before it starts a bulk file.
            scheduler.schedule(plan.bulk() ? Math.max(at, plan.spanNanos() / 4) : at, takeover::startOnce);
        }
    }

    private void startOneTakeover() {
        for (TakeoverActor takeover : takeovers) {
            if (takeover.startOnce()) {
                return;
            }
        }
    }

    private void heal(LedgerWriter writer) {
        checker.setStepListener((step, bookie, client) -> {});
        bookies.forEach(SimBookie::clearFaults);
        world.heal();
        world.note("story", "healed", 0, 0);
    }

    /**
     * Restarts the bookies that have exited. A bookie may exit after the faults have ended, because of an earlier disk
     * failure.
     */
    private void restartExitedBookies() {
        bookies.forEach(bookie -> {
            if (!bookie.node().alive()) {
                bookie.node().restart();
            }
        });
    }

    // ---- final checks

    private void check(WritingActor actor, ClientNode writerNode, LedgerWriter writer) {
        ClientNode verifierNode = new ClientNode(world.node("judge"), ClientConfig.DEFAULT, plan, checker);
        TakeoverActor verifier = new TakeoverActor(verifierNode, writer.ledger(), options, 100_000_000L);
        verifier.start();
        long deadline = world.now() + CLOSE_TIMEOUT.toNanos();
        while (verifier.reader() == null && world.now() < deadline) {
            restartExitedBookies();
            world.runFor(Duration.ofMillis(100));
        }
        if (verifier.reader() == null) {
            throw LedgerChecker.violation(
                    "I16",
                    "the ledger is not closed %s after the faults ended: %s",
                    CLOSE_TIMEOUT,
                    verifier.lastFailure());
        }
        LedgerMetadata end = Objects.requireNonNull(checker.closed());
        verifier.check(end);
        takeovers.forEach(takeover -> takeover.check(end));
        readBack(Objects.requireNonNull(verifier.reader()), end);
        if (!onDisk) {
            checkCopies(end);
        }
        if (plan.restartAtEnd() || onDisk) {
            bookies.forEach(SimBookie::crash);
            bookies.forEach(bookie -> bookie.node().restart());
            // Let the bookies replay their journals.
            world.runFor(Duration.ofSeconds(1));
            readBack(Objects.requireNonNull(verifier.reader()), end);
            if (onDisk) {
                new ReplicaChecker(world, checker, verifierNode, layout(), plan).check(end);
            } else {
                checkCopies(end);
            }
        }
        if (writerNode.isFirstProcess()) {
            actor.appendAfterTheEnd();
        }
        world.runFor(Duration.ofSeconds(2));
        takeovers.forEach(takeover -> takeover.check(end));
        actor.check(end);
        extraWriters.forEach(extraWriter -> check(extraWriter, verifierNode));
    }

    /** Recovers an additional ledger, and checks that it has all acknowledged entries. */
    private void check(ExtraLedgerWriter extraWriter, ClientNode verifierNode) {
        extraWriter.takeOver(verifierNode, options);
        long deadline = world.now() + CLOSE_TIMEOUT.toNanos();
        while (extraWriter.reader() == null && world.now() < deadline) {
            restartExitedBookies();
            world.runFor(Duration.ofMillis(100));
        }
        LedgerReader reader = extraWriter.reader();
        if (reader == null) {
            throw LedgerChecker.violation(
                    "I16", "an additional ledger is not closed %s after the faults ended", CLOSE_TIMEOUT);
        }
        long lastEntry = reader.metadata().lastEntry();
        extraWriter.checkEnd(lastEntry);
        for (long first = 0; first <= lastEntry; first += 16) {
            try (LedgerEntries entries = read(reader, first, Math.min(lastEntry, first + 15))) {
                entries.forEach(extraWriter::checkContent);
            }
        }
    }

    /** Checks that the closed ledger has every entry, with the content that the writer appended (I1, I4). */
    private void readBack(LedgerReader reader, LedgerMetadata end) {
        for (long first = 0; first <= end.lastEntry(); first += 16) {
            long last = Math.min(end.lastEntry(), first + 15);
            LedgerEntries entries = read(reader, first, last);
            long next = first;
            for (LedgerEntry entry : entries) {
                if (entry.entryId() != next) {
                    throw LedgerChecker.violation("I4", "entry %d was read as entry %d", next, entry.entryId());
                }
                checker.checkContent(next, entry.bytes(), "the closed ledger");
                if (entry.length() != checker.length(next)) {
                    throw LedgerChecker.violation(
                            "I2", "entry %d has length %d instead of %d", next, entry.length(), checker.length(next));
                }
                next++;
            }
            entries.close();
            if (next != last + 1) {
                throw LedgerChecker.violation("I4", "entries %d to %d ended at %d", first, last, next - 1);
            }
        }
    }

    /** Reads a range of entries, and retries while the connections that the faults broke are re-established. */
    private LedgerEntries read(LedgerReader reader, long first, long last) {
        long deadline = world.now() + CLOSE_TIMEOUT.toNanos();
        while (true) {
            try {
                return world.await(reader.read(first, last));
            } catch (LedgerException.ReadFailed transientFailure) {
                if (world.now() > deadline) {
                    throw transientFailure;
                }
                restartExitedBookies();
                world.runFor(Duration.ofMillis(200));
            }
        }
    }

    /**
     * Checks that every copy on every bookie has the content that the writer appended (I2), and that there are enough
     * copies (I5).
     */
    private void checkCopies(LedgerMetadata end) {
        EntryDigest digest = EntryDigest.of(plan.digest(), plan.password());
        for (SimBookie bookie : bookies) {
            BookieId id = bookie.id();
            for (Map.Entry<Long, byte[]> copy :
                    Objects.requireNonNull(bookie.bodies(checker.ledgerId())).entrySet()) {
                long entryId = copy.getKey();
                try (LedgerEntry entry =
                        digest.unpack(checker.ledgerId(), entryId, Unpooled.copiedBuffer(copy.getValue()))) {
                    checker.checkContent(entryId, entry.bytes(), id.toString());
                    if (entry.length() != checker.length(entryId)) {
                        throw LedgerChecker.violation(
                                "I2", "%s has entry %d with length %d", id, entryId, entry.length());
                    }
                }
            }
        }
        checker.checkReplication(end, "at the end of the run");
    }
}
