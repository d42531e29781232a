package io.daybook.benchmarks.micro;

import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.write.WriterDriver;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;

/**
 * Measures the ledger writers of one client loop, from append to result, on one thread. A total of
 * {@value #OUTSTANDING} entries of 1 KiB are in flight. Three bookies take turns to acknowledge groups of entries, and
 * each completed append triggers the next one.
 */
final class WriterPath implements ManyLedgers.Path {
    private static final int OUTSTANDING = 1_000;
    // The number of appends that are sent together while the window is first filled.
    private static final int APPENDS_PER_PASS = 57;
    // The number of entries that one bookie acknowledges in one loop pass.
    private static final int ACKS_PER_PASS = 228;

    private final ManualLoop loop = new ManualLoop();
    private final WriterDriver driver = new WriterDriver(loop);
    private final List<LedgerWriter> writers = new ArrayList<>();
    private final ByteBuf payload =
            Unpooled.unreleasableBuffer(Unpooled.wrappedBuffer(Bytes.array(ManyLedgers.PAYLOAD_BYTES)));
    private final Runnable evictCpuCaches;
    private long completed;

    WriterPath(int ledgers, Runnable evictCpuCaches) {
        this.evictCpuCaches = evictCpuCaches;
        for (int i = 0; i < ledgers; i++) {
            writers.add(driver.open(i));
        }
        for (int i = 0; i < OUTSTANDING; i++) {
            append(writers.get(i % ledgers));
            if (i % APPENDS_PER_PASS == 0) {
                loop.runPending();
            }
        }
        loop.runPending();
    }

    private void append(LedgerWriter writer) {
        writer.append(payload.duplicate()).whenComplete((entry, failure) -> {
            if (failure != null) {
                throw new AssertionError(failure);
            }
            completed++;
            append(writer);
        });
    }

    @Override
    public List<String> stages() {
        return List.of("first response", "second", "third");
    }

    @Override
    public long run(int entriesMin, long[] nanos) {
        long before = completed;
        while (completed - before < entriesMin) {
            for (int bookie = 0; bookie < nanos.length; bookie++) {
                evictCpuCaches.run();
                long startNanos = System.nanoTime();
                int acknowledged = 0;
                for (int more = driver.acknowledgeOldestGroup(bookie);
                        more > 0;
                        more = acknowledged < ACKS_PER_PASS ? driver.acknowledgeOldestGroup(bookie) : 0) {
                    acknowledged += more;
                }
                loop.runPending();
                nanos[bookie] += System.nanoTime() - startNanos;
            }
        }
        return completed - before;
    }
}
