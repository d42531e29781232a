package io.daybook.bookie.repair;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Replication;
import io.daybook.ledger.digest.DigestMismatchException;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.digest.LedgerKeys;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.session.ClientLoop;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the entries of one fragment to the bookies that lack them. For each entry it reads any copy with a valid
 * checksum, and writes the same bytes to the destinations. It completes only when all copies are durable (R73). The
 * {@link CopyThrottle} and a {@link FragmentWindow} limit the number of entries in flight.
 *
 * <p>Thread safety: an instance is used once, and is confined to its loop.
 */
final class FragmentCopy {
    private static final Logger LOG = LoggerFactory.getLogger(FragmentCopy.class);
    // Limits how long one task occupies the loop while it skips entries that need no copy.
    private static final int MAX_ENTRIES_PER_TASK = 100_000;
    /** The maximum number of retries of one entry while bookies are busy. The backoffs add up to about five seconds. */
    private static final int MAX_RETRIES = 10;

    /** The read statuses that describe the entry. All other statuses describe the state of the bookie. */
    private static final Set<Status> ENTRY_STATUSES =
            EnumSet.of(Status.NO_SUCH_ENTRY, Status.NO_SUCH_LEDGER, Status.IO_ERROR, Status.UNKNOWN_STATE);

    // Doubles with each retry.
    private static final long INITIAL_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final LedgerId ledger;
    private final Replication replication;
    private final List<BookieId> ensemble;
    private final long last;
    private final SortedMap<Integer, Destination> destinations;
    private final ClientLoop client;
    private final Loop loop;
    private final CopyThrottle throttle;
    private final EntryDigest digest;
    private final byte[] masterKey;
    private final Promise<Result> result;
    private final EntryRanges lost = new EntryRanges(1);
    private final Predicate<BookieId> isLostBookie;
    private final UnreadableEntries unreadable;
    private final TreeSet<Long> entriesInFlight = new TreeSet<>();
    private final FragmentWindow window;

    // The last entry to copy. It is lowered when too many entries are unreadable.
    private long end;
    private long next;
    private int permitsHeld;
    private long copied;
    private long bytes;
    private boolean throttled;
    // Whether a task that continues the copy is queued on the loop.
    private boolean continuationQueued;

    /**
     * The bookie that receives the copies of one slot (position) of the ensemble.
     *
     * @param bookie the bookie that has the slot, or will have it after the repair
     * @param lacks tests whether the bookie needs a copy of an entry of the slot
     * @param certain whether the bookie certainly lacks the entries that {@code lacks} selects. False for a bookie that
     *     only may have lost entries; such a bookie is also tried as a source.
     */
    record Destination(BookieId bookie, LongPredicate lacks, boolean certain) {}

    /**
     * The outcome of a copy.
     *
     * @param entries the number of entries copied
     * @param bytes the number of bytes written
     * @param lost the entries that no bookie has any more
     * @param unreadable the entries that were skipped because no bookie can return them now
     * @param obstacle why the copy stopped early, or null if it did not
     * @param refusing the destination that rejected a write, if that was the obstacle
     */
    record Result(
            long entries,
            long bytes,
            EntryRanges lost,
            UnreadableEntries unreadable,
            @Nullable String obstacle,
            @Nullable BookieId refusing) {

        /** Returns whether every entry was copied. */
        boolean complete() {
            return obstacle == null && lost.isEmpty() && unreadable.isEmpty();
        }
    }

    /**
     * Creates a copy that does nothing until it is started.
     *
     * @param last the last entry of the fragment; less than its first entry if the fragment is empty
     * @param destinations the destination of each slot that needs copies
     * @param isLostBookie tests whether an unregistered bookie counts as lost, in which case the copy does not wait for it to
     *     return
     * @param unreadable collects the entries that no bookie can return
     */
    FragmentCopy(
            LedgerId ledger,
            LedgerMetadata metadata,
            Fragment fragment,
            long last,
            SortedMap<Integer, Destination> destinations,
            Predicate<BookieId> isLostBookie,
            UnreadableEntries unreadable,
            ClientLoop client,
            CopyThrottle throttle) {
        this.ledger = ledger;
        this.replication = metadata.replication();
        this.ensemble = fragment.bookies();
        this.last = last;
        this.end = last;
        this.destinations = destinations;
        this.isLostBookie = isLostBookie;
        this.unreadable = unreadable;
        this.client = client;
        this.loop = client.loop();
        this.throttle = throttle;
        this.window = new FragmentWindow(metadata.length() / Math.max(1, metadata.lastEntry() + 1));
        this.digest = EntryDigest.of(metadata.digestType(), metadata.password());
        this.masterKey = LedgerKeys.masterKey(metadata.password());
        this.result = loop.promise();
        this.next = destinations.isEmpty() ? last + 1 : fragment.firstEntry();
    }

