package io.daybook.ledger.recover;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.placement.Choice;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.session.DecisionTrace;
import io.daybook.ledger.write.AppendEffects;
import io.daybook.ledger.write.AppendProtocol;
import io.daybook.ledger.write.WriterFailure;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The writer in a {@link ModelWorld}. It runs the production state machine, and has a fixed number of entries to
 * append.
 */
final class ModelWriter implements ModelActor, AppendEffects<Long> {
    // The payload size of each entry, in bytes.
    static final int PAYLOAD = 10;

    private static final String[] ACTS = {"appends", "closes", "crashes"};

    private final ModelWorld world;
    private final ModelShape shape;
    private final AppendProtocol<Long> protocol;
    private final List<byte[]> sent = new ArrayList<>();
    // The number of stored copies of each entry. Used only for a ghost writer; see ModelShape.
    private final int[] copies;
    private long acknowledged = -1;
    private boolean alive = true;
    private boolean askedToClose;

    ModelWriter(ModelWorld world) {
        this.world = world;
        this.shape = world.shape();
        this.copies = new int[shape.entries()];
        this.protocol = new AppendProtocol<>(
                ModelWorld.LEDGER,
                world.record().now(),
                world.record().version(),
                32,
                1024,
                this,
                DecisionTrace.none(ModelWorld.LEDGER));
    }

    /** Sends all entries and then crashes. */
    void becomeGhost() {
        while (protocol.nextEntry() < shape.entries()) {
            append();
        }
        alive = false;
    }

    void die() {
        alive = false;
    }

    /** Returns the last acknowledged entry, or -1 if there is none. */
    long acknowledged() {
        return acknowledged;
    }

    /** Returns the bytes that were sent as {@code entry}. */
    byte[] sent(long entry) {
        return sent.get((int) entry);
    }

    @Override
    public boolean ended() {
        return !alive || protocol.mode() == AppendProtocol.Mode.DEAD;
    }

    @Override
    public boolean ignoresResponse(ModelCall call) {
        return false;
    }

    void offer(ModelEvents events) {
        if (ended()) {
            return;
        }
        if (protocol.accepts() && protocol.nextEntry() < shape.entries()) {
            events.add(ModelEvents.WRITER, 0, 0);
        }
        if (shape.closes() && !askedToClose && protocol.accepts()) {
            events.add(ModelEvents.WRITER, 0, 1);
        }
        if (world.budget().crashes > 0) {
            events.add(ModelEvents.WRITER, 0, 2);
        }
    }

    void act(int what) {
        switch (what) {
            case 0 -> append();
            case 1 -> {
                askedToClose = true;
                protocol.close();
            }
            default -> {
                world.budget().crashes--;
                alive = false;
            }
        }
    }

    static String told(int what) {
        return "writer " + ACTS[what];
    }

    /**
     * Adds the state that can affect later events to {@code print}. The state machine of a crashed writer is ignored,
     * because it receives no more events.
     */
    void addTo(Fingerprint print) {
        print.add(alive).add(acknowledged).add(askedToClose);
        if (shape.ghost()) {
            for (int entry = (int) acknowledged + 1; entry < shape.entries(); entry++) {
                print.add(copies[entry]);
            }
        } else {
            print.add(protocol);
        }
    }

    private void append() {
        long entry = protocol.nextEntry();
        ByteBuf body = Unpooled.buffer(40)
                .writeLong(ModelWorld.LEDGER.value())
                .writeLong(entry)
                .writeLong(protocol.lastAddConfirmed())
                .writeLong(protocol.length() + PAYLOAD)
                .writeLong(entry * 31);
        sent.add(ModelWorld.bytes(body));
        protocol.append(body, PAYLOAD, entry);
    }

    @Override
    public void send(BookieId id, int slot, int generation, long entry, ByteBuf body) {
        byte[] copy = ModelWorld.bytes(body);
        world.calls()
                .send(new ModelCall(
                        world,
                        this,
                        ModelCall.Kind.ADD,
                        generation,
                        entry,
                        slot,
                        id,
                        // The generation already identifies the slot.
                        0,
                        bookie -> {
                            boolean refused = bookie.fenced;
                            if (!refused) {
                                bookie.entries.putIfAbsent(entry, copy);
                                stored(entry);
                            }
                            Status status = refused ? Status.FENCED : Status.OK;
                            return new ModelCall.Reply(
                                    refused ? ModelCall.Reply.REFUSED : ModelCall.Reply.OK,
                                    () -> answer(id, slot, generation, entry, status, null));
                        },
                        () -> answer(id, slot, generation, entry, Status.OK, "timed out")));
    }

    private void answer(BookieId id, int slot, int generation, long entry, Status status, @Nullable String unanswered) {
        protocol.onAddReplies(id, slot, generation, new long[] {entry}, 0, 1, status, unanswered);
    }

    /** Counts a stored copy for a ghost writer, which might have received the acknowledgement before it crashed. */
    private void stored(long entry) {
        if (shape.ghost()) {
            copies[(int) entry]++;
            while (acknowledged + 1 < shape.entries()
                    && copies[(int) acknowledged + 1] >= shape.replication().ackQuorum()) {
                acknowledged++;
            }
        }
    }

    @Override
    public void compareAndSet(LedgerMetadata next, int expected) {
        ModelMetadata record = world.record();
        record.compareAndSet(
                this,
                next,
                expected,
                () -> protocol.onCommitted(expected + 1),
                () -> protocol.onConflict(record.now(), record.version()));
    }

    @Override
    public Choice pick(List<BookieId> members, List<Integer> slots) {
        return world.spares(members, slots);
    }

    @Override
    public void bookieFailed(BookieId bookie, String why) {}

    @Override
    public long outstandingBytes(BookieId bookie) {
        return 0;
    }

    @Override
    public void retrySlot(int slot, int generation, long pauseNanos) {
        throw new ModelViolation("a pause, though no bookie of the model is ever too busy");
    }

    @Override
    public void retryChange(long pauseNanos) {
        world.record().later(this, ModelStep.Kind.PAUSE, null, 0, this::ended, () -> {
            protocol.onBookiesReturned();
            protocol.onChangeRetry();
        });
    }

    @Override
    public boolean hasReturned(BookieId bookie) {
        return true;
    }

    @Override
    public void acknowledged(Long waiter, long entry) {
        if (waiter != entry || entry != acknowledged + 1) {
            throw new ModelViolation("entry %s was acknowledged after %s (I10)".formatted(entry, acknowledged));
        }
        LedgerMetadata end = world.record().sealed();
        if (end != null && entry > end.lastEntry()) {
            throw new ModelViolation(
                    "entry %s was acknowledged after the seal at %s (I12)".formatted(entry, end.lastEntry()));
        }
        acknowledged = entry;
    }

    @Override
    public void failed(Long waiter, LedgerException why) {}

    @Override
    public void ensembleChanged(LedgerMetadata metadata) {}

    @Override
    public void closed(LedgerMetadata metadata) {}

    @Override
    public void ended(WriterFailure why) {}

    @Override
    public String toString() {
        return "writer";
    }
}
