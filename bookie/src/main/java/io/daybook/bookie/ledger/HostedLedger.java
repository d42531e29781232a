package io.daybook.bookie.ledger;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.DurableLog;
import io.daybook.bookie.EntryStore;
import io.daybook.bookie.StoredLedger;
import io.daybook.bookie.StoredRecords;
import io.daybook.bookie.UnverifiedRecords;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.protocol.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.security.MessageDigest;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state of one ledger on this bookie: its key, fence, LAC (last add confirmed) and highest entry id.
 *
 * <p><b>Threads.</b> All methods run on the loop that owns the ledger id, and {@link LedgerRegistry} ensures that there
 * is only one instance per ledger. Checking the fence and making an entry visible to reads is therefore atomic (R15).
 *
 * <p><b>Responses.</b> Each request is completed exactly once, on that loop. An add is acknowledged when the entry and
 * the ledger's key are durable (R16), and a fence request when the fence is durable (R24). Requests wait in a bounded
 * queue while the state is loaded from the store or the metadata is looked up (R65a).
 *
 * <p>The add path is in {@link Adds}, and the read path in {@link Reads}.
 */
public final class HostedLedger {
    private static final Logger LOG = LoggerFactory.getLogger(HostedLedger.class);

    private final long id;
    private final Loop loop;
    private final LedgerServices services;
    private final LedgerRegistry registry;

    // Null until the first authorized request supplies the ledger's key.
    private @Nullable KeyRecord key;
    // The master key, cached after a request has matched it, to avoid hashing. Ledgers with equal keys share the array.
    private byte @Nullable [] knownKey;
    // The digest type from the key record.
    private @Nullable DigestType digest;
    private boolean fenced;
    private boolean suspect;
    private boolean deleted;
    // Whether this copy is a candidate for removal as surplus. A recovery add clears the flag.
    private boolean surplus;
    private long lastEntry = -1;
    private long maxLac = -1;
    private DurableFact keyFact = new DurableFact(false);
    private DurableFact fenceFact = new DurableFact(false);
    // Null until the first explicit LAC arrives.
    private @Nullable ExplicitLac explicitLac;
    // Null until the first long poll arrives.
    private @Nullable Set<LongPolls.Poll> polls;
    // Null until a request needs a metadata lookup.
    private @Nullable MetadataCheck metadataCheck;

    // The connections that a lookup has admitted, and the guard's epoch at that time.
    private @Nullable Object writerConnection;
    private @Nullable Object recoveryConnection;
    private long admittedEpoch;
    // Whether the last successful lookup found the ledger open, with this bookie in its ensemble.
    private boolean openHere;

    // Requests that wait for the state to be loaded. Null once it is loaded.
    private @Nullable Backlog backlog = new Backlog();
    // The number of asynchronous operations in flight that will call back into this object.
    private int operationsInFlight;
    // Whether this object has been removed from the registry.
    private boolean dropped;
    // Whether the ledger was accessed since the registry's last eviction sweep.
    private boolean used;

    HostedLedger(long id, Loop loop, LedgerServices services, LedgerRegistry registry) {
        this.id = id;
        this.loop = loop;
        this.services = services;
        this.registry = registry;
    }

    long id() {
        return id;
    }

    // ---- reads: see Reads

    /**
     * Reads an entry. An {@code entryId} of -1 reads the last stored entry.
     *
     * @param fencing whether the read is part of a fence request; a read of the last entry may then report that there
     *     is none, even if the ledger is suspect (R81)
     */
    public void read(long entryId, boolean fencing, ReadCallback<ByteBuf> callback) {
        registry.reads().read(this, entryId, fencing, callback);
    }

    /** Reads consecutive entries, starting at {@code first} (not negative); see {@link EntryStore#readBatch}. */
    public void readBatch(long first, int countMax, long bytesMax, ReadCallback<List<ByteBuf>> callback) {
        registry.reads().readBatch(this, first, countMax, bytesMax, callback);
    }