    /** Starts copying. The promise completes when all copies are durable, or when an obstacle stops the copy. */
    Promise<Result> start() {
        copyMore();
        return result;
    }

    /** Stops copying. Writes in flight may still be applied, which is harmless. */
    void cancel(String reason) {
        finish(reason, null);
    }

    private void copyMore() {
        long first = next;
        while (!result.isDone() && !throttled && next <= end) {
            if (next - first >= MAX_ENTRIES_PER_TASK) {
                copyMoreLater();
                return;
            }
            List<BookieId> lacking = lacking(next);
            if (lacking.isEmpty()) {
                next++;
            } else if (permitsHeld >= window.size()) {
                // The next copy that finishes continues this loop.
                return;
            } else if (throttle.tryAcquire(this::onPermitAvailable)) {
                permitsHeld++;
                entriesInFlight.add(next);
                new EntryCopy(next++, lacking).readFromNextSource();
            } else {
                throttled = true;
            }
        }
        if (permitsHeld == 0 && next > end) {
            finish(null, null);
        }
    }

    private void copyMoreLater() {
        if (!continuationQueued) {
            continuationQueued = true;
            loop.execute(() -> {
                continuationQueued = false;
                copyMore();
            });
        }
    }

    /** Records that an entry was copied or skipped, and starts no further entries if too many are unreadable. */
    private void onEntryFinished(long entry) {
        permitsHeld--;
        entriesInFlight.remove(entry);
        if (end == last && unreadable.tooMany(entriesInFlight.isEmpty() ? next : entriesInFlight.first())) {
            end = next - 1;
            if (end < last) {
                unreadable.markStoppedEarly();
            }
        }
    }

    private void onPermitAvailable() {
        throttled = false;
        copyMore();
    }

    private List<BookieId> lacking(long entry) {
        List<BookieId> lacking = new ArrayList<>();
        destinations.forEach((slot, destination) -> {
            if (replication.holds(slot, entry) && destination.lacks().test(entry)) {
                lacking.add(destination.bookie());
            }
        });
        return lacking;
    }

    private void finish(@Nullable String obstacle, @Nullable BookieId refusing) {
        int unreleased = permitsHeld;
        permitsHeld = 0;
        result.complete(new Result(copied, bytes, lost, unreadable, obstacle, refusing));
        if (unreleased > 0) {
            throttle.release(unreleased);
        }
    }

    /**
     * Copies one entry. It reads from the bookies of the write set, one after another, and writes the first valid copy
     * to the destinations.
     */
    private final class EntryCopy {
        private final long entry;
        private final long startNanos = loop.clock().nanos();
        private List<BookieId> lacking;
        private long bytesWritten;
        private int sourcesTried;
        // Whether a source failed in a way that a retry may fix.
        private boolean retryable;
        private int retries;
        // If a source failed to return the entry but may still have it, describes that failure. Null if all sources
        // certainly lack the entry.
        private @Nullable String uncertainty;
        // Whether a source has confirmed that it cannot return the entry.
        private boolean failureConfirmed;
        // Whether a source that may have the entry is temporarily down or busy.
        private boolean sourceUnavailable;

        EntryCopy(long entry, List<BookieId> lacking) {
            this.entry = entry;
            this.lacking = lacking;
        }

        void readFromNextSource() {
            while (sourcesTried < replication.writeQuorum()) {
                int slot = replication.slot(entry, sourcesTried++);
                BookieId bookie = ensemble.get(slot);
                Destination slotDestination = destinations.get(slot);
                if (slotDestination != null
                        && slotDestination.certain()
                        && slotDestination.bookie().equals(bookie)
                        && slotDestination.lacks().test(entry)) {
                    // This source is a destination that is known to lack the entry.
                    failureConfirmed = true;
                    continue;
                }
                if (client.candidates().registered(bookie)) {
                    readFrom(bookie);
                    return;
                }
                uncertainty = bookie + " is not registered";
                sourceUnavailable |= !isLostBookie.test(bookie);
            }
            if (uncertainty == null) {
                onLost();
            } else if (!retryable || !retryLater()) {
                onUnreadable(uncertainty);
            }
        }

        /**
         * Returns whether a request should be retried after a backoff: several times if the bookie is busy, and once if
         * it did not respond.
         */
        private boolean shouldRetry(@Nullable Status status) {
            return status == null ? retries == 0 : status == Status.BUSY && retries < MAX_RETRIES;
        }

