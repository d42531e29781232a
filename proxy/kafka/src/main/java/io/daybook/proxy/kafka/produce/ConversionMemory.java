package io.daybook.proxy.kafka.produce;

import io.daybook.base.exec.Loop;
import io.daybook.proxy.memory.MemoryBudget;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.proxy.service.ServiceLimits;
import java.util.concurrent.CompletableFuture;

/**
 * Accounts for the converted batches of all connections, until they are stored.
 *
 * <p>A batch cannot wait in the budget for requests, because the requests of waiting batches may hold all of it. It
 * overdraws that budget instead, which makes later requests wait. A second budget of half the size limits the overdraft
 * by batches that expand. Only appends in flight hold that one, so every wait for it ends.
 *
 * <p>Thread safety: thread-safe.
 */
final class ConversionMemory {
    // What a conversion may hold before it is charged. Each thread runs one conversion at a time.
    private static final long UNCHARGED_BYTES_MAX = 8 << 20;

    private final MemoryBudget requests;
    private final MemoryBudget expansions;
    private final Loop loop;

    /** @param loop runs the timers of waiting batches */
    ConversionMemory(MemoryBudget requests, Loop loop) {
        this.requests = requests;
        this.expansions = new MemoryBudget("decompressed batches", requests.capacity() / 2, requests.clock());
        this.loop = loop;
    }

    /** Returns an empty charge, which the caller must close. */
    Charge newCharge() {
        return new Charge();
    }

    /** The memory of one batch. */
    final class Charge implements AutoCloseable {
        private final Reservation held = requests.newReservation();
        private final Reservation expansion = expansions.newReservation();

        private Charge() {}

        /** Returns how much memory the conversion of a batch of {@code sentBytes} may use before {@link #tryHold}. */
        long allowance(long sentBytes) {
            return Math.max(Math.max(UNCHARGED_BYTES_MAX, 2 * sentBytes), expansion.bytes());
        }

        /** Charges a batch that had {@code sentBytes} in its request, or returns false if it has to wait. */
        boolean tryHold(long bytes, long sentBytes, Object client) {
            // The connection has admitted the request, so a copy of a similar size does not wait.
            if (bytes > 2 * sentBytes) {
                expansion.expedite(expansions.demand().add(client, bytes));
                if (!expansion.tryResize(bytes)) {
                    return false;
                }
            }
            held.resize(bytes);
            return true;
        }

        /** Returns a future that completes, on any thread, when {@link #tryHold} should be called again. */
        CompletableFuture<?> awaitSpace(long bytes) {
            return expansion.reserve(bytes, ServiceLimits.REQUEST_TIMEOUT, loop);
        }

        @Override
        public void close() {
            held.close();
            expansion.close();
        }
    }
}
