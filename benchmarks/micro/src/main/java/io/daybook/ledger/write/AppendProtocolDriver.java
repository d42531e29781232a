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
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Lets benchmarks drive the writer's state machine like {@link QuorumWriter} does, but without bookies. Add requests
 * are only counted, and the benchmark supplies the responses.
 */
public final class AppendProtocolDriver {
    private static final LedgerId LEDGER = new LedgerId(7);
    private static final long BOOKIE_BUDGET = 64 << 20;

    private final List<BookieId> bookies = new ArrayList<>();
    private final AppendProtocol<Object> protocol;

    private long sent;
    private long acknowledged;

    public AppendProtocolDriver(Replication replication) {
        for (int slot = 0; slot < replication.ensemble(); slot++) {
            bookies.add(new BookieId("b" + slot));
        }
        LedgerMetadata created =
                LedgerMetadata.open(replication, DigestType.CRC32C, Password.EMPTY, bookies, 0, 1, Map.of());
        protocol = new AppendProtocol<>(
                LEDGER, created, 0, 32, BOOKIE_BUDGET, new CountingEffects(), DecisionTrace.none(LEDGER));
    }

    /** Appends the next entry, and takes ownership of {@code body}. */
    public void append(ByteBuf body, int payloadBytes, Object waiter) {
        protocol.append(body, payloadBytes, waiter);
    }

    /** Delivers an acknowledgement of {@code entry} from the bookie at {@code slot} in the ensemble. */
    public void acknowledge(int slot, long entry) {
        acknowledge(slot, new long[] {entry});
    }

    /** Delivers an acknowledgement of {@code entries} from the bookie at {@code slot} in the ensemble. */
    public void acknowledge(int slot, long[] entries) {
        protocol.onAddReplies(bookies.get(slot), slot, 0, entries, 0, entries.length, Status.OK, null);
    }

    public long nextEntry() {
        return protocol.nextEntry();
    }

    /** Returns the total number of adds sent to all bookies. */
    public long sent() {
        return sent;
    }

    /** Returns the number of appends that have succeeded. */
    public long acknowledged() {
        return acknowledged;
    }

    /** Abandons the pending appends and releases their buffers. */
    public void close() {
        protocol.abandon("the benchmark is over");
    }

    private final class CountingEffects implements AppendEffects<Object> {
        @Override
        public void send(BookieId bookie, int slot, int generation, long entry, ByteBuf body) {
            sent++;
        }

        @Override
        public void acknowledged(Object waiter, long entry) {
            acknowledged++;
        }

        @Override
        public long outstandingBytes(BookieId bookie) {
            // No bookie ever falls behind.
            return 0;
        }

        @Override
        public void failed(Object waiter, LedgerException reason) {}

        @Override
        public void ended(WriterFailure reason) {}

        @Override
        public void compareAndSet(LedgerMetadata next, int version) {
            throw unexpected();
        }

        @Override
        public Choice pick(List<BookieId> members, List<Integer> slots) {
            throw unexpected();
        }

        @Override
        public void bookieFailed(BookieId bookie, String reason) {
            throw unexpected();
        }

        @Override
        public void retrySlot(int slot, int generation, long backoffNanos) {
            throw unexpected();
        }

        @Override
        public void retryChange(long backoffNanos) {
            throw unexpected();
        }

        @Override
        public void ensembleChanged(LedgerMetadata metadata) {
            throw unexpected();
        }

        @Override
        public void closed(LedgerMetadata metadata) {
            throw unexpected();
        }

        private AssertionError unexpected() {
            return new AssertionError("bookies never fail in a benchmark");
        }
    }
}
