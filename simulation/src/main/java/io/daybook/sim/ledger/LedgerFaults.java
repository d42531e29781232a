package io.daybook.sim.ledger;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Injects the machine, network and metadata faults of one {@link LedgerRun}. The seed selects which kinds of fault the
 * run has.
 */
final class LedgerFaults implements ProtocolStep.Listener {
    private static final long SLOWEST_LINK_NANOS = 200_000_000L;

    private final SimWorld world;
    private final SimRandom random;
    // Draws the parameters of one fault. It is reseeded for each fault, so that suppressing a fault does not shift the
    // draws of others.
    private SimRandom faultRandom = new SimRandom(0);
    private final FaultScheduler scheduler;
    private final List<SimBookie> bookies;
    private final List<SimNode> clients;
    private final Runnable takeover;
    private final long spanNanos;
    private final List<Kind> kinds = new ArrayList<>();
    private final List<TriggeredFault> triggeredFaults = new ArrayList<>();
    private final Set<BookieId> faultyBookies = new LinkedHashSet<>();
    private final int faultyBookiesMax;
    // False with deferred sync, because a journal must not reject an entry that was already acknowledged.
    private final boolean journalsMayReject;
    // Without checksums, clients cannot detect corrupted entries.
    private final boolean checksums;

    /** The kinds of fault. Their names are part of the trace, and their order determines the draws. */
    private enum Kind {
        CRASH,
        KILL,
        LOSS,
        FAILED_SYNC,
        UNREADABLE,
        READ_ONLY,
        // The journal's queue is full.
        CROWDED,
        // Entries in read responses are corrupted.
        GARBLED,
        PAUSE,
        CLIENT_PAUSE,
        CUT,
        HELD_ADDS,
        ISOLATION,
        RESET,
        HALF_OPEN,
        SLOW_LINK,
        SLOW_METADATA,
        OUTAGE,
        LOST_REPLY,
        EXPIRY,
        CLIENT_CRASH,
        // Another client starts to recover the ledger.
        TAKEOVER,
        // Two takeovers start in quick succession, usually after the writer has crashed.
        SUCCESSION
    }

    /** The kinds from which half of the triggered faults are drawn. */
    private static final List<Kind> PREFERRED_KINDS = List.of(
            Kind.KILL,
            Kind.KILL,
            Kind.CRASH,
            Kind.LOSS,
            Kind.RESET,
            Kind.READ_ONLY,
            Kind.HELD_ADDS,
            Kind.HELD_ADDS,
            Kind.CLIENT_CRASH,
            Kind.TAKEOVER,
            Kind.SUCCESSION);

    /**
     * A fault that is injected {@code delayNanos} after a protocol step. The first {@code occurrencesToSkip}
     * occurrences of the step are ignored.
     */
    private static final class TriggeredFault {
        private final ProtocolStep step;
        private final Kind kind;
        private final long delayNanos;
        // True to target a random bookie instead of the one where the step occurred.
        private final boolean anyBookie;
        private int occurrencesToSkip;

        TriggeredFault(SimRandom random, long spanNanos) {
            step = ProtocolStep.values()[random.below(ProtocolStep.values().length)];
            Kind drawn = Kind.values()[random.below(Kind.values().length)];
            kind = random.flip() ? drawn : PREFERRED_KINDS.get(random.below(PREFERRED_KINDS.size()));
            delayNanos = random.below(3) == 0 ? 0 : random.magnitude(1_000, Math.max(10_000, spanNanos / 4));
            anyBookie = random.below(4) == 0;
            occurrencesToSkip = (int) random.magnitude(1, 12) - 1;
        }
    }

