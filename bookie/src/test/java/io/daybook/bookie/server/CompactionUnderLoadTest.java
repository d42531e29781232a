package io.daybook.bookie.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Tests compaction while clients keep the write cache under pressure. */
final class CompactionUnderLoadTest {
    private final JournaledStore bookie = new JournaledStore(1);
    private boolean loading = true;
    private long loadEntry;

    @Test
    void deletesDeadFilesWhileACopyWaits() {
        bookie.writeCache = DataSize.mebibytes(2);
        bookie.start();
        long kept = bookie.nextLedgerOnSameLoop(1);
        bookie.appendNext(1, 12);
        bookie.appendNext(kept, 1);
        bookie.awaitAppends();
        bookie.flush();
        bookie.appendNext(50, 4);
        bookie.awaitAppends();
        bookie.flush();
        Path mostlyDead = bookie.entryLogs().get(0);
        Path dying = bookie.entryLogs().get(1);
        bookie.delete(1);
        bookie.flush();

        long busy = bookie.nextLedgerOnSameLoop(kept);
        bookie.owner(busy).execute(() -> keepCacheFull(busy));
        Promise<Long> round = bookie.store.compact(false, bookie.main());
        bookie.delete(50);
        for (int flushes = 0; flushes < 16; flushes++) {
            bookie.flush();
        }
        assertThat(bookie.entryLogs()).contains(mostlyDead).doesNotContain(dying);

        loading = false;
        bookie.await(round);
        assertThat(bookie.entryLogs()).doesNotContain(mostlyDead);
        bookie.crash();
        bookie.start().verify();
    }

    private void keepCacheFull(long ledgerId) {
        if (loading) {
            Loop owner = bookie.owner(ledgerId);
            while (bookie.store.put(ledgerId, loadEntry, Unpooled.wrappedBuffer(new byte[16 << 10]), owner)) {
                loadEntry++;
            }
            owner.schedule(10_000, () -> keepCacheFull(ledgerId));
        }
    }
}
