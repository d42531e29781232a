package io.daybook.ledger.write;

import io.daybook.base.exec.Promise;
import io.daybook.ledger.session.ClientLoop;
import io.daybook.ledger.session.ClientPromise;
import java.util.concurrent.atomic.AtomicLongFieldUpdater;

/**
 * A writer's progress and window usage (R44). The writer's loop updates the values, and any thread can read them.
 *
 * <p>The window includes both the entries that other threads have queued for the loop and the entries in flight. A
 * single counter covers both, so an entry that moves from one group to the other is never counted twice, which could
 * cause a spurious refusal.
 *
 * <p>The counters are plain fields instead of atomic objects, because with a thousand writers on a loop, each
 * additional object costs a cache miss.
 */
final class WriterProgress {
    private static final AtomicLongFieldUpdater<WriterProgress> ENTRIES = updater("entries");
    private static final AtomicLongFieldUpdater<WriterProgress> BYTES = updater("bytes");
    private static final AtomicLongFieldUpdater<WriterProgress> ENTRIES_QUEUED = updater("entriesQueued");
    private static final AtomicLongFieldUpdater<WriterProgress> BYTES_QUEUED = updater("bytesQueued");
    private static final AtomicLongFieldUpdater<WriterProgress> CONFIRMED = updater("confirmed");
    private static final AtomicLongFieldUpdater<WriterProgress> PUSHED = updater("pushed");
    private static final AtomicLongFieldUpdater<WriterProgress> LENGTH = updater("length");

    private final long entriesMax;
    private final long bytesMax;
    // The entries and bytes in the window, whether queued or in flight.
    private volatile long entries;
    private volatile long bytes;
    // The entries and bytes that are queued for the loop.
    private volatile long entriesQueued;
    private volatile long bytesQueued;
    // Set to true when the first append reserves space, and never cleared.
    private volatile boolean shared;
    // The entries and bytes in flight. Confined to the loop.
    private long entriesInFlight;
    private long bytesInFlight;

    // The entry whose quorum latency is being measured, or -1. Confined to the loop.
    private long timedEntry = -1;
    private long timedSinceNanos;

    private volatile long confirmed = -1;
    private volatile long pushed = -1;
    private volatile long length;

    WriterProgress(long entriesMax, long bytesMax) {
        this.entriesMax = entriesMax;
        this.bytesMax = bytesMax;
    }

    private static AtomicLongFieldUpdater<WriterProgress> updater(String field) {
        return AtomicLongFieldUpdater.newUpdater(WriterProgress.class, field);
    }

    // ---- entry ids

    /** Returns the LAC, or -1 if there is none. */
    long confirmed() {
        return confirmed;
    }

    void confirmed(long entry) {
        if (confirmed != entry) {
            CONFIRMED.lazySet(this, entry);
        }
    }

    /** Returns the highest entry id that the loop has assigned, or -1 if there is none. */
    long pushed() {
        return pushed;
    }

    /** Returns the total payload bytes of the entries that have an id. */
    long length() {
        return length;
    }

    /** Publishes the highest assigned entry id and the total payload bytes up to it. */
    void pushed(long entry, long totalBytes) {
        if (pushed != entry) {
            PUSHED.lazySet(this, entry);
            LENGTH.lazySet(this, totalBytes);
        }
    }

    // ---- latency metrics; confined to the loop

    /** Counts an entry's bytes and starts measuring its append latency. */
    void onSubmitted(Promise<Long> waiter, int payloadBytes, ClientLoop clientLoop) {
        clientLoop.metrics().appendedBytes.add(payloadBytes);
        if (waiter instanceof ClientPromise<Long> timed) {
            timed.markStarted(clientLoop.nanos());
        }
    }

    /**
     * Handles a bookie's acknowledgement of {@code entry}. Starts measuring the time to its ack quorum, unless another
     * entry is being measured.
     */
    void onBookieAck(long entry, ClientLoop clientLoop) {
        if (timedEntry < 0) {
            timedEntry = entry;
            timedSinceNanos = clientLoop.nanos();
        }
    }