    /**
     * Reads the entries {@code first} (not negative), {@code first + stride}, and so on; see
     * {@link EntryStore#readRecords}.
     */
    public void readRecords(long first, int stride, int countMax, long bytesMax, ReadCallback<StoredRecords> callback) {
        registry.reads().readRecords(this, first, stride, countMax, bytesMax, callback);
    }

    /** Passes the result of {@link EntryStore#readUnverified} to {@code receiver}. */
    public void readUnverified(UnverifiedRecords.Query query, Consumer<@Nullable UnverifiedRecords> receiver) {
        registry.reads().readUnverified(this, query, receiver);
    }

    /** Lists the ids of all stored entries, in ascending order. */
    public void list(ReadCallback<long[]> callback) {
        list(0, Long.MAX_VALUE, callback);
    }

    /** Lists the ids of the stored entries from {@code first} to {@code last}, in ascending order. */
    public void list(long first, long last, ReadCallback<long[]> callback) {
        registry.reads().list(this, first, last, callback);
    }

    /** Maps an internal failure to a response status, which never says that an entry is absent (R27). */
    static Status status(Throwable failure) {
        return failure instanceof BookieException.Overloaded ? Status.BUSY : Status.IO_ERROR;
    }

    // ---- key

    boolean hasKey() {
        return key != null;
    }

    /** Returns whether a connection may add or fence without a metadata lookup. */
    boolean admits(@Nullable Object connection, boolean normalAdd) {
        LedgerGuard guard = services.guard();
        if (key == null
                || guard == null
                || connection == null
                || !services.lookup().readsMetadata()) {
            return key != null;
        }
        return admittedEpoch == guard.epoch() && connection.equals(normalAdd ? writerConnection : recoveryConnection);
    }

    /**
     * Returns whether adds may skip a lookup that is impossible now, because their writer's earlier connection would
     * still be admitted (R65b). The new connection is not admitted, so it needs its lookup after the outage.
     */
    boolean admitsDuringOutage(AddGroup group) {
        LedgerGuard guard = services.guard();
        return guard != null
                && guard.isMetadataSuspended()
                && openHere
                && writerConnection != null
                && admittedEpoch == guard.epoch()
                && key != null
                && key.creationToken() != 0
                && key.creationToken() == group.creationToken(id);
    }

    /** Records the result of a successful lookup, which is null if the ledger does not exist. */
    void onLookup(LedgerLookup.@Nullable Facts facts) {
        openHere = facts != null && facts.open() && facts.inEnsemble();
    }

    /** Admits a connection after a lookup that started in {@code epoch}. */
    void admit(@Nullable Object connection, boolean normalAdd, long epoch) {
        if (epoch != admittedEpoch) {
            admittedEpoch = epoch;
            writerConnection = null;
            recoveryConnection = null;
        }
        if (normalAdd) {
            writerConnection = connection;
        } else {
            recoveryConnection = connection;
        }
    }

    long guardEpoch() {
        LedgerGuard guard = services.guard();
        return guard == null ? 0 : guard.epoch();
    }

    /** Compares the stored creation token with the one in the metadata, and returns whether the ledger id is reused. */
    boolean detectReuse(long metadataToken) {
        LedgerGuard guard = services.guard();
        return guard != null && key != null && guard.compare(id, key.creationToken(), metadataToken);
    }

    /** Returns whether the stored entries belong to an earlier ledger with the same id. */
    private boolean reused() {
        LedgerGuard guard = services.guard();
        return guard != null && key != null && guard.isReused(id, key.creationToken());
    }

    /** Returns whether {@code requestKey} is the ledger's master key. The comparison takes constant time (R115). */
    boolean matchesKey(byte[] requestKey) {
        if (knownKey != null) {
            return MessageDigest.isEqual(knownKey, requestKey);
        }
        if (key != null && key.matches(id, requestKey)) {
            knownKey = registry.internKey(requestKey);
            return true;
        }
        return false;
    }

    /** Returns the ledger's digest type, or null if it was not available from the metadata. */
    @Nullable
    DigestType digest() {
        return digest;
    }

    /** Returns the queue of requests that wait for a metadata lookup. */
    MetadataCheck metadataCheck() {
        if (metadataCheck == null) {
            metadataCheck = new MetadataCheck(this, loop, services.lookup());
        }
        return metadataCheck;
    }

