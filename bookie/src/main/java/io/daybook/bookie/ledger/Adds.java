package io.daybook.bookie.ledger;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.bookie.DurableLog;
import io.daybook.bookie.EntryStore;
import io.daybook.bookie.ReadOutcome;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.digest.EntryHeader;
import io.daybook.ledger.protocol.EntryGroup;
import io.daybook.ledger.protocol.Status;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The add path for the ledgers of one loop. It checks that an add is permitted (R14), that its entries are valid (R21)
 * and whether they are duplicates (R18, R19). It then puts the entries into the write cache and the journal, and
 * acknowledges them once they are durable (R16).
 *
 * <p>Permission is checked once per group, and validity once per entry. If all entries are new and in order, they take
 * effect in one step and share one journal append. Otherwise the group is split, and each entry is processed
 * separately.
 *
 * <p>Ledger state is kept in {@link HostedLedger}. This class only holds the adds that wait for space in the write
 * cache.
 */
final class Adds {
    private static final Logger LOG = LoggerFactory.getLogger(Adds.class);
    private static final long CACHE_FULL_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    // Shorter than the 5 s add timeout of Apache BookKeeper clients.
    private static final long CACHE_FULL_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(4);

    private final Loop loop;
    private final EntryStore store;
    private final DurableLog log;
    private final ExplicitLac.Queue explicitLacs;
    private final EntryCheck check = new EntryCheck();
    // Adds that wait for space in the write cache, oldest first. Each group has a single entry.
    private final ArrayDeque<AddGroup> waitingForSpace = new ArrayDeque<>();
    private boolean retryScheduled;

    Adds(Loop loop, LedgerServices services, ExplicitLac.Queue explicitLacs) {
        this.loop = loop;
        this.store = services.store();
        this.log = services.log();
        this.explicitLacs = explicitLacs;
    }

    /** Starts to process a group of adds. The ledger must be loaded. */
    void begin(HostedLedger ledger, AddGroup group) {
        group.setLedger(ledger);
        if (group.recovery) {
            ledger.onRecoveryAdd();
        }
        Status refusal = ledger.refusal(group);
        if (refusal != null) {
            group.refuse(refusal);
        } else if (!ledger.admits(group.connection(), !group.recovery) && !ledger.admitsDuringOutage(group)) {
            group.onMetadataLookup();
            ledger.metadataCheck()
                    .checkAdd(group.key, group.recovery, group.connection(), () -> begin(ledger, group), group::refuse);
        } else if (newAndInOrder(ledger, group)) {
            put(ledger, group);
        } else if (!group.single()) {
            addIndividually(ledger, group, 0);
        } else if (!check.acceptable(group.entries(), group.view(), group.recovery, ledger.digest())) {
            group.refuse(Status.BAD_REQUEST);
        } else {
            checkForDuplicate(ledger, group);
        }
    }

    /**
     * Returns whether every entry is valid (R21) and has a higher id than all earlier entries. Such entries cannot be
     * duplicates.
     */
    private boolean newAndInOrder(HostedLedger ledger, AddGroup group) {
        ByteBuf entries = group.entries();
        EntryGroup cursor = group.cursor();
        ByteBuffer view = group.view();
        long last = ledger.lastEntry();
        boolean valid = true;
        while (valid && cursor.next()) {
            long entry = EntryHeader.entryId(entries);
            valid = entry > last && check.acceptable(entries, view, group.recovery, ledger.digest());
            last = entry;
        }
        cursor.rewind();
        return valid;
    }

    /** Processes the entries from {@code index} on individually, because each can affect the outcome of the next. */
    private void addIndividually(HostedLedger ledger, AddGroup group, int index) {
        group.flushFrame();
        AddGroup[] each = new AddGroup[group.count - index];
        EntryGroup cursor = group.cursor();
        for (int at = 0; cursor.next(); at++) {
            if (at >= index) {
                each[at - index] = group.entry(at);
            }
        }
        cursor.rewind();
        group.drop();
        for (AddGroup entry : each) {
            begin(ledger, entry);
        }
    }

    // ---- writing to the cache and the journal

    private void put(HostedLedger ledger, AddGroup group) {
        if (!tryPut(ledger, group)) {
            waitForSpace(ledger, group);
        }
    }

    /**
     * Puts the entries into the write cache, where reads see them, and appends them to the journal. If the cache fills
     * up, the remaining entries of a multi-entry group are processed individually.
     *
     * @return false if the group has a single entry and the cache has no space for it; nothing is changed then
     */
    private boolean tryPut(HostedLedger ledger, AddGroup group) {
        ByteBuf entries = group.entries();
        int from = entries.readerIndex();
        int end = from;
        int done = 0;
        long lac = -1;
        boolean mayProceed = waitingForSpace.isEmpty() || group.waitedForSpace();
        EntryGroup cursor = group.cursor();
        while (mayProceed && cursor.next()) {
            long entry = EntryHeader.entryId(entries);
            if (!store.put(ledger.id(), entry, entries, loop)) {
                break;
            }
            ledger.stored(entry);
            lac = Math.max(lac, EntryHeader.lastAddConfirmed(entries));
            end = cursor.end();
            done++;
        }
        cursor.rewind();
        if (done == group.count) {
            append(ledger, group, lac);
            return true;
        }
        if (done > 0) {
            group.flushFrame();
            int number = done;
            ledger.appendKey();
            ledger.beginOperation();
            log.appendAll(
                    entries.retainedSlice(from, end - from), number, loop, failure -> group.appended(number, failure));
            ledger.raiseLac(lac);
        }
        if (!group.single()) {
            addIndividually(ledger, group, done);
        }
        return !group.single();
    }

