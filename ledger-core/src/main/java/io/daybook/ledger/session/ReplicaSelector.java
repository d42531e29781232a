package io.daybook.ledger.session;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.Replication;
import io.daybook.ledger.placement.Quarantine;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the order in which the replicas of an entry are read, and decides when to send a speculative (hedged) read to
 * a second bookie.
 *
 * <p><b>Order.</b> Bookies that recently failed or were slow come after the others, and silent ones come last. Among
 * equally healthy bookies, those in the client's zone come first. Consecutive entries are grouped into <i>runs</i> of a
 * few megabytes. All entries of a run are read from the same bookies if possible, so that their disks read
 * sequentially.
 *
 * <p><b>Hedging.</b> A read is hedged after about twice the recent 99th percentile latency, which is measured
 * separately for single-entry and multi-entry reads. Only one read in twenty may be hedged, so that the load does not
 * double when all bookies are slow. After the maximum delay a read is always hedged, and its bookie is marked as slow.
 * A retry after an error is immediate and does not count as a hedge.
 *
 * <p>Thread safety: confined to one loop, whose readers share it.
 */
public final class ReplicaSelector {
    /** The size of a run of consecutive entries that prefer the same replica. */
    private static final long RUN_BYTES = 4 << 20;

    private static final long DELAY_MIN_NANOS = 2_000_000;

    /** A bookie counts as silent after the maximum hedge delay, or after this time if that is shorter. */
    private static final long SILENCE_MAX_NANOS = 1_000_000_000;

    /** On average, one read in this many may be hedged. */
    static final int READS_PER_HEDGE = 20;

    /** The maximum burst of hedged reads after a quiet period. */
    public static final int BURST = 10;

    private final Quarantine slow;
    private final ToLongFunction<BookieId> silentNanos;
    private final Predicate<BookieId> local;
    private final long delayMaxNanos;
    private final Latencies singleEntryLatencies = new Latencies();
    private final Latencies multiEntryLatencies = new Latencies();
    private int hedgeCredit = BURST * READS_PER_HEDGE;

    /**
     * Creates the selector.
     *
     * @param slow the bookies that recently failed or were slow
     * @param silentNanos returns for how long a bookie has sent nothing although a response was due
     * @param local returns whether a bookie is in the client's zone
     * @param delayMaxNanos the maximum hedge delay, which also applies until enough latencies are known
     */
    ReplicaSelector(
            Quarantine slow, ToLongFunction<BookieId> silentNanos, Predicate<BookieId> local, long delayMaxNanos) {
        this.slow = slow;
        this.silentNanos = silentNanos;
        this.local = local;
        this.delayMaxNanos = delayMaxNanos;
    }

    /** Returns whether reads should try {@code bookie} last. */
    public boolean isAvoided(BookieId bookie) {
        return penalty(bookie) > 0;
    }

    /**
     * Returns 0 for a healthy bookie, and a higher value the later a bookie should be tried. Under load all bookies can
     * count as slow, so silence must weigh more.
     */
    public long penalty(BookieId bookie) {
        long silence = silentNanos.applyAsLong(bookie);
        return (silence >= Math.min(delayMaxNanos, SILENCE_MAX_NANOS) ? silence : 0) + (slow.contains(bookie) ? 1 : 0);
    }

    /** Returns the sort key of {@code bookie}, lowest first. The zone only decides between equal penalties. */
    public long rank(BookieId bookie) {
        return 2 * penalty(bookie) + (local.test(bookie) ? 0 : 1);
    }

    /**
     * Starts a read that begins at {@code entry} in {@code fragment}.
     *
     * @param entryBytes the estimated size of an entry
     * @param multiEntry whether the request is for several entries
     */
    public Search search(
            LedgerId ledger,
            Replication replication,
            Fragment fragment,
            long entry,
            long entryBytes,
            boolean multiEntry) {
        hedgeCredit = Math.min(BURST * READS_PER_HEDGE, hedgeCredit + 1);
        int copies = replication.writeQuorum();
        BookieId[] order = new BookieId[copies];
        int preferred = preferred(ledger, replication, entry, entryBytes);
        long[] ranks = new long[copies];
        for (int i = 0; i < copies; i++) {
            BookieId bookie = fragment.bookies().get(replication.slot(entry, (preferred + i) % copies));
            long rank = rank(bookie);
            // A stable insertion sort, which reads each rank once, because other loops change them.
            int at = i;
            for (; at > 0 && ranks[at - 1] > rank; at--) {
                order[at] = order[at - 1];
                ranks[at] = ranks[at - 1];
            }
            order[at] = bookie;
            ranks[at] = rank;
        }
        return new Search(order, multiEntry);
    }

    /**
     * Returns the index in the write set of the replica to try first. The aim is to read each run of entries from as
     * few bookies as possible.
     *
     * <p>If the ledger is not striped, one bookie serves the whole run. Otherwise the slots are divided into groups of
     * {@code writeQuorum} adjacent slots. The last slot of a group stores every entry whose write set starts in that
     * group, so its bookie serves those entries. The next run uses other bookies.
     */
    private static int preferred(LedgerId ledger, Replication replication, long entry, long entryBytes) {
        int ensemble = replication.ensemble();
        int copies = replication.writeQuorum();
        long perRun = Math.max(16, Long.highestOneBit(Math.max(1, RUN_BYTES / Math.max(1, entryBytes))));
        long run = ledger.value() + entry / perRun;
        // The run starts at slot (run mod ensemble size).
        int offsetFromRunStart = (int) Math.floorMod(entry - run, (long) ensemble);
        if (copies == ensemble) {
            return (int) Math.floorMod(run - entry, (long) ensemble);
        }
        return copies - 1 - offsetFromRunStart % copies;
    }

