package io.daybook.bookie.ledger;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.DurableLog;
import io.daybook.bookie.EntryStore;
import io.daybook.bookie.StoredLedger;
import io.daybook.bookie.StoredRecords;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.protocol.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.security.MessageDigest;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One ledger seen from its bookie: who may write, whether it is fenced, how far it is confirmed, what is here of it.
 *
 * <p><b>Threads.</b> Everything happens on the loop that owns the ledger's id, and a bookie has one such object per ledger ({@link
 * LedgerRegistry}). Looking at the fence and putting an entry where reads see it is one step there (R15).
 *
 * <p><b>Answers.</b> Each request is answered exactly once, on that loop: adds when the entry and the ledger's key are durable (R16),
 * fences when the fence is (R24). While the ledger is being loaded, or looked up in metadata for the first time (R65a), requests wait in
 * a bounded queue. How an add goes on is in {@link Adds}; the state it goes by is here.
 */
public final class HostedLedger {
    private static final Logger LOG = LoggerFactory.getLogger(HostedLedger.class);

    private final long id;
    private final Loop loop;
    private final LedgerServices services;
    private final LedgerRegistry registry;

    // null until somebody gave the ledger one
    private @Nullable KeyRecord key;
    // the key itself, once a request had it, which spares hashing; ledgers with the same key share the array
    private byte @Nullable [] knownKey;
    private @Nullable DigestType digest; // of the key record
    private boolean fenced;
    private boolean suspect;
    private boolean deleted;
    private boolean leaving; // the copy here may be one too many, and nobody has restored entries since
    private long lastEntry = -1;
    private long maxLac = -1;
    private DurableFact keyFact = new DurableFact(false);
    private DurableFact fenceFact = new DurableFact(false);
    private @Nullable ExplicitLac explicitLac; // null until the first came
    private @Nullable Set<LongPolls.Poll> polls; // null until the first wait
    private @Nullable FirstRequests firstRequests; // null until a request came for a ledger without key

    // The connections that a lookup has admitted, and the guard's epoch at that time.
    private @Nullable Object writerConnection;
    private @Nullable Object recoveryConnection;
    private long admittedEpoch;

    private @Nullable Backlog backlog = new Backlog(); // null once the ledger is loaded
    private int pending; // steps under way that will come back to this object
    private boolean dropped; // no longer in charge
    private boolean used; // since the registry last looked for idle ledgers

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
     * Looks for an entry; −1 is the highest id stored.
     *
     * @param fencing whether this is the look of a fencing request: then the lack of any entry is an answer even if the ledger is suspect (R81)
     */
    public void read(long entryId, boolean fencing, ReadAnswer<ByteBuf> answer) {
        registry.reads().read(this, entryId, fencing, answer);
    }

    /** Looks for consecutive entries from {@code first} (0 or more); see {@link EntryStore#readBatch}. */
    public void readBatch(long first, int countMax, long bytesMax, ReadAnswer<List<ByteBuf>> answer) {
        registry.reads().readBatch(this, first, countMax, bytesMax, answer);
    }

    /** Looks for entries {@code first} (0 or more), {@code first + stride}, …; see {@link EntryStore#readRecords}. */
    public void readRecords(long first, int stride, int countMax, long bytesMax, ReadAnswer<StoredRecords> answer) {
        registry.reads().readRecords(this, first, stride, countMax, bytesMax, answer);
    }

    /** Looks which entries are here, in ascending order. */
    public void list(ReadAnswer<long[]> answer) {
        list(0, Long.MAX_VALUE, answer);
    }

    /** As above, but only those from {@code first} to {@code last}. */
    public void list(long first, long last, ReadAnswer<long[]> answer) {
        registry.reads().list(this, first, last, answer);
    }

    /** What a peer is told of a failure inside the bookie: never an absence (R27). */
    static Status status(Throwable failure) {
        return failure instanceof BookieException.Overloaded ? Status.BUSY : Status.IO_ERROR;
    }

    // ---- key

    boolean hasKey() {
        return key != null;
    }

