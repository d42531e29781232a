package io.daybook.bookie.ledger;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.EntryStore;
import io.daybook.bookie.ReadOutcome;
import io.daybook.bookie.StoredRecords;
import io.daybook.bookie.UnverifiedRecords;
import io.daybook.ledger.protocol.Status;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The read path for the ledgers of one loop. It reports an entry as absent only if the state in {@link HostedLedger}
 * makes that certain (R27). A ledger is <em>suspect</em> if this bookie may have lost some of its entries. Reading a
 * missing entry of such a ledger yields UNKNOWN_STATE.
 */
public final class Reads {
    private static final Logger LOG = LoggerFactory.getLogger(Reads.class);

    private final Loop loop;
    private final EntryStore store;

    Reads(Loop loop, EntryStore store) {
        this.loop = loop;
        this.store = store;
    }

    /**
     * Reads an entry. An {@code entryId} of -1 reads the last stored entry.
     *
     * @param fencing whether the read is part of a fence request. If so, reading the last entry of an empty ledger
     *     yields NO_SUCH_ENTRY even if the ledger is suspect (R81)
     */
    public void read(HostedLedger ledger, long entryId, boolean fencing, ReadCallback<ByteBuf> callback) {
        if (ledger.loaded()) {
            // Fast path: the same as whenLoaded, but without allocating lambdas.
            readNow(ledger, entryId, fencing, callback);
            ledger.dropIfUnknown();
        } else {
            ledger.whenLoaded(
                    () -> readNow(ledger, entryId, fencing, callback), status -> callback.failed(ledger, status));
        }
    }

    private void readNow(HostedLedger ledger, long entryId, boolean fencing, ReadCallback<ByteBuf> callback) {
        if (ledger.absent()) {
            callback.failed(ledger, Status.NO_SUCH_LEDGER);
            return;
        }
        boolean last = entryId == -1;
        long wanted = last ? ledger.lastEntry() : entryId;
        if (wanted < 0 || wanted > ledger.lastEntry()) {
            callback.failed(ledger, last && fencing ? Status.NO_SUCH_ENTRY : noSuchEntry(ledger));
            return;
        }
        ByteBuf cached = store.cached(ledger.id(), wanted, loop);
        if (cached != null) {
            callback.found(ledger, cached);
            return;
        }
        ledger.beginOperation();
        Futures.whenDone(store.read(ledger.id(), wanted, loop), loop, (outcome, failure) -> {
            if (outcome instanceof ReadOutcome.Found found) {
                callback.found(ledger, found.body());
            } else if (outcome instanceof ReadOutcome.Missing && !last) {
                callback.failed(ledger, noSuchEntry(ledger));
            } else {
                String reason = outcome instanceof ReadOutcome.Damaged damaged
                        ? damaged.reason()
                        : failure == null
                                ? "the last entry is missing from the index"
                                : String.valueOf(failure.getMessage());
                LOG.warn("a stored entry cannot be read ({}) ledger={} entry={}", reason, ledger.id(), wanted);
                callback.failed(ledger, unreadable(failure));
            }
            ledger.endOperation();
        });
    }

    /** Reads consecutive entries, starting at {@code first} (not negative); see {@link EntryStore#readBatch}. */
    public void readBatch(
            HostedLedger ledger, long first, int countMax, long bytesMax, ReadCallback<List<ByteBuf>> callback) {
        readMany(
                ledger,
                first,
                () -> store.readBatch(ledger.id(), first, countMax, bytesMax, loop),
                List::isEmpty,
                callback);
    }

    /**
     * Reads the entries {@code first} (not negative), {@code first + stride}, and so on; see
     * {@link EntryStore#readRecords}.
     */
    public void readRecords(
            HostedLedger ledger,
            long first,
            int stride,
            int countMax,
            long bytesMax,
            ReadCallback<StoredRecords> callback) {
        readMany(
                ledger,
                first,
                () -> store.readRecords(ledger.id(), first, stride, countMax, bytesMax, loop),
                records -> records.count() == 0,
                callback);
    }

    /** Passes the result of {@link EntryStore#readUnverified} to {@code receiver}. */
    public void readUnverified(
            HostedLedger ledger, UnverifiedRecords.Query query, Consumer<@Nullable UnverifiedRecords> receiver) {
        if (!ledger.loaded() || ledger.absent() || query.first() > ledger.lastEntry()) {
            receiver.accept(null);
            return;
        }
        ledger.beginOperation();
        Futures.whenDone(store.readUnverified(query, loop), loop, (records, failure) -> {
            receiver.accept(records);
            ledger.endOperation();
        });
    }

    private <T> void readMany(
            HostedLedger ledger,
            long first,
            Supplier<Promise<T>> reading,
            Predicate<T> isEmpty,
            ReadCallback<T> callback) {
        ifLedgerExists(ledger, callback, () -> {
            if (first > ledger.lastEntry()) {
                callback.failed(ledger, noSuchEntry(ledger));
                return;
            }
            ledger.beginOperation();
            Futures.whenDone(reading.get(), loop, (found, failure) -> {
                if (found == null) {
                    callback.failed(ledger, unreadable(failure));
                } else if (isEmpty.test(found)) {
                    callback.failed(ledger, noSuchEntry(ledger));
                } else {
                    callback.found(ledger, found);
                }
                ledger.endOperation();
            });
        });
    }

    /** Lists the ids of the stored entries from {@code first} to {@code last}, in ascending order. */
    public void list(HostedLedger ledger, long first, long last, ReadCallback<long[]> callback) {
        ifLedgerExists(ledger, callback, () -> {
            if (ledger.suspect()) {
                // A list would imply that all other entries are absent, which is not certain (R81).
                callback.failed(ledger, Status.UNKNOWN_STATE);
                return;
            }
            ledger.beginOperation();
            Futures.whenDone(store.entries(ledger.id(), Math.max(0, first), last, loop), loop, (ids, failure) -> {
                if (failure != null) {
                    callback.failed(ledger, HostedLedger.status(failure));
                } else {
                    callback.found(ledger, ids == null ? new long[0] : ids);
                }
                ledger.endOperation();
            });
        });
    }

    /** Runs {@code action} once the ledger is loaded, or fails the read if the ledger does not exist. */
    private void ifLedgerExists(HostedLedger ledger, ReadCallback<?> callback, Runnable action) {
        ledger.whenLoaded(
                () -> {
                    if (ledger.absent()) {
                        callback.failed(ledger, Status.NO_SUCH_LEDGER);
                    } else {
                        action.run();
                    }
                },
                status -> callback.failed(ledger, status));
    }

    private Status noSuchEntry(HostedLedger ledger) {
        // The missing entry of a suspect ledger may have been lost, so it must not be reported as absent (R81).
        return ledger.suspect() ? Status.UNKNOWN_STATE : Status.NO_SUCH_ENTRY;
    }

    /**
     * Returns BUSY if the store is overloaded, and otherwise IO_ERROR. Damage is never reported as absence (R27, R29).
     */
    private static Status unreadable(@Nullable Throwable failure) {
        return failure == null ? Status.IO_ERROR : HostedLedger.status(failure);
    }
}
