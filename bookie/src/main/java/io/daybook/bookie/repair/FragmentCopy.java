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
 * {@link CopyPace} limits the number of entries in flight.
 *
 * <p>Thread safety: an instance is used once, and is confined to its loop.
 */
final class FragmentCopy {
    private static final Logger LOG = LoggerFactory.getLogger(FragmentCopy.class);
    // Limits how long one task occupies the loop while it skips entries that need no copy.
    private static final int AT_ONCE_MAX = 100_000;
    /** The maximum number of retries of one entry while bookies are busy. The backoffs add up to about five seconds. */
    private static final int PAUSES_MAX = 10;

    /** The read statuses that describe the entry. All other statuses describe the state of the bookie. */
    private static final Set<Status> ABOUT_ENTRY =
            EnumSet.of(Status.NO_SUCH_ENTRY, Status.NO_SUCH_LEDGER, Status.IO_ERROR, Status.UNKNOWN_STATE);

    // Doubles with each retry.
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final LedgerId ledger;
    private final Replication replication;
    private final List<BookieId> ensemble;
    private final long last;
    private final SortedMap<Integer, Destination> destinations;
    private final ClientLoop home;
    private final Loop loop;
    private final CopyPace pace;
    private final EntryDigest digest;
    private final byte[] masterKey;
    private final Promise<Result> result;
    private final EntryRanges lost = new EntryRanges(1);
    private final Predicate<BookieId> gone;
    private final UnreadableEntries unreadable;
    private final TreeSet<Long> underWay = new TreeSet<>();

    // The last entry to copy. It is lowered when too many entries are unreadable.
    private long end;
    private long next;
    private int open;
    private long copied;
    private long bytes;
    private boolean throttled;
    // Whether a task that continues the copy is queued on the loop.
    private boolean queued;

    /**
     * The bookie that receives the copies of one slot of the ensemble.
     *
     * @param bookie the bookie that has the slot, or will have it after the repair
     * @param lacks tests whether the bookie needs a copy of an entry of the slot
     * @param certain whether the bookie is known not to have the entries that it needs. This is false for a bookie that
     *     may have lost entries, so that bookie is also tried as a source.
     */
    record Destination(BookieId bookie, LongPredicate lacks, boolean sure) {}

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
     * @param gone tests whether an unregistered bookie counts as lost, in which case the copy does not wait for it to
     *     return
     * @param unreadable collects the entries that no bookie can return
     */
    FragmentCopy(
            LedgerId ledger,
            LedgerMetadata record,
            Fragment fragment,
            long last,
            SortedMap<Integer, Destination> destinations,
            Predicate<BookieId> gone,
            UnreadableEntries unreadable,
            ClientLoop home,
            CopyPace pace) {
        this.ledger = ledger;
        this.replication = record.replication();
        this.ensemble = fragment.bookies();
        this.last = last;
        this.end = last;
        this.destinations = destinations;
        this.gone = gone;
        this.unreadable = unreadable;
        this.home = home;
        this.loop = home.loop();
        this.pace = pace;
        this.digest = EntryDigest.of(record.digestType(), record.password());
        this.masterKey = LedgerKeys.masterKey(record.password());
        this.result = loop.promise();
        this.next = destinations.isEmpty() ? last + 1 : fragment.firstEntry();
    }

    /** Starts copying. The promise completes when all copies are durable, or when an obstacle stops the copy. */
    Promise<Result> start() {
        copyOn();
        return result;
    }

    /** Stops copying. Writes in flight may still be applied, which is harmless. */
    void cancel(String why) {
        finish(why, null);
    }

    private void copyOn() {
        long first = next;
        while (!result.isDone() && !throttled && next <= end) {
            if (next - first >= AT_ONCE_MAX) {
                copyOnLater();
                return;
            }
            List<BookieId> lacking = lacking(next);
            if (lacking.isEmpty()) {
                next++;
            } else if (pace.enter(this::onRoom)) {
                open++;
                underWay.add(next);
                new EntryCopy(next++, lacking).askNext();
            } else {
                throttled = true;
            }
        }
        if (open == 0 && next > end) {
            finish(null, null);
        }
    }

    private void copyOnLater() {
        if (!queued) {
            queued = true;
            loop.execute(() -> {
                queued = false;
                copyOn();
            });
        }
    }

    /** Records that an entry was copied or skipped, and starts no further entries if too many are unreadable. */
    private void ended(long entry) {
        open--;
        underWay.remove(entry);
        if (end == last && unreadable.tooMany(underWay.isEmpty() ? next : underWay.first())) {
            end = next - 1;
            if (end < last) {
                unreadable.cut();
            }
        }
    }

    private void onRoom() {
        throttled = false;
        copyOn();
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
        int left = open;
        open = 0;
        result.complete(new Result(copied, bytes, lost, unreadable, obstacle, refusing));
        if (left > 0) {
            pace.left(left);
        }
    }

    /**
     * Copies one entry. It reads from the bookies of the write set, one after another, and writes the first valid copy
     * to the destinations.
     */
    private final class EntryCopy {
        private final long entry;
        private final long beganNanos = loop.clock().nanos();
        private List<BookieId> lacking;
        private long given;
        private int asked;
        // Whether a source failed in a way that a retry may fix.
        private boolean promising;
        private int pauses;
        // Why a source that did not return the entry may still have it. Null if all sources certainly lack it.
        private @Nullable String unsure;
        // Whether a source has confirmed that it cannot return the entry.
        private boolean told;
        // Whether a source that may have the entry is temporarily down or busy.
        private boolean away;

