package io.daybook.ledger.recover;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.Replication;
import io.daybook.ledger.digest.EntryHeader;
import io.daybook.ledger.placement.Choice;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.session.DecisionTrace;
import io.daybook.ledger.session.RecoveryLimits;
import io.daybook.ledger.write.AppendWindow;
import io.daybook.ledger.write.BusySlots;
import io.daybook.ledger.write.EnsembleChange;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A recovering client in a {@link ModelWorld}. It runs the production state machine, and may start at any point. */
final class ModelRecoverer implements ModelActor, LedgerRecovery.Effects {
    private static final String[] ACTS = {"starts", "crashes"};

    private final ModelWorld world;
    private final ModelShape shape;
    private final String name;
    private final LedgerRecovery recovery;
    private boolean alive = true;
    private boolean started;

    private int lastAttempt;
    // This and the following fields describe the current attempt.
    private boolean reading;
    // The last entry that was requested from the bookies.
    private long asked;
    private long undecided;
    // The number of write-back acknowledgements of each entry.
    private final int[] stored;
    private boolean endFound;
    private boolean sealing;
    private @Nullable LedgerException failure;

    ModelRecoverer(ModelWorld world, String name) {
        this.world = world;
        this.shape = world.shape();
        this.name = name;
        this.stored = new int[shape.entries()];
        this.recovery = new LedgerRecovery(
                ModelWorld.LEDGER,
                new RecoveryLimits(Duration.ZERO, Duration.ZERO, shape.window()),
                this,
                DecisionTrace.none(ModelWorld.LEDGER));
    }

    boolean started() {
        return started;
    }

    void die() {
        alive = false;
    }

    /** Returns why the recovery failed, or null if it has not. */
    @Nullable
    LedgerException failure() {
        return failure;
    }

    @Override
    public boolean ended() {
        return !alive || recovery.phase() == LedgerRecovery.Phase.DONE;
    }

    @Override
    public boolean ignoresResponse(ModelCall call) {
        return call.attempt < lastAttempt
                || sealing
                || switch (call.kind) {
                    case FENCE -> pastFences();
                    case READ -> endFound || call.entry < undecided;
                    case WRITE_BACK -> pastWriteBack(call.entry);
                    default -> false;
                };
    }

    private boolean moot(int attempt, LedgerRecovery.TimerKind pause, long number) {
        return ended()
                || world.skipsNoOps()
                        && (attempt < lastAttempt
                                || pause == LedgerRecovery.TimerKind.FENCE && reading
                                || pause == LedgerRecovery.TimerKind.ABSENCE
                                        && (endFound || sealing || number < undecided));
    }

    /**
     * Returns whether further fence responses cannot matter. That is the case when entries are read one at a time
     * regardless of those responses, and the ledger's only entry carries no LAC, so no length is ever taken from them.
     */
    private boolean pastFences() {
        return reading && shape.window() == 1 && shape.entries() == 1;
    }

    /**
     * Returns whether further write-back responses for {@code entry} cannot matter, because it already has its ack
     * quorum.
     */
    private boolean pastWriteBack(long entry) {
        return shape.recoverersAlwaysGetResponses()
                && shape.window() == 1
                && stored[(int) entry] >= shape.replication().ackQuorum();
    }

    void offer(int index, ModelEvents events) {
        if (ended()) {
            return;
        }
        if (!started && (index == 0 || world.recoverers().get(index - 1).started)) {
            // Recoverers are interchangeable, so they start in index order.
            events.add(ModelEvents.RECOVERER, index, 0);
        } else if (started && world.budget().crashes > 0) {
            events.add(ModelEvents.RECOVERER, index, 1);
        }
    }

    void act(int what) {
        if (what == 0) {
            started = true;
            recovery.onMetadata(world.record().now(), world.record().version());
        } else {
            world.budget().crashes--;
            alive = false;
        }
    }

    String told(int what) {
        return name + " " + ACTS[what];
    }

    /** Adds the state that can affect later events to {@code print}. */
    void addTo(Fingerprint print) {
        print.add(alive).add(started).add(recovery.phase());
        if (!world.skipsNoOps()) {
            print.add(recovery);
        } else if (!ended()) {
            forget(print);
            print.add(recovery);
        }
    }

    /** Excludes the parts of the state machine that can no longer affect later events. */
    private void forget(Fingerprint print) {
        if (sealing || pastFences()) {
            print.without(FenceQuorum.class);
        }
        if (sealing) {
            print.without(RecoveryScan.class, AppendWindow.class, EnsembleChange.class, BusySlots.class);
        }
        if (asked < undecided) {
            print.withoutSlotBitsOf(RecoveryScan.class);
        }
        if (pastWriteBack(shape.entries() - 1)) {
            print.withoutSlotBitsOf(AppendWindow.class);
        }
    }

    @Override
    public void compareAndSet(LedgerMetadata next, int expected) {
        sealing = next.closed();
        ModelMetadata record = world.record();
        record.compareAndSet(
                this,
                next,
                expected,
                () -> recovery.onCommitted(expected + 1),
                () -> recovery.onConflict(record.now(), record.version()));
    }

