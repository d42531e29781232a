package io.daybook.ledger.read;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerReader.Poll;
import io.daybook.ledger.Replication;
import io.daybook.ledger.digest.DigestMismatchException;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.session.ClientLoop;
import io.daybook.ledger.session.MetadataFailures;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How far a ledger can be read, and what waits for more: its record, followed by a watch until the ledger is closed, and the last entry known to be
 * confirmed.
 *
 * <p>While somebody waits, a long poll is parked at one bookie of the write set, and after a while at a second one, since the first may be the one that falls
 * behind (R63a). All waiters of a reader share it. A bookie that failed a read lately is asked only if all have, so that a dead one is met once in a while and
 * not in each turn; what it leaves unanswered is asked of the next one at once. A poll that does not end when the one beside it does is given up. After an
 * answer that brought nothing before its time the next question waits, longer each time until the end moves, so this never spins.
 *
 * <p><b>Threads.</b> Belongs to the reader's loop; {@link #metadata}, {@link #closed} and {@link #lastAddConfirmed} answer anywhere.
 */
final class TailWatch {
    private static final Logger LOG = LoggerFactory.getLogger(TailWatch.class);
    private static final int WAITERS_MAX = 1024;

    /** Then another bookie is asked. */
    private static final Duration PARK = Duration.ofSeconds(2);

    private static final Duration SECOND_AFTER = Duration.ofMillis(20);
    private static final Duration SPACING = Duration.ofMillis(2);
    private static final Duration SPACING_MAX = Duration.ofMillis(200);

    private final LedgerId ledger;
    private final Replication replication;
    private final EntryDigest digest;
    private final ClientLoop home;
    private final Loop loop;

    // written on the loop
    private volatile Versioned<LedgerMetadata> record;
    private volatile long lastAddConfirmed;

    private MetaStore.@Nullable Watch watch;
    private boolean lookingUp;

    /** The look-up that follows the one that runs. */
    private @Nullable Promise<Void> nextLookUp;

    private boolean refreshing;
    private boolean refreshAgain;

    private final List<Waiter> waiters = new ArrayList<>();

    /** Polls of earlier rounds are stale; a round ends when the tail moved or the bookies changed. */
    private int round;

    /** Polls of this round that are out. */
    private int parked;

    /** Which slot of the write set is next. */
    private int turn;

    /** The first poll of this round. */
    private @Nullable Asked first;

    /** The poll beside it. */
    private @Nullable Asked second;

    private Duration spacing = SPACING;

    /** The pause, or the wait for the second poll to begin or to end. */
    private Loop.@Nullable Timer timer;

    /** Why nothing more is learned: the reader was closed, or the ledger deleted. */
    private @Nullable LedgerException ended;

    /** The ledger whose record was read as {@code record}. */
    TailWatch(LedgerId ledger, Versioned<LedgerMetadata> record, EntryDigest digest, ClientLoop home, Loop loop) {
        LedgerMetadata metadata = record.value();
        this.ledger = ledger;
        this.replication = metadata.replication();
        this.digest = digest;
        this.home = home;
        this.loop = loop;
        this.record = record;
        this.lastAddConfirmed = metadata.closed() ? metadata.lastEntry() : confirmedBefore(metadata);
        this.turn = Math.floorMod((int) ledger.value(), replication.writeQuorum());
    }

    /** Every entry before the last fragment is confirmed (I14), although the bookies of that fragment may not know. */
    private static long confirmedBefore(LedgerMetadata open) {
        return open.lastFragment().firstEntry() - 1;
    }

    // ---- what is known of the end

    /** The newest record known. */
    LedgerMetadata metadata() {
        return record.value();
    }

    /** Whether the end is final. */
    boolean closed() {
        return metadata().closed();
    }

    /** Highest id known to be confirmed; the last entry once closed; −1 if none. */
    long lastAddConfirmed() {
        return lastAddConfirmed;
    }

    /** {@code entry} was confirmed, says somebody who must know. */
    void confirmed(long entry) {
        if (!closed() && entry > lastAddConfirmed) {
            lastAddConfirmed = entry;
        }
    }