        EntryCopy(long entry, List<BookieId> lacking) {
            this.entry = entry;
            this.lacking = lacking;
        }

        void askNext() {
            while (asked < replication.writeQuorum()) {
                int slot = replication.slot(entry, asked++);
                BookieId bookie = ensemble.get(slot);
                Destination itself = destinations.get(slot);
                if (itself != null
                        && itself.sure()
                        && itself.bookie().equals(bookie)
                        && itself.lacks().test(entry)) {
                    // This source is a destination that is known to lack the entry.
                    told = true;
                    continue;
                }
                if (home.candidates().registered(bookie)) {
                    ask(bookie);
                    return;
                }
                unsure = bookie + " is not registered";
                away |= !gone.test(bookie);
            }
            if (unsure == null) {
                onLost();
            } else if (!promising || !pause()) {
                onUnreadable(unsure);
            }
        }

        /**
         * Returns whether a request should be retried after a backoff: several times if the bookie is busy, and once if
         * it did not respond.
         */
        private boolean worthRepeating(@Nullable Status status) {
            return status == null ? pauses == 0 : status == Status.BUSY && pauses < PAUSES_MAX;
        }

        /** Restarts the copy of this entry after a backoff. Returns false if the retries are used up. */
        private boolean pause() {
            if (pauses == PAUSES_MAX) {
                return false;
            }
            asked = 0;
            promising = false;
            unsure = null;
            told = false;
            away = false;
            loop.schedule(PAUSE_NANOS << pauses++, () -> {
                if (!result.isDone()) {
                    askNext();
                }
            });
            return true;
        }

        private void ask(BookieId bookie) {
            Request read = Request.Read.plain(Tag.V2, ledger.value(), entry);
            home.bookies()
                    .call(bookie, read, Response.Read.class, home.config().readTimeout())
                    .onComplete(response -> onAnswer(bookie, response), failure -> {
                        promising |= worthRepeating(null);
                        away = true;
                        unsure = "%s does not respond (%s)".formatted(bookie, String.valueOf(failure));
                        askNext();
                    });
        }

        private void onAnswer(BookieId bookie, Response.Read answer) {
            ByteBuf body = answer.body();
            if (result.isDone()) {
                answer.release();
            } else if (answer.status() == Status.OK && body != null) {
                ByteBuf copy = valid(bookie, body);
                if (copy == null) {
                    told = true;
                    askNext();
                } else {
                    give(copy);
                }
            } else {
                answer.release();
                promising |= worthRepeating(answer.status());
                told |= ABOUT_ENTRY.contains(answer.status());
                away |= !ABOUT_ENTRY.contains(answer.status());
                if (!answer.status().certainNegative()) {
                    unsure = "%s responds with %s".formatted(bookie, answer.status());
                }
                askNext();
            }
        }

        /** Returns the stored bytes if their checksum is correct, otherwise null. Takes ownership of {@code body}. */
        private @Nullable ByteBuf valid(BookieId bookie, ByteBuf body) {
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

        private void give(ByteBuf copy) {
            int size = copy.readableBytes();
            int[] waiting = {lacking.size()};
            // The destinations whose write failed and should be retried.
            List<BookieId> refusing = new ArrayList<>();
            for (BookieId bookie : lacking) {
                Request add = new Request.Add(
                        Tag.V2_HIGH, ledger.value(), entry, masterKey, copy.retainedDuplicate(), true, false);
                Futures.whenDone(
                        home.bookies()
                                .call(
                                        bookie,
                                        add,
                                        Response.Add.class,
                                        home.config().addTimeout()),
                        loop,
                        (answer, failure) -> {
                            if (answer != null && answer.status() == Status.OK) {
                                given += size;
                            } else if (worthRepeating(answer == null ? null : answer.status())) {
                                refusing.add(bookie);
                            } else {
                                String why = answer == null ? String.valueOf(failure) : "" + answer.status();
                                finish("%s does not accept entry %d (%s)".formatted(bookie, entry, why), bookie);
                            }
                            if (--waiting[0] == 0) {
                                onGiven(refusing);
                            }
                        });
            }
            copy.release();
        }

        private void onGiven(List<BookieId> refusing) {
            if (result.isDone()) {
                return;
            }
            if (!refusing.isEmpty()) {
                lacking = refusing;
                pause();
                return;
            }
            copied++;
            bytes += given;
            ended(entry);
            pace.copied(given, loop.clock().nanos() - beganNanos);
            copyOn();
        }

        private void onLost() {
            if (result.isDone()) {
                return;
            }
            lost.add(entry);
            skip();
        }

        /**
         * Skips an entry that cannot be read. Stops the whole copy instead if a source may be back soon, if no source
         * responded about the entry, or if the fragment must not be split.
         */
        private void onUnreadable(String why) {
            if (result.isDone()) {
                return;
            }
            if (away || !told || unreadable.refused()) {
                finish("entry %d cannot be read: %s".formatted(entry, why), null);
                return;
            }
            unreadable.add(entry, why);
            skip();
        }

        private void skip() {
            ended(entry);
            pace.left(1);
            // Continues in a new task, so that a long run of skipped entries cannot overflow the stack.
            copyOnLater();
        }
    }
}
