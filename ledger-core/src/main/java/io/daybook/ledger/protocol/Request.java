package io.daybook.ledger.protocol;

import io.daybook.ledger.StreamEpochs;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A request from a client to a bookie. A request owns its buffers, so its receiver must call {@link #release()} or pass
 * the buffers on. Its byte arrays must not be modified.
 */
public sealed interface Request {

    Tag tag();

    Operation operation();

    /** Returns the ledger id, or 0 if the request is not about one ledger. */
    default long ledgerId() {
        return 0;
    }

    /** Returns a copy with a different tag. The copy takes ownership of this request's buffers. */
    Request tagged(Tag tag);

    /** Releases the request's buffers. */
    default void release() {}

    /**
     * Stores one entry.
     *
     * @param ledgerId the ledger id in the request's fields; the bookie uses the one in {@code body}
     * @param entryId the entry id in the request's fields; the bookie uses the one in {@code body}
     * @param masterKey the ledger's master key, normally 20 bytes
     * @param body the encoded entry; see docs/internals/formats/entry.md
     * @param recovery whether this is a recovery or replication add, which a fenced ledger accepts
     * @param deferredSync whether the bookie may respond before it syncs (v3 only)
     */
    record Add(
            Tag tag,
            long ledgerId,
            long entryId,
            byte[] masterKey,
            ByteBuf body,
            boolean recovery,
            boolean deferredSync)
            implements Request {
        @Override
        public Operation operation() {
            return Operation.ADD;
        }

        @Override
        public Add tagged(Tag tag) {
            return new Add(tag, ledgerId, entryId, masterKey, body, recovery, deferredSync);
        }

        @Override
        public void release() {
            body.release();
        }
    }

    /**
     * Stores several entries of one or more ledgers. This is a Daybook extension, for bookies that advertise it. Each
     * entry succeeds or fails on its own, and none is a recovery add.
     *
     * @param masterKey the master key of all the ledgers
     * @param count the number of entries, from 1 to {@link EntryGroup#ENTRIES_MAX}
     * @param entries the encoded entries, in the layout of {@link EntryGroup}
     * @param creationTokens the creation tokens of some or all of the ledgers, by ledger id (R65b)
     */
    record GroupAdd(Tag tag, byte[] masterKey, int count, ByteBuf entries, Map<Long, Long> creationTokens)
            implements Request {
        /** The encoded size of a ledger id and its creation token. */
        public static final int TOKEN_BYTES = 2 * Long.BYTES;

        /** Creates a request without creation tokens. */
        public GroupAdd(Tag tag, byte[] masterKey, int count, ByteBuf entries) {
            this(tag, masterKey, count, entries, Map.of());
        }

        @Override
        public Operation operation() {
            return Operation.GROUP_ADD;
        }

        @Override
        public GroupAdd tagged(Tag tag) {
            return new GroupAdd(tag, masterKey, count, entries, creationTokens);
        }

        @Override
        public void release() {
            entries.release();
        }
    }

    /**
     * Reads one entry.
     *
     * @param entryId the entry id, or -1 for the last entry that the bookie has
     * @param fence whether to fence the ledger first
     * @param masterKey the master key of a fencing read, or null
     * @param longPoll whether this is a long poll, in which case {@code previousLac} is set
     * @param previousLac the long poll waits until the bookie's LAC exceeds this value
     * @param timeoutMillis how long the long poll waits; negative if the field is absent
     * @param piggyback whether the response should include entry {@code previousLac + 1}
     */
    record Read(
            Tag tag,
            long ledgerId,
            long entryId,
            boolean fence,
            byte @Nullable [] masterKey,
            boolean longPoll,
            long previousLac,
            long timeoutMillis,
            boolean piggyback)
            implements Request {
        @Override
        public Operation operation() {
            return Operation.READ;
        }

        @Override
        public Read tagged(Tag tag) {
            return new Read(tag, ledgerId, entryId, fence, masterKey, longPoll, previousLac, timeoutMillis, piggyback);
        }

        /** Creates a read that neither fences nor waits. */
        public static Read plain(Tag tag, long ledgerId, long entryId) {
            return new Read(tag, ledgerId, entryId, false, null, false, 0, -1, false);
        }

        /** Creates a fencing read. */
        public static Read fencing(Tag tag, long ledgerId, long entryId, byte[] masterKey) {
            return new Read(tag, ledgerId, entryId, true, masterKey, false, 0, -1, false);
        }

        /** Creates a long poll whose response includes entry {@code previousLac + 1}. */
        public static Read poll(Tag tag, long ledgerId, long previousLac, long timeoutMillis) {
            return new Read(tag, ledgerId, -1, false, null, true, previousLac, timeoutMillis, true);
        }
    }

    /**
     * Reads consecutive entries (v2 only).
     *
     * @param requestId a number that the client chooses and the response echoes
     * @param countMax the maximum number of entries, or 0 or less for no limit
     * @param bytesMax the size limit of the response; the first entry is returned even if it is larger
     */
    record BatchRead(
            Tag tag,
            long ledgerId,
            long firstEntry,
            long requestId,
            int countMax,
            long bytesMax,
            boolean fence,
            byte @Nullable [] masterKey)
            implements Request {
        @Override
        public Operation operation() {
            return Operation.BATCH_READ;
        }

        @Override
        public BatchRead tagged(Tag tag) {
            return new BatchRead(tag, ledgerId, firstEntry, requestId, countMax, bytesMax, fence, masterKey);
        }
    }

    /**
     * Reads entries {@code firstEntry}, {@code firstEntry + stride} and so on, in their stored form, without fencing.
     * This is a Daybook extension, for bookies that advertise it.
     *
     * @param stride the distance between entry ids, 1 or more; it lets a client read one bookie's share of a striped
     *     ledger
     * @param countMax the maximum number of entries, 1 or more
     * @param bytesMax the approximate size limit; the first entry is returned even if it is larger
     * @param unverified whether the client verifies a checksum of each entry, so that the bookie need not
     */
    record StridedRead(
            Tag tag, long ledgerId, long firstEntry, int stride, int countMax, long bytesMax, boolean unverified)
            implements Request {
        /** Creates a request for entries that the bookie verifies. */
        public StridedRead(Tag tag, long ledgerId, long firstEntry, int stride, int countMax, long bytesMax) {
            this(tag, ledgerId, firstEntry, stride, countMax, bytesMax, false);
        }

        /** Returns the same request for entries that the bookie verifies. */
        public StridedRead verified() {
            return new StridedRead(tag, ledgerId, firstEntry, stride, countMax, bytesMax);
        }

        @Override
        public Operation operation() {
            return Operation.STRIDED_READ;
        }

        @Override
        public StridedRead tagged(Tag tag) {
            return new StridedRead(tag, ledgerId, firstEntry, stride, countMax, bytesMax, unverified);
        }
    }

    /** Sends an explicit LAC, without an entry. {@code body} is the LAC packet with its digest. */
    record WriteLac(Tag tag, long ledgerId, long lac, byte[] masterKey, ByteBuf body) implements Request {
        @Override
        public Operation operation() {
            return Operation.WRITE_LAC;
        }

        @Override
        public WriteLac tagged(Tag tag) {
            return new WriteLac(tag, ledgerId, lac, masterKey, body);
        }

        @Override
        public void release() {
            body.release();
        }
    }

    /**
     * Reads the latest explicit LAC packet and the last entry.
     *
     * @param firstWantedEntry if not negative, the response also reports whether the ledger is fenced, and omits an entry with a lower id
     */
    record ReadLac(Tag tag, long ledgerId, long firstWantedEntry) implements Request {
        public ReadLac {
            firstWantedEntry = Math.max(-1, firstWantedEntry);
        }

        public ReadLac(Tag tag, long ledgerId) {
            this(tag, ledgerId, -1);
        }

        @Override
        public Operation operation() {
            return Operation.READ_LAC;
        }

        @Override
        public ReadLac tagged(Tag tag) {
            return new ReadLac(tag, ledgerId, firstWantedEntry);
        }
    }

    /** Syncs all adds that the bookie has acknowledged so far. */
    record Force(Tag tag, long ledgerId) implements Request {
        @Override
        public Operation operation() {
            return Operation.FORCE;
        }

        @Override
        public Force tagged(Tag tag) {
            return new Force(tag, ledgerId);
        }
    }

    /**
     * Reads a bookie's disk usage, or the epochs of {@code streams}. {@code requested} is a bit mask of {@link #TOTAL} and
     * {@link #FREE}. The epochs come with the bookies that have registered within {@code joinedWithin}.
     */
    record BookieInfo(Tag tag, long requested, List<Long> streams, Duration joinedWithin) implements Request {
        public static final long TOTAL = 1;
        public static final long FREE = 2;

        public BookieInfo(Tag tag, long requested) {
            this(tag, requested, List.of());
        }

        public BookieInfo(Tag tag, long requested, List<Long> streams) {
            this(tag, requested, streams, StreamEpochs.ALL_JOINS);
        }

        @Override
        public Operation operation() {
            return Operation.BOOKIE_INFO;
        }

        @Override
        public BookieInfo tagged(Tag tag) {
            return new BookieInfo(tag, requested, streams, joinedWithin);
        }
    }

    /**
     * Lists the entries of a ledger that the bookie has. Only bookies that advertise {@code entry-list-range} honor the
     * range.
     *
     * @param firstEntry the first entry id of the range
     * @param lastEntry the last entry id of the range, inclusive
     */
    record ListEntries(Tag tag, long ledgerId, long firstEntry, long lastEntry) implements Request {

        /** Creates a request for all entries. */
        public ListEntries(Tag tag, long ledgerId) {
            this(tag, ledgerId, 0, Long.MAX_VALUE);
        }

        /** Returns whether the request is for all entries. */
        public boolean whole() {
            return firstEntry <= 0 && lastEntry == Long.MAX_VALUE;
        }

        @Override
        public Operation operation() {
            return Operation.LIST_ENTRIES;
        }

        @Override
        public ListEntries tagged(Tag tag) {
            return new ListEntries(tag, ledgerId, firstEntry, lastEntry);
        }
    }

    /** One message of an authentication exchange. */
    record Auth(Tag tag, String pluginName, byte[] payload) implements Request {
        @Override
        public Operation operation() {
            return Operation.AUTH;
        }

        @Override
        public Auth tagged(Tag tag) {
            return new Auth(tag, pluginName, payload);
        }
    }

    /** Requests an upgrade of the connection to TLS (v3 only). */
    record StartTls(Tag tag) implements Request {
        @Override
        public Operation operation() {
            return Operation.START_TLS;
        }

        @Override
        public StartTls tagged(Tag tag) {
            return new StartTls(tag);
        }
    }

    /**
     * A frame that was decoded but must be refused with {@code status}, because its version is unknown, its operation
     * is not supported, or its sub-message is missing.
     *
     * @param ledgerId the ledger id in the frame, or 0 if it has none
     * @param entryId the entry id in the frame, or 0 if it has none
     */
    record Refused(Tag tag, Operation operation, Status status, long ledgerId, long entryId) implements Request {
        @Override
        public Refused tagged(Tag tag) {
            return new Refused(tag, operation, status, ledgerId, entryId);
        }
    }
}
