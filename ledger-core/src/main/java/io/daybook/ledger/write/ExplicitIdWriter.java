package io.daybook.ledger.write;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.RepairHint;
import io.daybook.ledger.session.ClientPromise;
import io.daybook.ledger.session.ClientSettings;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A writer that accepts entry ids from the caller in any order (R40). It buffers each append until all lower ids have
 * arrived, and then passes the append to a {@link QuorumWriter}.
 *
 * <p>Buffering does not delay an append, because an entry after a gap cannot be acknowledged anyway (I10). It has two
 * benefits: the entry's header gets the correct cumulative length, and the outcome is NOT_APPLIED if the gap is never
 * filled. The buffer owns its payloads and is bounded in entries and bytes. The threading rules are those of
 * {@link QuorumWriter}.
 */
final class ExplicitIdWriter implements LedgerWriter {
    private final QuorumWriter writer;
    private final long entriesMax;
    private final long bytesMax;
    // This field and the next are confined to the loop.
    private final TreeMap<Long, BufferedAppend> buffered = new TreeMap<>();
    private long bufferedBytes;

    /** A buffered append, which owns {@code payload}. */
    private record BufferedAppend(ByteBuf payload, int bytes, Promise<Long> promise) {}

    ExplicitIdWriter(QuorumWriter writer, ClientSettings config) {
        this.writer = writer;
        this.entriesMax = config.windowEntries();
        this.bytesMax = config.windowSize().bytes();
        Futures.whenDone(writer.ended(), writer.loop(), (ended, loopEnded) -> failBuffered());
    }

    @Override
    public CompletableFuture<Long> append(ByteBuf payload) {
        payload.release();
        throw new IllegalArgumentException(
                "ledger %s was created with explicit ids; pass the entry id to append".formatted(ledger()));
    }

    @Override
    public CompletableFuture<Long> append(long entryId, ByteBuf payload) {
        if (entryId < 0) {
            payload.release();
            throw new IllegalArgumentException(
                    "an entry of ledger %s cannot have the id %d; ids start at 0".formatted(ledger(), entryId));
        }
        int bytes = payload.readableBytes();
        LedgerException refusal = writer.refusal(payload, bytes);
        if (refusal == null && !writer.progress.reserve(bytes)) {
            refusal = writer.windowFull(bytes);
        }
        if (refusal != null) {
            payload.release();
            return CompletableFuture.failedFuture(refusal);
        }
        Promise<Long> promise = ClientPromise.of(loop());
        BufferedAppend append = new BufferedAppend(payload, bytes, promise);
        if (loop().inLoop()) {
            accept(entryId, append);
        } else if (!writer.tryExecute(() -> accept(entryId, append))) {
            payload.release();
            return CompletableFuture.failedFuture(writer.loopStoppedFailure(Outcome.NOT_APPLIED));
        }
        return promise;
    }

    private void accept(long entryId, BufferedAppend append) {
        writer.progress.release(append.bytes);
        long next = writer.protocol.nextEntry();
        if (entryId == next || !writer.protocol.accepts()) {
            writer.push(append.payload, append.bytes, append.promise);
            for (BufferedAppend above = buffered.remove(++next); above != null; above = buffered.remove(++next)) {
                bufferedBytes -= above.bytes;
                writer.push(above.payload, above.bytes, above.promise);
            }
        } else {
            buffer(entryId, next, append);
        }
        writer.afterEvent();
    }

    private void buffer(long entryId, long next, BufferedAppend append) {
        LedgerException refusal = refusal(entryId, next, append.bytes);
        if (refusal == null) {
            buffered.put(entryId, append);
            bufferedBytes += append.bytes;
        } else {
            append.payload.release();
            append.promise.completeExceptionally(refusal);
        }
    }

    private @Nullable LedgerException refusal(long entryId, long next, int bytes) {
        if (entryId < next || buffered.containsKey(entryId)) {
            return new LedgerException.DuplicateEntry(
                    "entry %d of ledger %s was already appended; each id can be used only once"
                            .formatted(entryId, ledger()));
        }
        if (buffered.size() >= entriesMax || bufferedBytes + bytes > bytesMax) {
            return new LedgerException.WindowFull(
                    "entry %d of ledger %s would wait for entry %d, but %d entries of %d bytes are already waiting; append entry %d first"
                            .formatted(entryId, ledger(), next, buffered.size(), bufferedBytes, next));
        }
        return null;
    }

    /** Fails all buffered appends, because the missing entry can no longer arrive. */
    private void failBuffered() {
        while (!buffered.isEmpty()) {
            Map.Entry<Long, BufferedAppend> lowest = buffered.pollFirstEntry();
            lowest.getValue().payload.release();
            lowest.getValue()
                    .promise
                    .completeExceptionally(new LedgerException.HandleClosed(
                            Outcome.NOT_APPLIED,
                            "entry %d of ledger %s waited for entry %d, which was not appended before the writer ended"
                                    .formatted(lowest.getKey(), ledger(), writer.protocol.nextEntry())));
        }
    }

    // ---- delegation

    @Override
    public LedgerId ledger() {
        return writer.ledger();
    }

    @Override
    public LedgerMetadata metadata() {
        return writer.metadata();
    }

    @Override
    public Loop loop() {
        return writer.loop();
    }

    @Override
    public CompletableFuture<Long> force() {
        return writer.force();
    }

    @Override
    public long lastAddAccepted() {
        return writer.lastAddAccepted();
    }

    @Override
    public long lastAddConfirmed() {
        return writer.lastAddConfirmed();
    }

    @Override
    public long lastAddPushed() {
        return writer.lastAddPushed();
    }

    @Override
    public long length() {
        return writer.length();
    }

    @Override
    public boolean writable() {
        return writer.writable();
    }

    @Override
    public void onWritable(@Nullable Runnable listener) {
        writer.onWritable(listener);
    }

    @Override
    public void advanceLastAddConfirmed() {
        writer.advanceLastAddConfirmed();
    }

    @Override
    public CompletableFuture<LedgerMetadata> close() {
        return failBufferedOnClose(writer.close());
    }

    @Override
    public CompletableFuture<LedgerMetadata> closeNow() {
        return failBufferedOnClose(writer.closeNow());
    }

    /** Fails the buffered appends without waiting for the close to finish, because no gap can be filled any more. */
    private CompletableFuture<LedgerMetadata> failBufferedOnClose(CompletableFuture<LedgerMetadata> closed) {
        // If the loop has stopped, the writer has ended and the appends have already failed.
        writer.tryExecute(this::failBuffered);
        return closed;
    }

    @Override
    public void abandon() {
        writer.abandon();
    }

    @Override
    public CompletableFuture<@Nullable LedgerException> ended() {
        return writer.ended();
    }

    @Override
    public CompletableFuture<Void> rollAdvised() {
        return writer.rollAdvised();
    }

    @Override
    public CompletableFuture<String> decisions() {
        return writer.decisions();
    }

    @Override
    public CompletableFuture<List<RepairHint>> repairHints() {
        return writer.repairHints();
    }

    @Override
    public CompletableFuture<Boolean> hasLaggingBookie() {
        return writer.hasLaggingBookie();
    }

    @Override
    public CompletableFuture<Boolean> hasAddsInFlight() {
        return writer.hasAddsInFlight();
    }

    @Override
    public CompletableFuture<List<RepairHint>> finalRepairHints() {
        return writer.finalRepairHints();
    }
}
