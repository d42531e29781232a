package io.daybook.bookie.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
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

    @Test
    void deletesACopiedFileWhileTheNextCopyWaits() {
        writeMostlyDeadFiles();
        List<Path> old = bookie.entryLogs();
        Promise<Long> round = startRoundThatWaits();

        bookie.flush();
        bookie.world.runFor(Duration.ofSeconds(1));

        assertThat(round).isNotDone();
        assertThat(bookie.entryLogs().containsAll(old)).isFalse();
        bookie.crash();
        bookie.start().verify();
    }

    @Test
    void expeditedCopiesWaitForNoPeriodicFlush() {
        writeMostlyDeadFiles();
        List<Path> old = bookie.entryLogs();
        Promise<Long> round = startRoundThatWaits();

        bookie.store.expediteCompaction();
        bookie.world.runFor(Duration.ofSeconds(5));

        assertThat(round).isCompleted();
        assertThat(bookie.entryLogs()).doesNotContain(old.get(0), old.get(old.size() - 2));
        bookie.verify();
    }

    @Test
    void leavesCopiedFilesToALaterRoundOnceSuspended() {
        writeMostlyDeadFiles();
        List<Path> old = bookie.entryLogs();
        Promise<Long> round = startRoundThatWaits();

        bookie.store.endCompaction();
        bookie.await(round);

        assertThat(bookie.entryLogs()).containsAll(old);
        bookie.await(bookie.store.compact(true, bookie.main()));
        assertThat(bookie.entryLogs()).doesNotContain(old.get(0), old.get(old.size() - 2));
        bookie.verify();
    }

    /** Writes files whose live entries together put the write cache under pressure several times. */
    private void writeMostlyDeadFiles() {
        bookie.writeCache = DataSize.mebibytes(2);
        bookie.entryLogSize = DataSize.mebibytes(1);
        // Groups below this size do not count as bulk load, so each flush writes one file.
        bookie.groupSize = DataSize.mebibytes(1);
        bookie.journalFileSize = DataSize.mebibytes(4);
        bookie.start();
        long kept = bookie.nextLedgerOnSameLoop(1);
        for (int files = 0; files < 32; files++) {
            for (int i = 0; i < 2; i++) {
                bookie.appendNext(1, 5, 1, 15_000);
                bookie.appendNext(kept, 1, 1, 15_000);
                bookie.awaitAppends();
            }
            bookie.flush();
        }
        bookie.delete(1);
        bookie.flush();
    }

    private Promise<Long> startRoundThatWaits() {
        Promise<Long> round = bookie.store.compact(false, bookie.main());
        bookie.world.runFor(Duration.ofSeconds(1));
        assertThat(round).isNotDone();
        return round;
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
