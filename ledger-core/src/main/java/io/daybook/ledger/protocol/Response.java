package io.daybook.ledger.protocol;

import io.daybook.base.seam.FileRanges;
import io.daybook.ledger.StreamEpochs;
import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A response from a bookie to a client. A response owns its buffers. Encoding takes ownership of them, and a receiver
 * must call {@link #release()} or pass them on.
 */
public sealed interface Response {

    Tag tag();

    Operation operation();

    Status status();

    /** Returns the ledger id, or 0 if the response is not about one ledger. */
    default long ledgerId() {
        return 0;
    }

    /** Releases the response's buffers. */
    default void release() {}

    /**
     * Returns a response of the type that matches {@code request}, with {@code status} and no data. Borrows the
     * request.
     */
    static Response withStatus(Request request, Status status) {
        Tag tag = request.tag();
        if (request instanceof Request.Add m) {
            return new Add(tag, status, m.ledgerId(), m.entryId());
        }
        if (request instanceof Request.GroupAdd m) {
            return new GroupAdd(tag, Status.OK, AddOutcomes.all(status, m.count()));
        }
        if (request instanceof Request.Read m) {
            return Read.failed(tag, status, m.ledgerId(), m.entryId());
        }
        if (request instanceof Request.BatchRead m) {
            return new BatchRead(tag, status, m.ledgerId(), m.firstEntry(), m.requestId(), List.of());
        }
        if (request instanceof Request.StridedRead m) {
            return StridedRead.failed(tag, status, m.ledgerId(), m.firstEntry());
        }
        if (request instanceof Request.WriteLac m) {
            return new WriteLac(tag, status, m.ledgerId());
        }
        if (request instanceof Request.ReadLac m) {
            return new ReadLac(tag, status, m.ledgerId(), null, null);
        }
        if (request instanceof Request.Force m) {
            return new Force(tag, status, m.ledgerId());
        }
        if (request instanceof Request.BookieInfo) {
            return new BookieInfo(tag, status, -1, -1);
        }
        if (request instanceof Request.ListEntries m) {
            return new ListEntries(tag, status, m.ledgerId(), null);
        }
        if (request instanceof Request.Refused m) {
            return switch (m.operation()) {
                case ADD -> new Add(tag, status, m.ledgerId(), m.entryId());
                case READ -> Read.failed(tag, status, m.ledgerId(), m.entryId());
                case WRITE_LAC -> new WriteLac(tag, status, m.ledgerId());
                case READ_LAC -> new ReadLac(tag, status, m.ledgerId(), null, null);
                case FORCE -> new Force(tag, status, m.ledgerId());
                case BOOKIE_INFO -> new BookieInfo(tag, status, -1, -1);
                case LIST_ENTRIES -> new ListEntries(tag, status, m.ledgerId(), null);
                case STRIDED_READ -> StridedRead.failed(tag, status, m.ledgerId(), m.entryId());
                case BATCH_READ ->
                    tag.v3()
                            ? new Plain(tag, m.operation(), status)
                            : new BatchRead(tag, status, m.ledgerId(), m.entryId(), 0, List.of());
                default -> new Plain(tag, m.operation(), status);
            };
        }
        return new Plain(tag, request.operation(), status);
    }

    /** The response to {@link Request.Add}. It echoes the ids in the request's fields. */
    record Add(Tag tag, Status status, long ledgerId, long entryId) implements Response {
        @Override
        public Operation operation() {
            return Operation.ADD;
        }
    }

    /**
     * A response to {@link Request.GroupAdd}. There may be several, which together report each entry once.
     *
     * @param status normally OK; the results are in {@code outcomes}
     * @param outcomes the result of each entry in the group; null for entries that another response reports
     */
    record GroupAdd(Tag tag, Status status, AddOutcomes outcomes) implements Response {
        @Override
        public Operation operation() {
            return Operation.GROUP_ADD;
        }
    }

    /**
     * The response to {@link Request.Read}.
     *
     * @param body the encoded entry, or null if there is none
     * @param maxLac the highest LAC that the bookie knows, or {@link #ABSENT} to omit the field
     * @param lacUpdateMillis the wall-clock time of the update that completed a long poll, or {@link #ABSENT} to omit
     *     the field
     */
    record Read(
            Tag tag,
            Status status,
            long ledgerId,
            long entryId,
            @Nullable ByteBuf body,
            long maxLac,
            long lacUpdateMillis)
            implements Response {
        public static final long ABSENT = Long.MIN_VALUE;

        @Override
        public Operation operation() {
            return Operation.READ;
        }

        /** Creates a response without an entry. */
        public static Read failed(Tag tag, Status status, long ledgerId, long entryId) {
            return new Read(tag, status, ledgerId, entryId, null, ABSENT, ABSENT);
        }

        @Override
        public void release() {
            if (body != null) {
                body.release();
            }
        }
    }

    /** The response to {@link Request.BatchRead}. It has entries only if the status is OK. */
    record BatchRead(Tag tag, Status status, long ledgerId, long firstEntry, long requestId, List<ByteBuf> entries)
            implements Response {
        @Override
        public Operation operation() {
            return Operation.BATCH_READ;
        }

        @Override
        public void release() {
            entries.forEach(ByteBuf::release);
        }
    }

    /**
     * The response to {@link Request.StridedRead}.
     *
     * @param count the number of entries
     * @param records the entries in the layout of {@link Records}, or null unless the status is OK
     * @param unverified the layout of records that the bookie has not verified, or else null
     * @param file replaces {@code records} on a bookie that sends them directly from a file
     */
    record StridedRead(
            Tag tag,
            Status status,
            long ledgerId,
            long firstEntry,
            int count,
            @Nullable ByteBuf records,
            @Nullable RunLayout unverified,
            @Nullable FileRanges file)
            implements Response {
        /** Creates a response with verified records. */
        public StridedRead(
                Tag tag, Status status, long ledgerId, long firstEntry, int count, @Nullable ByteBuf records) {
            this(tag, status, ledgerId, firstEntry, count, records, null, null);
        }

        /** Returns the size of the records in bytes. */
        public int size() {
            return file != null ? file.size() : records == null ? 0 : records.readableBytes();
        }

        @Override
        public Operation operation() {
            return Operation.STRIDED_READ;
        }

        /** Creates a response without entries. */
        public static StridedRead failed(Tag tag, Status status, long ledgerId, long firstEntry) {
            return new StridedRead(tag, status, ledgerId, firstEntry, 0, null);
        }

        @Override
        public void release() {
            if (records != null) {
                records.release();
            }
            if (file != null) {
                file.release();
            }
        }
    }

    /** The response to {@link Request.WriteLac}. */
    record WriteLac(Tag tag, Status status, long ledgerId) implements Response {
        @Override
        public Operation operation() {
            return Operation.WRITE_LAC;
        }
    }

    /**
     * The response to {@link Request.ReadLac}.
     *
     * @param fenced whether the bookie rejects the writer's adds, or null if it has not said
     */
    record ReadLac(
            Tag tag,
            Status status,
            long ledgerId,
            @Nullable ByteBuf lacBody,
            @Nullable ByteBuf lastEntryBody,
            @Nullable Boolean fenced)
            implements Response {
        public ReadLac(
                Tag tag, Status status, long ledgerId, @Nullable ByteBuf lacBody, @Nullable ByteBuf lastEntryBody) {
            this(tag, status, ledgerId, lacBody, lastEntryBody, null);
        }

        @Override
        public Operation operation() {
            return Operation.READ_LAC;
        }

        @Override
        public void release() {
            if (lacBody != null) {
                lacBody.release();
            }
            if (lastEntryBody != null) {
                lastEntryBody.release();
            }
        }
    }

    /** The response to {@link Request.Force}. */
    record Force(Tag tag, Status status, long ledgerId) implements Response {
        @Override
        public Operation operation() {
            return Operation.FORCE;
        }
    }

    /** The response to {@link Request.BookieInfo}. A size of -1 omits that field. */
    record BookieInfo(
            Tag tag,
            Status status,
            long totalBytes,
            long freeBytes,
            @Nullable StreamEpochs epochs) implements Response {
        public BookieInfo(Tag tag, Status status, long totalBytes, long freeBytes) {
            this(tag, status, totalBytes, freeBytes, null);
        }

        @Override
        public Operation operation() {
            return Operation.BOOKIE_INFO;
        }
    }

    /**
     * The response to {@link Request.ListEntries}. {@code availability} is an encoded {@link AvailabilityOfEntries}.
     */
    record ListEntries(Tag tag, Status status, long ledgerId, byte @Nullable [] availability) implements Response {
        @Override
        public Operation operation() {
            return Operation.LIST_ENTRIES;
        }
    }

    /** One message of an authentication exchange. */
    record Auth(Tag tag, Status status, String pluginName, byte[] payload) implements Response {
        @Override
        public Operation operation() {
            return Operation.AUTH;
        }
    }

    /** A v3 response that has only a header and a status, such as the refusal of START_TLS. */
    record Plain(Tag tag, Operation operation, Status status) implements Response {}
}