    /** As {@link #confirmed}; also tells those who wait. */
    void learned(long entry) {
        confirmed(entry);
        satisfy(null);
    }

    /** Follows from now on, unless the end is final already. */
    void follow() {
        if (!closed() && ended == null) {
            watch = home.metadata().watch(ledger, this::refresh, loop);
            // what changed between the read and the watch
            refresh();
        }
    }

    /** Reads the record again soon; calls in between share one read. */
    void refresh() {
        if (ended != null || closed()) {
            return;
        }
        if (refreshing) {
            refreshAgain = true;
            return;
        }
        refreshing = true;
        Futures.whenDone(home.metadata().read(ledger, loop), loop, (found, failure) -> {
            refreshing = false;
            if (failure != null) {
                // the watch calls again
                LOG.debug("ledger={} its record cannot be read now: {}", ledger, failure.getMessage());
            } else {
                adopt(found);
            }
            if (refreshAgain) {
                refreshAgain = false;
                refresh();
            }
        });
    }

    /** Completes once the end that the record tells is as new as this call; fails as the metadata store says. */
    Promise<Void> refreshed() {
        if (!closed()) {
            return lookedUp();
        }
        Promise<Void> done = loop.promise();
        done.complete(null);
        return done;
    }

    /** Completes once the record is as new as this call; repair changes fragments of a closed one, too. Calls while a look-up runs share the next one. */
    Promise<Void> lookedUp() {
        Promise<Void> done = nextLookUp != null ? nextLookUp : loop.promise();
        if (lookingUp) {
            nextLookUp = done;
        } else {
            lookUp(done);
        }
        return done;
    }

    private void lookUp(Promise<Void> done) {
        lookingUp = true;
        Futures.whenDone(home.metadata().readLinearizable(ledger, loop), loop, (found, failure) -> {
            if (failure != null) {
                done.completeExceptionally(MetadataFailures.of(ledger, failure));
            } else if (found == null) {
                end(gone());
                done.completeExceptionally(gone());
            } else {
                adopt(found);
                done.complete(null);
            }
            // those who asked for it inside the completion share it, too
            Promise<Void> next = nextLookUp;
            nextLookUp = null;
            lookingUp = false;
            if (next != null) {
                lookUp(next);
            }
        });
    }

    private void adopt(@Nullable Versioned<LedgerMetadata> found) {
        if (ended != null) {
            return;
        }
        // After a restore from a backup, the id may belong to another ledger, and the close may have a lower version.
        if (found == null || found.value().creationToken() != metadata().creationToken()) {
            end(gone());
            return;
        }
        boolean newlyClosed = found.value().closed() && !metadata().closed();
        if (found.version() <= record.version() && !newlyClosed) {
            return;
        }
        boolean moved = !found.value().lastFragment().equals(metadata().lastFragment());
        record = found;
        if (found.value().closed()) {
            // final (R60)
            lastAddConfirmed = found.value().lastEntry();
            unwatch();
        } else {
            confirmed(confirmedBefore(found.value()));
        }
        satisfy(null);
        if (moved && !waiters.isEmpty()) {
            spacing = SPACING;
            nextRound();
        }
    }

    private void unwatch() {
        MetaStore.Watch held = watch;
        watch = null;
        if (held != null) {
            held.close();
        }
    }

    private LedgerException gone() {
        return new LedgerException.NoSuchLedger("ledger %s was deleted".formatted(ledger));
    }

    // ---- waiting

    /** Completes {@code promise} once {@code entry} is confirmed, the ledger is closed, or time is up. */
    void await(long entry, Duration timeout, Promise<Poll> promise) {
        if (ended != null) {
            promise.completeExceptionally(ended);
            return;
        }
        if (waiters.size() == WAITERS_MAX) {
            waiters.removeIf(Waiter::givenUp);
        }
        if (waiters.size() == WAITERS_MAX) {
            promise.completeExceptionally(new LedgerException.ReadFailed(
                    "ledger %s has %s polls waiting in one reader, the most allowed; wait for some of them"
                            .formatted(ledger, WAITERS_MAX),
                    null));
            return;
        }
        Waiter waiter = new Waiter(entry, promise);
        waiters.add(waiter);
        waiter.deadline = loop.schedule(Math.max(0, timeout.toNanos()), () -> {
            waiters.remove(waiter);
            promise.complete(new Poll(lastAddConfirmed, closed(), null));
            if (waiters.isEmpty()) {
                rest();
            }
        });
        if (parked == 0 && timer == null) {
            park();
        }
    }