        /** Restarts the copy of this entry after a backoff. Returns false if the retries are used up. */
        private boolean retryLater() {
            if (retries == MAX_RETRIES) {
                return false;
            }
            sourcesTried = 0;
            retryable = false;
            uncertainty = null;
            failureConfirmed = false;
            sourceUnavailable = false;
            loop.schedule(INITIAL_BACKOFF_NANOS << retries++, () -> {
                if (!result.isDone()) {
                    readFromNextSource();
                }
            });
            return true;
        }

        private void readFrom(BookieId bookie) {
            Request read = Request.Read.plain(Tag.V2, ledger.value(), entry);
            client.bookies()
                    .call(bookie, read, Response.Read.class, client.config().readTimeout())
                    .onComplete(response -> onReadResponse(bookie, response), failure -> {
                        retryable |= shouldRetry(null);
                        sourceUnavailable = true;
                        uncertainty = "%s does not respond (%s)".formatted(bookie, String.valueOf(failure));
                        readFromNextSource();
                    });
        }

        private void onReadResponse(BookieId bookie, Response.Read response) {
            ByteBuf body = response.body();
            if (result.isDone()) {
                response.release();
            } else if (response.status() == Status.OK && body != null) {
                ByteBuf copy = verifiedCopy(bookie, body);
                if (copy == null) {
                    failureConfirmed = true;
                    readFromNextSource();
                } else {
                    write(copy);
                }
            } else {
                response.release();
                retryable |= shouldRetry(response.status());
                failureConfirmed |= ENTRY_STATUSES.contains(response.status());
                sourceUnavailable |= !ENTRY_STATUSES.contains(response.status());
                if (!response.status().isDefinitelyAbsent()) {
                    uncertainty = "%s responds with %s".formatted(bookie, response.status());
                }
                readFromNextSource();
            }
        }

        /** Returns the stored bytes if their checksum is correct, otherwise null. Takes ownership of {@code body}. */
        private @Nullable ByteBuf verifiedCopy(BookieId bookie, ByteBuf body) {
            ByteBuf copy = body.retainedDuplicate();
            try {
                digest.unpack(ledger.value(), entry, body).close();
                return copy;
            } catch (DigestMismatchException damaged) {
                LOG.warn("ledger={} entry={} bookie={} damaged copy: {}", ledger, entry, bookie, damaged.getMessage());
                copy.release();
                return null;
            }
        }

        private void write(ByteBuf copy) {
            int size = copy.readableBytes();
            window.onEntryRead(size);
            int[] pendingWrites = {lacking.size()};
            // The destinations whose write failed and should be retried.
            List<BookieId> refusing = new ArrayList<>();
            for (BookieId bookie : lacking) {
                Request add = new Request.Add(
                        Tag.V2_HIGH, ledger.value(), entry, masterKey, copy.retainedDuplicate(), true, false);
                Futures.whenDone(
                        client.bookies()
                                .call(
                                        bookie,
                                        add,
                                        Response.Add.class,
                                        client.config().addTimeout()),
                        loop,
                        (response, failure) -> {
                            if (response != null && response.status() == Status.OK) {
                                bytesWritten += size;
                            } else if (shouldRetry(response == null ? null : response.status())) {
                                refusing.add(bookie);
                            } else {
                                String reason = response == null ? String.valueOf(failure) : "" + response.status();
                                finish("%s does not accept entry %d (%s)".formatted(bookie, entry, reason), bookie);
                            }
                            if (--pendingWrites[0] == 0) {
                                onWritesFinished(refusing);
                            }
                        });
            }
            copy.release();
        }

        private void onWritesFinished(List<BookieId> refusing) {
            if (result.isDone()) {
                return;
            }
            if (!refusing.isEmpty()) {
                lacking = refusing;
                retryLater();
                return;
            }
            copied++;
            bytes += bytesWritten;
            onEntryFinished(entry);
            throttle.copied(bytesWritten, loop.clock().nanos() - startNanos);
            copyMore();
        }

        private void onLost() {
            if (result.isDone()) {
                return;
            }
            lost.add(entry);
            skip();
        }

        /**
         * Skips an entry that cannot be read. The whole copy stops instead in three cases: a source may be back soon,
         * no source has confirmed that it cannot return the entry, or the fragment must not be split.
         */
        private void onUnreadable(String reason) {
            if (result.isDone()) {
                return;
            }
            if (sourceUnavailable || !failureConfirmed || unreadable.isAllOrNothing()) {
                finish("entry %d cannot be read: %s".formatted(entry, reason), null);
                return;
            }
            unreadable.add(entry, reason);
            skip();
        }

        private void skip() {
            onEntryFinished(entry);
            throttle.release(1);
            // Continues in a new task, so that a long run of skipped entries cannot overflow the stack.
            copyMoreLater();
        }
    }
}
