package io.daybook.stream.memory;

import io.daybook.base.exec.LoopFuture;
import io.daybook.stream.LogRecord;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** The memory of one writer's appends, from their submission until they have a result. Thread-safe. */
public final class WriterAccount {
    // The request objects, futures and callbacks of an append in all layers of the client.
    private static final int APPEND_OVERHEAD_BYTES = 400;

    // The budget is updated in units of 4 KiB, so that writers on different threads rarely contend for it.
    private static final long UNIT_MASK = -(4L << 10);

    private final ClientMemory memory;
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicBoolean permit = new AtomicBoolean();
    private final AtomicReference<@Nullable CompletableFuture<Void>> waiter = new AtomicReference<>();

    WriterAccount(ClientMemory memory) {
        this.memory = memory;
    }

    /** Returns the memory of a pending append. Its content exists twice: as records, and in encoded form. */
    public static long bytesOf(List<LogRecord> records) {
        long total = APPEND_OVERHEAD_BYTES;
        for (int i = 0; i < records.size(); i++) {
            LogRecord record = records.get(i);
            total += ClientMemory.heapBytes(
                    2 * record.contentBytes(), record.headers().size());
        }
        return total;
    }

    /** Returns whether this writer is within its share of the budget. */
    public boolean hasSpace() {
        return bytes.get() < memory.freeForWriters();
    }

    /**
     * Returns whether to accept an append whose caller does not wait for space. The limit is higher than that of
     * {@link #hasSpace}, and a writer can always hold one append.
     *
     * @param mayWait whether the append may wait in the writer's queue, and need not respect the writer's share
     */
    public boolean admits(boolean mayWait) {
        long free = memory.freeForWriters();
        long held = bytes.get();
        return held == 0 || (mayWait ? free + memory.bytesMax() / 2 > 0 : held < free + memory.bytesMax() / 4);
    }

    /** Allows one append beyond the limit. Other writers can take the space that was reported to this one. */
    public void grantPermit() {
        if (!permit.get()) {
            permit.set(true);
        }
    }

    /** Returns whether {@link #grantPermit} has been called since this method last returned true. */
    public boolean usePermit() {
        return permit.getAndSet(false);
    }

    /** Returns a future that completes when this writer {@linkplain #hasSpace has space}, or after {@link #wake}. */
    public CompletableFuture<Void> whenSpace() {
        CompletableFuture<Void> created = new LoopFuture<>();
        CompletableFuture<Void> existing = waiter.compareAndExchange(null, created);
        if (existing != null) {
            return existing;
        }
        checkWaiter();
        return created;
    }

    public void add(long size) {
        change(size);
    }

    /** Frees memory. This can run the callbacks of {@link #whenSpace}, also those of other writers. */
    public void release(long size) {
        change(-size);
        if (waiter.get() != null) {
            checkWaiter();
        }
    }

    private void change(long delta) {
        long after = bytes.addAndGet(delta);
        long units = (after & UNIT_MASK) - ((after - delta) & UNIT_MASK);
        if (units != 0) {
            memory.addWriterBytes(units);
        }
    }

    private void checkWaiter() {
        if (hasSpace()) {
            wake();
        } else if (bytes.get() == 0) {
            memory.awaitSpace(this);
        }
    }

    /** Completes the pending result of {@link #whenSpace}. */
    public void wake() {
        CompletableFuture<Void> waiting = waiter.getAndSet(null);
        if (waiting != null) {
            waiting.complete(null);
        }
    }
}
