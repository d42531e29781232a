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
import io.daybook.ledger.session.ReplicaSelector;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks how far a ledger can be read, and serves the callers that wait for new entries. It watches the ledger's
 * metadata until the ledger is closed, and keeps the highest known LAC.
 *
 * <p>While any caller waits, one long poll is outstanding at a bookie of the next entry's write set. After a short
 * delay a second bookie is polled too, because the first may be lagging (R63a). All waiters of the reader share these
 * polls.
 *
 * <ul>
 *   <li>A bookie that is silent or recently failed a read is polled only if all others have failed too. When a poll fails, the next
 *       healthy bookie is polled immediately.
 *   <li>A healthy bookie in the client's zone is polled first. A second poll that leaves the zone then requests no
 *       entry, unless it turns out that the local bookie lags.
 *   <li>If one poll times out normally and the other does not return soon after, the other is abandoned.
 *   <li>After a response that arrives early without progress, the next poll is delayed with exponential backoff until
 *       the LAC advances, which prevents a busy loop.
 * </ul>
 *
 * <p>Thread safety: confined to the reader's loop, except that {@link #metadata}, {@link #closed} and
 * {@link #lastAddConfirmed} may be called from any thread.
 */
final class TailWatch {
    private static final Logger LOG = LoggerFactory.getLogger(TailWatch.class);
    private static final int WAITERS_MAX = 1024;

    /** How long a bookie holds a long poll before it responds without progress. */
    private static final Duration LONG_POLL_TIMEOUT = Duration.ofSeconds(2);

    /** The longest timeout for a ledger that is idle. A process may follow thousands of those. */
    private static final Duration IDLE_POLL_TIMEOUT = Duration.ofSeconds(10);

    /** How long polls stay short after an idle one has failed. Each such failure abandons a poll, which keeps its slot on the bookie. */
    private static final Duration IDLE_RETRY_DELAY = Duration.ofMinutes(1);

    private static final Duration SECOND_POLL_DELAY = Duration.ofMillis(20);

    /** How long a bookie in the client's zone may report an entry later than one in another zone. */
    private static final Duration LOCAL_POLL_GRACE = Duration.ofMillis(10);

    /** An entry id that no ledger reaches. */
    private static final long UNUSED_ENTRY = 1L << 62;

    private static final Tag POLL_TAG = new Tag(Tag.V3, 0, 0);
    private static final Duration INITIAL_BACKOFF = Duration.ofMillis(2);
    private static final Duration MAX_BACKOFF = Duration.ofMillis(200);

    private final LedgerId ledger;
    private final Replication replication;
    private final EntryDigest digest;
    private final ClientLoop clientLoop;
    private final Loop loop;

    // These two fields are written only on the loop.
    private volatile Versioned<LedgerMetadata> versionedMetadata;
    private volatile long lastAddConfirmed;

    private MetaStore.@Nullable Watch watch;
    private boolean syncInFlight;

    /** The linearizable read that starts after the one in flight, or null if none is waiting. */
    private @Nullable Promise<Void> nextSync;

    private boolean refreshing;
    private boolean refreshAgain;

    // The watch from which this one was started, and those that were started from this one.
    private @Nullable TailWatch original;
    private final Set<TailWatch> duplicates = new LinkedHashSet<>(0);

    private final List<Waiter> waiters = new ArrayList<>();

    /**
     * The current polling round. A round ends when the LAC advances or the ensemble changes, and its polls become
     * stale.
     */
    private int round;

    /** The number of polls of this round that are in flight. */
    private int pollsInFlight;

    /** The index in the write set of the bookie to poll next. */
    private int nextReplica;

    /** The first poll of this round. */
    private @Nullable LongPoll firstPoll;

    /** The second poll of this round. */
    private @Nullable LongPoll secondPoll;

    /** Whether the second poll replaces one that ended early, so that the two do not time out together. */
    private boolean staggered;

    private Duration backoff = INITIAL_BACKOFF;

    /** The LAC at which a poll has timed out. */
    private long idleLac = Long.MIN_VALUE;

    private OptionalLong idleFailureNanos = OptionalLong.empty();

    /** The pending timer: a backoff, the delay before the second poll, or the timeout of the remaining poll. */
    private Loop.@Nullable Timer timer;

    /** Set when the watch has stopped, because the reader was closed or the ledger was deleted. */
    private @Nullable LedgerException stopReason;

    /** Creates a watch that starts from the given metadata. */
    TailWatch(
            LedgerId ledger,
            Versioned<LedgerMetadata> versionedMetadata,
            EntryDigest digest,
            ClientLoop clientLoop,
            Loop loop) {
        LedgerMetadata metadata = versionedMetadata.value();
        this.ledger = ledger;
        this.replication = metadata.replication();
        this.digest = digest;
        this.clientLoop = clientLoop;
        this.loop = loop;
        this.versionedMetadata = versionedMetadata;
        this.lastAddConfirmed = metadata.closed() ? metadata.lastEntry() : confirmedBefore(metadata);
        this.nextReplica = Math.floorMod((int) ledger.value(), replication.writeQuorum());
    }

    /**
     * Returns the id of the last entry before the last fragment. All entries of earlier fragments are confirmed (I14),
     * even if the bookies of the last fragment report a lower LAC.
     */
    private static long confirmedBefore(LedgerMetadata open) {
        return open.lastFragment().firstEntry() - 1;
    }

    // ---- metadata and LAC

    /** Returns the latest known metadata. */
    LedgerMetadata metadata() {
        return versionedMetadata.value();
    }

    /** Returns whether the ledger is known to be closed. */
    boolean closed() {
        return metadata().closed();
    }

    /** Returns the highest known LAC, or -1 if there is none. For a closed ledger it is the last entry. */
    long lastAddConfirmed() {
        return lastAddConfirmed;
    }

    /** Raises the known LAC to {@code entry}, without notifying the waiters. */
    void advanceLac(long entry) {
        if (!closed() && entry > lastAddConfirmed) {
            lastAddConfirmed = entry;
        }
    }

    /** Raises the known LAC to {@code entry} and notifies the waiters. */
    void advanceLacAndNotify(long entry) {
        advanceLac(entry);
        completeWaiters(null);
    }

    /** Starts watching the ledger's metadata, unless the ledger is closed. */
    void start() {
        if (!closed() && stopReason == null) {
            watch = clientLoop.metadata().watch(ledger, this::refresh, loop);
            // Pick up any change between the initial read and the start of the watch.
            refresh();
        }
    }

    /**
     * Starts without a read. A change that {@code source} has not applied yet reaches this watch through it. In return,
     * it gets the changes that this watch finds, such as the repair of a closed ledger.
     */
    void startFrom(TailWatch source) {
        original = source;
        advanceLac(source.lastAddConfirmed);
        if (!closed()) {
            source.duplicates.add(this);
            watch = clientLoop.metadata().watch(ledger, this::refresh, loop);
        }
    }

    Versioned<LedgerMetadata> versionedMetadata() {
        return versionedMetadata;
    }

    boolean hasEnded() {
        return stopReason != null;
    }

    /** Rereads the metadata in the background. Calls during a read are coalesced into one further read. */
    void refresh() {
        if (stopReason != null || closed()) {
            return;
        }
        if (refreshing) {
            refreshAgain = true;
            return;
        }
        refreshing = true;
        Futures.whenDone(clientLoop.metadata().read(ledger, loop), loop, (found, failure) -> {
            refreshing = false;
            if (failure != null) {
                // The watch will trigger another refresh.
                LOG.debug("ledger={} its metadata cannot be read now: {}", ledger, failure.getMessage());
            } else {
                onMetadata(found);
            }
            if (refreshAgain) {
                refreshAgain = false;
                refresh();
            }
        });
    }

    /**
     * Rereads the metadata linearizably, unless the ledger is known to be closed and its last entry is therefore final.
     */
    Promise<Void> syncMetadataIfOpen() {
        if (!closed()) {
            return syncMetadata();
        }
        Promise<Void> done = loop.promise();
        done.complete(null);
        return done;
    }

    /**
     * Rereads the metadata linearizably, even if the ledger is closed, because repairs can still change its fragments.
     * Calls that arrive while a read is in flight all wait for one further read.
     */
    Promise<Void> syncMetadata() {
        Promise<Void> done = nextSync != null ? nextSync : loop.promise();
        if (syncInFlight) {
            nextSync = done;
        } else {
            startSync(done);
        }
        return done;
    }

    private void startSync(Promise<Void> done) {
        syncInFlight = true;
        Futures.whenDone(clientLoop.metadata().readLinearizable(ledger, loop), loop, (found, failure) -> {
            if (failure != null) {
                done.completeExceptionally(MetadataFailures.of(ledger, failure));
            } else if (found == null) {
                end(deletedFailure());
                done.completeExceptionally(deletedFailure());
            } else {
                onMetadata(found);
                done.complete(null);
            }
            // Take nextSync only now, because the callbacks that ran above may have called syncMetadata again.
            Promise<Void> next = nextSync;
            nextSync = null;
            syncInFlight = false;
            if (next != null) {
                startSync(next);
            }
        });
    }

    private void onMetadata(@Nullable Versioned<LedgerMetadata> found) {
        if (stopReason != null) {
            return;
        }
        // ZooKeeper may have been restored from a backup. The ledger id may then belong to another ledger, and closed
        // metadata may have a lower version than the metadata seen before.
        if (found == null || found.value().creationToken() != metadata().creationToken()) {
            end(deletedFailure());
            return;
        }
        boolean newlyClosed = found.value().closed() && !metadata().closed();
        if (found.version() <= versionedMetadata.version() && !newlyClosed) {
            return;
        }
        boolean moved = !found.value().lastFragment().equals(metadata().lastFragment());
        if (found.value().closed()) {
            // The last entry is final (R60). Publish it before the metadata, so that another thread that sees the
            // ledger as closed never reads an older LAC.
            lastAddConfirmed = found.value().lastEntry();
            versionedMetadata = found;
            unwatch();
        } else {
            versionedMetadata = found;
            advanceLac(confirmedBefore(found.value()));
        }
        completeWaiters(null);
        if (moved && !waiters.isEmpty()) {
            backoff = INITIAL_BACKOFF;
            nextRound();
        }
        List.copyOf(duplicates).forEach(duplicate -> duplicate.onMetadata(found));
        if (original != null) {
            original.onMetadata(found);
        }
    }

    private void unwatch() {
        MetaStore.Watch held = watch;
        watch = null;
        if (held != null) {
            held.close();
        }
    }

    private LedgerException deletedFailure() {
        return new LedgerException.NoSuchLedger("ledger %s was deleted".formatted(ledger));
    }

    // ---- long polls

    /** Completes {@code promise} when {@code entry} is confirmed, the ledger is closed, or the timeout expires. */
    void await(long entry, Duration timeout, Promise<Poll> promise) {
        if (stopReason != null) {
            promise.completeExceptionally(stopReason);
            return;
        }
        if (waiters.size() == WAITERS_MAX) {
            waiters.removeIf(Waiter::cancelled);
        }
        if (waiters.size() == WAITERS_MAX) {
            promise.completeExceptionally(new LedgerException.ReadFailed(
                    "ledger %s has %s polls waiting in one reader, which is the maximum; wait for some to complete"
                            .formatted(ledger, WAITERS_MAX),
                    null));
            return;
        }
        Waiter waiter =
                new Waiter(entry, promise, loop.clock().nanos(), Math.min(timeout.toNanos(), Long.MAX_VALUE / 2));
        waiters.add(waiter);
        waiter.deadline = loop.schedule(Math.max(0, timeout.toNanos()), () -> {
            waiters.remove(waiter);
            promise.complete(new Poll(lastAddConfirmed, closed(), null));
            if (waiters.isEmpty()) {
                endRound();
            }
        });
        if (pollsInFlight == 0 && timer == null) {
            sendPoll();
        }
    }

    /** Stops watching and polling, and fails all waiters with {@code why}. */
    void end(LedgerException why) {
        stopReason = why;
        if (original != null) {
            original.duplicates.remove(this);
        }
        unwatch();
        endRound();
        for (Waiter waiter : new ArrayList<>(waiters)) {
            waiters.remove(waiter);
            waiter.cancelDeadline();
            waiter.promise.completeExceptionally(why);
        }
    }

    private void endRound() {
        round++;
        pollsInFlight = 0;
        cancelTimer();
    }

    private void nextRound() {
        endRound();
        sendPoll();
    }

    private void sendPoll() {
        cancelTimer();
        if (stopReason != null || waiters.isEmpty()) {
            return;
        }
        long knownLac = lastAddConfirmed;
        Fragment fragment = metadata().lastFragment();
        int replica = next(fragment, knownLac + 1);
        nextReplica = (replica + 1) % replication.writeQuorum();
        BookieId bookie = bookie(fragment, knownLac + 1, replica);
        LongPoll poll = new LongPoll(bookie);
        Duration timeout = pollTimeout();
        if (pollsInFlight == 0) {
            firstPoll = poll;
            staggered = false;
        } else {
            secondPoll = poll;
        }
        int pollRound = round;
        long sentNanos = loop.clock().nanos();
        Consumer<Response.@Nullable Read> done = response -> {
            poll.finished = true;
            onResponse(pollRound, sentNanos, timeout, knownLac, response);
        };
        pollsInFlight++;
        LongPoll first = Objects.requireNonNull(firstPoll);
        if (clientLoop.locality().isLocal(first.bookie) && clientLoop.locality().isRemote(bookie)) {
            pollWithoutEntry(bookie, knownLac, timeout, first, done);
        } else {
            pollWithEntry(bookie, knownLac, timeout, done);
        }
        if (pollsInFlight == 1 && replication.writeQuorum() > 1) {
            timer = loop.schedule(SECOND_POLL_DELAY.toNanos(), () -> {
                timer = null;
                if (pollsInFlight == 1) {
                    sendPoll();
                }
            });
        }
    }

    private void pollWithEntry(
            BookieId bookie, long knownLac, Duration timeout, Consumer<Response.@Nullable Read> done) {
        call(bookie, Request.Read.poll(POLL_TAG, ledger.value(), knownLac, timeout.toMillis()), timeout, done);
    }

    /**
     * Polls a bookie in another zone as a backup for the {@code local} poll, so that an entry does not arrive twice.
     *
     * <p>The protocol has no poll for the LAC alone: without the piggyback flag, the bookie reads the requested entry
     * when the poll ends. This poll therefore requests an entry that cannot exist, and its response only signals that
     * something has happened. If the local poll does not end the round shortly after that, a normal poll follows.
     */
    private void pollWithoutEntry(
            BookieId bookie, long knownLac, Duration timeout, LongPoll local, Consumer<Response.@Nullable Read> done) {
        int pollRound = round;
        long deadlineNanos = loop.clock().nanos() + timeout.toNanos();
        Runnable followUp = () -> {
            long leftMillis =
                    Duration.ofNanos(deadlineNanos - loop.clock().nanos()).toMillis();
            if (pollRound == round && leftMillis > 0) {
                pollWithEntry(bookie, knownLac, Duration.ofMillis(leftMillis), done);
            } else {
                // The round has ended or the poll has timed out. The next round finds any progress that it missed.
                done.accept(new Response.Read(
                        POLL_TAG, Status.OK, ledger.value(), -1, null, Response.Read.ABSENT, Response.Read.ABSENT));
            }
        };
        Request signal = new Request.Read(
                POLL_TAG, ledger.value(), UNUSED_ENTRY, false, null, true, knownLac, timeout.toMillis(), false);
        call(bookie, signal, timeout, response -> {
            if (response == null) {
                done.accept(null);
                return;
            }
            response.release();
            if (pollRound == round && !local.finished) {
                loop.schedule(LOCAL_POLL_GRACE.toNanos(), followUp);
            } else {
                followUp.run();
            }
        });
    }

    /** Sends a long poll, and passes its response to {@code done}, or null if it has failed. */
    private void call(BookieId bookie, Request poll, Duration timeout, Consumer<Response.@Nullable Read> done) {
        Duration callTimeout = timeout.plus(clientLoop.config().readTimeout());
        Futures.whenDone(
                clientLoop.bookies().call(bookie, poll, Response.Read.class, callTimeout),
                loop,
                (response, failure) -> {
                    if (response == null) {
                        // Mark the bookie as slow even if this round is stale, so that the next round avoids it.
                        clientLoop.slowBookies().add(bookie, String.valueOf(failure));
                    } else {
                        clientLoop.onBytesRead(bookie, response);
                    }
                    done.accept(response);
                });
    }

    /**
     * Polls an idle ledger less often if one of any two bookies is in every ack quorum. The poll does not outlast its callers by much, because
     * the next ones would send further polls.
     */
    private Duration pollTimeout() {
        if (idleLac != lastAddConfirmed || replication.writeQuorum() - replication.ackQuorum() > 1) {
            return LONG_POLL_TIMEOUT;
        }
        long now = loop.clock().nanos();
        long wantedNanos = waiters.stream()
                .mapToLong(waiter -> waiter.timeoutNanos - (now - waiter.startNanos))
                .max()
                .orElse(0);
        return Duration.ofNanos(Math.max(
                LONG_POLL_TIMEOUT.toNanos(),
                Math.min(IDLE_POLL_TIMEOUT.toNanos(), wantedNanos + SECOND_POLL_DELAY.toNanos())));
    }

    /**
     * Chooses the bookie to poll next, and returns its index in the write set of {@code entry}. The bookie with the
     * lowest rank comes first, and the bookie of this round's first poll is skipped.
     */
    private int next(Fragment fragment, long entry) {
        int copies = replication.writeQuorum();
        int best = -1;
        // A local bookie that rejects polls or lacks the ledger has no penalty, and responds before a second poll is
        // due. After such a response the bookies take turns, or no other one would ever be polled.
        boolean preferLocal = backoff.equals(INITIAL_BACKOFF);
        ReplicaSelector replicas = clientLoop.replicas();
        long lowestRank = Long.MAX_VALUE;
        for (int i = 0; i < copies && lowestRank > 0; i++) {
            int replica = (nextReplica + i) % copies;
            BookieId bookie = bookie(fragment, entry, replica);
            if (pollsInFlight == 0 || firstPoll == null || !bookie.equals(firstPoll.bookie)) {
                long rank = preferLocal ? replicas.rank(bookie) : replicas.penalty(bookie);
                if (rank < lowestRank) {
                    lowestRank = rank;
                    best = replica;
                }
            }
        }
        return best;
    }

    private BookieId bookie(Fragment fragment, long entry, int replica) {
        return fragment.bookies().get(replication.slot(entry, replica));
    }

    private void onResponse(
            int pollRound, long sentNanos, Duration timeout, long knownLac, Response.@Nullable Read response) {
        boolean current = pollRound == round && stopReason == null;
        LedgerEntry entry = null;
        if (response != null) {
            ByteBuf body = response.body();
            if (response.status() == Status.OK && body != null) {
                // This takes ownership of the body.
                entry = verified(knownLac + 1, body);
            } else {
                response.release();
            }
            if (response.status() == Status.OK && response.maxLac() != Response.Read.ABSENT) {
                advanceLac(response.maxLac());
            }
        }
        boolean moved = lastAddConfirmed > knownLac || closed();
        if (moved) {
            backoff = INITIAL_BACKOFF;
        }
        if (current) {
            pollsInFlight--;
            if (moved && pollsInFlight > 0) {
                suspectFirst();
            }
        }
        completeWaiters(entry);
        if (!current || waiters.isEmpty() || round != pollRound) {
            // The poll is stale, no caller is waiting, or a waiter's callback has started a new round.
            return;
        }
        if (moved) {
            nextRound();
        } else if (response != null
                && response.status() == Status.OK
                && loop.clock().nanos() - sentNanos >= LONG_POLL_TIMEOUT.toNanos() / 2) {
            backoff = INITIAL_BACKOFF;
            if (idleFailureNanos.isEmpty()
                    || loop.clock().nanos() - idleFailureNanos.getAsLong() >= IDLE_RETRY_DELAY.toNanos()) {
                idleLac = knownLac;
            }
            if (pollsInFlight == 0) {
                sendPoll();
            } else {
                awaitRemainingPoll(
                        Math.max(0, sentNanos + timeout.toNanos() - loop.clock().nanos()));
            }
        } else {
            onNoProgress(response == null);
        }
    }

    /**
     * Verifies an entry and raises the LAC from its header. Takes ownership of {@code body}. Returns null if the entry
     * is corrupt.
     */
    private @Nullable LedgerEntry verified(long entry, ByteBuf body) {
        try {
            LedgerEntry found = digest.unpack(ledger.value(), entry, body);
            advanceLac(found.lastAddConfirmed());
            return found;
        } catch (DigestMismatchException damaged) {
            LOG.warn("ledger={} entry={} {}", ledger, entry, damaged.getMessage());
            clientLoop.readMetrics().onDamaged();
            return null;
        }
    }

    /**
     * Called when one poll reported progress while the other is still in flight. Marks the first poll's bookie as slow
     * unless it responds shortly, so that later rounds poll it last.
     */
    private void suspectFirst() {
        LongPoll suspect = firstPoll;
        if (suspect != null && !suspect.finished) {
            loop.schedule(SECOND_POLL_DELAY.toNanos(), () -> {
                if (!suspect.finished) {
                    clientLoop.slowBookies().add(suspect.bookie, "reports new entries later than other bookies");
                }
            });
        }
    }

    /**
     * Called when one of the two polls has timed out on its bookie. The other poll started at about the same time, so
     * it should return soon too, and is abandoned otherwise.
     *
     * @param leftNanos the time until the nominal deadline of the poll that timed out
     */
    private void awaitRemainingPoll(long leftNanos) {
        cancelTimer();
        timer = loop.schedule(leftNanos + 2 * SECOND_POLL_DELAY.toNanos(), () -> {
            timer = null;
            LongPoll other = remainingPoll();
            if (other != null && !staggered) {
                clientLoop.slowBookies().add(other.bookie, "does not respond to long polls");
            }
            nextRound();
        });
    }

    /**
     * Handles a poll that ended early without progress: the ledger is fenced, the bookie does not know it, or the
     * request failed.
     */
    private void onNoProgress(boolean failed) {
        if (backoff.equals(INITIAL_BACKOFF)) {
            // Refresh only for the first such response in a row. The watch reports later changes.
            refresh();
        }
        if (pollsInFlight > 0) {
            if (idleLac == lastAddConfirmed) {
                // The remaining poll may be a long one, and its bookie may be the one that lags.
                idleLac = Long.MIN_VALUE;
                idleFailureNanos = OptionalLong.of(loop.clock().nanos());
                nextRound();
            } else if (!failed) {
                // The remaining poll's bookie may hang, so it must not stay the only one that is polled.
                firstPoll = remainingPoll();
                staggered = true;
                pollAfterBackoff();
            }
            return;
        }
        Fragment fragment = metadata().lastFragment();
        long entry = lastAddConfirmed + 1;
        if (failed && !clientLoop.replicas().isAvoided(bookie(fragment, entry, next(fragment, entry)))) {
            // Retry immediately. This terminates, because each bookie that fails is marked as slow.
            sendPoll();
        } else {
            pollAfterBackoff();
        }
    }

    private @Nullable LongPoll remainingPoll() {
        return firstPoll != null && firstPoll.finished ? secondPoll : firstPoll;
    }

    private void pollAfterBackoff() {
        cancelTimer();
        timer = loop.schedule(backoff.toNanos(), () -> {
            timer = null;
            sendPoll();
        });
        Duration doubled = backoff.multipliedBy(2);
        backoff = doubled.compareTo(MAX_BACKOFF) < 0 ? doubled : MAX_BACKOFF;
    }

    /**
     * Completes the waiters whose entries are confirmed. Passes {@code entry} to the first waiter that wants it, or
     * else releases it.
     */
    private void completeWaiters(@Nullable LedgerEntry entry) {
        LedgerEntry unclaimed = entry;
        long knownLac = lastAddConfirmed;
        for (Waiter waiter : new ArrayList<>(waiters)) {
            if (waiter.entry <= knownLac || closed()) {
                waiters.remove(waiter);
                waiter.cancelDeadline();
                LedgerEntry piggybacked = unclaimed != null && unclaimed.entryId() == waiter.entry ? unclaimed : null;
                boolean taken = waiter.promise.complete(new Poll(knownLac, closed(), piggybacked));
                if (taken && piggybacked != null) {
                    unclaimed = null;
                }
            }
        }
        if (unclaimed != null) {
            unclaimed.close();
        }
        if (waiters.isEmpty()) {
            endRound();
        }
    }

    private void cancelTimer() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }

    /** One long poll to a bookie. */
    private static final class LongPoll {
        final BookieId bookie;
        // Whether the poll has received a response or failed.
        boolean finished;

        LongPoll(BookieId bookie) {
            this.bookie = bookie;
        }
    }

    /** One {@code poll} call of the application. */
    private static final class Waiter {
        final long entry;
        final Promise<Poll> promise;
        final long startNanos;
        final long timeoutNanos;
        Loop.@Nullable Timer deadline;

        Waiter(long entry, Promise<Poll> promise, long startNanos, long timeoutNanos) {
            this.startNanos = startNanos;
            this.timeoutNanos = timeoutNanos;
            this.entry = entry;
            this.promise = promise;
        }

        /** Returns whether the application has cancelled the call, and if so cancels its timer. */
        boolean cancelled() {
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