    /**
     * Appends the ledger's key, if necessary, and then the cached entries to the journal. Raises the ledger's LAC to
     * {@code lac}.
     */
    private void append(HostedLedger ledger, AddGroup group, long lac) {
        ledger.appendKey();
        ledger.beginOperation();
        if (group.frame() != null) {
            group.frame().add(group, lac);
        } else {
            group.appendTo(log, loop);
            explicitLacs.appendAll();
            ledger.raiseLac(lac);
        }
    }

    // ---- possible duplicates (single-entry groups only)

    private void checkForDuplicate(HostedLedger ledger, AddGroup group) {
        long entryId = EntryHeader.entryId(group.entries());
        ByteBuf copy = store.cached(ledger.id(), entryId, loop);
        if (copy != null) {
            handleDuplicate(ledger, group, copy);
            return;
        }
        ledger.beginOperation();
        Futures.whenDone(store.read(ledger.id(), entryId, loop), loop, (outcome, failure) -> {
            onStoredCopyRead(ledger, group, outcome, failure);
            ledger.endOperation();
        });
    }

    private void onStoredCopyRead(
            HostedLedger ledger, AddGroup group, @Nullable ReadOutcome outcome, @Nullable Throwable failure) {
        ByteBuf copy = outcome instanceof ReadOutcome.Found found ? found.body() : null;
        // The ledger may have been fenced during the read (R15).
        Status refusal = failure != null ? HostedLedger.status(failure) : ledger.refusal(group);
        ByteBuf newer = refusal != null ? null : store.cached(ledger.id(), EntryHeader.entryId(group.entries()), loop);
        if (copy != null && (refusal != null || newer != null)) {
            copy.release();
        }
        if (refusal != null) {
            group.refuse(refusal);
        } else if (newer != null) {
            handleDuplicate(ledger, group, newer);
        } else if (copy != null) {
            handleDuplicate(ledger, group, copy);
        } else {
            // The stored entry is missing or unreadable, so the new copy replaces it (R19).
            put(ledger, group);
        }
    }

    /**
     * Handles a duplicate add. The stored copy is kept unless it is corrupt, and an add with a different payload is
     * rejected. The copy is journaled again before the add is acknowledged, because it may exist only in memory (R18,
     * R19).
     */
    private void handleDuplicate(HostedLedger ledger, AddGroup group, ByteBuf copy) {
        DigestType digest = ledger.digest();
        if (digest != null && !check.digestMatches(copy, EntryCheck.viewOf(copy), digest)) {
            copy.release();
            put(ledger, group);
        } else if (digest != null && !EntryCheck.sameContent(copy, group.entries(), digest)) {
            copy.release();
            LOG.warn(
                    "rejected an add: a different payload is already stored under its id ledger={} entry={}",
                    ledger.id(),
                    EntryHeader.entryId(group.entries()));
            group.refuse(Status.BAD_REQUEST);
        } else {
            group.replaceEntry(copy);
            append(ledger, group, -1);
        }
    }

    // ---- back-pressure when the write cache is full

    /*
     * Queues an add until the write cache has space. Waiting is better than rejecting, because an Apache BookKeeper
     * writer replaces a bookie that rejects an add. The byte budgets of the connections bound the size of the queue,
     * and this method bounds the waiting time. Later adds must not overtake queued ones. Otherwise each queued add
     * would need a disk read to check for a duplicate, and the ledger's entries would be interleaved across two files.
     */

    private void waitForSpace(HostedLedger ledger, AddGroup group) {
        long now = loop.clock().nanos();
        if (!group.waitedForSpace()) {
            group.startWaitingForSpace(now);
            waitingForSpace.addLast(group);
        } else if (now - group.waitStartNanos() <= CACHE_FULL_TIMEOUT_NANOS) {
            // This is a retry, so the add keeps its position at the head of the queue.
            waitingForSpace.addFirst(group);
        } else {
            group.refuse(Status.BUSY);
            return;
        }
        ledger.beginOperation();
        scheduleRetry();
    }

    private void scheduleRetry() {
        if (!retryScheduled) {
            retryScheduled = true;
            loop.schedule(CACHE_FULL_RETRY_NANOS, () -> {
                retryScheduled = false;
                retry();
            });
        }
    }

    /**
     * Retries the waiting adds in order. Stops at the first add that still does not fit, because no space can be freed
     * while this task runs.
     */
    private void retry() {
        for (AddGroup group = waitingForSpace.poll(); group != null; group = waitingForSpace.poll()) {
            HostedLedger ledger = group.ledger();
            // The ledger may have been fenced while the add was waiting (R15).
            Status refusal = ledger.refusal(group);
            if (refusal != null) {
                group.refuse(refusal);
            } else if (EntryHeader.entryId(group.entries()) <= ledger.lastEntry()) {
                // Another copy of the entry may have been stored in the meantime.
                checkForDuplicate(ledger, group);
            } else {
                put(ledger, group);
            }
            ledger.endOperation();
            if (waitingForSpace.peek() == group) {
                return;
            }
        }
    }

    /** Fails all adds that are waiting for space. */
    void stop() {
        for (AddGroup group = waitingForSpace.poll(); group != null; group = waitingForSpace.poll()) {
            group.refuse(Status.IO_ERROR);
            group.ledger().endOperation();
        }
    }
}
