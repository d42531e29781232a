package io.daybook.ledger.read;

import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.session.ClientSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads one range of entries. It splits the range into several concurrent {@link ReplicaReader} requests, limits the
 * bytes in flight based on the average entry size so far, and returns the entries in order.
 *
 * <p>This object owns the received entries until its promise completes with them, and releases them on failure.
 * Confined to the reader's loop.
 */
final class RangeReader {
    private static final int RESPONSE_BYTES_MAX = 2 << 20;

    private final ReplicaReader replicas;
    private final long first;
    private final long last;
    private final long bytesMax;
    private final ClientSettings config;
    private final int responseBytesMax;
    private final Predicate<@Nullable LedgerException> endsRange;
    private final @Nullable LedgerEntry[] found;
    private final Promise<LedgerEntries> result;

    /** The ranges that partial responses left out, which must be requested again. */
    private final ArrayList<Gap> gaps = new ArrayList<>();

    /** The lowest entry id that has not been requested yet. */
    private long nextUnrequested;

    /**
     * The last entry to read. If an entry other than the first cannot be read and {@link #endsRange} accepts the
     * failure, the range is shortened to end before that entry.
     */
    private long end;

    /** The number of entries that are requested and not yet received. */
    private long entriesInFlight;

    private int arrived;
    private long arrivedBytes;
    private boolean requesting;

    private RangeReader(
            ReplicaReader replicas,
            long first,
            long last,
            long bytesMax,
            Predicate<@Nullable LedgerException> endsRange,
            ClientSettings config,
            Promise<LedgerEntries> result) {
        this.replicas = replicas;
        this.first = first;
        this.last = last;
        this.bytesMax = bytesMax;
        this.config = config;
        this.responseBytesMax = Math.min(RESPONSE_BYTES_MAX, config.payloadBytesMax());
        this.endsRange = endsRange;
        this.found = new LedgerEntry[Math.toIntExact(last - first + 1)];
        this.result = result;
        this.nextUnrequested = first;
        this.end = last;
    }

    /**
     * Reads entries {@code first} to {@code last}, inclusive.
     *
     * @param mayEndEarly if true, the result ends before the first unconfirmed entry that no bookie has. If false, such
     *     an entry fails the read. Entry {@code first} is required in both cases (R63c).
     */
    static void read(
            ReplicaReader replicas,
            long first,
            long last,
            boolean mayEndEarly,
            ClientSettings config,
            Promise<LedgerEntries> result) {
        Predicate<@Nullable LedgerException> endsRange =
                failure -> mayEndEarly && failure instanceof LedgerException.NoSuchEntry;
        new RangeReader(replicas, first, last, Long.MAX_VALUE, endsRange, config, result).requestMore();
    }

    /**
     * Reads entry {@code first} and as many following entries, up to {@code last}, as fit into {@code bytesMax}. Uses a
     * single request if one bookie has them all.
     */
    static void readBatch(
            ReplicaReader replicas,
            long first,
            long last,
            long bytesMax,
            ClientSettings config,
            Promise<LedgerEntries> result) {
        int stride = replicas.stride(first);
        if (stride != 1) {
            // Read fewer entries if each needs its own request.
            long countMax = stride == 0 ? 256 : 1 << 16;
            long fitting = Math.max(1, Math.min(countMax, bytesMax / Math.max(1, replicas.payloadBytes())));
            // If an entry is unreadable, this batch returns the entries before it. The caller's next batch then starts
            // at the unreadable entry and reports the failure.
            new RangeReader(
                            replicas,
                            first,
                            Math.min(last, first + fitting - 1),
                            bytesMax,
                            failure -> true,
                            config,
                            result)
                    .requestMore();
            return;
        }
        long bytes = Math.min(bytesMax, config.payloadBytesMax());
        replicas.read(first, 1, Math.min(last, replicas.fragmentEnd(first)), bytes, (entries, failure) -> {
            if (entries == null) {
                result.completeExceptionally(failure);
            } else {
                deliver(entries, result);
            }
        });
    }

    private static void deliver(List<LedgerEntry> entries, Promise<LedgerEntries> result) {
        if (!result.complete(new LedgerEntries(entries))) {
            // The caller cancelled the read.
            entries.forEach(LedgerEntry::close);
        }
    }