    /** Whether a connection may add or fence without a lookup in metadata. */
    boolean admits(@Nullable Object connection, boolean normalAdd) {
        LedgerGuard guard = services.guard();
        if (key == null
                || guard == null
                || connection == null
                || !services.lookup().asksMetadata()) {
            return key != null;
        }
        return admittedEpoch == guard.epoch() && connection.equals(normalAdd ? writerConnection : recoveryConnection);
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

    /** Compares the stored ledger with the creation token in metadata, and returns whether its id is reused. */
    boolean compare(long metadataToken) {
        LedgerGuard guard = services.guard();
        return guard != null && key != null && guard.compare(id, key.creationToken(), metadataToken);
    }

    /** Whether the stored entries belong to an earlier ledger with this id. */
    private boolean reused() {
        LedgerGuard guard = services.guard();
        return guard != null && key != null && guard.isReused(id, key.creationToken());
    }

    /** Whether {@code askersKey} is the ledger's, compared in constant time (R115). */
    boolean opens(byte[] askersKey) {
        if (knownKey != null) {
            return MessageDigest.isEqual(knownKey, askersKey);
        }
        if (key != null && key.matches(id, askersKey)) {
            knownKey = registry.shared(askersKey);
            return true;
        }
        return false;
    }

    /** How entries are protected; null where the ledger's metadata was not read. */
    @Nullable
    DigestType digest() {
        return digest;
    }

    /** Requests that wait for the first look at the ledger's metadata. */
    FirstRequests firstRequests() {
        if (firstRequests == null) {
            firstRequests = new FirstRequests(this, loop, services.lookup());
        }
        return firstRequests;
    }

    /** Takes the first key that may have the ledger; later ones are compared with it. */
    void adopt(byte[] askersKey, LedgerLookup.Facts facts) {
        if (key == null) {
            key = KeyRecord.of(id, askersKey, facts.digest()).withCreationToken(facts.creationToken());
            digest = facts.digest();
            knownKey = registry.shared(askersKey);
            saveState();
            LedgerGuard guard = services.guard();
            if (guard != null) {
                guard.adopted(id);
            }
        }
    }

    /** Sees to it that the key is in the journal before whatever is appended next. */
    void appendKey() {
        KeyRecord record = key;
        if (record != null && keyFact.start()) {
            append(DurableLog.Kind.KEY, record.encoded(), keyFact::done);
        }
    }

    /** What to answer for a record that was appended after the key: without the key on disk it is as good as not there (R16). */
    Status durably(@Nullable BookieException failure) {
        return failure != null ? status(failure) : keyFact.durable() ? Status.OK : Status.BUSY;
    }

    // ---- fence

    /** Ends normal adds for good, then lets the asker look (R23 to R26). */
    public void fence(byte[] askersKey, FenceAnswer answer) {
        whenLoaded(() -> fenceNow(askersKey, answer), answer::refused);
    }

    private void fenceNow(byte[] askersKey, FenceAnswer answer) {
        if (deleted) {
            answer.refused(Status.NO_SUCH_LEDGER);
            return;
        }
        if (reused()) {
            // The new ledger is as good as fenced, because no add is accepted for it.
            answer.set(this);
            answer.durable(Status.OK);
            return;
        }
        if (!admits(answer.connection(), false)) {
            firstRequests()
                    .askFence(askersKey, answer.connection(), () -> fenceNow(askersKey, answer), answer::refused);
            return;
        }
        if (!opens(askersKey)) {
            answer.refused(Status.UNAUTHORIZED);
            return;
        }
        if (!fenced) {
            fenced = true;
            saveState();
            LongPolls.wake(polls, Long.MAX_VALUE, PollAnswer.NO_UPDATE); // whoever waits had better look again
        }
        began(); // before the asker looks: this object must stay in charge
        answer.set(this);
        appendKey();
        boolean writes = fenceFact.start();
        fenceFact.await(failure -> keyFact.await(keyFailure -> {
            BookieException first = failure != null ? failure : keyFailure;
            answer.durable(first == null ? Status.OK : status(first));
            ended();
        }));
        if (writes) {
            append(DurableLog.Kind.FENCE, null, fenceFact::done);
        }
    }

    // ---- deletion

    /** Answers OK if something of the ledger is here that {@link #markDeleted} would end, else NO_SUCH_LEDGER. */
    public void present(StatusAnswer answer) {
        whenLoaded(
                () -> answer.done(known() && !(deleted && keyFact.durable()) ? Status.OK : Status.NO_SUCH_LEDGER),
                answer);
    }

    /**
     * The ledger was deleted: its entries go, and from now on adds are told that it is fenced, all else that there is no such ledger, for good (R65). Answered OK
     * once that is durable, or NO_SUCH_LEDGER, with nothing kept, if nothing of it is here.
     */
    public void markDeleted(StatusAnswer answer) {
        whenLoaded(() -> markDeletedNow(answer), answer);
    }

    private void markDeletedNow(StatusAnswer answer) {
        if (!known()) {
            answer.done(Status.NO_SUCH_LEDGER);
            return;
        }
        leaving = false;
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
            if (!services.lookup().asksMetadata()) {
                saveState(); // else whoever comes is told by metadata
            }
            LongPolls.wake(polls, Long.MAX_VALUE, PollAnswer.NO_UPDATE);
        }
        began();
        boolean first = keyFact.start();
        keyFact.await(failure -> {
            if (failure == null && services.lookup().asksMetadata()) {
                deleted = false; // nothing is known any more, and the number may be given again
                keyFact = new DurableFact(false);
            }
            answer.done(failure == null ? Status.OK : status(failure));
            ended();
        });
        if (first) {
            append(DurableLog.Kind.KEY, StoredLedger.tombstone(), keyFact::done);
        }
    }