    /** Learns nothing more, and fails all waiters with {@code why}. */
    void end(LedgerException why) {
        ended = why;
        unwatch();
        rest();
        for (Waiter waiter : new ArrayList<>(waiters)) {
            waiters.remove(waiter);
            waiter.cancelDeadline();
            waiter.promise.completeExceptionally(why);
        }
    }

    private void rest() {
        round++;
        parked = 0;
        cancelTimer();
    }

    private void nextRound() {
        rest();
        park();
    }

    private void park() {
        cancelTimer();
        if (ended != null || waiters.isEmpty()) {
            return;
        }
        long known = lastAddConfirmed;
        Fragment fragment = metadata().lastFragment();
        int place = next(fragment, known + 1);
        turn = (place + 1) % replication.writeQuorum();
        BookieId bookie = bookie(fragment, known + 1, place);
        Asked asked = new Asked(bookie);
        if (parked == 0) {
            first = asked;
        } else {
            second = asked;
        }
        Request request = Request.Read.poll(new Tag(Tag.V3, 0, 0), ledger.value(), known, PARK.toMillis());
        int ofRound = round;
        long sent = loop.clock().nanos();
        parked++;
        Futures.whenDone(
                home.bookies()
                        .call(
                                bookie,
                                request,
                                Response.Read.class,
                                PARK.plus(home.config().readTimeout())),
                loop,
                (answer, failure) -> {
                    asked.answered = true;
                    if (answer == null) {
                        // in a stale round too: the next one shall know
                        home.slow().admit(bookie, String.valueOf(failure));
                    }
                    onAnswer(ofRound, sent, known, answer);
                });
        if (parked == 1 && replication.writeQuorum() > 1) {
            timer = loop.schedule(SECOND_AFTER.toNanos(), () -> {
                timer = null;
                if (parked == 1) {
                    park();
                }
            });
        }
    }

    /** Whose turn it is, as a place in the write set of {@code entry}: whoever failed lately comes last, and nobody is asked beside itself. */
    private int next(Fragment fragment, long entry) {
        int copies = replication.writeQuorum();
        int lastResort = -1;
        for (int i = 0; i < copies; i++) {
            int place = (turn + i) % copies;
            BookieId bookie = bookie(fragment, entry, place);
            if (parked == 0 || first == null || !bookie.equals(first.bookie)) {
                if (!home.slow().holds(bookie)) {
                    return place;
                }
                lastResort = lastResort < 0 ? place : lastResort;
            }
        }
        return lastResort;
    }

    private BookieId bookie(Fragment fragment, long entry, int place) {
        return fragment.bookies().get(replication.slot(entry, place));
    }

    private void onAnswer(int ofRound, long sent, long known, Response.@Nullable Read answer) {
        boolean current = ofRound == round && ended == null;
        LedgerEntry entry = null;
        if (answer != null) {
            ByteBuf body = answer.body();
            if (answer.status() == Status.OK && body != null) {
                entry = verified(known + 1, body); // takes it over
            } else {
                answer.release();
            }
            if (answer.status() == Status.OK && answer.maxLac() != Response.Read.ABSENT) {
                confirmed(answer.maxLac());
            }
        }
        boolean moved = lastAddConfirmed > known || closed();
        if (moved) {
            spacing = SPACING;
        }
        if (current) {
            parked--;
            if (moved && parked > 0) {
                suspectFirst();
            }
        }
        satisfy(entry);
        if (!current || waiters.isEmpty() || round != ofRound) {
            return; // stale, nobody waits, or a waiter that was told began a new round
        }
        if (moved) {
            nextRound();
        } else if (answer != null
                && answer.status() == Status.OK
                && loop.clock().nanos() - sent >= PARK.toNanos() / 2) {
            spacing = SPACING;
            if (parked == 0) {
                park();
            } else {
                expectTheOther(Math.max(0, sent + PARK.toNanos() - loop.clock().nanos()));
            }
        } else {
            onEmpty(answer == null);
        }
    }

