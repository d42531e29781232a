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
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How entries get into the ledgers of one loop: may they get in (R14), are they well made (R21), are they there already (R18, R19); then
 * into the write cache and the journal, and back when they are durable (R16).
 *
 * <p>What holds for all entries of a group is asked once, what holds for each is asked of each, and when all are new and in order they take effect in one step
 * and are one append. Otherwise each goes on as a group of its own. The state of a ledger is {@link HostedLedger}'s; here is only what waits for room.
 */
final class Adds {
    private static final Logger LOG = LoggerFactory.getLogger(Adds.class);
    private static final long ROOM_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long ROOM_WAIT_MAX_NANOS = TimeUnit.SECONDS.toNanos(4); // stock clients wait 5 s

    private final Loop loop;
    private final EntryStore store;
    private final DurableLog log;
    private final ExplicitLac.Queue explicitLacs;
    private final EntryCheck check = new EntryCheck();
    private final ArrayDeque<AddGroup> withoutRoom = new ArrayDeque<>(); // single ones
    private boolean retryScheduled;

    Adds(Loop loop, LedgerServices services, ExplicitLac.Queue explicitLacs) {
        this.loop = loop;
        this.store = services.store();
        this.log = services.log();
        this.explicitLacs = explicitLacs;
    }

    /** Begins with a group for {@code ledger}, which is loaded. */
    void begin(HostedLedger ledger, AddGroup group) {
        group.at(ledger);
        if (group.recovery) {
            ledger.restoring();
        }
        Status refusal = ledger.refusal(group);
        if (refusal != null) {
            group.refuse(refusal);
        } else if (!ledger.admits(group.connection(), !group.recovery)) {
            group.waits();
            ledger.firstRequests()
                    .askAdd(group.key, group.recovery, group.connection(), () -> begin(ledger, group), group::refuse);
        } else if (newAndInOrder(ledger, group)) {
            put(ledger, group);
        } else if (!group.single()) {
            oneByOne(ledger, group, 0);
        } else if (!check.acceptable(
                group.entries(), EntryHeader.entryId(group.entries()), group.recovery, ledger.digest())) {
            group.refuse(Status.BAD_REQUEST);
        } else {
            lookForCopy(ledger, group);
        }
    }

    /** Whether each entry has a higher id than any before (else R18 and R19 apply), and is well made (R21). */
    private boolean newAndInOrder(HostedLedger ledger, AddGroup group) {
        ByteBuf entries = group.entries();
        EntryGroup walk = group.walk();
        long last = ledger.lastEntry();
        boolean good = true;
        while (good && walk.next()) {
            long entry = EntryHeader.entryId(entries);
            good = entry > last && check.acceptable(entries, entry, group.recovery, ledger.digest());
            last = entry;
        }
        walk.rewind();
        return good;
    }

    /** Each entry from the one at {@code index} on goes on by itself: it may change what the next one meets. */
    private void oneByOne(HostedLedger ledger, AddGroup group, int index) {
        group.endSharing();
        AddGroup[] each = new AddGroup[group.count - index];
        EntryGroup walk = group.walk();
        for (int at = 0; walk.next(); at++) {
            if (at >= index) {
                each[at - index] = group.entry(at);
            }
        }
        walk.rewind();
        group.drop();
        for (AddGroup entry : each) {
            begin(ledger, entry);
        }
    }

    // ---- into the write cache and the journal

    private void put(HostedLedger ledger, AddGroup group) {
        if (!tryPut(ledger, group)) {
            waitForRoom(ledger, group);
        }
    }

    /** Makes the entries visible to reads and sends them to the journal; false, with nothing done, if there is no room for a single one. */
    private boolean tryPut(HostedLedger ledger, AddGroup group) {
        ByteBuf entries = group.entries();
        int from = entries.readerIndex();
        int end = from;
        int done = 0;
        long lac = -1;
        boolean itsTurn = withoutRoom.isEmpty() || group.lackedRoom();
        EntryGroup walk = group.walk();
        while (itsTurn && walk.next()) {
            long entry = EntryHeader.entryId(entries);
            if (!store.put(ledger.id(), entry, entries, loop)) {
                break;
            }
            ledger.stored(entry);
            lac = Math.max(lac, EntryHeader.lastAddConfirmed(entries));
            end = walk.end();
            done++;
        }
        walk.rewind();
        if (done == group.count) {
            append(ledger, group, lac);
            return true;
        }
        if (done > 0) {
            group.endSharing();
            int number = done;
            ledger.appendKey();
            ledger.began();
            log.appendAll(
                    entries.retainedSlice(from, end - from), number, loop, failure -> group.appended(number, failure));
            ledger.raise(lac);
        }
        if (!group.single()) {
            oneByOne(ledger, group, done);
        }
        return !group.single();
    }