    /** Records the latencies of an entry that has been confirmed. */
    void acknowledged(Promise<Long> waiter, long entry, ClientLoop clientLoop) {
        if (entry == timedEntry) {
            timedEntry = -1;
            clientLoop.metrics().quorums.record(clientLoop.nanos() - timedSinceNanos);
        }
        if (waiter instanceof ClientPromise<Long> timed) {
            clientLoop.metrics().appends.record(clientLoop.nanos() - timed.startNanos());
        }
    }

    // ---- the window

    /** Updates the entries and bytes in flight. Must be called on the loop. */
    void inFlight(long entriesNow, long bytesNow) {
        count(entriesNow, bytesNow, 0, 0);
    }

    /** Moves one entry from queued to in flight, and updates the totals in flight. Must be called on the loop. */
    void dequeued(long entryBytes, long entriesNow, long bytesNow) {
        count(entriesNow, bytesNow, 1, entryBytes);
        BYTES_QUEUED.addAndGet(this, -entryBytes);
        ENTRIES_QUEUED.decrementAndGet(this);
    }

    private void count(long entriesNow, long bytesNow, long entriesTaken, long bytesTaken) {
        long moreEntries = entriesNow - entriesInFlight - entriesTaken;
        long moreBytes = bytesNow - bytesInFlight - bytesTaken;
        entriesInFlight = entriesNow;
        bytesInFlight = bytesNow;
        if (moreBytes != 0) {
            BYTES.addAndGet(this, moreBytes);
        }
        if (moreEntries != 0) {
            ENTRIES.addAndGet(this, moreEntries);
        }
    }

    /** Returns whether an entry of {@code size} bytes fits. An empty window admits an entry of any size. */
    boolean admits(long size) {
        long all = entries;
        return all < entriesMax && (all == 0 || bytes + size <= bytesMax);
    }

    /**
     * Reserves space for an entry that is about to be queued. Returns false, without reserving anything, if it does not
     * fit. May be called from any thread.
     */
    boolean reserve(long size) {
        if (!shared) {
            shared = true;
        }
        ENTRIES_QUEUED.incrementAndGet(this);
        BYTES_QUEUED.addAndGet(this, size);
        long allBytes = BYTES.addAndGet(this, size);
        long all = ENTRIES.incrementAndGet(this);
        if (all <= entriesMax && (all == 1 || allBytes <= bytesMax)) {
            return true;
        }
        release(size);
        return false;
    }

    /** Releases the reservation of an entry that will not be sent from the queue. */
    void release(long entryBytes) {
        ENTRIES.decrementAndGet(this);
        BYTES.addAndGet(this, -entryBytes);
        BYTES_QUEUED.addAndGet(this, -entryBytes);
        ENTRIES_QUEUED.decrementAndGet(this);
    }

    /** Returns whether other threads have appended, in which case the window can fill up at any moment. */
    boolean shared() {
        return shared;
    }

    /** Returns the number of entries that are queued for the loop. */
    long queued() {
        return entriesQueued;
    }

    /** Returns the payload bytes of the entries that are queued for the loop. */
    long queuedBytes() {
        return bytesQueued;
    }

    /** Returns whether the entries in flight fill at least half of the window. Must be called on the loop. */
    boolean halfFull() {
        return entriesInFlight * 2 >= entriesMax || bytesInFlight * 2 >= bytesMax;
    }

    boolean full() {
        return !admits(0);
    }

    /** Returns whether an eighth of the window is free, which is enough to resume a refused or blocked caller. */
    boolean hasHeadroom() {
        return entries <= entriesMax - Math.max(1, entriesMax / 8) && bytes <= bytesMax - bytesMax / 8;
    }

    /** Describes the window usage, for messages. */
    @Override
    public String toString() {
        return "%d of %d entries, %d of %d bytes".formatted(entries, entriesMax, bytes, bytesMax);
    }
}