    /** Stores the key of the first authorized request as the ledger's key. Does nothing if there already is one. */
    void adopt(byte[] requestKey, LedgerLookup.Facts facts) {
        if (key == null) {
            key = KeyRecord.of(id, requestKey, facts.digest()).withCreationToken(facts.creationToken());
            digest = facts.digest();
            knownKey = registry.internKey(requestKey);
            saveState();
            LedgerGuard guard = services.guard();
            if (guard != null) {
                guard.adopted(id);
            }
        }
    }

    /** Appends the key to the journal if that has not happened yet, so that it precedes the next record. */
    void appendKey() {
        KeyRecord record = key;
        if (record != null && keyFact.start()) {
            append(DurableLog.Kind.KEY, record.encoded(), keyFact::done);
        }
    }

    /** Returns the status for a completed append. A record is acknowledged only if the key is durable too (R16). */
    Status appendStatus(@Nullable BookieException failure) {
        return failure != null ? status(failure) : keyFact.durable() ? Status.OK : Status.BUSY;
    }

    // ---- fence

    /** Fences the ledger, so that it permanently rejects normal adds, and notifies {@code callback} (R23 to R26). */
    public void fence(byte[] requestKey, FenceCallback callback) {
        whenLoaded(() -> fenceNow(requestKey, callback), callback::refused);
    }

    private void fenceNow(byte[] requestKey, FenceCallback callback) {
        if (deleted) {
            callback.refused(Status.NO_SUCH_LEDGER);
            return;
        }
        if (reused()) {
            // The new ledger is effectively fenced, because no add is accepted for it.
            callback.set(this);
            callback.durable(Status.OK);
            return;
        }
        if (!admits(callback.connection(), false)) {
            metadataCheck()
                    .checkFence(
                            requestKey, callback.connection(), () -> fenceNow(requestKey, callback), callback::refused);
            return;
        }
        if (!matchesKey(requestKey)) {
            callback.refused(Status.UNAUTHORIZED);
            return;
        }
        if (!fenced) {
            fenced = true;
            saveState();
            // End all long polls, so that their readers can notice the fence.
            LongPolls.wake(polls, Long.MAX_VALUE, PollCallback.NO_UPDATE);
        }
        // Keep this object in the registry while the callback runs.
        beginOperation();
        callback.set(this);
        appendKey();
        boolean mustAppend = fenceFact.start();
        fenceFact.await(failure -> keyFact.await(keyFailure -> {
            BookieException first = failure != null ? failure : keyFailure;
            callback.durable(first == null ? Status.OK : status(first));
            endOperation();
        }));
        if (mustAppend) {
            append(DurableLog.Kind.FENCE, null, fenceFact::done);
        }
    }

    // ---- deletion

    /** Responds OK if this bookie has state that {@link #markDeleted} would remove, and otherwise NO_SUCH_LEDGER. */
    public void present(StatusCallback callback) {
        whenLoaded(
                () -> callback.done(known() && !(deleted && keyFact.durable()) ? Status.OK : Status.NO_SUCH_LEDGER),
                callback);
    }

    /**
     * Removes the entries of a deleted ledger. From then on, adds fail with FENCED and all other requests with
     * NO_SUCH_LEDGER (R65). Responds OK once the deletion is durable. If this bookie has nothing of the ledger, it
     * stores nothing and responds NO_SUCH_LEDGER.
     */
    public void markDeleted(StatusCallback callback) {
        whenLoaded(() -> markDeletedNow(callback), callback);
    }

