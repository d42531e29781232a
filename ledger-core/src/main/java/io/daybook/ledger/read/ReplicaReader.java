package io.daybook.ledger.read;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.ledger.BookieId;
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
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads entries in one answer of one bookie: of the best replica, as {@link ReplicaSelector} has it, the next one after an error, a second one when the first is
 * slow. If none has the first entry the ledger's record is looked up, and what it says now is tried once (R62). Belongs to the reader's loop.
 *
 * <p>Several entries come in one answer by a strided read where every bookie announces it, also of a striped ledger, where the entries of one answer are an
 * ensemble's size apart; else by a stock batch read where the ensemble is the write set; else each comes alone.
 *
 * <p><b>Buffers.</b> The caller owns the entries it is given; those of one answer share its memory.
 */
final class ReplicaReader {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaReader.class);

    /** What an entry takes in an answer beside its payload, about, bytes. */
    static final int RECORD_OVERHEAD = 64;

    private final LedgerId ledger;
    private final Replication replication;
    private final EntryDigest digest;
    private final TailWatch tail;
    private final ClientLoop home;
    private final Loop loop;
    private final ReplicaSelector replicas;
    private final Set<Read> open = new LinkedHashSet<>();

    /** Until a bookie hangs up on one. */
    private boolean stockBatches;

    private boolean stockBatchAnswered;

    private long payloadBytes = 1024;

    /** Set while reads are open: looks for late ones. */
    private Loop.@Nullable Timer timer;

    private long timerAtNanos;

    ReplicaReader(LedgerId ledger, EntryDigest digest, TailWatch tail, ClientLoop home, Loop loop) {
        this.ledger = ledger;
        this.replication = tail.metadata().replication();
        this.digest = digest;
        this.tail = tail;
        this.home = home;
        this.loop = loop;
        this.replicas = home.replicas();
        this.stockBatches = replication.ensemble() == replication.writeQuorum()
                && home.config().usesV2();
    }

    /** How far the entries of one answer are apart where {@code entry} is: 1, in a striped ledger the ensemble's size; 0 where each needs a request of its own. */
    int stride(long entry) {
        if (stockBatches) {
            return 1;
        }
        for (BookieId bookie : tail.metadata().fragmentOf(entry).bookies()) {
            if (!home.readsStrided(bookie)) {
                return 0;
            }
        }
        return replication.ensemble() == replication.writeQuorum() ? 1 : replication.ensemble();
    }

    /** Last entry of the fragment that holds {@code entry}; Long.MAX_VALUE for the last one. */
    long fragmentEnd(long entry) {
        for (Fragment fragment : tail.metadata().fragments()) {
            if (fragment.firstEntry() > entry) {
                return fragment.firstEntry() - 1;
            }
        }
        return Long.MAX_VALUE;
    }

    /** Bytes of payload that an entry has, going by the last ones. */
    long payloadBytes() {
        return payloadBytes;
    }

    /**
     * Reads entries {@code first}, {@code first + stride}, … to at most {@code last}, which are in one fragment.
     *
     * @param stride as {@link #stride} tells, or 1 with {@code last} equal to {@code first}
     * @param bytesMax of the answer; the first entry always comes
     * @param result gets one or more of them without a gap, or why the first could not be read; never inside this call
     */
    void read(
            long first,
            int stride,
            long last,
            long bytesMax,
            BiConsumer<@Nullable List<LedgerEntry>, @Nullable LedgerException> result) {
        start(new Read(first, stride, last, bytesMax, result, false));
    }

    /** Ends all reads with {@code why}. */
    void close(LedgerException why) {
        cancelTimer();
        for (Read read : new ArrayList<>(open)) {
            read.fail(why);
        }
    }

    private void start(Read read) {
        open.add(read);
        read.askNext();
        watchForLateReads();
    }

    // ---- late answers

    /** Looks at the open reads about twice within the time that a bookie has. */
    private void watchForLateReads() {
        if (open.isEmpty()) {
            return;
        }
        long delay = replicas.delayNanos();
        long at = loop.clock().nanos() + delay / 2 + 1;
        if (timer != null && timerAtNanos - at > delay) {
            // set when less was known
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
        for (Read read : new ArrayList<>(open)) {
            if (open.contains(read) && read.search.hedge(now)) {
                home.meters().onHedged();
                read.askNext();
            }
        }
        watchForLateReads();
    }

    /** One call of {@link #read} and where it stands: ask, verify, ask the next. */
    private final class Read {
        private final long first;
        private final int stride;
        private final long last;
        private final long bytesMax;
        private final BiConsumer<@Nullable List<LedgerEntry>, @Nullable LedgerException> result;
        private final boolean lookedUp;
        private final Fragment fragment;
        private final ReplicaSelector.Search search;
        private long answeredNanos;

        /** @param lookedUp whether the ledger's record was looked up for it */
        Read(
                long first,
                int stride,
                long last,
                long bytesMax,
                BiConsumer<@Nullable List<LedgerEntry>, @Nullable LedgerException> result,
                boolean lookedUp) {
            this.first = first;
            this.stride = stride;
            this.last = last;
            this.bytesMax = bytesMax;
            this.result = result;
            this.lookedUp = lookedUp;
            this.fragment = tail.metadata().fragmentOf(first);
            this.search =
                    replicas.search(ledger, replication, fragment, first, payloadBytes + RECORD_OVERHEAD, last > first);
        }

        void askNext() {
            BookieId bookie = search.next(loop.clock().nanos());
            if (bookie == null) {
                if (search.exhausted()) {
                    onNowhere();
                }
                return;
            }
            boolean several = last > first;
            int count = (int) Math.min(Integer.MAX_VALUE, (last - first) / stride + 1);
            if (several && home.readsStrided(bookie)) {
                ask(
                        bookie,
                        new Request.StridedRead(Tag.V2, ledger.value(), first, stride, count, bytesMax),
                        Response.StridedRead.class);
            } else if (several && stride == 1 && stockBatches) {
                ask(
                        bookie,
                        new Request.BatchRead(Tag.V2, ledger.value(), first, 0, count, bytesMax, false, null),
                        Response.BatchRead.class);
            } else {
                ask(bookie, Request.Read.plain(Tag.V2, ledger.value(), first), Response.Read.class);
            }
        }

        private <R extends Response> void ask(BookieId bookie, Request request, Class<R> kind) {
            Futures.whenDone(
                    home.bookies().call(bookie, request, kind, home.config().readTimeout()),
                    loop,
                    (answer, failure) -> {
                        if (answer != null) {
                            answeredNanos = loop.clock().nanos();
                            search.timed(bookie, answeredNanos);
                            stockBatchAnswered |= answer instanceof Response.BatchRead;
                            onAnswer(bookie, answer);
                        } else if (request instanceof Request.BatchRead && !stockBatchAnswered && open.remove(this)) {
                            LOG.debug(
                                    "ledger={} bookie={} no answer to a batch read, single reads from now on: {}",
                                    ledger,
                                    bookie,
                                    String.valueOf(failure));
                            // a bookie that does not know them hangs up
                            stockBatches = false;
                            start(new Read(first, 1, first, bytesMax, result, lookedUp));
                        } else {
                            onUnknown(bookie, String.valueOf(failure));
                        }
                    });
        }

        private void onAnswer(BookieId bookie, Response answer) {
            if (!open.contains(this)) {
                // another bookie was faster
                answer.release();
                return;
            }
            if (answer.status() != Status.OK) {
                answer.release();
                if (answer.status().certainNegative()) {
                    search.absent(bookie);
                    askNext();
                } else {
                    onUnknown(bookie, "answered " + answer.status());
                }
                return;
            }
            ArrayList<LedgerEntry> entries = new ArrayList<>(1);
            String damage = null;
            try {
                unpack(answer, entries);
            } catch (DigestMismatchException | MalformedFrameException damaged) {
                damage = String.valueOf(damaged.getMessage());
                LOG.warn(
                        "ledger={} entry={} bookie={} damaged copy: {}",
                        ledger,
                        first + (long) entries.size() * stride,
                        bookie,
                        damage);
                home.meters().onDamaged();
            }
            if (!entries.isEmpty()) {
                // what stands behind a damaged entry is left to another answer
                deliver(entries);
            } else if (damage != null) {
                search.damaged(bookie);
                askNext();
            } else {
                onUnknown(bookie, "answered with nothing");
            }
        }

        /** Moves the entries of {@code answer} that are wanted into {@code entries}, up to the first that is not as it was written; releases the rest. */
        private void unpack(Response answer, ArrayList<LedgerEntry> entries) {
            if (answer instanceof Response.StridedRead many && many.records() != null) {
                entries.ensureCapacity(Math.min(many.count(), 1 << 16));
                try {
                    Records walk = new Records(many.records());
                    for (long id = first; id <= last && walk.next(); id += stride) {
                        entries.add(digest.unpack(ledger.value(), id, walk.body()));
                    }
                } finally {
                    // the entries keep their parts
                    many.release();
                }
            } else if (answer instanceof Response.BatchRead many) {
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
            } else if (answer instanceof Response.Read one && one.body() != null) {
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
            // eight entries tell enough to forget those before them
            int count = Math.min(8, entries.size());
            payloadBytes = (payloadBytes * (8 - count) + bytes / entries.size() * count) / 8;
            tail.confirmed(confirmed);
            open.remove(this);
            home.meters().onRead(search.tookNanos(answeredNanos), search.asked());
            result.accept(entries, null);
        }

        private void onUnknown(BookieId bookie, String why) {
            // also when another bookie was faster: the next read shall know
            home.slow().admit(bookie, why);
            if (open.contains(this)) {
                LOG.debug("ledger={} entry={} bookie={} cannot be read there: {}", ledger, first, bookie, why);
                search.unknown(bookie);
                askNext();
            }
        }

        void fail(LedgerException why) {
            if (open.remove(this)) {
                home.meters().onUnread(why, search.asked());
                result.accept(null, why);
            }
        }

        // ---- an entry that none of its bookies delivered

        private void onNowhere() {
            if (lookedUp) {
                fail(missing());
                return;
            }
            Futures.whenDone(tail.lookedUp(), loop, (fresh, failure) -> {
                if (failure != null && search.certain()) {
                    // the record may be an old one
                    fail(unsure(failure));
                } else if (tail.metadata().fragmentOf(first).equals(fragment)) {
                    fail(missing());
                } else if (open.remove(this)) {
                    start(new Read(first, stride, Math.min(last, fragmentEnd(first)), bytesMax, result, true));
                }
            });
        }

        private LedgerException unsure(Throwable failure) {
            return failure instanceof LedgerException.NoSuchLedger gone
                    ? gone
                    : new LedgerException.ReadFailed(
                            "entry %s of ledger %s is on none of the bookies that were known to have it, and where it is now cannot be looked up (%s); try again"
                                    .formatted(first, ledger, failure.getMessage()),
                            failure);
        }

        private LedgerException missing() {
            if (!search.certain()) {
                return new LedgerException.ReadFailed(
                        "entry %s of ledger %s cannot be read now (bookies: %s); try again"
                                .formatted(first, ledger, search),
                        null);
            }
            if (first > tail.lastAddConfirmed()) {
                return new LedgerException.NoSuchEntry(
                        "entry %s of ledger %s is not there, and not confirmed".formatted(first, ledger));
            }
            LOG.error("ledger={} entry={} is confirmed and lost: {}", ledger, first, search);
            home.meters().onLost();
            noteLoss();
            return new LedgerException.DataLost(
                    "entry %s of ledger %s is lost although it was confirmed (bookies: %s); look for its disks, then force a repair"
                            .formatted(first, ledger, search));
        }

        /** Has somebody who repairs look for the first entry (R62). */
        private void noteLoss() {
            List<RepairHint> hints = new ArrayList<>();
            for (int i = 0; i < replication.writeQuorum(); i++) {
                int slot = replication.slot(first, i);
                hints.add(new RepairHint(
                        fragment.firstEntry(), slot, fragment.bookies().get(slot), first, first));
            }
            Futures.whenDone(home.metadata().hints().add(ledger, hints, loop), loop, (noted, failure) -> {
                if (failure != null) {
                    LOG.warn("ledger={} entry={} its loss was not noted: {}", ledger, first, failure.getMessage());
                }
            });
        }
    }
}