    /** Sends entries that are in the write cache to the journal, behind their ledger's key; then {@code lac} is known to be confirmed. */
    private void append(HostedLedger ledger, AddGroup group, long lac) {
        ledger.appendKey();
        ledger.began();
        if (group.frame() != null) {
            group.frame().add(group, lac);
        } else {
            group.appendTo(log, loop);
            explicitLacs.appendAll();
            ledger.raise(lac);
        }
    }

    // ---- an entry that may be there already; groups are single ones here

    private void lookForCopy(HostedLedger ledger, AddGroup group) {
        long entryId = EntryHeader.entryId(group.entries());
        ByteBuf copy = store.cached(ledger.id(), entryId, loop);
        if (copy != null) {
            keepCopy(ledger, group, copy);
            return;
        }
        ledger.began();
        Futures.whenDone(store.read(ledger.id(), entryId, loop), loop, (outcome, failure) -> {
            copyLookedFor(ledger, group, outcome, failure);
            ledger.ended();
        });
    }

    private void copyLookedFor(
            HostedLedger ledger, AddGroup group, @Nullable ReadOutcome outcome, @Nullable Throwable failure) {
        ByteBuf copy = outcome instanceof ReadOutcome.Found found ? found.body() : null;
        // the fence may have come meanwhile (R15)
        Status refusal = failure != null ? HostedLedger.status(failure) : ledger.refusal(group);
        ByteBuf newer = refusal != null ? null : store.cached(ledger.id(), EntryHeader.entryId(group.entries()), loop);
        if (copy != null && (refusal != null || newer != null)) {
            copy.release();
        }
        if (refusal != null) {
            group.refuse(refusal);
        } else if (newer != null) {
            keepCopy(ledger, group, newer);
        } else if (copy != null) {
            keepCopy(ledger, group, copy);
        } else {
            put(ledger, group); // there is nothing, or nothing readable: then this copy replaces it (R19)
        }
    }

    /** Keeps the copy that is here, and answers when that one is durable: being in memory is not (R18, R19). */
    private void keepCopy(HostedLedger ledger, AddGroup group, ByteBuf copy) {
        DigestType digest = ledger.digest();
        if (digest != null && !check.digestHolds(copy, digest)) {
            copy.release();
            put(ledger, group);
        } else if (digest != null && !EntryCheck.sameContent(copy, group.entries(), digest)) {
            copy.release();
            LOG.warn(
                    "refused an add: another payload is stored under its id ledger={} entry={}",
                    ledger.id(),
                    EntryHeader.entryId(group.entries()));
            group.refuse(Status.BAD_REQUEST);
        } else {
            group.replaceEntry(copy);
            append(ledger, group, -1);
        }
    }

    // ---- no room

    /*
     * Better late than refused, since a stock writer replaces a bookie that refuses. How many entries can wait is bounded by the byte budgets of the
     * connections they came over; how long they do is bounded here. Nobody overtakes them: each would then fill a gap, which takes a look at the disk, and
     * leave its ledger's entries mixed over two files.
     */

    private void waitForRoom(HostedLedger ledger, AddGroup group) {
        long now = loop.clock().nanos();
        if (!group.lackedRoom()) {
            group.lacksRoomSince(now);
            withoutRoom.addLast(group);
        } else if (now - group.lacksRoomSince() <= ROOM_WAIT_MAX_NANOS) {
            withoutRoom.addFirst(group); // where it was
        } else {
            group.refuse(Status.BUSY);
            return;
        }
        ledger.began();
        scheduleRetry();
    }

    private void scheduleRetry() {
        if (!retryScheduled) {
            retryScheduled = true;
            loop.schedule(ROOM_RETRY_NANOS, () -> {
                retryScheduled = false;
                retry();
            });
        }
    }

    /** From the oldest on, until one is back in the queue: room is only made between tasks. */
    private void retry() {
        for (AddGroup group = withoutRoom.poll(); group != null; group = withoutRoom.poll()) {
            HostedLedger ledger = group.ledger();
            Status refusal = ledger.refusal(group); // a fence may have come meanwhile (R15)
            if (refusal != null) {
                group.refuse(refusal);
            } else if (EntryHeader.entryId(group.entries()) <= ledger.lastEntry()) {
                lookForCopy(ledger, group); // and so may another copy
            } else {
                put(ledger, group);
            }
            ledger.ended();
            if (withoutRoom.peek() == group) {
                return;
            }
        }
    }

    /** Ends the adds that wait for room. */
    void stop() {
        for (AddGroup group = withoutRoom.poll(); group != null; group = withoutRoom.poll()) {
            group.refuse(Status.IO_ERROR);
            group.ledger().ended();
        }
    }
}