    /**
     * Creates the injector.
     *
     * @param clients the client nodes, with the writer first
     * @param takeover starts the next recovering client, if one is left
     */
    LedgerFaults(
            SimWorld world,
            SimRandom random,
            FaultScheduler scheduler,
            List<SimBookie> bookies,
            List<SimNode> clients,
            Runnable takeover,
            LedgerPlan plan) {
        this.world = world;
        this.random = random;
        this.scheduler = scheduler;
        this.bookies = bookies;
        this.clients = clients;
        this.takeover = takeover;
        this.spanNanos = plan.spanNanos();
        this.journalsMayReject = !plan.deferredSync();
        this.checksums = plan.digest() != DigestType.DUMMY;
        this.faultyBookiesMax = plan.replication().ackQuorum() - 1;
        for (Kind kind : Kind.values()) {
            if (random.below(3) == 0) {
                kinds.add(kind);
            }
        }
        for (int i = 0; i < plan.triggeredFaults(); i++) {
            triggeredFaults.add(new TriggeredFault(random, spanNanos));
        }
    }

    /**
     * In half of the runs, slows down some of the links between the clients and the bookies or the metadata service.
     */
    void slowLinks() {
        if (random.flip()) {
            return;
        }
        int oneIn = random.flip() ? 3 : 8;
        for (SimNode client : clients) {
            for (SimBookie bookie : bookies) {
                slowLink(oneIn, client.name(), bookie.node().name());
                slowLink(oneIn, bookie.node().name(), client.name());
            }
            slowLink(oneIn, client.name(), SimWorld.METADATA);
            slowLink(oneIn, SimWorld.METADATA, client.name());
        }
    }

    private void slowLink(int oneIn, String from, String to) {
        if (random.below(oneIn) == 0) {
            long time = random.magnitude(10_000, Math.min(SLOWEST_LINK_NANOS, spanNanos / 2));
            if (world.happens("slow-link")) {
                world.network().latency(from, to, Duration.ofNanos(time));
            }
        }
    }

    /** Injects one random fault now. */
    void injectFault() {
        if (!kinds.isEmpty()) {
            injectFault(
                    kinds.get(random.below(kinds.size())),
                    bookies.get(random.below(bookies.size())),
                    clients.get(random.below(clients.size())));
        }
    }

    /** Cuts the power of all bookies now. */
    void crashAllBookies() {
        bookies.forEach(bookie -> injectFault(Kind.CRASH, bookie, clients.get(0)));
    }

    @Override
    public void reached(ProtocolStep step, String bookie, String client) {
        for (int i = 0; i < triggeredFaults.size(); i++) {
            TriggeredFault fault = triggeredFaults.get(i);
            if (fault.step == step && fault.occurrencesToSkip-- == 0) {
                SimBookie targetBookie = fault.anyBookie ? bookies.get(random.below(bookies.size())) : bookie(bookie);
                SimNode targetClient = client(client);
                scheduler.schedule(fault.delayNanos, () -> injectFault(fault.kind, targetBookie, targetClient));
            }
        }
    }

    private SimBookie bookie(String name) {
        for (SimBookie bookie : bookies) {
            if (bookie.id().toString().equals(name)) {
                return bookie;
            }
        }
        return bookies.get(random.below(bookies.size()));
    }

    private SimNode client(String name) {
        for (SimNode client : clients) {
            if (client.name().equals(name)) {
                return client;
            }
        }
        return clients.get(random.below(clients.size()));
    }

