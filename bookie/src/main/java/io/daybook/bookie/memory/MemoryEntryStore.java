package io.daybook.bookie.memory;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.EntryStore;
import io.daybook.bookie.ReadOutcome;
import io.daybook.bookie.StoredLedger;
import io.daybook.bookie.StoredRecords;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An entry store that keeps everything in maps. After a simulated crash, a new store must be filled from the
 * {@link MemoryDurableLog.DurableRecords}, just as the real store is from the journal.
 *
 * <p>To exercise both read paths, entries with odd ids count as cached, and entries with even ids can only be read
 * asynchronously.
 */
public final class MemoryEntryStore implements EntryStore {
    private final Map<Long, LedgerData> ledgers = new TreeMap<>();
    private final long bytesMax;
    private final TreeMap<String, String> damaged = new TreeMap<>();
    private long bytes;
    private boolean synchronousMisses;

    /** Creates a store that accepts {@code bytesMax} bytes of entries between flushes. */
    public MemoryEntryStore(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /**
     * Sets whether a read of a missing entry completes synchronously, as it does in the real store for a ledger that
     * was just removed.
     */
    public void synchronousMisses(boolean on) {
        synchronousMisses = on;
    }

    @Override
    public Promise<@Nullable StoredLedger> load(long ledgerId, Loop owner) {
        return later(owner, () -> {
            LedgerData ledgerData = ledgers.get(ledgerId);
            return ledgerData == null ? null : ledgerData.toStoredLedger();
        });
    }

    @Override
    public void putState(long ledgerId, StoredLedger state, Loop owner) {
        ledgerData(ledgerId).state = state;
    }

    @Override
    public boolean put(long ledgerId, long entryId, ByteBuf body, Loop owner) {
        if (bytes + body.readableBytes() > bytesMax) {
            return false;
        }
        byte[] old = ledgerData(ledgerId).entries.put(entryId, ByteBufUtil.getBytes(body));
        bytes += body.readableBytes() - (old == null ? 0 : old.length);
        ledgerData(ledgerId).maxLac = Math.max(ledgerData(ledgerId).maxLac, body.getLong(body.readerIndex() + 16));
        return true;
    }

    @Override
    public @Nullable ByteBuf cached(long ledgerId, long entryId, Loop owner) {
        boolean onDisk = entryId % 2 == 0 || damaged.containsKey(ledgerId + "/" + entryId);
        byte[] body = onDisk ? null : entry(ledgerId, entryId);
        return body == null ? null : Unpooled.copiedBuffer(body);
    }

    @Override
    public Promise<ReadOutcome> read(long ledgerId, long entryId, Loop owner) {
        if (synchronousMisses && entry(ledgerId, entryId) == null) {
            return owner.completed(ReadOutcome.MISSING);
        }
        return later(owner, () -> {
            String reason = damaged.get(ledgerId + "/" + entryId);
            if (reason != null) {
                return new ReadOutcome.Damaged(reason);
            }
            byte[] body = entry(ledgerId, entryId);
            return body == null ? ReadOutcome.MISSING : new ReadOutcome.Found(Unpooled.copiedBuffer(body));
        });
    }

    @Override
    public Promise<List<ByteBuf>> readBatch(long ledgerId, long firstEntry, int countMax, long bytesMax, Loop owner) {
        return later(owner, () -> {
            List<ByteBuf> found = new ArrayList<>();
            long size = 0;
            for (long id = firstEntry; found.size() < countMax && (found.isEmpty() || size < bytesMax); id++) {
                byte[] body = entry(ledgerId, id);
                if (body == null) {
                    break;
                }
                found.add(Unpooled.copiedBuffer(body));
                size += body.length;
            }
            return found;
        });
    }

    @Override
    public Promise<StoredRecords> readRecords(
            long ledgerId, long firstEntry, int stride, int countMax, long bytesMax, Loop owner) {
        return PerEntryOperations.readRecords(this, ledgerId, firstEntry, stride, countMax, bytesMax, owner);
    }

    @Override
    public Promise<long @Nullable []> entries(long ledgerId, Loop owner) {
        return later(owner, () -> {
            LedgerData ledgerData = ledgers.get(ledgerId);
            return ledgerData == null
                    ? null
                    : ledgerData.entries.keySet().stream()
                            .mapToLong(Long::longValue)
                            .toArray();
        });
    }

    @Override
    public void remove(long ledgerId, Loop owner) {
        ledgers.remove(ledgerId);
    }

    /** Makes reads of an entry report damage. */
    public void damage(long ledgerId, long entryId, String reason) {
        damaged.put(ledgerId + "/" + entryId, reason);
    }

    /** Frees the store's capacity, as a flush does. */
    public void flushed() {
        bytes = 0;
    }

    /** Returns whether the store has any state of the ledger. */
    public boolean contains(long ledgerId) {
        return ledgers.containsKey(ledgerId);
    }

    /** Returns a view of a ledger's encoded entries by id, for checks. The caller must not modify the arrays. */
    public Map<Long, byte[]> bodies(long ledgerId) {
        LedgerData ledgerData = ledgers.get(ledgerId);
        return ledgerData == null ? Map.of() : Collections.unmodifiableMap(ledgerData.entries);
    }

    private LedgerData ledgerData(long ledgerId) {
        return ledgers.computeIfAbsent(ledgerId, id -> new LedgerData());
    }

    private byte @Nullable [] entry(long ledgerId, long entryId) {
        LedgerData ledgerData = ledgers.get(ledgerId);
        return ledgerData == null ? null : ledgerData.entries.get(entryId);
    }

    private static <T extends @Nullable Object> Promise<T> later(Loop owner, java.util.function.Supplier<T> lookup) {
        Promise<T> promise = owner.promise();
        owner.execute(() -> promise.complete(lookup.get()));
        return promise;
    }

    private static final class LedgerData {
        private final TreeMap<Long, byte[]> entries = new TreeMap<>();
        private StoredLedger state = StoredLedger.UNSEEN;
        private long maxLac = -1;

        private StoredLedger toStoredLedger() {
            return new StoredLedger(
                    state.masterKey(),
                    state.fenced(),
                    state.suspect(),
                    state.explicitLac(),
                    entries.isEmpty() ? -1 : entries.lastKey(),
                    Math.max(maxLac, state.maxLac()));
        }
    }
}