    private void markDeletedNow(StatusCallback callback) {
        if (!known()) {
            callback.done(Status.NO_SUCH_LEDGER);
            return;
        }
        surplus = false;
        if (!deleted) {
            deleted = true;
            key = null;
            digest = null;
            knownKey = null;
            keyFact = new DurableFact(false);
            lastEntry = -1;
            maxLac = -1;
            explicitLac = null;
            suspect = false;
            fenced = false;
            fenceFact = new DurableFact(false);
            services.store().remove(id, loop);
            if (!services.lookup().readsMetadata()) {
                // Without metadata lookups, the bookie has to remember the deletion itself.
                saveState();
            }
            LongPolls.wake(polls, Long.MAX_VALUE, PollCallback.NO_UPDATE);
        }
        beginOperation();
        boolean first = keyFact.start();
        keyFact.await(failure -> {
            if (failure == null && services.lookup().readsMetadata()) {
                // Metadata lookups reject late requests, so forget the ledger completely. Its id may be used again.
                deleted = false;
                keyFact = new DurableFact(false);
            }
            callback.done(failure == null ? Status.OK : status(failure));
            endOperation();
        });
        if (first) {
            append(DurableLog.Kind.KEY, StoredLedger.tombstone(), keyFact::done);
        }
    }

    /**
     * Marks this copy as surplus, because the ledger's metadata does not list this bookie. A recovery add before
     * {@link #dropSurplus} clears the mark (R68).
     */
    public void markSurplus() {
        // Without metadata lookups the removal would be permanent, and the ledger could never be copied back.
        whenLoaded(() -> surplus = known() && !deleted && services.lookup().readsMetadata(), unreadable -> {});
    }

    /**
     * Removes a surplus copy like {@link #markDeleted}, but allows the ledger to be stored here again. Responds BUSY
     * and keeps the data if a recovery add has cleared the mark.
     */
    public void dropSurplus(StatusCallback callback) {
        whenLoaded(
                () -> {
                    if (surplus) {
                        markDeletedNow(callback);
                    } else {
                        callback.done(Status.BUSY);
                    }
                },
                callback);
    }

    /** Called for each recovery add, whose sender may be about to add this bookie to the ledger's metadata. */
    void onRecoveryAdd() {
        surplus = false;
    }

    /**
     * Clears the suspect flag of a closed ledger after all of its expected entries were found here. Entries that are
     * not found are then reported as absent again (R82). The fence may have been lost, so it is set in the same state
     * update: after a crash, the ledger is either fenced or still suspect.
     */
    void clearSuspect() {
        whenLoaded(
                () -> {
                    if (suspect && !deleted) {
                        suspect = false;
                        fenced = true;
                        fenceFact = new DurableFact(true);
                        saveState();
                    }
                },
                unreadable -> {});
    }

    /**
     * Marks the ledger as suspect after damage was found. No entry is reported as absent until it is repaired (R84).
     */
    void markSuspect() {
        whenLoaded(
                () -> {
                    if (known() && !suspect && !deleted) {
                        suspect = true;
                        saveState();
                        append(
                                DurableLog.Kind.SUSPECT,
                                null,
                                // A failed append is harmless, because the next scrub finds the damage again.
                                refused -> {});
                    }
                },
                unreadable -> {});
    }

    // ---- state

    /** Returns the highest LAC that this bookie knows (R30), or -1 if there is none. */
    public long maxLac() {
        return reused() ? -1 : maxLac;
    }

    /** Returns the packet of the highest explicit LAC, or null if there is none. The array must not be modified. */
    public byte @Nullable [] lacPacket() {
        return reused() ? null : storedLacPacket();
    }

    /**
     * Returns whether the ledger's state makes this bookie refuse the adds of its writer, or null if it cannot tell. A read-only
     * bookie has probably been replaced, and would then not be fenced.
     */
    public @Nullable Boolean rejectsWriter() {
        if (fenced || suspect || deleted || reused()) {
            return true;
        }
        return services.gate().refuses(false, false) ? null : Boolean.FALSE;
    }

    private byte @Nullable [] storedLacPacket() {
        return explicitLac == null ? null : explicitLac.packet();
    }

    /** Returns whether this bookie has any state for the ledger. */
    private boolean known() {
        return key != null || fenced || suspect || deleted || lastEntry >= 0;
    }

    /** Returns whether this bookie may have lost entries or the fence of the ledger (R81). */
    boolean suspect() {
        return suspect;
    }

    /** Returns whether requests must fail with NO_SUCH_LEDGER. */
    boolean absent() {
        return deleted || !known() || reused();
    }