    /** The ledger's record does not name this bookie: until {@link #dropLeaving}, it is noted whether somebody restores entries here (R68). */
    public void markLeaving() {
        // without metadata the deletion would be remembered, and the copy could not come back
        whenLoaded(() -> leaving = known() && !deleted && services.lookup().asksMetadata(), unreadable -> {});
    }

    /** Ends what is here of the ledger as {@link #markDeleted} does, but not for good; answered BUSY, with all kept, if somebody restored entries. */
    public void dropLeaving(StatusAnswer answer) {
        whenLoaded(
                () -> {
                    if (leaving) {
                        markDeletedNow(answer);
                    } else {
                        answer.done(Status.BUSY);
                    }
                },
                answer);
    }

    /** Somebody restores entries, and may be about to name this bookie in the ledger's record. */
    void restoring() {
        leaving = false;
    }

    /**
     * All that should be here of the ledger is here, and it is sealed: from now on what is not found is absent (R82). The fence that may have been lost is set with
     * the same note, so that after a crash either it or the suspicion stands.
     */
    void trust() {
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

    /** Something of the ledger turned out to be damaged here: from now on nothing is absent for certain, until all of it is back (R84). */
    void distrust() {
        whenLoaded(
                () -> {
                    if (known() && !suspect && !deleted) {
                        suspect = true;
                        saveState();
                        append(
                                DurableLog.Kind.SUSPECT,
                                null,
                                refused -> {}); // else the next look at its files finds it
                    }
                },
                unreadable -> {});
    }

    // ---- what is known

    /** Highest last confirmed id known here (R30), −1 if none. */
    public long maxLac() {
        return reused() ? -1 : maxLac;
    }

    /** The packet of the highest explicit last confirmed id, null if none came; not to be changed. */
    public byte @Nullable [] lacPacket() {
        return reused() ? null : storedLacPacket();
    }

    private byte @Nullable [] storedLacPacket() {
        return explicitLac == null ? null : explicitLac.packet();
    }

    /** Whether this bookie has anything of the ledger. */
    private boolean known() {
        return key != null || fenced || suspect || deleted || lastEntry >= 0;
    }

    /** Whether entries or fences may have been lost here (R81). */
    boolean suspect() {
        return suspect;
    }

    /** Whether requests that need the ledger are told that there is none. */
    boolean absent() {
        return deleted || !known() || reused();
    }

    /** Why a group must not get in at this moment, whatever its entries are; null if it may (R14). */
    @Nullable
    Status refusal(AddGroup group) {
        if (services.gate().refuses(group.recovery, group.highPriority)) {
            return Status.READ_ONLY;
        }
        if (deleted) {
            return Status.FENCED; // recovery adds, too (R65)
        }
        if (reused()) {
            return Status.UNKNOWN_STATE; // The writer replaces this bookie.
        }
        if (key != null && !opens(group.key)) {
            return Status.UNAUTHORIZED;
        }
        if (!group.recovery && (fenced || suspect)) {
            return fenced ? Status.FENCED : Status.UNKNOWN_STATE;
        }
        return services.log().takesEntries(loop) ? null : Status.IO_ERROR;
    }

    /** Highest entry id put here, −1 if none. */
    long lastEntry() {
        return lastEntry;
    }

    /** An entry was put. */
    void stored(long entryId) {
        lastEntry = Math.max(lastEntry, entryId);
    }

    // ---- last confirmed

    /** An entry or a packet says that {@code lac} is confirmed. */
    void raise(long lac) {
        if (lac > maxLac) {
            maxLac = lac;
            if (polls != null && !polls.isEmpty()) {
                LongPolls.wake(polls, lac - 1, loop.clock().millis());
            }
        }
    }

    void poll(long previousLac, long timeoutMillis, Object asker, PollAnswer answer, LongPolls room) {
        whenLoaded(
                () -> {
                    if (absent()) {
                        answer.refused(Status.NO_SUCH_LEDGER);
                    } else if (maxLac > previousLac || timeoutMillis <= 0) {
                        answer.due(this, PollAnswer.NO_UPDATE);
                    } else {
                        polls = polls == null ? new LinkedHashSet<>() : polls;
                        room.park(this, polls, previousLac, timeoutMillis, asker, answer);
                    }
                },
                answer::refused);
    }

    void writeLac(byte[] askersKey, long lac, byte[] packet, StatusAnswer answer, ExplicitLac.Queue queue) {
        whenLoaded(() -> writeLacNow(askersKey, lac, packet, answer, queue), answer);
    }

    private void writeLacNow(byte[] askersKey, long lac, byte[] packet, StatusAnswer answer, ExplicitLac.Queue queue) {
        if (deleted || reused()) {
            answer.done(Status.NO_SUCH_LEDGER);
        } else if (services.gate().readOnly()) {
            answer.done(Status.READ_ONLY);
        } else if (key == null) {
            firstRequests().askOther(askersKey, () -> writeLacNow(askersKey, lac, packet, answer, queue), answer);
        } else if (!opens(askersKey)) {
            answer.done(Status.UNAUTHORIZED);
        } else {
            explicitLac = explicitLac == null ? new ExplicitLac(null) : explicitLac;
            if (explicitLac.offer(lac, packet, answer)) {
                saveState();
                raise(lac);
            }
            if (!explicitLac.durable()) {
                queue.add(this);
            }
        }
    }

    /** Appends the highest explicit last confirmed id for those who wait for it to be durable. */
    void appendLac() {
        ExplicitLac highest = explicitLac;
        byte[] packet = storedLacPacket();
        if (highest != null && packet != null) {
            appendKey();
            StatusAnswer answers = highest.begin();
            append(DurableLog.Kind.LAC, packet, failure -> answers.done(durably(failure)));
        }
    }

    // ---- life

    private void append(DurableLog.Kind kind, byte @Nullable [] payload, DurableLog.Completion completion) {
        began();
        services.log().append(kind, id, -1, payload == null ? null : Unpooled.wrappedBuffer(payload), loop, failure -> {
            completion.done(failure);
            ended();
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

    /** Asks the store what is here; requests wait meanwhile. */
    void load() {
        pending++;
        Futures.whenDone(services.store().load(id, loop), loop, (stored, failure) -> {
            Status broken = failure != null ? status(failure) : restore(stored);
            Backlog asked = backlog;
            backlog = null;
            pending--;
            if (broken != null) {
                LOG.error("what is kept of a ledger cannot be read, its requests are refused ledger={}", id, failure);
                drop(); // the next request tries again
            }
            if (asked != null
                    && !asked.isEmpty()) { // with nobody asked yet, the request is still to come within this task
                asked.end(broken);
                dropIfUnknown();
            }
        });
    }

    /** Takes over what the store knows; if that is damaged, the status to refuse with. */
    private @Nullable Status restore(@Nullable StoredLedger stored) {
        if (stored == null) {
            return null;
        }
        if (stored.isDeleted() && services.lookup().asksMetadata()) {
            services.store().remove(id, loop); // as a crash left it; metadata knows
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

    /** Runs {@code go} once the state is loaded, at once if it is; {@code refused} is told if it cannot be, or if too many wait. */
    void whenLoaded(Runnable go, StatusAnswer refused) {
        if (backlog == null) {
            go.run();
            dropIfUnknown();
        } else {
            backlog.add(go, refused);
        }
    }

    /** Whether the object may be forgotten and made again from what is stored: nothing under way, nothing that only memory knows. */
    boolean idle() {
        return backlog == null
                && pending == 0
                && !leaving
                && ((key == null && !deleted) || keyFact.durable())
                && (!fenced || fenceFact.durable())
                && (polls == null || polls.isEmpty())
                && (explicitLac == null || explicitLac.durable());
    }

    /** Says whether the ledger was asked for since the last call. */
    boolean wasUsed(boolean from) {
        boolean was = used;
        used = from;
        return was;
    }

    /** A step began that will come back to this object. */
    void began() {
        pending++;
    }

    void ended() {
        pending--;
        dropIfUnknown();
    }

    /** After each step: an object made for a ledger of which nothing is here must not stay (R117). */
    void dropIfUnknown() {
        if (pending == 0 && backlog == null && !known()) {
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
