package io.daybook.bookie.memory;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.bookie.EntryStore;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Fills an entry store with the synced records of a {@link MemoryDurableLog}, using {@link LedgerReplay}. */
public final class MemoryReplay {
    private MemoryReplay() {}

    /** Replays all records. {@code loop} must own all ledgers, and the returned future completes on it. */
    public static CompletableFuture<Void> into(EntryStore store, MemoryDurableLog.DurableRecords durable, Loop loop) {
        LedgerReplay replay = new LedgerReplay(store, new Loops(List.of(loop)), loop);
        for (MemoryDurableLog.Record record : durable.records()) {
            byte[] payload = record.payload();
            replay.record(
                    record.kind(),
                    record.ledgerId(),
                    record.entryId(),
                    payload == null ? Unpooled.EMPTY_BUFFER : Unpooled.copiedBuffer(payload));
        }
        return replay.finish();
    }
}