    /**
     * Returns the status with which the group must be rejected regardless of its entries, or null to accept it (R14).
     */
    @Nullable
    Status refusal(AddGroup group) {
        if (services.gate().refuses(group.recovery, group.highPriority)) {
            return Status.READ_ONLY;
        }
        if (deleted) {
            // This also applies to recovery adds (R65).
            return Status.FENCED;
        }
        if (reused()) {
            return Status.UNKNOWN_STATE; // The writer replaces this bookie.
        }
        if (key != null && !matchesKey(group.key)) {
            return Status.UNAUTHORIZED;
        }
        if (!group.recovery && (fenced || suspect)) {
            return fenced ? Status.FENCED : Status.UNKNOWN_STATE;
        }
        return services.log().takesEntries(loop) ? null : Status.IO_ERROR;
    }

    /** Returns the highest stored entry id, or -1 if there is none. */
    long lastEntry() {
        return lastEntry;
    }

    /** Records that an entry was put into the write cache. */
    void stored(long entryId) {
        if (entryId == 0) {
            services.lookup().onFirstEntry();
        }
        lastEntry = Math.max(lastEntry, entryId);
    }

    // ---- last add confirmed

    /** Raises the LAC to at least {@code lac}, and completes the long polls that were waiting for that. */
    void raiseLac(long lac) {
        if (lac > maxLac) {
            maxLac = lac;
            if (polls != null && !polls.isEmpty()) {
                LongPolls.wake(polls, lac - 1, loop.clock().millis());
            }
        }
    }

    void poll(long previousLac, long timeoutMillis, Object requester, PollCallback callback, LongPolls longPolls) {
        whenLoaded(
                () -> {
                    if (absent()) {
                        callback.refused(Status.NO_SUCH_LEDGER);
                    } else if (maxLac > previousLac || timeoutMillis <= 0) {
                        callback.completed(this, PollCallback.NO_UPDATE);
                    } else {
                        polls = polls == null ? new LinkedHashSet<>() : polls;
                        longPolls.park(this, polls, previousLac, timeoutMillis, requester, callback);
                    }
                },
                callback::refused);
    }

    void writeLac(
            byte[] requestKey,
            long lac,
            byte[] packet,
            @Nullable Object connection,
            StatusCallback callback,
            ExplicitLac.Queue queue) {
        whenLoaded(() -> writeLacNow(requestKey, lac, packet, connection, callback, queue), callback);
    }

    private void writeLacNow(
            byte[] requestKey,
            long lac,
            byte[] packet,
            @Nullable Object connection,
            StatusCallback callback,
            ExplicitLac.Queue queue) {
        if (deleted || reused()) {
            callback.done(Status.NO_SUCH_LEDGER);
        } else if (services.gate().readOnly()) {
            callback.done(Status.READ_ONLY);
        } else if (key == null) {
            metadataCheck()
                    .checkLac(
                            requestKey,
                            connection,
                            () -> writeLacNow(requestKey, lac, packet, connection, callback, queue),
                            callback);
        } else if (!matchesKey(requestKey)) {
            callback.done(Status.UNAUTHORIZED);
        } else {
            explicitLac = explicitLac == null ? new ExplicitLac(null) : explicitLac;
            // A writer that waits for the lookup of its ledger usually sends a first or repeated LAC (R65a).
            boolean awaited = explicitLac.packet() == null || lac <= explicitLac.lac();
            if (explicitLac.offer(lac, packet, callback)) {
                saveState();
                raiseLac(lac);
            }
            if (!explicitLac.durable()) {
                queue.add(this, awaited);
            }
        }
    }

    /** Appends the highest explicit LAC to the journal, and acknowledges the waiting requests when it is durable. */
    void appendLac() {
        ExplicitLac highest = explicitLac;
        byte[] packet = storedLacPacket();
        if (highest != null && packet != null) {
            appendKey();
            StatusCallback callbacks = highest.begin();
            append(DurableLog.Kind.LAC, packet, failure -> callbacks.done(appendStatus(failure)));
        }
    }

    // ---- persistence and life cycle

