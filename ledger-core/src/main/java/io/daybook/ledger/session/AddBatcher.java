package io.daybook.ledger.session;

import io.daybook.base.exec.Loop;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.protocol.EntryGroup;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.transport.Bookies;
import io.daybook.ledger.transport.Buffers;
import io.daybook.ledger.transport.UnreachableException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Batches the adds of all writers on one loop. The entries for a bookie that accumulate during one pass (iteration) of
 * the loop are sent as one request at the end of the pass, even if they belong to different ledgers.
 *
 * <p>A writer encodes an entry with {@link #pack}, adds it to the batch of each bookie in its write set with
 * {@link BookieBatch#add}, and receives the results through {@link Sender#onAdds}.
 *
 * <p><b>Buffers.</b> The entries of a pass are encoded consecutively into a shared chunk. If a bookie gets a contiguous
 * run of them, its batch is a slice of that chunk. If it gets only some of them (because of striping or different
 * ensembles) or gets resent entries, its batch is a copy. A chunk stays allocated while any of its entries is pending
 * or being sent. A batch that fills little of its buffer is therefore copied, especially for a bookie with a backlog.
 *
 * <p>Thread safety: confined to one loop.
 */
public final class AddBatcher {
    /**
     * The maximum size of a batch. With its header, a batch fits into 64 KiB, the smallest frame size limit that a
     * bookie can have. A bookie reads up to 256 KiB from its socket at a time, so few batches are split between two
     * reads.
     */
    private static final int CHUNK_BYTES_MAX = (64 << 10) - 256;

    private static final int ENTRIES_MAX = 512;

    /** A bookie has a backlog if more than this is in flight to it. */
    private static final int BACKLOG_BYTES = 1 << 20;

    private final Loop loop;
    private final Bookies bookies;
    private final Duration timeout;
    private final ByteBufAllocator allocator;
    private final Map<BookieId, BookieBatch> batches = new LinkedHashMap<>();
    // The batches that received entries in this pass.
    private final List<BookieBatch> filledBatches = new ArrayList<>();
    private final Runnable passEnd = this::passEnd;

    // The chunk that is being filled in this pass.
    private @Nullable ByteBuf chunk;
    // The most recently encoded entry, which is at the end of the chunk.
    private @Nullable ByteBuf packed;
    // The index of that entry's length prefix in the chunk.
    private int packedAt;
    private int passBytes;
    private int lastPassBytes;
    private boolean passEndScheduled;
    private boolean sendsCreationTokens;
    private List<Unsent> unsent = new ArrayList<>();

    AddBatcher(Loop loop, Bookies bookies, Duration timeout, ByteBufAllocator allocator) {
        this.loop = loop;
        this.bookies = bookies;
        this.timeout = timeout;
        this.allocator = allocator;
    }

    /** A writer that receives the results of its adds. */
    public interface Sender {

        /**
         * Reports the result of the adds of {@code entries[from]} to {@code entries[to - 1]}. The status is only
         * meaningful if {@code failure} is null.
         */
        void onAdds(
                BookieId bookie,
                int slot,
                int generation,
                long[] entries,
                int from,
                int to,
                Status status,
                @Nullable UnreachableException failure);

        /**
         * Loads the state that {@link #onAdds} needs for {@code entry} into the CPU's cache. Changes nothing.
         *
         * @return a meaningless value that depends on all loads, so that the compiler does not remove them
         */
        long prefetch(long entry);

        /** Passes the id and the creation token of the writer's ledger to {@code consumer}. */
        default void identify(BiConsumer<Long, Long> consumer) {}

        /**
         * Reports that adds were not sent because of an unexpected exception. This writer must end; other writers on
         * the loop continue (R96).
         */
        void onUnsent(RuntimeException error);
    }

    /** A batch that could not be sent. */
    private record Unsent(Senders senders, RuntimeException error) {}

    // ---- encoding

    /**
     * Encodes an entry that is about to be sent. Takes ownership of {@code payload}, even on failure; the caller owns
     * the result.
     *
     * @param expectedBytes the size of the further entries that the caller will encode in this pass, used to size a new
     *     chunk
     */
    public ByteBuf pack(
            EntryDigest digest, long ledger, long entry, long lac, long length, ByteBuf payload, long expectedBytes) {
        if (!EntryDigest.packsSmall(payload.readableBytes())) {
            return digest.pack(ledger, entry, lac, length, payload, allocator);
        }
        int size = digest.overhead() + payload.readableBytes();
        ByteBuf target;
        try {
            target = chunkWithSpace(EntryGroup.LENGTH_SIZE + size, expectedBytes);
        } catch (RuntimeException unsent) {
            payload.release();
            throw unsent;
        }
        int at = target.writerIndex();
        target.writeInt(size);
        digest.packInto(target, ledger, entry, lac, length, payload);
        ByteBuf body = target.retainedSlice(at + EntryGroup.LENGTH_SIZE, size);
        packed = body;
        packedAt = at;
        return body;
    }

    private ByteBuf chunkWithSpace(int size, long expectedBytes) {
        passBytes += size;
        ByteBuf current = chunk;
        if (current != null && current.writableBytes() >= size) {
            return current;
        }
        endChunk();
        long wanted = Math.max(expectedBytes, Math.max(lastPassBytes, 2L * passBytes));
        current = allocator.directBuffer(Math.max(size, (int) Math.min(wanted, CHUNK_BYTES_MAX)));
        chunk = current;
        schedulePassEnd();
        return current;
    }

    // ---- sending

    /** Sets whether batches carry the creation tokens that bookies need during a metadata outage (R65b). */
    void sendCreationTokens(boolean on) {
        sendsCreationTokens = on;
    }

    /** Returns the batch for {@code bookie}, which is the same object on every call. */
    public BookieBatch to(BookieId bookie) {
        return batches.computeIfAbsent(bookie, BookieBatch::new);
    }

    private void schedulePassEnd() {
        if (!passEndScheduled) {
            passEndScheduled = true;
            loop.afterPass(passEnd);
        }
    }

    private void passEnd() {
        passEndScheduled = false;
        lastPassBytes = passBytes;
        passBytes = 0;
        for (int i = 0; i < filledBatches.size(); i++) {
            filledBatches.get(i).flush();
            filledBatches.get(i).listed = false;
        }
        filledBatches.clear();
        endChunk();
        if (!unsent.isEmpty()) {
            List<Unsent> failed = unsent;
            unsent = new ArrayList<>();
            failed.forEach(each -> each.senders.unsent(each.error));
        }
    }

    private void endChunk() {
        packed = null;
        ByteBuf last = chunk;
        if (last != null) {
            for (BookieBatch batch : filledBatches) {
                if (batch.to > 0) {
                    batch.flush();
                }
            }
            last.release();
            chunk = null;
        }
    }

    /**
     * The entries that will be sent to one bookie in one request. Their bytes are either a range of the chunk or a
     * private copy.
     */
    public final class BookieBatch {
        private final BookieId bookie;
        private Senders senders = new Senders(1, 1);
        private byte[] key = new byte[0];
        // The start of the range in the chunk.
        private int from;
        // The end of the range in the chunk, or 0 if the entries are copied.
        private int to;
        private @Nullable ByteBuf copies;
        // Whether this batch is in {@code filledBatches}.
        private boolean listed;

        private BookieBatch(BookieId bookie) {
            this.bookie = bookie;
        }

        public BookieId bookie() {
            return bookie;
        }

        /**
         * Adds an entry, which is sent by the end of this pass. Borrows {@code body}. {@code masterKey} must not be
         * modified afterwards.
         */
        public void add(Sender sender, int slot, int generation, long entry, byte[] masterKey, ByteBuf body) {
            schedulePassEnd();
            if (senders.count == ENTRIES_MAX || key != masterKey && !Arrays.equals(key, masterKey)) {
                flush();
            }
            boolean sendAlone = body != packed && !EntryDigest.packsSmall(body.readableBytes());
            if (sendAlone) {
                flush();
                ByteBuf length = allocator.directBuffer(EntryGroup.LENGTH_SIZE).writeInt(body.readableBytes());
                copies = allocator.compositeBuffer(2).addComponents(true, length, body.retainedDuplicate());
            } else if (body == packed && copies == null && (senders.count == 0 || to == packedAt)) {
                from = senders.count == 0 ? packedAt : from;
                to = packedAt + EntryGroup.LENGTH_SIZE + body.readableBytes();
            } else {
                copy(body);
            }
            key = masterKey;
            if (!listed) {
                listed = true;
                filledBatches.add(this);
            }
            senders.add(sender, slot, generation, entry);
            if (sendAlone) {
                flush();
            }
        }

        private void copy(ByteBuf body) {
            int size = EntryGroup.LENGTH_SIZE + body.readableBytes();
            if (bytes() + size > CHUNK_BYTES_MAX) {
                flush();
            }
            ByteBuf target = copies;
            if (target == null) {
                target = allocator.directBuffer(Math.max(bytes() + size, Math.min(lastPassBytes, CHUNK_BYTES_MAX)));
                ByteBuf source = chunk;
                if (to > 0 && source != null) {
                    target.writeBytes(source, from, to - from);
                    to = 0;
                }
                copies = target;
            }
            target.writeInt(body.readableBytes()).writeBytes(body, body.readerIndex(), body.readableBytes());
        }

        private int bytes() {
            ByteBuf copied = copies;
            return copied != null ? copied.readableBytes() : to > 0 ? to - from : 0;
        }

        /** Returns whether a batch should be copied out of its buffer, which it holds until it has been sent. */
        private boolean wastesMemory(int batchBytes, int bufferBytes) {
            return batchBytes < bufferBytes / 8
                    || batchBytes < bufferBytes / 4 * 3 && bookies.outstandingBytes(bookie) > BACKLOG_BYTES;
        }

        private void flush() {
            ByteBuf shared = chunk;
            ByteBuf bytes = to > 0 && shared != null ? shared.retainedSlice(from, to - from) : copies;
            ByteBuf buffer = to > 0 ? shared : copies;
            int capacity = buffer == null ? 0 : buffer.capacity();
            Senders sent = senders;
            to = 0;
            copies = null;
            if (bytes != null) {
                senders = sent.successor();
                try {
                    if (wastesMemory(bytes.readableBytes(), capacity)) {
                        bytes = Buffers.compact(bytes, allocator);
                    }
                    Map<Long, Long> tokens = sendsCreationTokens ? sent.creationTokens() : Map.of();
                    bookies.add(bookie, new Request.GroupAdd(Tag.V2, key, sent.count, bytes, tokens), timeout, sent);
                } catch (RuntimeException error) {
                    // Contain the failure, because other writers share this loop.
                    bytes.release();
                    unsent.add(new Unsent(sent, error));
                }
            }
        }
    }

    /**
     * Maps the entries of a batch back to their writers. Consecutive entries with the same writer, slot and generation
     * form one section.
     */
    private static final class Senders implements Bookies.AddListener {
        private static final int PREFETCH_SECTIONS_MIN = 4;

        // Elements per section in the sections array, at the following three offsets.
        private static final int FIELDS_PER_SECTION = 3;
        private static final int SLOT = 0;
        private static final int GENERATION = 1;
        // The exclusive end index of the section's entries. A section starts where the previous one ends.
        private static final int END = 2;

        private int count;
        private long[] entries;
        // The writer of each section.
        private Sender[] senders;
        // The slot, generation and end of each section.
        private int[] sections;
        // The index of the last section.
        private int last = -1;
        // The section that was reported last. The search resumes there, because results usually arrive in order.
        private int lastReported;
        // Never read. Storing the result of a prefetch keeps the compiler from removing its loads.
        @SuppressWarnings("UnusedVariable")
        private long prefetchSink;

        Senders(int entryCapacity, int sectionCapacity) {
            entries = new long[entryCapacity];
            senders = new Sender[sectionCapacity];
            sections = new int[sectionCapacity * FIELDS_PER_SECTION];
        }

        /**
         * Returns an empty object for the next batch, which is likely to resemble this one. The capacity shrinks slowly,
         * because the last batch of a pass is usually smaller than the first batch of the next pass.
         */
        private Senders successor() {
            return new Senders(Math.max(count, entries.length * 7 / 8), Math.max(last + 1, senders.length * 7 / 8));
        }

        private void add(Sender sender, int slot, int generation, long entry) {
            if (count == entries.length) {
                entries = Arrays.copyOf(entries, count * 2);
            }
            entries[count++] = entry;
            if (last < 0
                    || senders[last] != sender
                    || sectionField(last, SLOT) != slot
                    || sectionField(last, GENERATION) != generation) {
                if (++last == senders.length) {
                    senders = Arrays.copyOf(senders, last * 2);
                    sections = Arrays.copyOf(sections, last * 2 * FIELDS_PER_SECTION);
                }
                senders[last] = sender;
                sections[last * FIELDS_PER_SECTION + SLOT] = slot;
                sections[last * FIELDS_PER_SECTION + GENERATION] = generation;
            }
            sections[last * FIELDS_PER_SECTION + END] = count;
        }

        @Override
        public void onAdds(BookieId bookie, int from, int to, Status status, @Nullable UnreachableException failure) {
            if (last >= PREFETCH_SECTIONS_MIN && to - from == count) {
                prefetch();
            }
            int at = from;
            int index = start(lastReported) <= from ? lastReported : 0;
            while (at < to) {
                if (sectionField(index, END) > at) {
                    int end = Math.min(to, sectionField(index, END));
                    senders[index].onAdds(
                            bookie,
                            sectionField(index, SLOT),
                            sectionField(index, GENERATION),
                            entries,
                            at,
                            end,
                            status,
                            failure);
                    at = end;
                }
                lastReported = index++;
            }
        }

        /**
         * Prefetches the state of all writers. The CPU overlaps the cache misses of this short loop, whereas it would
         * stall on each of them while it processes the results.
         */
        private void prefetch() {
            long sum = 0;
            for (int section = 0; section <= last; section++) {
                sum += senders[section].prefetch(entries[start(section)]);
            }
            prefetchSink = sum;
        }

        /** An id that two different ledgers use gets the token 0, which proves nothing. */
        private Map<Long, Long> creationTokens() {
            Map<Long, Long> tokens = new LinkedHashMap<>();
            for (int section = 0; section <= last; section++) {
                senders[section].identify(
                        (ledger, token) -> tokens.merge(ledger, token, (one, other) -> one.equals(other) ? one : 0L));
            }
            return tokens;
        }

        private int start(int section) {
            return section == 0 ? 0 : sectionField(section - 1, END);
        }

        private int sectionField(int section, int which) {
            return sections[section * FIELDS_PER_SECTION + which];
        }

        /** Tells each writer, once, that the batch could not be sent. */
        private void unsent(RuntimeException error) {
            new LinkedHashSet<>(Arrays.asList(senders).subList(0, last + 1)).forEach(sender -> sender.onUnsent(error));
        }
    }
}
