package io.daybook.ledger.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Password;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.transport.Bookies;
import io.daybook.ledger.transport.UnreachableException;
import io.daybook.sim.SimLoop;
import io.daybook.sim.SimWorld;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how much memory a batch holds while it waits for its bookie. */
final class AddBatcherTest {
    private static final BookieId FAST = new BookieId("fast");
    private static final BookieId SLOW = new BookieId("slow");
    private static final byte[] KEY = new byte[20];

    private final SimWorld world = new SimWorld(1);
    private final SimLoop loop = world.node("client").loop("loop-0");
    private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true);
    private final EntryDigest digest = EntryDigest.of(DigestType.CRC32C, Password.EMPTY);
    private final TwoBookies bookies = new TwoBookies();
    private final AddBatcher batcher = new AddBatcher(loop, bookies, Duration.ofSeconds(5), allocator);

    @ParameterizedTest
    @CsvSource({"0, 50", "2000000, 1"})
    void batchOfSlowBookieDoesNotHoldEntriesOfOtherLedgers(long outstandingBytes, int otherEntries) {
        bookies.outstandingBytes = outstandingBytes;
        for (int pass = 0; pass < 3; pass++) {
            loop.execute(() -> {
                add(SLOW, 100);
                for (int i = 0; i < otherEntries; i++) {
                    add(FAST, 300);
                }
            });
            world.runFor(Duration.ofSeconds(1));
        }

        assertThat(bookies.backlog).hasSize(3);
        assertThat(allocator.metric().usedDirectMemory()).isLessThan(3 * 300);
        bookies.backlog.forEach(Request::release);
        assertThat(allocator.metric().usedDirectMemory()).isZero();
    }

    private void add(BookieId bookie, int payloadBytes) {
        ByteBuf body = batcher.pack(digest, 1, 0, -1, payloadBytes, Unpooled.wrappedBuffer(new byte[payloadBytes]), 0);
        batcher.to(bookie).add(bookies, 0, 0, 0, KEY, body);
        body.release();
    }

    /** Sends the batches of {@link #FAST} immediately, and queues those of {@link #SLOW}. Neither bookie responds. */
    private static final class TwoBookies implements Bookies, AddBatcher.Sender {
        final List<Request> backlog = new ArrayList<>();
        long outstandingBytes;

        @Override
        public void add(BookieId bookie, Request.GroupAdd group, Duration timeout, AddListener listener) {
            if (bookie.equals(SLOW)) {
                backlog.add(group);
            } else {
                group.release();
            }
        }

        @Override
        public long outstandingBytes(BookieId bookie) {
            return bookie.equals(SLOW) ? outstandingBytes : 0;
        }

        @Override
        public <R extends Response> Promise<R> call(
                BookieId bookie, Request request, Class<R> responseType, Duration timeout) {
            throw new UnsupportedOperationException();
        }

        @Override
        public <R extends Response> Promise<Traced<R>> callTraced(
                BookieId bookie, Request request, Class<R> responseType, Duration timeout) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Promise<Response.Force> force(BookieId bookie, long ledgerId, int connection, Duration timeout) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void onAdds(
                BookieId bookie,
                int slot,
                int generation,
                long[] entries,
                int from,
                int to,
                Status status,
                @Nullable UnreachableException failure) {
            throw new UnsupportedOperationException();
        }

        @Override
        public long prefetch(long entry) {
            return 0;
        }

        @Override
        public void onUnsent(RuntimeException error) {
            throw error;
        }
    }
}
