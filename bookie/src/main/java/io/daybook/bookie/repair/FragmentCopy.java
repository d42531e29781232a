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
 * Copies entries of one sealed fragment to the bookies that lack them: any valid copy, byte for byte, and is done when each is on disk there (R73). As many entries
 * are under way at once as the {@link CopyPace} lets. Belongs to its loop.
 */
final class FragmentCopy {
    private static final Logger LOG = LoggerFactory.getLogger(FragmentCopy.class);
    private static final int AT_ONCE_MAX = 100_000; // entries in one task of the loop
    /** Of an entry, while bookies say that they are too busy: together about five seconds. */
    private static final int PAUSES_MAX = 10;

    /** Answers to a read that say something of the entry; others are about the bookie. */
    private static final Set<Status> ABOUT_ENTRY =
            EnumSet.of(Status.NO_SUCH_ENTRY, Status.NO_SUCH_LEDGER, Status.IO_ERROR, Status.UNKNOWN_STATE);

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5); // the first; each is twice the one before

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

    private long end; // the last entry that is to be copied now
    private long next;
    private int open;
    private long copied;
    private long bytes;
    private boolean waiting; // for the pace
    private boolean queued; // a task that copies on

    /**
     * Who gets copies for a slot.
     *
     * @param bookie the one that holds the slot, or will
     * @param lacks whether it needs a copy of an entry of the slot
     * @param sure whether what it needs it certainly has not; one that may have lost entries cannot tell which
     */
    record Destination(BookieId bookie, LongPredicate lacks, boolean sure) {}

    /**
     * What came of it.
     *
     * @param entries copied
     * @param bytes copied
     * @param lost entries that are on no bookie any more
     * @param unreadable entries that could not be copied, while all others were
     * @param obstacle why not everything could be copied now, null if it was
     * @param refusing the bookie that did not take its copies, if that was the obstacle
     */
    record Result(
            long entries,
            long bytes,
            EntryRanges lost,
            UnreadableEntries unreadable,
            @Nullable String obstacle,
            @Nullable BookieId refusing) {

        /** Whether each entry has its copies now. */
        boolean complete() {
            return obstacle == null && lost.isEmpty() && unreadable.isEmpty();
        }
    }

    /**
     * @param last last entry of the fragment; less than its first one if it has none
     * @param destinations by slot
     * @param gone whether a bookie that is not registered counts as lost, so that nobody waits for it
     * @param unreadable gets the entries that no bookie delivers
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

    /** Begins; completes when every copy is on disk, or with what stood in the way. */
    Promise<Result> start() {
        copyOn();
        return result;
    }

    /** Copies nothing more; what is under way may still arrive, and does no harm. */
    void cancel(String why) {
        finish(why, null);
    }

    private void copyOn() {
        long first = next;
        while (!result.isDone() && !waiting && next <= end) {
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
                waiting = true;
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

    /** An entry is done with. */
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
        waiting = false;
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

    /** One entry on its way: ask the bookies that should have it, one after the other, then give it to those that lack it. */
    private final class EntryCopy {
        private final long entry;
        private final long beganNanos = loop.clock().nanos();
        private List<BookieId> lacking;
        private long given; // bytes
        private int asked;
        private boolean promising; // one that was asked may soon deliver
        private int pauses;
        private @Nullable String unsure; // why a bookie that did not deliver may still have it
        private boolean told; // one that was asked has said that it cannot deliver
        private boolean away; // one that may have it is away, or too busy to tell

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
                    told = true; // that it lacks the entry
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

        /** Whether a request may fare better after a pause: a busy bookie is asked several times, one that gave no answer once more. */
        private boolean worthRepeating(@Nullable Status answer) {
            return answer == null ? pauses == 0 : answer == Status.BUSY && pauses < PAUSES_MAX;
        }

        /** Begins again later, unless it was too often. */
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
                        unsure = "%s does not answer (%s)".formatted(bookie, String.valueOf(failure));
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
                    unsure = "%s answers %s".formatted(bookie, answer.status());
                }
                askNext();
            }
        }

        /** The stored bytes if they are as they were written, else null; takes {@code body} over. */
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
            List<BookieId> refusing = new ArrayList<>(); // for now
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
                                finish("%s does not take entry %d (%s)".formatted(bookie, entry, why), bookie);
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

        /** Goes on with others, unless it is for a bookie that may be back soon, or cannot deliver others either. */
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
            copyOnLater(); // many in a row must not become one call inside the other
        }
    }
}
