package io.daybook.ledger.metadata;

import io.daybook.base.config.Durations;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Gauge;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.base.time.CheckedClock;
import io.daybook.base.time.Clock;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A wall clock that is checked every minute against the clock of the metadata store. The store's time is read from the
 * creation time of an ephemeral node. Between checks, the monotonic clock advances the result, so a jump of the local
 * wall clock has no effect on {@link #millis}.
 *
 * <p>If the local clock and the store's clock disagree, a majority vote decides which is right. The votes are the times
 * that bookies publish, and the result of the previous check. After a tie, {@link #millis} follows the earlier clock.
 * The earlier clock is the safer choice because record timestamps never decrease: after one timestamp in the future,
 * all later records would get that same timestamp.
 *
 * <p>Thread safety: all methods may be called from any thread.
 */
public final class ClusterClock implements CheckedClock, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterClock.class);
    private static final Duration CHECK_INTERVAL = Duration.ofMinutes(1);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);
    private static final long TOLERANCE_MILLIS = TOLERANCE.toMillis();
    private static final String VOTER_PREFIX = "bookie-";
    private static final int VOTERS_MAX = 9;
    private static final int SAMPLES_MAX = 3;
    private static final int TIES_RETRIED_MAX = 60;

    /**
     * The result of a check. All times refer to the moment {@code nanos} of the monotonic clock.
     *
     * @param storeMillis a lower bound of the store's time
     * @param confirmed whether a second clock agrees with {@code bestMillis}
     */
    private record Estimate(
            long nanos, long localMillis, long storeMillis, long bestMillis, long latestMillis, boolean confirmed) {
        long elapsedMillis(Clock clock) {
            return TimeUnit.NANOSECONDS.toMillis(clock.nanos() - nanos);
        }
    }

    /** A reading of both clocks at {@code nanos}. The store's time is only known to within the request's duration. */
    private record Sample(long nanos, long localMillis, long storeMillisMin, long storeMillisMax) {
        /** Returns the difference between the clocks, which is positive if the local clock is ahead. */
        long skewMillis() {
            return localMillis - Math.max(storeMillisMin, Math.min(storeMillisMax, localMillis));
        }
    }

    /** The range in which a voter's time lies. */
    private record Vote(long millisMin, long millisMax) {

        /** Returns 1 if the whole range is closer to the local time, -1 if it is closer to the store's, and otherwise 0. */
        int preference(long localTime, long storeTime) {
            int first = Long.signum(Math.abs(millisMin - storeTime) - Math.abs(millisMin - localTime));
            int last = Long.signum(Math.abs(millisMax - storeTime) - Math.abs(millisMax - localTime));
            return first == last ? first : 0;
        }
    }

    private final MetaStore store;
    private final String directory;
    private final @Nullable BookieId voter;
    private final Loop loop;
    private final Clock local;
    private final Gauge skewSeconds;
    private final PeriodicTask checks;

    private volatile @Nullable Estimate estimate;
    private volatile @Nullable Estimate estimateBeforeJump;
    private volatile MetaStore.@Nullable Watch sessionWatch;
    private boolean skewed;
    private int ties;
    // Until then, votes can be from before a jump of the store's clock, so their age is unknown.
    private @Nullable Deadline votesOutdatedUntil;
    private Duration nextCheck = RETRY_INTERVAL;

    private ClusterClock(
            MetaStore store,
            String root,
            String role,
            @Nullable BookieId voter,
            Clock local,
            Loop loop,
            Metrics metrics) {
        this.store = store;
        this.directory =
                (store instanceof SameClusterStore same ? same.cluster().ownRoot() : root) + "/clocks";
        this.voter = voter;
        this.loop = loop;
        this.local = local;
        this.skewSeconds = metrics.gauge("daybook.clock.skew.seconds", "role", role);
        this.checks = new PeriodicTask(
                loop, "comparison with the clock of the metadata store", () -> nextCheck, this::runCheck);
    }

    /**
     * Creates a clock that returns the unchecked time of {@code local} until it is {@link #ready}.
     *
     * @param root the parent of the clock nodes if {@code store} is not a {@link SameClusterStore}
     * @param role the value of the {@code role} label of the skew metric
     */
    public static ClusterClock create(
            MetaStore store, String root, String role, Clock local, Loop loop, Metrics metrics) {
        return new ClusterClock(store, root, role, null, local, loop, metrics);
    }

    /**
     * Starts the clock of a bookie, which also publishes its time as a vote.
     *
     * @param root the parent of the clock nodes if {@code store} is not a {@link SameClusterStore}
     */
    public static ClusterClock startVoter(MetaStore store, String root, BookieId bookie, Loop loop, Metrics metrics) {
        ClusterClock clock = new ClusterClock(store, root, "bookie", bookie, loop.clock(), loop, metrics);
        // The vote is an ephemeral node, so a new session needs a new one.
        clock.sessionWatch = store.watchSession(state -> clock.checks.trigger(), loop);
        clock.checks.start(Duration.ZERO);
        return clock;
    }

    /**
     * Checks the clock of {@code loop} once, for immediate use, and reports no skew. Fails with {@link MetaException}.
     */
    public static Promise<CheckedClock> checkOnce(MetaStore store, ClusterLayout cluster, Loop loop) {
        ClusterClock clock =
                new ClusterClock(store, cluster.ownRoot(), "once", null, loop.clock(), loop, new Metrics());
        clock.checks.close();
        return Async.on(loop, clock::sample).thenCompose(clock::decide).thenApply(result -> {
            clock.estimate = result;
            return clock;
        });
    }

    /** Starts the checks, and completes once one has succeeded. Fails with {@link MetaException}. */
    public Promise<Void> ready() {
        return estimate == null ? checks.runNow() : loop.completed(null);
    }

    @Override
    public long nanos() {
        return local.nanos();
    }

    @Override
    public long millis() {
        Estimate last = estimate;
        long now = local.millis();
        if (last == null) {
            return now;
        }
        checkIfJumped(last, now);
        long expected = last.bestMillis() + last.elapsedMillis(local);
        return Math.abs(now - expected) <= TOLERANCE_MILLIS ? now : expected;
    }

    @Override
    public long earliestMillis() {
        Estimate last = estimate;
        return last == null ? 0 : Math.min(local.millis(), last.storeMillis() + last.elapsedMillis(local));
    }

    @Override
    public long latestMillis() {
        Estimate last = estimate;
        long now = local.millis();
        if (last == null) {
            return now;
        }
        long latest = Math.max(millis(), last.latestMillis() + last.elapsedMillis(local));
        return checkIfJumped(last, now) ? Math.max(latest, now) : latest;
    }

    /** Returns the time of the unchecked local clock. */
    public long localMillis() {
        return local.millis();
    }

    /**
     * Returns whether the local wall clock has jumped since {@code last}, and if so requests one early check. The jump
     * may be correct, because the monotonic clock stops while a machine is suspended.
     */
    private boolean checkIfJumped(Estimate last, long nowMillis) {
        boolean jumped = Math.abs(nowMillis - last.localMillis() - last.elapsedMillis(local)) > TOLERANCE_MILLIS;
        if (jumped && !last.equals(estimateBeforeJump)) {
            estimateBeforeJump = last;
            checks.trigger();
        }
        return jumped;
    }

    /** Completes with the creation time of a ledger by the store's clock, or with null if that is unknown. */
    public Promise<@Nullable Long> ledgerCreatedMillis(LedgerId ledger, Loop caller) {
        if (!(store instanceof SameClusterStore same)) {
            return caller.completed(null);
        }
        return store.getLinearizable(
                        same.cluster().root() + same.cluster().tree().path(ledger), caller)
                .<@Nullable Long>thenApply(node -> node == null ? null : node.createdMillis());
    }

    /** Stops checking. The clock can still be read. */
    @Override
    public void close() {
        MetaStore.Watch watch = sessionWatch;
        if (watch != null) {
            watch.close();
        }
        checks.close();
        checks.stopped().thenRun(() -> skewSeconds.set(0));
    }

    private Promise<Void> runCheck() {
        // A check that fails or ends in a tie is repeated soon. After a restore, the votes of the bookies appear late.
        nextCheck = RETRY_INTERVAL;
        return sample().thenCompose(sample -> decide(sample).thenAccept(result -> {
            estimate = result;
            ties = result.confirmed() ? 0 : Math.min(ties + 1, TIES_RETRIED_MAX);
            nextCheck = result.confirmed() || ties == TIES_RETRIED_MAX ? CHECK_INTERVAL : RETRY_INTERVAL;
            report(sample.skewMillis(), result);
        }));
    }

    private Promise<Estimate> decide(Sample sample) {
        long localTime = sample.localMillis();
        long storeTime = sample.storeMillisMin();
        Estimate last = estimate;
        if (last != null) {
            long expected = last.storeMillis() + TimeUnit.NANOSECONDS.toMillis(sample.nanos() - last.nanos());
            if (Math.abs(storeTime - expected) > 2 * TOLERANCE_MILLIS) {
                votesOutdatedUntil = Deadline.after(local, CHECK_INTERVAL);
            }
        }
        if (Math.abs(sample.skewMillis()) <= TOLERANCE_MILLIS) {
            return loop.completed(new Estimate(
                    sample.nanos(), localTime, storeTime, localTime, Math.max(localTime, storeTime), true));
        }
        return readVotes(sample).thenApply(votes -> {
            long localVoteLead = votes.stream()
                    .mapToLong(vote -> vote.preference(localTime, storeTime))
                    .sum();
            long best = localVoteLead == 0 ? Math.min(localTime, storeTime) : localVoteLead > 0 ? localTime : storeTime;
            long latest = localVoteLead == 0
                    ? Math.max(localTime, sample.storeMillisMax())
                    : localVoteLead > 0 ? localTime : sample.storeMillisMax();
            return new Estimate(sample.nanos(), localTime, storeTime, best, latest, localVoteLead != 0);
        });
    }

    private void report(long skewMillis, Estimate result) {
        skewSeconds.set(skewMillis / 1_000);
        boolean wasSkewed = skewed;
        skewed = Math.abs(skewMillis) > TOLERANCE_MILLIS;
        if (skewed && !wasSkewed) {
            LOG.warn(
                    "clock skew: this machine is {} {} the metadata store; timestamps follow the clock of {}, and"
                            + " nothing expires before both clocks allow it; synchronize the clocks",
                    Durations.format(Duration.ofSeconds(Math.abs(skewMillis) / 1_000)),
                    skewMillis > 0 ? "ahead of" : "behind",
                    result.bestMillis() == result.localMillis() ? "this machine" : "the metadata store");
        } else if (wasSkewed && !skewed) {
            LOG.info("the clock of this machine agrees with the clock of the metadata store again");
        }
    }

    // ---- reading the other clocks

    private Promise<Sample> sample() {
        return sample(SAMPLES_MAX);
    }

    /**
     * Takes a sample, and repeats it if the request was slow. The duration of the request limits the accuracy of the
     * estimate.
     */
    private Promise<Sample> sample(int samplesLeft) {
        return sampleOnce()
                .thenCompose(sample ->
                        samplesLeft > 1 && sample.storeMillisMax() - sample.storeMillisMin() > TOLERANCE_MILLIS
                                ? sample(samplesLeft - 1)
                                : loop.completed(sample));
    }

    private Promise<Sample> sampleOnce() {
        long sentNanos = local.nanos();
        return MetaFailures.recover(
                        createNode(),
                        Kind.NO_NODE,
                        () -> store.ensure(directory, loop).thenCompose(done -> createNode()))
                .thenCompose(path -> {
                    long nanos = local.nanos();
                    long millis = local.millis();
                    long requestMillis = TimeUnit.NANOSECONDS.toMillis(nanos - sentNanos) + 1;
                    return creationTime(path)
                            .whenComplete((created, failure) -> deleteProbe(path))
                            .thenApply(created -> new Sample(nanos, millis, created, created + requestMillis));
                });
    }

    private Promise<String> createNode() {
        if (voter == null) {
            return store.create(directory + "/probe-", new byte[0], Mode.EPHEMERAL_SEQUENTIAL, loop);
        }
        String path = directory + "/" + VOTER_PREFIX + voter.value();
        return MetaFailures.recover(
                        store.delete(path, MetaStore.ANY_VERSION, loop), Kind.NO_NODE, () -> loop.completed(null))
                .thenCompose(done -> store.create(
                        path,
                        ByteBuffer.allocate(Long.BYTES).putLong(local.millis()).array(),
                        Mode.EPHEMERAL,
                        loop));
    }

    /**
     * Reads a node's creation time. A voter reuses the same path, so it reads linearizably to avoid seeing the node of
     * its previous check.
     */
    private Promise<Long> creationTime(String path) {
        Promise<@Nullable Node> read = voter == null ? store.get(path, loop) : loop.completed(null);
        return read.thenCompose(node -> node == null ? store.getLinearizable(path, loop) : read)
                .thenApply(node -> {
                    if (node == null) {
                        throw new MetaException(Kind.UNAVAILABLE, "node %s expired with its session".formatted(path));
                    }
                    return node.createdMillis();
                });
    }

    private void deleteProbe(String path) {
        if (voter == null) {
            store.delete(path, MetaStore.ANY_VERSION, loop)
                    .onComplete(
                            done -> {}, failure -> LOG.debug("node {} will expire with its session", path, failure));
        }
    }

    /** Completes with the voters' times as of {@code sample}. */
    private Promise<List<Vote>> readVotes(Sample sample) {
        List<Vote> votes = new ArrayList<>();
        Estimate last = estimate;
        if (last != null && last.confirmed()) {
            long millis = last.bestMillis() + TimeUnit.NANOSECONDS.toMillis(sample.nanos() - last.nanos());
            votes.add(new Vote(millis, millis));
        }
        return store.children(directory, loop)
                .thenApply(names -> names == null
                        ? List.<String>of()
                        : names.stream()
                                .filter(name -> name.startsWith(VOTER_PREFIX))
                                .filter(name -> voter == null || !name.equals(VOTER_PREFIX + voter.value()))
                                .limit(VOTERS_MAX)
                                .toList())
                .thenCompose(names -> Async.forEach(
                        loop,
                        names,
                        VOTERS_MAX,
                        name -> store.get(directory + "/" + name, loop).thenAccept(node -> {
                            if (node != null && node.data().length == Long.BYTES) {
                                votes.add(vote(node, sample));
                            }
                        })))
                .thenApply(done -> votes);
    }

    /**
     * Advances a vote by its age. A vote is renewed at every check, so a larger or negative age means that the store's clock has jumped, and
     * that the age is unknown.
     */
    private Vote vote(Node node, Sample sample) {
        long millis = ByteBuffer.wrap(node.data()).getLong();
        long age = sample.storeMillisMin() - node.createdMillis();
        boolean outdated = votesOutdatedUntil != null && !votesOutdatedUntil.expired(local);
        return !outdated && age >= -TOLERANCE_MILLIS && age <= CHECK_INTERVAL.toMillis() + TOLERANCE_MILLIS
                ? new Vote(millis + age, millis + age)
                : new Vote(millis, millis + CHECK_INTERVAL.toMillis());
    }
}