    private void injectFault(Kind kind, SimBookie bookie, SimNode client) {
        faultRandom = new SimRandom(random.nextLong());
        String bookieName = bookie.node().name();
        String peerName = faultRandom.below(6) == 0 ? SimWorld.METADATA : client.name();
        if (!world.happens("strike")) {
            return;
        }
        world.note("trouble", kind.name(), 0, 0);
        switch (kind) {
            case CRASH -> stopAndRestart(bookie, false);
            case KILL -> stopAndRestart(bookie, true);
            case LOSS -> loseData(bookie);
            case FAILED_SYNC -> {
                bookie.failSync();
                later(() -> stopAndRestart(bookie, false));
            }
            case UNREADABLE -> {
                bookie.readsFail(true);
                later(() -> bookie.readsFail(false));
            }
            case READ_ONLY -> {
                bookie.readOnly(true);
                later(() -> bookie.readOnly(false));
            }
            case CROWDED -> {
                if (journalsMayReject) {
                    bookie.overloaded(true);
                    later(() -> bookie.overloaded(false));
                }
            }
            case GARBLED -> {
                if (checksums && mayFail(bookie)) {
                    bookie.corruptResponses(true);
                    later(() -> bookie.corruptResponses(false));
                }
            }
            case PAUSE -> bookie.node().pause(Duration.ofNanos(duration()));
            case CLIENT_PAUSE -> client.pause(Duration.ofNanos(duration()));
            case CUT -> {
                if (faultRandom.flip()) {
                    cut(bookieName, peerName);
                } else {
                    cut(peerName, bookieName);
                }
            }
            // Only the writer's requests are held back; other clients still reach the bookie.
            case HELD_ADDS -> cut(clients.get(0).name(), bookieName);
            case ISOLATION -> {
                world.network().isolate(bookieName);
                later(() -> clients.forEach(each -> world.network().healBoth(bookieName, each.name())));
            }
            case RESET -> world.network().reset(bookieName, client.name());
            case HALF_OPEN -> {
                if (faultRandom.flip()) {
                    world.network().halfOpen(bookieName, client.name());
                } else {
                    world.network().halfOpen(client.name(), bookieName);
                }
            }
            case SLOW_LINK -> {
                int times = (int) faultRandom.magnitude(5, 200);
                if (faultRandom.flip()) {
                    world.network().slow(bookieName, client.name(), times);
                } else {
                    world.network().slow(client.name(), bookieName, times);
                }
            }
            case SLOW_METADATA -> {
                if (faultRandom.flip()) {
                    cut(client.name(), SimWorld.METADATA);
                } else {
                    cut(SimWorld.METADATA, client.name());
                }
            }
            case OUTAGE -> {
                world.metadata().outage(true);
                later(() -> world.metadata().outage(false));
            }
            case LOST_REPLY -> world.metadata().loseNextReply(faultRandom.flip());
            case EXPIRY -> world.metadata().expireSession(faultRandom.flip() ? bookieName : client.name());
            case CLIENT_CRASH -> {
                if (!client.name().equals("reader")) {
                    client.crash();
                }
            }
            case TAKEOVER -> takeover.run();
            case SUCCESSION -> {
                if (random.below(3) != 0) {
                    // The first client is the writer.
                    clients.get(0).crash();
                }
                takeover.run();
                scheduler.schedule(random.magnitude(1_000, Math.max(2_000, spanNanos / 20)), takeover);
            }
        }
    }

    /**
     * Makes a bookie lose synced data. The number of affected bookies in one run stays below the ack quorum, because
     * the protocol tolerates no more.
     */
    private void loseData(SimBookie bookie) {
        if (!mayFail(bookie)) {
            return;
        }
        if (bookie.node().alive()) {
            bookie.loseData(faultRandom.flip() ? 0 : (int) faultRandom.between(1, 6));
        }
        restartLater(bookie);
    }

    private boolean mayFail(SimBookie bookie) {
        return faultyBookies.contains(bookie.id())
                || faultyBookies.size() < faultyBookiesMax && faultyBookies.add(bookie.id());
    }

    private void stopAndRestart(SimBookie bookie, boolean onlyTheProcess) {
        if (bookie.node().alive()) {
            if (onlyTheProcess) {
                bookie.kill();
            } else {
                bookie.crash();
            }
        }
        restartLater(bookie);
    }

    private void restartLater(SimBookie bookie) {
        long down = random.flip() ? duration() : random.magnitude(10_000, Math.max(20_000, spanNanos / 20));
        scheduler.schedule(down, () -> {
            if (!bookie.node().alive()) {
                bookie.node().restart();
            }
        });
    }

    private void cut(String from, String to) {
        world.network().cut(from, to);
        later(() -> world.network().heal(from, to));
    }

    private void later(Runnable end) {
        scheduler.schedule(duration(), end);
    }

    private long duration() {
        return faultRandom.magnitude(Math.max(1, spanNanos / 200), spanNanos);
    }
}
