package io.daybook.ledger.write;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Replication;
import io.daybook.ledger.protocol.Status;
import java.util.ArrayList;
import java.util.List;

/** Drives {@link DeferredAcks} and its protocol step by step, in the way that {@link DeferredSyncWriter} does. */
final class DeferredHarness extends AppendHarness implements DeferredAcks.Effects<String> {
    final List<Force> forces = new ArrayList<>();
    final List<String> forced = new ArrayList<>();
    final DeferredAcks<String> acks = new DeferredAcks<>(protocol, this);
    private boolean cutOff;

    DeferredHarness(int changesMax, String... members) {
        super(Replication.DEFAULT, changesMax, members);
    }

    private void after(Runnable event) {
        event.run();
        acks.update();
        if (cutOff) {
            cutOff = false;
            protocol.abandon("the end would be below what was accepted");
            acks.update();
        }
    }

    @Override
    long append() {
        long entry = protocol.nextEntry();
        acks.pushed("e" + entry);
        after(super::append);
        return entry;
    }

    @Override
    void answer(String bookie, long entry, Status status) {
        after(() -> super.answer(bookie, entry, status));
    }

    @Override
    void failAdd(String bookie, long entry) {
        after(() -> super.failAdd(bookie, entry));
    }

    @Override
    void commit() {
        after(super::commit);
    }

    /** Acknowledges these entries from the bookie's memory, over {@code connection}. */
    void accept(String bookie, int connection, long... entries) {
        for (long entry : entries) {
            Send send = newest(bookie, entry);
            after(() -> acks.onAccepted(id(bookie), send.slot(), send.generation(), entry, connection));
        }
    }

    void force(String waiter) {
        after(() -> acks.force(waiter));
    }

    void close(boolean atOnce) {
        after(() -> acks.close(atOnce));
    }

    /** Lets the latest force to the bookie succeed. */
    void synced(String bookie) {
        forceReply(newestForce(bookie));
    }

    void forceReply(Force force) {
        after(() -> acks.onForceReply(force.slot, force.generation, Status.OK, null));
    }

    void loseForce(String bookie) {
        Force force = newestForce(bookie);
        after(() -> acks.onForceReply(force.slot, force.generation, Status.OK, "timed out"));
    }

    private Force newestForce(String bookie) {
        return forces.stream()
                .filter(f -> f.bookie.equals(id(bookie)))
                .reduce((a, b) -> b)
                .orElseThrow();
    }

    /** Returns the bookies that were sent a force, in order. */
    List<String> forcesSent() {
        return forces.stream().map(f -> f.bookie + "@" + f.connection).toList();
    }

    @Override
    public void compareAndSet(LedgerMetadata next, int version) {
        if (acks.truncatesAccepted(next)) {
            cutOff = true;
        } else {
            super.compareAndSet(next, version);
        }
    }

    @Override
    public void force(BookieId bookie, int slot, int generation, int connection) {
        forces.add(new Force(bookie, slot, generation, connection));
    }

    @Override
    public void accepted(String waiter, long entry) {
        super.acknowledged(waiter, entry);
    }

    /** Records only the first completion of each waiter, as a promise would. */
    @Override
    public void acknowledged(String waiter, long entry) {
        if (!acknowledged.contains(waiter)) {
            super.acknowledged(waiter, entry);
        }
    }

    @Override
    public void failed(String waiter, LedgerException why) {
        if (!acknowledged.contains(waiter)) {
            super.failed(waiter, why);
        }
    }

    @Override
    public void forced(String waiter, long lastAddConfirmed) {
        forced.add(waiter + " at " + lastAddConfirmed);
    }

    record Force(BookieId bookie, int slot, int generation, int connection) {}
}