    /** Sends requests up to the read-ahead limit, and completes the read when all entries have arrived. */
    private void requestMore() {
        if (requesting) {
            return;
        }
        requesting = true;
        while (!result.isDone()
                && (entriesInFlight == 0
                        || entriesInFlight * estimatedEntryBytes()
                                < config.readAhead().bytes())) {
            if (!gaps.isEmpty()) {
                requestGap(gaps.remove(gaps.size() - 1));
            } else if (nextUnrequested <= end) {
                requestNext();
            } else {
                break;
            }
        }
        requesting = false;
        if (result.isDone()) {
            // The caller cancelled the read.
            release(first);
        } else if (arrived == end - first + 1) {
            complete();
        }
    }

    /** Requests the next entries. A striped ledger needs one request per slot. */
    private void requestNext() {
        long from = nextUnrequested;
        int stride = replicas.stride(from);
        if (stride == 0) {
            nextUnrequested = from + 1;
            request(from, 1, from);
            return;
        }
        long span = stride * entriesPerRequest();
        // Include a small remainder instead of leaving it for another request.
        long to = end - from < span + span / 2 ? end : from + span - 1;
        to = Math.min(to, replicas.fragmentEnd(from));
        nextUnrequested = to + 1;
        for (int i = 0; i < stride && from + i <= to && !result.isDone(); i++) {
            request(from + i, stride, to);
        }
    }

    /** Requests a gap again. If the gap is too large for one response, requests its first part and queues the rest. */
    private void requestGap(Gap gap) {
        int stride = replicas.stride(gap.first) == 0 ? 0 : gap.stride;
        long to = Math.min(gap.last, gap.first + stride * (entriesPerRequest() - 1));
        long rest = to - (to - gap.first) % gap.stride + gap.stride;
        if (rest <= gap.last) {
            gaps.add(new Gap(rest, gap.stride, gap.last));
        }
        request(gap.first, gap.stride, to);
    }

    /** Returns the number of entries to request at a time, which is about half of what a response can hold. */
    private long entriesPerRequest() {
        return Math.max(1, responseBytesMax / 2 / estimatedEntryBytes());
    }

    /** Estimates the size of one entry in a response, in bytes. */
    private long estimatedEntryBytes() {
        return ReplicaReader.RECORD_OVERHEAD + (arrived == 0 ? replicas.payloadBytes() : arrivedBytes / arrived);
    }

    private void request(long from, int stride, long to) {
        long count = (to - from) / stride + 1;
        entriesInFlight += count;
        replicas.read(from, stride, to, responseBytesMax, (entries, failure) -> {
            entriesInFlight -= count;
            if (entries != null) {
                entries.forEach(this::keep);
                long next = from + (long) entries.size() * stride;
                if (next <= Math.min(to, end)) {
                    // The response was full, or the bookie lacks the next entry.
                    gaps.add(new Gap(next, stride, Math.min(to, end)));
                }
                requestMore();
            } else if (from > first && endsRange.test(failure)) {
                endBefore(from);
                requestMore();
            } else {
                release(first);
                result.completeExceptionally(failure);
            }
        });
    }

    private void keep(LedgerEntry entry) {
        if (result.isDone() || entry.entryId() > end) {
            entry.close();
        } else {
            found[(int) (entry.entryId() - first)] = entry;
            arrived++;
            arrivedBytes += entry.payload().readableBytes();
        }
    }

    private void endBefore(long missing) {
        if (missing <= end) {
            end = missing - 1;
            gaps.removeIf(gap -> gap.first > end);
            gaps.replaceAll(gap -> new Gap(gap.first, gap.stride, Math.min(gap.last, end)));
            release(missing);
        }
    }

    /** Completes the read with the first entry and as many further entries as fit into the byte limit. */
    private void complete() {
        List<LedgerEntry> entries = new ArrayList<>(arrived);
        long bytes = 0;
        for (int i = 0; i < arrived; i++) {
            LedgerEntry entry = found[i];
            if (entry == null) {
                throw new IllegalStateException("entry %s is missing among %s".formatted(first + i, arrived));
            }
            bytes += entry.payload().readableBytes();
            if (i > 0 && bytes > bytesMax) {
                break;
            }
            entries.add(entry);
            found[i] = null;
        }
        release(first + entries.size());
        deliver(entries, result);
    }

    private void release(long from) {
        for (int i = (int) (from - first); i < found.length; i++) {
            LedgerEntry entry = found[i];
            if (entry != null) {
                found[i] = null;
                arrived--;
                entry.close();
            }
        }
    }

    /** Entries that were requested but not returned. */
    private record Gap(long first, int stride, long last) {}
}
