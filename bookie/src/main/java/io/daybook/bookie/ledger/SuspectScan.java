package io.daybook.bookie.ledger;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.DurableLog;
import io.daybook.bookie.EntryStore;
import io.daybook.bookie.StoredLedger;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import org.jspecify.annotations.Nullable;

/**
 * Runs at startup after a data loss, and marks every ledger that this bookie may have stored as suspect, before any
 * request is served (R79, R80). The bookie never reports an entry of a suspect ledger as absent. It also rejects normal
 * adds to such a ledger, because the ledger's fence may have been lost.
 *
 * <p>The scan lists all ledgers, and reads their metadata with bounded parallelism. A ledger is marked, in the store
 * and in the journal, in these cases:
 *
 * <ul>
 *   <li>This bookie is in the ensemble of any fragment.
 *   <li>The ledger is in recovery, whatever its ensembles are. A recovery that replaces a bookie writes entries to the
 *       new bookie long before it adds that bookie to the metadata (X10).
 *   <li>This bookie still has data of the ledger, even though the metadata no longer lists the bookie. A fenced writer
 *       may still send adds here.
 * </ul>
 *
 * <p>If the scan fails it must be repeated, and existing marks stay. On one metadata connection, every read is at
 * least as recent as the initial listing. A new connection does not guarantee that, so the scan restarts if the connection
 * changes.
 *
 * <p>Thread safety: confined to one loop. Each ledger is marked on the loop that owns it.
 */
public final class SuspectScan {
    private static final int PARALLELISM = 64;

    private final LedgerMetadataStore metadata;
    private final BookieId self;
    private final EntryStore store;
    private final DurableLog log;
    private final Loops owners;
    private final Loop loop;
    private final Promise<Integer> result;

    private long connection;
    private boolean listing;
    private long[] ids = {};
    private int next;
    private int inFlight;
    private int marked;

    private SuspectScan(
            LedgerMetadataStore metadata, BookieId self, EntryStore store, DurableLog log, Loops owners, Loop loop) {
        this.metadata = metadata;
        this.self = self;
        this.store = store;
        this.log = log;
        this.owners = owners;
        this.loop = loop;
        this.result = loop.promise();
    }

    /** Runs the scan on {@code loop}. Completes there with the number of marked ledgers, once all marks are durable. */
    public static Promise<Integer> run(
            LedgerMetadataStore metadata, BookieId self, EntryStore store, DurableLog log, Loops owners, Loop loop) {
        SuspectScan scan = new SuspectScan(metadata, self, store, log, owners, loop);
        loop.run(scan::list);
        return scan.result;
    }

    private void list() {
        connection = metadata.connectionId();
        listing = true;
        Futures.whenDone(metadata.list(loop), loop, (found, failure) -> {
            if (found == null) {
                fail(failure);
            } else {
                listing = false;
                ids = found;
                next = 0;
                marked = 0;
                startReads();
            }
        });
    }

    private void startReads() {
        while (inFlight < PARALLELISM && next < ids.length && !result.isDone()) {
            long id = ids[next++];
            inFlight++;
            Futures.whenDone(metadata.read(new LedgerId(id), loop), loop, (ledgerMetadata, failure) -> {
                if (failure != null) {
                    fail(failure);
                } else if (ledgerMetadata == null) {
                    // The ledger was deleted in the meantime, so it needs no mark.
                    onLedgerDone();
                } else {
                    boolean involved = mayInvolveSelf(ledgerMetadata.value());
                    owners.of(id).execute(() -> mark(id, involved, owners.of(id)));
                }
            });
        }
        if (inFlight == 0 && next == ids.length && !listing && !result.isDone()) {
            if (metadata.connectionId() == connection) {
                result.complete(marked);
            } else {
                list();
            }
        }
    }

    private boolean mayInvolveSelf(LedgerMetadata ledger) {
        return ledger.state() == LedgerState.IN_RECOVERY
                || ledger.fragments().stream()
                        .anyMatch(fragment -> fragment.bookies().contains(self));
    }

    /**
     * Returns whether any state of the ledger is stored. If even the key was lost, no mark is needed, because the next
     * add triggers a metadata lookup (R65a).
     */
    private static boolean isStored(@Nullable StoredLedger stored) {
        return stored != null && (stored.masterKey() != null || stored.fenced() || stored.lastEntry() >= 0);
    }

    private void mark(long id, boolean involved, Loop owner) {
        Futures.whenDone(store.load(id, owner), owner, (stored, failure) -> {
            if (failure != null) {
                loop.execute(() -> fail(failure));
                return;
            }
            if (!involved && !isStored(stored)) {
                loop.execute(this::onLedgerDone);
                return;
            }
            StoredLedger state = stored == null ? StoredLedger.UNSEEN : stored;
            store.putState(id, state.asSuspect(), owner);
            log.append(
                    DurableLog.Kind.SUSPECT,
                    id,
                    -1,
                    null,
                    owner,
                    appendFailure -> loop.execute(() -> marked(appendFailure)));
        });
    }

    private void marked(@Nullable BookieException appendFailure) {
        if (appendFailure != null) {
            fail(appendFailure);
        } else {
            marked++;
            onLedgerDone();
        }
    }

    private void onLedgerDone() {
        inFlight--;
        startReads();
    }

    private void fail(@Nullable Throwable failure) {
        result.completeExceptionally(
                failure == null
                        ? new IllegalStateException("listing the ledgers returned neither a result nor a failure")
                        : failure);
    }
}
