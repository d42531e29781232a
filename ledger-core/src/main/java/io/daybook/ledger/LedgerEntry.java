package io.daybook.ledger;

import io.netty.buffer.ByteBuf;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;

/**
 * An entry that was read from a ledger and passed digest verification. Its payload is pooled memory, so the receiver
 * must {@link #close()} the entry.
 *
 * <p>Thread safety: safe from any thread.
 */
public final class LedgerEntry implements AutoCloseable {
    private static final AtomicIntegerFieldUpdater<LedgerEntry> CLOSED =
            AtomicIntegerFieldUpdater.newUpdater(LedgerEntry.class, "closed");

    private final long ledgerId;
    private final long entryId;
    private final long lastAddConfirmed;
    private final long length;
    private final ByteBuf payload;
    // 0 while open, 1 once closed.
    private volatile int closed;

    /**
     * Creates an entry and takes ownership of {@code payload}.
     *
     * @param ledgerId the id of the ledger
     * @param entryId the id of the entry, counted from 0
     * @param lastAddConfirmed the writer's last add confirmed when it sent the entry, or -1 if there was none
     * @param length the total payload bytes of the ledger up to and including this entry
     * @param payload the bytes that the application appended
     */
    public LedgerEntry(long ledgerId, long entryId, long lastAddConfirmed, long length, ByteBuf payload) {
        this.ledgerId = ledgerId;
        this.entryId = entryId;
        this.lastAddConfirmed = lastAddConfirmed;
        this.length = length;
        this.payload = Objects.requireNonNull(payload, "payload must not be null");
    }

    /** Returns the id of the ledger. */
    public long ledgerId() {
        return ledgerId;
    }

    /** Returns the id of the entry. The first entry of a ledger has id 0. */
    public long entryId() {
        return entryId;
    }

    /** Returns the writer's last add confirmed at the time when it sent this entry, or -1 if there was none. */
    public long lastAddConfirmed() {
        return lastAddConfirmed;
    }

    /** Returns the total payload bytes of the ledger up to and including this entry. */
    public long length() {
        return length;
    }

    /** Returns the payload without copying it. The buffer is valid until this entry is closed; do not release it. */
    public ByteBuf payload() {
        return payload;
    }

    /**
     * Returns a copy of the payload, which remains valid after {@link #close()}.
     *
     * @throws IllegalStateException if this entry is closed
     */
    public byte[] bytes() {
        if (closed != 0) {
            throw new IllegalStateException(
                    "entry %d of ledger %d was closed; read its bytes before closing it".formatted(entryId, ledgerId));
        }
        byte[] copy = new byte[payload.readableBytes()];
        payload.getBytes(payload.readerIndex(), copy);
        return copy;
    }

    /** Releases the payload. Closing again has no effect. */
    @Override
    public void close() {
        if (CLOSED.compareAndSet(this, 0, 1)) {
            payload.release();
        }
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof LedgerEntry e
                && ledgerId == e.ledgerId
                && entryId == e.entryId
                && lastAddConfirmed == e.lastAddConfirmed
                && length == e.length
                && payload.equals(e.payload);
    }

    @Override
    public int hashCode() {
        return Objects.hash(ledgerId, entryId);
    }

    @Override
    public String toString() {
        return "entry " + entryId + " of ledger " + ledgerId;
    }
}
