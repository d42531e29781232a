package io.daybook.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Appends to one ledger as fast as its bookie acknowledges. The ledger has a single copy, so no other bookie can hide a
 * loss. With many appends in flight, the journal treats the load as bulk load.
 *
 * <p>Thread safety: the methods are for the test's thread. Appends run on the writer's loop.
 */
public final class SingleCopyLoad {
    private static final int ENTRY_BYTES_MAX = 1 << 20;
    private static final int READ_BYTES = 2 << 20;
    // Each entry is a slice of these bytes, which leaves the CPU to the bookie.
    private static final byte[] CONTENT = new byte[2 * ENTRY_BYTES_MAX];

    static {
        new Random(1).nextBytes(CONTENT);
    }

    private final LedgerWriter writer;
    private final int entryBytes;
    private final CompletableFuture<@Nullable Void> idle = new CompletableFuture<>();

    // The following three fields are changed only on the writer's loop.
    private int outstanding;
    private volatile long submitted;
    private volatile long acknowledged;
    private volatile boolean stopping;
    private volatile @Nullable Throwable failure;

    private SingleCopyLoad(LedgerWriter writer, int entryBytes) {
        this.writer = writer;
        this.entryBytes = entryBytes;
    }

    /** Starts bulk load with entries of up to {@code entryBytes} bytes. */
    public static SingleCopyLoad bulk(LedgerClient client, int entryBytes) {
        return start(client, entryBytes, Math.min(2000, (2 << 20) / entryBytes));
    }

    /** Starts to append small entries one at a time. A flush copies such entries even under bulk load. */
    public static SingleCopyLoad trickle(LedgerClient client) {
        return start(client, 100, 1);
    }

    private static SingleCopyLoad start(LedgerClient client, int entryBytes, int inFlight) {
        LedgerWriter writer = client.create(LedgerOptions.DEFAULT.withReplication(new Replication(1, 1, 1)))
                .join();
        SingleCopyLoad load = new SingleCopyLoad(writer, entryBytes);
        writer.loop().execute(() -> {
            for (int i = 0; i < inFlight; i++) {
                load.append();
            }
        });
        return load;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate")
    private void append() {
        outstanding++;
        writer.append(payload(submitted++)).whenCompleteAsync(this::onAppended, writer.loop()::execute);
    }

    private void onAppended(@Nullable Long entry, @Nullable Throwable problem) {
        outstanding--;
        if (entry != null) {
            acknowledged = Math.max(acknowledged, entry + 1);
        } else if (failure == null) {
            failure = problem;
        }
        if (!stopping && failure == null) {
            append();
        } else if (outstanding == 0) {
            idle.complete(null);
        }
    }

    private ByteBuf payload(long entry) {
        int hash = Long.hashCode((ledger().value() * 31 + entry) * 0x9E3779B97F4A7C15L) >>> 1;
        return Unpooled.wrappedBuffer(CONTENT, hash % ENTRY_BYTES_MAX, entryBytes - hash % (entryBytes / 4));
    }

    public LedgerId ledger() {
        return writer.ledger();
    }

    /** Returns the number of acknowledged entries. */
    public long acknowledged() {
        return acknowledged;
    }

    /** Fails if an append has failed. */
    public void assertRunning() {
        assertThat(failure)
                .as("the failure of an append to ledger %s", ledger())
                .isNull();
    }

    /** Waits until about {@code bytes} more bytes, and at least one more entry, have been acknowledged. */
    public void awaitMore(long bytes) {
        long wanted = acknowledged + 1 + bytes / entryBytes;
        Awaiting.until("more entries are acknowledged", () -> {
            assertRunning();
            return acknowledged >= wanted;
        });
    }

    /** Waits for the appends in flight, and closes the ledger. */
    public void finish() {
        stopping = true;
        idle.join();
        assertRunning();
        writer.close().join();
    }

    /** Stops without closing the ledger, and without sending any entry again. */
    public void abandon() {
        stopping = true;
        writer.abandon();
        idle.join();
    }

    /** Recovers the ledger, and checks that it has all acknowledged entries and that all its entries are unchanged. */
    public void verify(LedgerClient client) {
        try (LedgerReader reader =
                client.openAndRecover(ledger(), OpenOptions.DEFAULT).join()) {
            long last = reader.metadata().lastEntry();
            assertThat(last + 1).as("the entries of ledger %s", ledger()).isBetween(acknowledged, submitted);
            verify(reader, 0, last);
        }
    }

    /** Checks that the entries {@code first} to {@code last} can be read and are unchanged. */
    public void verify(LedgerReader reader, long first, long last) {
        long next = first;
        while (next <= last) {
            try (LedgerEntries entries = reader.read(next, Math.min(last, next + READ_BYTES / entryBytes))
                    .join()) {
                for (LedgerEntry entry : entries) {
                    if (entry.entryId() != next || !entry.payload().equals(payload(next))) {
                        throw new AssertionError("entry %d of ledger %s has changed".formatted(next, ledger()));
                    }
                    next++;
                }
            }
        }
    }
}
