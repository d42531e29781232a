package io.daybook.ledger.read;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.RepairHint;
import io.daybook.ledger.Replication;
import io.daybook.ledger.digest.DigestMismatchException;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.protocol.MalformedFrameException;
import io.daybook.ledger.protocol.Records;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.session.ClientLoop;
import io.daybook.ledger.session.ReplicaSelector;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads entries with one request to one bookie, and falls back to other replicas. It starts with the bookie that
 * {@link ReplicaSelector} prefers, moves to the next after an error, and sends a speculative (hedged) read when a
 * bookie is slow. If no bookie returns the first entry, it refreshes the ledger's metadata and retries once if the
 * ensemble has changed (R62). If the metadata store does not respond, it searches all bookies of the cluster, but only
 * for a confirmed entry of a stream.
 *
 * <p>One response can carry several entries in two ways. A strided read works if every registered bookie advertises it; in a
 * striped ledger (ensemble larger than the write quorum) its entries are one ensemble size apart. BookKeeper's batch
 * read works if the ledger is not striped. Otherwise each entry needs its own request.
 *
 * <p>The caller owns the returned entries, which share the memory of their response. Confined to the reader's loop.
 */
final class ReplicaReader {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaReader.class);

    /** The approximate size of an entry in a response beyond its payload, in bytes. */
    static final int RECORD_OVERHEAD = 64;

    /** How long a read waits for the metadata before each search of all bookies. */
    private static final Duration METADATA_WAIT = Duration.ofMillis(500);

    /** The key of the custom metadata that marks the ledgers of streams. */
    private static final String STREAM_KEY = "daybook.stream";

    /** Which bookies a read asks. */
    private enum Scope {
        KNOWN_ENSEMBLE,
        REFRESHED_ENSEMBLE,
        ALL_BOOKIES
    }

    private final LedgerId ledger;
    private final Replication replication;
    private final EntryDigest digest;
    private final TailWatch tail;
    private final ClientLoop clientLoop;
    private final Loop loop;
    private final ReplicaSelector replicas;
    private final Set<Read> inFlight = new LinkedHashSet<>();

    /**
     * Whether to use BookKeeper's batch read. Set to false if a batch read gets no response and no earlier batch read
     * has had one.
     */
    private boolean useBatchReads;

    private boolean batchReadSupported;

    private long payloadBytes = 1024;

    /** The timer that checks for slow reads. Set while reads are in flight. */
    private Loop.@Nullable Timer timer;

    private long timerAtNanos;

    ReplicaReader(LedgerId ledger, EntryDigest digest, TailWatch tail, ClientLoop clientLoop, Loop loop) {
        this.ledger = ledger;
        this.replication = tail.metadata().replication();
        this.digest = digest;
        this.tail = tail;
        this.clientLoop = clientLoop;
        this.loop = loop;
        this.replicas = clientLoop.replicas();
        this.useBatchReads = replication.ensemble() == replication.writeQuorum()
                && clientLoop.config().usesV2();
    }

    /**
     * Returns the distance between the entry ids of one response, in the fragment of {@code entry}: 1, or the ensemble
     * size for a striped ledger. Returns 0 if each entry needs its own request.
     */
    int stride(long entry) {
        if (useBatchReads) {
            return 1;
        }
        boolean supported = false;
        for (BookieId bookie : tail.metadata().fragmentOf(entry).bookies()) {
            if (clientLoop.readsStrided(bookie)) {
                supported = true;
            } else if (clientLoop.membership().find(bookie) != null) {
                return 0;
            }
        }
        if (!supported) {
            return 0;
        }
        return replication.ensemble() == replication.writeQuorum() ? 1 : replication.ensemble();
    }

    /** Returns the last entry id of the fragment of {@code entry}, or {@code Long.MAX_VALUE} in the last fragment. */
    long fragmentEnd(long entry) {
        for (Fragment fragment : tail.metadata().fragments()) {
            if (fragment.firstEntry() > entry) {
                return fragment.firstEntry() - 1;
            }
        }
        return Long.MAX_VALUE;
    }

    /** Returns a moving average of the payload size of recent entries, in bytes. */
    long payloadBytes() {
        return payloadBytes;
    }

    /**
     * Reads entries {@code first}, {@code first + stride}, and so on up to {@code last}, which must be in one fragment.
     *
     * @param stride the result of {@link #stride}, or 1 if {@code last} equals {@code first}
     * @param bytesMax the size limit of the response; the first entry is returned even if it is larger
     * @param result receives one or more of the entries without a gap, or the reason why the first could not be read;
     *     it is never called from inside this method
     */
    void read(
            long first,
            int stride,
            long last,
            long bytesMax,
            BiConsumer<@Nullable List<LedgerEntry>, @Nullable LedgerException> result) {
        start(new Read(first, stride, last, bytesMax, result, Scope.KNOWN_ENSEMBLE));
    }

    /** Fails all reads in flight with {@code why}. */
    void close(LedgerException why) {
        cancelTimer();
        for (Read read : new ArrayList<>(inFlight)) {
            read.fail(why);
        }
    }

    private void start(Read read) {
        inFlight.add(read);
        read.tryNextBookie();
        scheduleHedgeCheck();
    }

    private Fragment withAllBookies(Fragment fragment) {
        Set<BookieId> all = new LinkedHashSet<>(fragment.bookies());
        all.addAll(clientLoop.membership().writable().keySet());
        all.addAll(clientLoop.membership().readOnly().keySet());
        return new Fragment(fragment.firstEntry(), List.copyOf(all));
    }

    // ---- speculative reads

    /** Schedules a check for slow reads, about twice per hedge delay. */
    private void scheduleHedgeCheck() {
        if (inFlight.isEmpty()) {
            return;
        }
        long delay = replicas.delayNanos();
        long at = loop.clock().nanos() + delay / 2 + 1;
        if (timer != null && timerAtNanos - at > delay) {
            // The timer was set when the hedge delay was much longer.
            cancelTimer();
        }
        if (timer == null) {
            timerAtNanos = at;
            timer = loop.schedule(delay / 2 + 1, this::hedge);
        }
    }

    private void cancelTimer() {
        if (timer != null) {
            timer.cancel();
            timer = null;
        }
    }

    private void hedge() {
        timer = null;
        long now = loop.clock().nanos();
        for (Read read : new ArrayList<>(inFlight)) {
            if (inFlight.contains(read) && read.search.hedge(now)) {
                clientLoop.readMetrics().onHedged();
                read.tryNextBookie();
            }
        }
        scheduleHedgeCheck();
    }

    /** One {@link #read} call, which tries one bookie after another until a response passes verification. */
    private final class Read {
        private final long first;
        private final int stride;
        private final long last;
        private final long bytesMax;
        private final BiConsumer<@Nullable List<LedgerEntry>, @Nullable LedgerException> result;
        private final Scope scope;
        private final Fragment fragment;
        private final ReplicaSelector.Search search;
        private long responseNanos;

        /** Why the latest request of this read failed, or null if none has failed. */
        private @Nullable String lastProblem;

        private LedgerException.@Nullable Unauthorized denial;

        Read(
                long first,
                int stride,
                long last,
                long bytesMax,
                BiConsumer<@Nullable List<LedgerEntry>, @Nullable LedgerException> result,
                Scope scope) {
            this.first = first;
            this.stride = stride;
            this.last = last;
            this.bytesMax = bytesMax;
            this.result = result;
            this.scope = scope;
            this.fragment = tail.metadata().fragmentOf(first);
            Fragment asked = scope == Scope.ALL_BOOKIES ? withAllBookies(fragment) : fragment;
            int size = asked.bookies().size();
            Replication copies = scope == Scope.ALL_BOOKIES ? new Replication(size, size, size) : replication;
            this.search = replicas.search(ledger, copies, asked, first, payloadBytes + RECORD_OVERHEAD, last > first);
        }

        void tryNextBookie() {
            BookieId bookie = search.next(loop.clock().nanos());
            if (bookie == null) {
                if (search.exhausted()) {
                    onAllBookiesTried();
                }
                return;
            }
            boolean multiEntry = last > first;
            int count = (int) Math.min(Integer.MAX_VALUE, (last - first) / stride + 1);
            if (multiEntry && clientLoop.readsStrided(bookie)) {
                send(
                        bookie,
                        new Request.StridedRead(
                                Tag.V2,
                                ledger.value(),
                                first,
                                stride,
                                count,
                                bytesMax,
                                stride == 1 && digest.type() != DigestType.DUMMY),
                        Response.StridedRead.class);
            } else if (multiEntry && stride == 1 && useBatchReads) {
                send(
                        bookie,
                        new Request.BatchRead(Tag.V2, ledger.value(), first, 0, count, bytesMax, false, null),
                        Response.BatchRead.class);
            } else {
                send(bookie, Request.Read.plain(Tag.V2, ledger.value(), first), Response.Read.class);
            }
        }

        private <R extends Response> void send(BookieId bookie, Request request, Class<R> kind) {
            Futures.whenDone(
                    clientLoop
                            .bookies()
                            .call(bookie, request, kind, clientLoop.config().readTimeout()),
                    loop,
                    (response, failure) -> {
                        if (response != null) {
                            responseNanos = loop.clock().nanos();
                            clientLoop.onBytesRead(bookie, response);
                            search.recordLatency(bookie, responseNanos);
                            batchReadSupported |= response instanceof Response.BatchRead;
                            onResponse(bookie, request, response);
                        } else if (request instanceof Request.BatchRead
                                && !batchReadSupported
                                && inFlight.remove(this)) {
                            LOG.debug(
                                    "ledger={} bookie={} no response to a batch read, using single reads from now on: {}",
                                    ledger,
                                    bookie,
                                    String.valueOf(failure));
                            // A bookie that does not support batch reads closes the connection.
                            useBatchReads = false;
                            start(new Read(first, 1, first, bytesMax, result, scope));
                        } else {
                            lastProblem = failure == null ? null : failure.getMessage();
                            onBookieFailed(bookie, String.valueOf(failure));
                        }
                    });
        }

        private void onResponse(BookieId bookie, Request request, Response response) {
            if (!inFlight.contains(this)) {
                // Another bookie responded first.
                response.release();
                return;
            }
            if (response.status() != Status.OK) {
                response.release();
                if (response.status().isDefinitelyAbsent()) {
                    search.absent(bookie);
                    tryNextBookie();
                } else {
                    if (response.status() == Status.UNAUTHORIZED) {
                        denial = denial(bookie, ledger);
                    }
                    onBookieFailed(bookie, "responded with " + response.status());
                }
                return;
            }
            ArrayList<LedgerEntry> entries = new ArrayList<>(1);
            String damage = null;
            try {
                unpack(response, entries);
            } catch (DigestMismatchException | MalformedFrameException damaged) {
                damage = String.valueOf(damaged.getMessage());
                LOG.warn(
                        "ledger={} entry={} bookie={} damaged copy: {}",
                        ledger,
                        first + (long) entries.size() * stride,
                        bookie,
                        damage);
                clientLoop.readMetrics().onDamaged();
            }
            if (damage != null
                    && response instanceof Response.StridedRead many
                    && many.unverified() != null
                    && request instanceof Request.StridedRead asked
                    && asked.unverified()) {
                // The bookie has not seen the damage. If it verifies the same entries, it has its copy repaired.
                entries.forEach(LedgerEntry::close);
                send(bookie, asked.verified(), Response.StridedRead.class);
            } else if (!entries.isEmpty()) {
                // Return the valid entries. If a corrupt entry follows, the caller's next request starts there.
                deliver(entries);
            } else if (damage != null) {
                search.damaged(bookie);
                tryNextBookie();
            } else {
                onBookieFailed(bookie, "responded without an entry");
            }
        }

        /**
         * Verifies the requested entries of {@code response} and moves them into {@code entries}, stopping at the first
         * corrupt one. Releases the rest.
         */
        private void unpack(Response response, ArrayList<LedgerEntry> entries) {
            if (response instanceof Response.StridedRead many && many.records() != null) {
                entries.ensureCapacity(Math.min(many.count(), 1 << 16));
                try {
                    Records cursor = Records.of(many.records(), many.unverified());
                    for (long id = first; id <= last && entries.size() < many.count(); id += stride) {
                        if (!cursor.next()) {
                            throw new MalformedFrameException("a strided read response has too few records");
                        }
                        entries.add(digest.unpack(ledger.value(), id, cursor.body()));
                    }
                } finally {
                    // The entries retain their own slices.
                    many.release();
                }
            } else if (response instanceof Response.BatchRead many) {
                entries.ensureCapacity(many.entries().size());
                int taken = 0;
                try {
                    for (long id = first; id <= last && taken < many.entries().size(); id++) {
                        entries.add(
                                digest.unpack(ledger.value(), id, many.entries().get(taken++)));
                    }
                } finally {
                    many.entries().subList(taken, many.entries().size()).forEach(ByteBuf::release);
                }
            } else if (response instanceof Response.Read one && one.body() != null) {
                entries.add(digest.unpack(ledger.value(), first, one.body()));
            }
        }

        private void deliver(List<LedgerEntry> entries) {
            long bytes = 0;
            long confirmed = -1;
            for (LedgerEntry entry : entries) {
                bytes += entry.payload().readableBytes();
                confirmed = Math.max(confirmed, entry.lastAddConfirmed());
            }
            // Update the moving average. A response with eight or more entries replaces it completely.
            int count = Math.min(8, entries.size());
            payloadBytes = (payloadBytes * (8 - count) + bytes / entries.size() * count) / 8;
            if (scope != Scope.ALL_BOOKIES) {
                tail.advanceLac(confirmed);
            }
            inFlight.remove(this);
            clientLoop.readMetrics().onRead(search.elapsedNanos(responseNanos), search.tried());
            result.accept(entries, null);
        }

        private void onBookieFailed(BookieId bookie, String why) {
            // Mark the bookie as slow even if another has already responded, so that the next read avoids it.
            clientLoop.slowBookies().add(bookie, why);
            if (inFlight.contains(this)) {
                LOG.debug("ledger={} entry={} bookie={} read failed: {}", ledger, first, bookie, why);
                search.unknown(bookie);
                tryNextBookie();
            }
        }

        void fail(LedgerException why) {
            if (inFlight.remove(this)) {
                clientLoop.readMetrics().onReadFailed(why, search.tried());
                result.accept(null, why);
            }
        }

        // ---- no bookie returned the entry

        private void onAllBookiesTried() {
            if (scope == Scope.ALL_BOOKIES) {
                // A failed search does not prove a loss. The read that started it decides how to fail.
                if (inFlight.remove(this)) {
                    result.accept(null, null);
                }
            } else if (scope == Scope.REFRESHED_ENSEMBLE) {
                fail(notFoundFailure());
            } else if (mayAskAllBookies()) {
                searchUntilRefreshed(tail.syncMetadata());
            } else {
                retryIfMoved(tail.syncMetadata());
            }
        }

        /**
         * Returns whether the entry may be read from bookies outside its ensemble. That is safe for a confirmed entry
         * of a stream: all its copies are equal, unless a metadata restore has reused the ledger's id. In that case, a
         * bookie that has detected the reuse serves no entries, and each entry names its stream and segment.
         */
        private boolean mayAskAllBookies() {
            return first <= tail.lastAddConfirmed() && tail.metadata().custom().containsKey(STREAM_KEY);
        }

        /**
         * Searches all bookies repeatedly until {@code refresh} completes. During a metadata outage, this finds an
         * entry that a repair has moved, or whose bookies have returned.
         */
        private void searchUntilRefreshed(Promise<Void> refresh) {
            Promise<Void> prompt = Async.withTimeout(loop, METADATA_WAIT, "refreshing the metadata", refresh);
            Futures.whenDone(prompt, loop, (fresh, failure) -> {
                if (!inFlight.contains(this)) {
                    return;
                }
                if (failure == null || failure instanceof LedgerException.NoSuchLedger) {
                    retryIfMoved(refresh);
                } else {
                    askAllBookies(() -> {
                        if (refresh.isDone()) {
                            retryIfMoved(refresh);
                        } else {
                            searchUntilRefreshed(refresh);
                        }
                    });
                }
            });
        }

        private void askAllBookies(Runnable notFound) {
            BiConsumer<@Nullable List<LedgerEntry>, @Nullable LedgerException> searched = (entries, closed) -> {
                if (entries != null) {
                    inFlight.remove(this);
                    result.accept(entries, null);
                } else if (closed != null) {
                    fail(closed);
                } else {
                    notFound.run();
                }
            };
            long confirmed = Math.min(last, tail.lastAddConfirmed());
            start(new Read(first, stride, confirmed, bytesMax, searched, Scope.ALL_BOOKIES));
        }

        private void retryIfMoved(Promise<Void> refresh) {
            Futures.whenDone(refresh, loop, (fresh, failure) -> {
                if (failure != null && search.certain()) {
                    // The metadata may be stale, so the entry cannot be declared lost.
                    fail(refreshFailure(failure));
                } else if (tail.metadata().fragmentOf(first).equals(fragment)) {
                    fail(notFoundFailure());
                } else if (inFlight.remove(this)) {
                    start(new Read(
                            first,
                            stride,
                            Math.min(last, fragmentEnd(first)),
                            bytesMax,
                            result,
                            Scope.REFRESHED_ENSEMBLE));
                }
            });
        }

        private LedgerException refreshFailure(Throwable failure) {
            return failure instanceof LedgerException.NoSuchLedger gone
                    ? gone
                    : new LedgerException.ReadFailed(
                            "entry %s of ledger %s is on none of the bookies that were known to have it, and the ledger's metadata cannot be refreshed (%s); try again"
                                    .formatted(first, ledger, failure.getMessage()),
                            failure);
        }

        private LedgerException notFoundFailure() {
            if (!search.certain() && denial != null) {
                // ReadFailed is retriable, which suits a denial because bookies reload their access rules.
                return new LedgerException.ReadFailed(
                        "cannot read entry %s: %s".formatted(first, denial.getMessage()), denial);
            }
            if (!search.certain()) {
                return new LedgerException.ReadFailed(
                        "entry %s of ledger %s cannot be read now (bookies: %s); %s"
                                .formatted(first, ledger, search, lastProblem == null ? "try again" : lastProblem),
                        null);
            }
            if (first > tail.lastAddConfirmed()) {
                return new LedgerException.NoSuchEntry(
                        "entry %s of ledger %s is not confirmed, and no bookie has it".formatted(first, ledger));
            }
            LOG.error("ledger={} entry={} is confirmed and lost: {}", ledger, first, search);
            clientLoop.readMetrics().onLost();
            reportLoss();
            return new LedgerException.DataLost(
                    "entry %s of ledger %s is lost although it was confirmed (bookies: %s); try to restore the bookies' disks, then force a repair"
                            .formatted(first, ledger, search));
        }

        /** Stores repair hints for the lost entry, so that auto-recovery searches for it (R62). */
        private void reportLoss() {
            List<RepairHint> hints = new ArrayList<>();
            for (int i = 0; i < replication.writeQuorum(); i++) {
                int slot = replication.slot(first, i);
                hints.add(new RepairHint(
                        fragment.firstEntry(), slot, fragment.bookies().get(slot), first, first));
            }
            Futures.whenDone(clientLoop.metadata().hints().add(ledger, hints, loop), loop, (noted, failure) -> {
                if (failure != null) {
                    LOG.warn(
                            "ledger={} entry={} could not store a repair hint for the lost entry: {}",
                            ledger,
                            first,
                            failure.getMessage());
                }
            });
        }
    }

    static LedgerException.Unauthorized denial(BookieId bookie, LedgerId ledger) {
        return new LedgerException.Unauthorized(
                LedgerException.Outcome.NOT_APPLIED,
                "bookie %s denied access to ledger %s; give this client the role 'read' in bookie.access.rules, under the identity that the bookie logs; a writer of streams also needs 'write' and 'recover'"
                        .formatted(bookie, ledger));
    }
}