    /** Verifies an entry and learns from it; null if it is damaged. Takes {@code body} over. */
    private @Nullable LedgerEntry verified(long entry, ByteBuf body) {
        try {
            LedgerEntry found = digest.unpack(ledger.value(), entry, body);
            confirmed(found.lastAddConfirmed());
            return found;
        } catch (DigestMismatchException damaged) {
            LOG.warn("ledger={} entry={} {}", ledger, entry, damaged.getMessage());
            home.meters().onDamaged();
            return null;
        }
    }

    /** The end moved, and the second one told: the first, unless it is about to tell as well, is asked last by the rounds that follow. */
    private void suspectFirst() {
        Asked suspect = first;
        if (suspect != null && !suspect.answered) {
            loop.schedule(SECOND_AFTER.toNanos(), () -> {
                if (!suspect.answered) {
                    home.slow().admit(suspect.bookie, "tells of the end later than others");
                }
            });
        }
    }

    /** One poll has ended, {@code leftNanos} before its time was over: the other one, which began little before or after, must end soon after that. */
    private void expectTheOther(long leftNanos) {
        cancelTimer();
        timer = loop.schedule(leftNanos + 2 * SECOND_AFTER.toNanos(), () -> {
            timer = null;
            Asked other = first != null && first.answered ? second : first;
            if (other != null) {
                home.slow().admit(other.bookie, "does not end its polls");
            }
            nextRound();
        });
    }

    /** An answer before its time that brought nothing: fenced, unknown there, or no answer at all. */
    private void onEmpty(boolean failed) {
        if (spacing.equals(SPACING)) {
            // the first one in a row: of later changes the watch tells
            refresh();
        }
        if (parked > 0) {
            return;
        }
        Fragment fragment = metadata().lastFragment();
        long entry = lastAddConfirmed + 1;
        if (failed && !home.slow().holds(bookie(fragment, entry, next(fragment, entry)))) {
            park(); // ends: who fails is held
        } else {
            cancelTimer();
            timer = loop.schedule(spacing.toNanos(), () -> {
                timer = null;
                park();
            });
            Duration doubled = spacing.multipliedBy(2);
            spacing = doubled.compareTo(SPACING_MAX) < 0 ? doubled : SPACING_MAX;
        }
    }

    /** Tells waiters whose entry is confirmed; {@code entry} goes along with the first that waits for it, else it is released. */
    private void satisfy(@Nullable LedgerEntry entry) {
        LedgerEntry along = entry;
        long known = lastAddConfirmed;
        for (Waiter waiter : new ArrayList<>(waiters)) {
            if (waiter.entry <= known || closed()) {
                waiters.remove(waiter);
                waiter.cancelDeadline();
                LedgerEntry its = along != null && along.entryId() == waiter.entry ? along : null;
                boolean taken = waiter.promise.complete(new Poll(known, closed(), its));
                if (taken && its != null) {
                    along = null;
                }
            }
        }
        if (along != null) {
            along.close();
        }
        if (waiters.isEmpty()) {
            rest();
        }
    }

    private void cancelTimer() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }

    /** One poll at a bookie. */
    private static final class Asked {
        final BookieId bookie;
        boolean answered; // or failed

        Asked(BookieId bookie) {
            this.bookie = bookie;
        }
    }

    /** One poll of the application. */
    private static final class Waiter {
        final long entry;
        final Promise<Poll> promise;
        Loop.@Nullable Timer deadline;

        Waiter(long entry, Promise<Poll> promise) {
            this.entry = entry;
            this.promise = promise;
        }

        /** Cancelled by the application; its timer is stopped, too. */
        boolean givenUp() {
            if (promise.isDone()) {
                cancelDeadline();
            }
            return promise.isDone();
        }

        void cancelDeadline() {
            if (deadline != null) {
                deadline.cancel();
            }
        }
    }
}