    @Override
    public void fence(int attempt, BookieId id, int slot) {
        if (attempt > lastAttempt) {
            lastAttempt = attempt;
            reading = false;
            asked = -1;
            undecided = 0;
            Arrays.fill(stored, 0);
            endFound = false;
            sealing = false;
        }
        world.calls()
                .send(new ModelCall(
                        world,
                        this,
                        ModelCall.Kind.FENCE,
                        attempt,
                        -1,
                        slot,
                        id,
                        0,
                        bookie -> {
                            bookie.fenced = true;
                            var last = bookie.entries.lastEntry();
                            return last == null
                                    ? new ModelCall.Reply(
                                            ModelCall.Reply.NOTHING,
                                            () -> recovery.onFenceReply(attempt, slot, Status.NO_SUCH_ENTRY, null))
                                    : new ModelCall.Reply(
                                            ModelCall.Reply.of(last.getValue()),
                                            () -> recovery.onFenceReply(
                                                    attempt, slot, Status.OK, Unpooled.copiedBuffer(last.getValue())));
                        },
                        () -> recovery.onFenceReply(attempt, slot, Status.IO_ERROR, null)));
    }

    @Override
    public void fencingRead(int attempt, BookieId id, int slot, long entry) {
        reading = true;
        asked = entry;
        world.calls()
                .send(new ModelCall(
                        world,
                        this,
                        ModelCall.Kind.READ,
                        attempt,
                        entry,
                        slot,
                        id,
                        0,
                        bookie -> {
                            bookie.fenced = true;
                            byte[] copy = bookie.entries.get(entry);
                            return copy == null
                                    ? new ModelCall.Reply(
                                            ModelCall.Reply.NOTHING,
                                            () -> recovery.onReadReply(
                                                    attempt, slot, entry, Status.NO_SUCH_ENTRY, null))
                                    : new ModelCall.Reply(
                                            ModelCall.Reply.of(copy),
                                            () -> recovery.onReadReply(
                                                    attempt, slot, entry, Status.OK, Unpooled.copiedBuffer(copy)));
                        },
                        () -> recovery.onReadReply(attempt, slot, entry, Status.IO_ERROR, null)));
    }

    @Override
    public boolean bulkRead(int attempt, BookieId id, int slot, long first, int count, int bytesMax, long tried) {
        return false;
    }

    @Override
    public void lengthRead(int attempt, BookieId id, long entry) {
        endFound = true;
        world.calls()
                .send(new ModelCall(
                        world,
                        this,
                        ModelCall.Kind.LENGTH,
                        attempt,
                        entry,
                        0,
                        id,
                        0,
                        bookie -> {
                            byte[] copy = bookie.entries.get(entry);
                            long length = copy == null ? -1 : EntryHeader.length(Unpooled.wrappedBuffer(copy));
                            return new ModelCall.Reply(
                                    ModelCall.Reply.OK_LENGTH + length, () -> recovery.onLengthReply(attempt, length));
                        },
                        () -> recovery.onLengthReply(attempt, -1)));
    }

    @Override
    public void writeBack(int attempt, BookieId id, int slot, int generation, long entry, ByteBuf body) {
        undecided = Math.max(undecided, entry + 1);
        byte[] copy = ModelWorld.bytes(body);
        world.calls()
                .send(new ModelCall(
                        world,
                        this,
                        ModelCall.Kind.WRITE_BACK,
                        attempt,
                        entry,
                        slot,
                        id,
                        (long) generation << 32 | Arrays.hashCode(copy) & 0xFFFFFFFFL,
                        bookie -> {
                            bookie.entries.putIfAbsent(entry, copy);
                            return new ModelCall.Reply(ModelCall.Reply.OK, () -> {
                                stored[(int) entry]++;
                                recovery.onWriteBackReply(attempt, id, slot, generation, entry, Status.OK, null);
                            });
                        },
                        () -> recovery.onWriteBackReply(attempt, id, slot, generation, entry, Status.OK, "timed out")));
    }

    @Override
    public List<BookieId> writeSetAmong(Replication replication, List<BookieId> bookies) {
        return bookies.stream().limit(replication.writeQuorum()).toList();
    }

    @Override
    public Choice pick(Replication replication, List<BookieId> members, List<Integer> slots) {
        return world.spares(members, slots);
    }

    @Override
    public void bookieFailed(BookieId bookie, String why) {}

    @Override
    public void startTimer(int attempt, LedgerRecovery.TimerKind pause, long number, long nanos) {
        world.record()
                .later(
                        this,
                        ModelStep.Kind.PAUSE,
                        pause,
                        (long) attempt << 32 | number,
                        () -> moot(attempt, pause, number),
                        () -> recovery.onTimer(attempt, pause, number));
    }

    @Override
    public void recovered(LedgerMetadata closed, int closedVersion) {
        LedgerMetadata now = world.record().now();
        if (now.state() != LedgerState.CLOSED
                || closed.lastEntry() != now.lastEntry()
                || closed.length() != now.length()) {
            throw new ModelViolation("a recoverer believes in another end than the record (I3)");
        }
    }

    @Override
    public void failed(LedgerException why) {
        if (why instanceof LedgerException.ProtocolBroken) {
            throw why;
        }
        failure = why;
    }

    @Override
    public String toString() {
        return name;
    }
}