    /** Returns the hedge delay for one kind of read. */
    private long delayNanos(boolean multiEntry) {
        Latencies latencies = multiEntry ? multiEntryLatencies : singleEntryLatencies;
        return latencies.known()
                ? Math.min(delayMaxNanos, Math.max(DELAY_MIN_NANOS, 2 * latencies.p99Nanos()))
                : delayMaxNanos;
    }

    /** Returns the shortest current hedge delay of any kind of read. */
    public long delayNanos() {
        return Math.min(delayNanos(false), delayNanos(true));
    }

    /**
     * The progress of one read through the replicas of its first entry: the bookies tried, their results, and the next
     * to try (R61).
     */
    public final class Search {
        private final BookieId[] order;
        private final boolean multiEntry;

        /** The number of bookies in {@link #order} that have been tried. */
        private int tried;

        private int finished;
        private int absent;
        private int unknown;
        private List<BookieId> damaged = List.of();
        private long firstRequestNanos;
        private long lastRequestNanos;

        /**
         * The bookie that was tried last, while its response is outstanding. Set to null when the bookie is marked as
         * slow.
         */
        private @Nullable BookieId awaited;

        private Search(BookieId[] order, boolean multiEntry) {
            this.order = order;
            this.multiEntry = multiEntry;
        }

        /**
         * Returns the next bookie to try, or null if none is left, and records {@code nanos} as the time of its
         * request.
         */
        @Nullable
        public BookieId next(long nanos) {
            if (tried == order.length) {
                return null;
            }
            firstRequestNanos = tried == 0 ? nanos : firstRequestNanos;
            lastRequestNanos = nanos;
            awaited = order[tried++];
            return awaited;
        }

        /**
         * Records the latency of a response with any status. Only the first bookie is sampled, because later ones are
         * tried only in unusual cases.
         */
        public void recordLatency(BookieId bookie, long nanos) {
            if (bookie.equals(order[0])) {
                (multiEntry ? multiEntryLatencies : singleEntryLatencies).add(nanos - firstRequestNanos);
            }
        }

        /** Records that {@code bookie} definitely lacks the entry. */
        public void absent(BookieId bookie) {
            finished(bookie);
            absent++;
        }

        /**
         * Records that {@code bookie} returned a copy that fails digest verification. That does not count as absence.
         */
        public void damaged(BookieId bookie) {
            finished(bookie);
            damaged = damaged.isEmpty() ? new ArrayList<>() : damaged;
            damaged.add(bookie);
        }

        /** Records that {@code bookie} failed or gave no definite response. */
        public void unknown(BookieId bookie) {
            finished(bookie);
            unknown++;
        }

        private void finished(BookieId bookie) {
            finished++;
            if (bookie.equals(awaited)) {
                awaited = null;
            }
        }

        /**
         * Returns whether to send a speculative read now because the last bookie is slow, and if so charges it to the
         * hedge budget.
         */
        public boolean hedge(long nanos) {
            long waited = nanos - lastRequestNanos;
            boolean late = waited >= delayMaxNanos;
            if (late && awaited != null) {
                slow.add(awaited, "slower than usual");
                awaited = null;
            }
            return tried < order.length && (late || waited >= delayNanos(multiEntry) && takeCredit());
        }

        private boolean takeCredit() {
            if (hedgeCredit < READS_PER_HEDGE) {
                return false;
            }
            hedgeCredit -= READS_PER_HEDGE;
            return true;
        }

        /** Returns the number of bookies that have been tried. */
        public int tried() {
            return tried;
        }

        /** Returns the time from the first request until {@code nanos}. */
        public long elapsedNanos(long nanos) {
            return nanos - firstRequestNanos;
        }

        /** Returns whether every bookie has responded or failed. */
        public boolean exhausted() {
            return finished == order.length;
        }

        /**
         * Returns whether every result so far was definite. Together with {@link #exhausted()}, this means that no
         * bookie has a valid copy (R62).
         */
        public boolean certain() {
            return unknown == 0;
        }

        @Override
        public String toString() {
            return "%d without it, %d with a damaged copy%s, %d without a definite response"
                    .formatted(absent, damaged.size(), damaged.isEmpty() ? "" : " " + damaged, unknown);
        }
    }

    /** A latency histogram with four buckets per power of two, in which older samples decay. */
    private static final class Latencies {
        /** The number of samples that is required for an estimate. */
        private static final int SAMPLES_MIN = 64;

        /** When the histogram reaches this many samples, all counts are halved. */
        private static final int DECAY_THRESHOLD = 4096;

        private final int[] counts = new int[4 * 64];
        private int total;

        boolean known() {
            return total >= SAMPLES_MIN;
        }

        void add(long nanos) {
            counts[bucketOf(Math.max(1, nanos))]++;
            total++;
            if (total >= DECAY_THRESHOLD) {
                total = 0;
                for (int i = 0; i < counts.length; i++) {
                    counts[i] /= 2;
                    total += counts[i];
                }
            }
        }

        /** Returns the approximate 99th percentile in nanoseconds. */
        long p99Nanos() {
            int above = total / 100;
            int at = counts.length - 1;
            for (int seen = counts[at]; at > 0 && seen <= above; seen += counts[at]) {
                at--;
            }
            int power = at / 4;
            return power < 2 ? 1L << power : (4L + at % 4 + 1) << (power - 2);
        }

        private static int bucketOf(long nanos) {
            int power = 63 - Long.numberOfLeadingZeros(nanos);
            int quarter = power < 2 ? 0 : (int) (nanos >>> (power - 2)) & 3;
            return 4 * power + quarter;
        }
    }
}