    private void append(DurableLog.Kind kind, byte @Nullable [] payload, DurableLog.Completion completion) {
        beginOperation();
        services.log().append(kind, id, -1, payload == null ? null : Unpooled.wrappedBuffer(payload), loop, failure -> {
            completion.done(failure);
            endOperation();
        });
    }

    private void saveState() {
        KeyRecord record = key;
        StoredLedger state = deleted
                ? new StoredLedger(StoredLedger.tombstone(), fenced, false, null, -1, -1)
                : new StoredLedger(
                        record == null ? null : record.encoded(),
                        fenced,
                        suspect,
                        storedLacPacket(),
                        lastEntry,
                        maxLac);
        services.store().putState(id, state, loop);
    }

    /** Loads the ledger's state from the store. Requests are queued until that completes. */
    void load() {
        operationsInFlight++;
        Futures.whenDone(services.store().load(id, loop), loop, (stored, failure) -> {
            Status error = failure != null ? status(failure) : restore(stored);
            Backlog queued = backlog;
            backlog = null;
            operationsInFlight--;
            if (error != null) {
                LOG.error("cannot read the stored state of a ledger; rejecting its requests ledger={}", id, failure);
                // The next request creates a new object and tries again.
                drop();
            }
            if (queued != null && !queued.isEmpty()) {
                // An empty backlog means that the load completed synchronously, and the request has yet to run.
                queued.drain(error);
                dropIfUnknown();
            }
        });
    }

    /** Initializes this object from the stored state. Returns null, or an error status if that state is corrupt. */
    private @Nullable Status restore(@Nullable StoredLedger stored) {
        if (stored == null) {
            return null;
        }
        if (stored.isDeleted() && services.lookup().readsMetadata()) {
            // A crash left this tombstone. It is not needed, because metadata lookups reject late requests.
            services.store().remove(id, loop);
            return null;
        }
        deleted = stored.isDeleted();
        byte[] masterKey = stored.masterKey();
        keyFact = new DurableFact(masterKey != null);
        if (masterKey != null && !deleted) {
            try {
                key = KeyRecord.decode(id, masterKey);
                digest = key.digest();
            } catch (BookieException.Damaged damaged) {
                LOG.error("{}", damaged.getMessage());
                return Status.IO_ERROR;
            }
        }
        fenced = stored.fenced();
        fenceFact = new DurableFact(fenced);
        suspect = stored.suspect();
        lastEntry = stored.lastEntry();
        maxLac = stored.maxLac();
        if (stored.explicitLac() != null) {
            explicitLac = new ExplicitLac(stored.explicitLac());
            maxLac = Math.max(maxLac, explicitLac.lac());
        }
        return null;
    }

    boolean loaded() {
        return backlog == null;
    }

    /**
     * Runs {@code action} once the state is loaded, immediately if it already is. Calls {@code refused} instead if
     * loading fails or too many requests are queued.
     */
    void whenLoaded(Runnable action, StatusCallback refused) {
        if (backlog == null) {
            action.run();
            dropIfUnknown();
        } else {
            backlog.add(action, refused);
        }
    }

    /** Returns whether this object can be evicted, because no operation is in flight and all of its state is stored. */
    boolean idle() {
        return backlog == null
                && operationsInFlight == 0
                && !surplus
                && ((key == null && !deleted) || keyFact.durable())
                && (!fenced || fenceFact.durable())
                && (polls == null || polls.isEmpty())
                && (explicitLac == null || explicitLac.durable());
    }

    /** Sets the flag that records recent use, and returns its previous value. */
    boolean getAndSetUsed(boolean value) {
        boolean was = used;
        used = value;
        return was;
    }

    /** Records the start of an asynchronous operation that will call back into this object. */
    void beginOperation() {
        operationsInFlight++;
    }

    void endOperation() {
        operationsInFlight--;
        dropIfUnknown();
    }

    /**
     * Removes this object from the registry if the bookie has no state for the ledger, so that requests for unknown
     * ledgers cannot fill the memory (R117). Called after each operation.
     */
    void dropIfUnknown() {
        if (operationsInFlight == 0 && backlog == null && !known()) {
            drop();
        }
    }

    private void drop() {
        if (!dropped) {
            dropped = true;
            registry.drop(this);
        }
    }
}
