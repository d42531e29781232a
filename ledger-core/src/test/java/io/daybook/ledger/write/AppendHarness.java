package io.daybook.ledger.write;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Password;
import io.daybook.ledger.Replication;
import io.daybook.ledger.placement.Choice;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.session.DecisionTrace;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Drives an {@link AppendProtocol} step by step. It records the requested effects, and delivers responses when the test
 * says so.
 */
public class AppendHarness implements AppendEffects<String> {
    static final LedgerId LEDGER = new LedgerId(7);

    /** The lag budget of a bookie, which equals two of the bodies that {@link #append()} creates. */
    static final long BUDGET = 16;

    final List<Send> sends = new ArrayList<>();
    final List<String> acknowledged = new ArrayList<>();
    final List<LedgerException> failures = new ArrayList<>();
    final List<LedgerMetadata> writes = new ArrayList<>();
    final List<ByteBuf> bodies = new ArrayList<>();
    final List<BookieId> spares = new ArrayList<>();
    final List<BookieId> suspects = new ArrayList<>();
    final List<BookieId> back = new ArrayList<>();
    final Map<BookieId, Long> outstanding = new TreeMap<>();
    final List<Long> pauses = new ArrayList<>();
    // The effects in order, without queries, under their names in the test resource state-machines.md.
    final List<String> effects = new ArrayList<>();
    final DecisionTrace trace = new DecisionTrace(LEDGER);
    final LedgerMetadata created;
    final AppendProtocol<String> protocol;
    int expectedVersion = -1;

    @Nullable
    LedgerMetadata closed;

    @Nullable
    WriterFailure ended;

    int changeRetries;
    int memberRetries;
    Runnable onAcknowledged = () -> {};

    AppendHarness(Replication replication, String... members) {
        this(replication, 32, members);
    }

    AppendHarness(Replication replication, int changesMax, String... members) {
        created = LedgerMetadata.open(replication, DigestType.CRC32C, Password.EMPTY, ids(members), 0, 1, Map.of());
        protocol = new AppendProtocol<>(LEDGER, created, 0, changesMax, BUDGET, this, trace);
    }

    public static BookieId id(String name) {
        return new BookieId(name);
    }

    public static List<BookieId> ids(String... names) {
        return Arrays.stream(names).map(BookieId::new).toList();
    }

    AppendHarness spare(String... names) {
        spares.addAll(ids(names));
        return this;
    }

    long append() {
        long entry = protocol.nextEntry();
        ByteBuf body = Unpooled.buffer().writeLong(entry);
        bodies.add(body);
        protocol.append(body, 10, "e" + entry);
        return entry;
    }

    /** Responds to the latest add of the entry to the bookie. */
    void answer(String bookie, long entry, Status status) {
        Send send = newest(bookie, entry);
        reply(send, status, null);
    }

    void ok(String bookie, long... entries) {
        for (long entry : entries) {
            answer(bookie, entry, Status.OK);
        }
    }

    /** Fails the latest add of the entry to the bookie, without a response. */
    void failAdd(String bookie, long entry) {
        Send send = newest(bookie, entry);
        reply(send, Status.OK, "timed out");
    }

    /** Delivers the response to an add, or a failure without a response. */
    void reply(Send send, Status status, @Nullable String requestError) {
        protocol.onAddReplies(
                send.bookie, send.slot, send.generation, new long[] {send.entry}, 0, 1, status, requestError);
    }

    /** Lets the latest metadata write succeed. */
    void commit() {
        protocol.onCommitted(expectedVersion + 1);
    }

    LedgerMetadata lastWrite() {
        return writes.getLast();
    }

    Send newest(String bookie, long entry) {
        for (int i = sends.size() - 1; i >= 0; i--) {
            Send send = sends.get(i);
            if (send.bookie.equals(id(bookie)) && send.entry == entry) {
                return send;
            }
        }
        throw new AssertionError("nothing was sent to %s for entry %s: %s".formatted(bookie, entry, sends));
    }

    List<String> sentTo(String bookie) {
        return sends.stream()
                .filter(s -> s.bookie.equals(id(bookie)))
                .map(s -> "e" + s.entry)
                .toList();
    }

    boolean allReleased() {
        return bodies.stream().allMatch(body -> body.refCnt() == 0);
    }

    @Override
    public void send(BookieId bookie, int slot, int generation, long entry, ByteBuf body) {
        effects.add("send");
        if (body.getLong(0) != entry) {
            throw new AssertionError("entry %s was sent with other bytes".formatted(entry));
        }
        sends.add(new Send(bookie, slot, generation, entry));
    }

    @Override
    public void compareAndSet(LedgerMetadata next, int version) {
        effects.add(next.closed() ? "compareAndSet(close)" : "compareAndSet(members)");
        writes.add(next);
        expectedVersion = version;
    }

    @Override
    public Choice pick(List<BookieId> members, List<Integer> slots) {
        List<BookieId> chosen = new ArrayList<>();
        for (BookieId spare : spares) {
            if (!members.contains(spare) && !suspects.contains(spare) && chosen.size() < slots.size()) {
                chosen.add(spare);
            }
        }
        return new Choice(chosen, slots.size(), Map.of());
    }

    @Override
    public long outstandingBytes(BookieId bookie) {
        return outstanding.getOrDefault(bookie, 0L);
    }

    @Override
    public boolean hasReturned(BookieId bookie) {
        return back.contains(bookie);
    }

    @Override
    public void bookieFailed(BookieId bookie, String why) {
        effects.add("suspected");
        suspects.add(bookie);
    }

    @Override
    public void retrySlot(int slot, int generation, long pauseNanos) {
        effects.add("retrySlot");
        pauses.add(pauseNanos);
    }

    @Override
    public void retryMembers() {
        memberRetries++;
    }

    @Override
    public void retryChange(long pauseNanos) {
        effects.add("retryChange");
        changeRetries++;
        pauses.add(pauseNanos);
    }

    @Override
    public void acknowledged(String waiter, long entry) {
        effects.add("acknowledged");
        if (!waiter.equals("e" + entry)) {
            throw new AssertionError("append %s was acknowledged with entry id %s".formatted(waiter, entry));
        }
        acknowledged.add(waiter);
        onAcknowledged.run();
    }

    @Override
    public void failed(String waiter, LedgerException why) {
        effects.add("failed(%s)".formatted(why.outcome()));
        failures.add(why);
    }

    @Override
    public void ensembleChanged(LedgerMetadata metadata) {
        effects.add("changed");
    }

    @Override
    public void closed(LedgerMetadata metadata) {
        effects.add("closed");
        closed = metadata;
    }

    @Override
    public void ended(WriterFailure why) {
        effects.add("ended");
        ended = why;
    }

    record Send(BookieId bookie, int slot, int generation, long entry) {}
}
