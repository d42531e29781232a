package io.daybook.ledger;

import io.daybook.base.exec.Blocking;
import io.daybook.ledger.LedgerException.Outcome;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A view of a {@link LedgerWriter} with blocking calls, for use in a try-with-resources statement. Obtain it with
 * {@link LedgerWriter#blocking()}.
 *
 * <pre>{@code
 * try (BlockingLedgerWriter writer = client.create(LedgerOptions.ORDERED).join().blocking()) {
 *     long entryId = writer.append("hello".getBytes(StandardCharsets.UTF_8));
 * }
 * }</pre>
 *
 * <p>The guarantees are those of the underlying writer. Failures are thrown as {@link LedgerException}, without a
 * wrapper.
 *
 * <p>Thread safety: safe from any thread except the client's I/O threads, where {@code append} and {@code close} throw
 * {@link IllegalStateException} and have no effect.
 */
public final class BlockingLedgerWriter implements AutoCloseable {
    private final LedgerWriter writer;
    private final AtomicBoolean closed = new AtomicBoolean();

    BlockingLedgerWriter(LedgerWriter writer) {
        this.writer = writer;
    }

    /** Returns the id of the ledger. */
    public LedgerId ledger() {
        return writer.ledger();
    }

    /** Returns the underlying writer. Use it to keep many appends in flight. */
    public LedgerWriter async() {
        return writer;
    }

    /**
     * Appends an entry and waits until it is acknowledged.
     *
     * @param payload the entry's bytes, which are copied
     * @return the id of the entry
     * @throws LedgerException if the append fails; see {@link LedgerWriter#append(byte[])}
     */
    public long append(byte[] payload) {
        Blocking.checkMayBlock();
        return await(writer.append(payload));
    }

    /**
     * Appends an entry and waits until it is acknowledged.
     *
     * @param payload a buffer whose remaining bytes are copied; its position does not change
     * @return the id of the entry
     * @throws LedgerException if the append fails; see {@link LedgerWriter#append(byte[])}
     */
    public long append(ByteBuffer payload) {
        Blocking.checkMayBlock();
        return await(writer.append(payload));
    }

    /**
     * Waits for the appends in flight and closes the ledger. Closing again has no further effect.
     *
     * @throws LedgerException if this writer could not close the ledger, for example because it was fenced; {@link
     *     LedgerClient#openAndRecover} then determines the last entry
     */
    @Override
    public void close() {
        Blocking.checkMayBlock();
        if (closed.compareAndSet(false, true)) {
            await(writer.close());
        }
    }

    private <T> T await(CompletableFuture<T> result) {
        return Blocking.await(
                result,
                interrupt -> new LedgerException.Interrupted(
                        Outcome.UNKNOWN,
                        "the thread was interrupted while waiting for ledger %s; the operation may still succeed"
                                .formatted(ledger()),
                        interrupt));
    }
}
