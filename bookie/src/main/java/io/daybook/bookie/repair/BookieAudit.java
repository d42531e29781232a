package io.daybook.bookie.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.ClusterClock;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.metadata.RegisteredBookie;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.identity.OperatorCommandStore;
import io.daybook.ledger.metadata.identity.OperatorCommands;
import io.daybook.ledger.metadata.repair.AuditState;
import io.daybook.ledger.metadata.repair.BookieStateStore;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.ledger.metadata.repair.RepairReason;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Marks the ledgers of bookies that have lost data or have been down for too long. It compares the bookie registry with
 * the {@link AuditState} that the metadata stores for each bookie:
 *
 * <pre>
 * registry                stored state       action
 * up, new incarnation     any                mark its ledgers as incomplete, then store the incarnation
 * up, same incarnation    lost               withdraw its marks, then store that it is up
 * down                    below lost-after   add the elapsed time to its stored downtime
 * down                    overdue or lost    store that it is lost, then mark its ledgers as gone
 * down, in maintenance    lost               withdraw its marks, then store that it is not lost
 * </pre>
 *
 * <p>The steps are ordered so that the stored state calls for the same action until that action is complete. The next
 * auditor therefore repeats an action that was interrupted.
 *
 * <p>Thread safety: confined to its loop.
 */
final class BookieAudit {
    private static final Logger LOG = LoggerFactory.getLogger(BookieAudit.class);
    private static final int PARALLELISM = 64;

    /**
     * How often the downtime of a bookie is stored. When the auditor changes, at most this much downtime goes
     * uncounted.
     */
    private static final Duration DOWNTIME_SAVE_INTERVAL = Duration.ofSeconds(10);

    /**
     * How often the ledgers of a lost bookie are marked again. A repair or a client with an outdated view of the
     * registry may have placed more copies on the bookie.
     */
    private static final Duration MARK_AGAIN_INTERVAL = Duration.ofMinutes(10);

    private final SameClusterStore metadata;
    private final BookieStateStore<AuditState> store;
    private final OperatorCommandStore commandStore;
    private final RepairMarks marks;
    private final LedgerIndex ledgers;
    private final BooleanSupplier elected;
    private final Loop loop;

    /** A cache of {@link #store}. */
    private final Map<BookieId, AuditState> states = new TreeMap<>();

    /** Bookies that have been registered, and may have received copies that are not in the {@link LedgerIndex} yet. */
    private final Set<BookieId> knownBookies = new TreeSet<>();

    /** For each bookie that is down, the time up to which its downtime has been counted. */
    private final Map<BookieId, Long> countedNanos = new TreeMap<>();

    /** When this auditor last marked the ledgers of each lost bookie. */
    private final Map<BookieId, Long> markedNanos = new TreeMap<>();

    private int lastDelayVersion = -1;

    BookieAudit(RepairAccess access, RepairMarks marks, LedgerIndex ledgers, BooleanSupplier elected) {
        this.metadata = access.store();
        this.store = AuditState.in(access.store(), access.store().cluster());
        this.commandStore =
                new OperatorCommandStore(access.store(), access.store().cluster());
        this.marks = marks;
        this.ledgers = ledgers;
        this.elected = elected;
        this.loop = access.clientLoop().loop();
    }

    void onMembership(Membership members) {
        knownBookies.addAll(members.writable().keySet());
        knownBookies.addAll(members.readOnly().keySet());
        // The downtime starts from zero again after a bookie has been up, however briefly.
        countedNanos.keySet().removeIf(bookie -> members.find(bookie) != null);
    }

    /**
     * Audits every bookie, and completes with the time until the next round is needed.
     *
     * @param indexIsFresh whether the metadata of all ledgers was read after the registry changed to {@code members}
     */
    Promise<Duration> run(Membership members, Versioned<Duration> lostAfter, boolean indexIsFresh) {
        onMembership(members);
        Set<BookieId> bookies = new TreeSet<>(knownBookies);
        bookies.addAll(ledgers.bookies());
        Round round = new Round(lostAfter, indexIsFresh);
        return Async.forEachWhile(
                        loop,
                        bookies,
                        1,
                        elected,
                        bookie -> load(bookie).thenCompose(state -> {
                            RegisteredBookie registered = members.find(bookie);
                            return registered == null
                                    ? round.auditDown(bookie, state)
                                    : round.auditUp(bookie, state, AuditState.incarnationOf(registered));
                        }))
                .thenApply(done -> {
                    lastDelayVersion = lostAfter.version();
                    return round.untilNext;
                });
    }

    /** One pass over all bookies. */
    private final class Round {
        private final Versioned<Duration> lostAfter;
        private boolean indexIsFresh;
        private Duration untilNext = MARK_AGAIN_INTERVAL;

        Round(Versioned<Duration> lostAfter, boolean indexIsFresh) {
            this.lostAfter = lostAfter;
            this.indexIsFresh = indexIsFresh;
        }

        Promise<Void> auditUp(BookieId bookie, AuditState state, long incarnation) {
            markedNanos.remove(bookie);
            Promise<Void> action = loop.completed(null);
            if (incarnation != state.incarnation()) {
                action = readAllOnce().thenCompose(done -> markIncomplete(bookie));
            } else if (state.lost()) {
                LOG.info("bookie {} has returned with its data; its marks are withdrawn", bookie);
                action = withdrawMarks(bookie);
            }
            return action.thenCompose(done -> save(bookie, state, AuditState.up(incarnation)));
        }

        Promise<Void> auditDown(BookieId bookie, AuditState state) {
            long now = loop.clock().nanos();
            Long counted = countedNanos.put(bookie, now);
            // Setting lost-after changes the version of its node. If that happens while a bookie is down, the bookie
            // counts as lost immediately.
            int firstVersion = state.delayVersion() >= 0
                    ? state.delayVersion()
                    : lastDelayVersion >= 0 ? lastDelayVersion : lostAfter.version();
            Duration downFor = state.lost() || counted == null
                    ? state.downFor()
                    : state.downFor().plusNanos(now - counted);
            Duration remaining = lostAfter.value().minus(downFor);
            if (!state.lost() && firstVersion == lostAfter.version() && remaining.compareTo(Duration.ZERO) > 0) {
                runAgainWithin(remaining);
                runAgainWithin(DOWNTIME_SAVE_INTERVAL);
                return save(bookie, state, new AuditState(state.incarnation(), downFor, firstVersion, false));
            }
            return maintenanceLeft(bookie).thenCompose(maintenance -> {
                boolean lost = maintenance.compareTo(Duration.ZERO) <= 0;
                AuditState next = new AuditState(state.incarnation(), downFor, firstVersion, lost);
                if (lost) {
                    return save(bookie, state, next).thenCompose(saved -> markLostIfDue(bookie));
                }
                runAgainWithin(maintenance);
                markedNanos.remove(bookie);
                return (state.lost() ? withdrawMarks(bookie) : loop.<Void>completed(null))
                        .thenCompose(done -> save(bookie, state, next));
            });
        }

        private Promise<Void> markLostIfDue(BookieId bookie) {
            Long marked = markedNanos.get(bookie);
            if (marked == null) {
                return readAllOnce().thenCompose(done -> markLost(bookie, true));
            }
            return loop.clock().nanos() - marked < MARK_AGAIN_INTERVAL.toNanos()
                    ? loop.completed(null)
                    : ledgers.refresh().thenCompose(done -> markLost(bookie, false));
        }

        private Promise<Void> readAllOnce() {
            return indexIsFresh ? loop.completed(null) : ledgers.readAll().thenRun(() -> indexIsFresh = true);
        }

        private void runAgainWithin(Duration time) {
            untilNext = time.compareTo(untilNext) < 0 ? time : untilNext;
        }
    }

    /**
     * Marks all ledgers of a bookie that has lost data. Existing marks are renewed, because a repair in flight may have
     * copied entries that the bookie has lost since.
     */
    private Promise<Void> markIncomplete(BookieId bookie) {
        int[] count = {0};
        return ledgers.forEachOn(bookie, elected, (ledger, metadata) -> {
                    count[0]++;
                    return marks.renew(
                            ledger,
                            Set.of(bookie),
                            RepairReason.INCOMPLETE,
                            loop.clock().millis(),
                            loop);
                })
                .thenRun(() -> LOG.info("bookie {} has lost data: {} ledgers are marked for repair", bookie, count[0]));
    }

    private Promise<Void> markLost(BookieId bookie, boolean first) {
        int[] marked = {0};
        int[] irreparable = {0};
        return ledgers.forEachOn(bookie, elected, (ledger, metadata) -> {
                    if (hasSingleCopies(metadata)) {
                        irreparable[0]++;
                        return loop.completed(null);
                    }
                    marked[0]++;
                    return marks.add(
                            ledger,
                            Set.of(bookie),
                            RepairReason.GONE,
                            loop.clock().millis(),
                            loop);
                })
                .thenRun(() -> {
                    markedNanos.put(bookie, loop.clock().nanos());
                    if (first || marked[0] > 0) {
                        LOG.warn("bookie {} is lost: {} ledgers are marked for repair", bookie, marked[0]);
                    }
                    if (first && irreparable[0] > 0) {
                        LOG.error(
                                "{} ledgers with a write quorum of 1 have entries only on bookie {} and cannot be repaired; bring the bookie or its disks back",
                                irreparable[0],
                                bookie);
                    }
                    if (!first && marked[0] + irreparable[0] == 0) {
                        forget(bookie);
                    }
                });
    }

    /**
     * Returns whether the ledger has entries with only one copy. Such a ledger cannot be repaired, so it is logged once
     * and is not marked for repair (R77).
     */
    private static boolean hasSingleCopies(LedgerMetadata metadata) {
        return metadata.replication().writeQuorum() == 1 && !(metadata.closed() && metadata.lastEntry() < 0);
    }

    /** Stops auditing a bookie that no ledger uses, until it registers again or appears in a ledger's metadata. */
    private void forget(BookieId bookie) {
        knownBookies.remove(bookie);
        states.remove(bookie);
        countedNanos.remove(bookie);
        markedNanos.remove(bookie);
    }

    private Promise<Void> withdrawMarks(BookieId bookie) {
        return marks.list(loop)
                .thenCompose(marked -> Async.forEachWhile(
                        loop, marked, PARALLELISM, elected, ledger -> marks.withdraw(ledger, bookie, loop)));
    }

    private Promise<Duration> maintenanceLeft(BookieId bookie) {
        return commandStore
                .read(bookie, loop)
                .recover(MalformedMetadataException.class, failure -> {
                    LOG.warn(
                            "ignoring the unreadable operator commands for bookie {}: {}",
                            bookie,
                            failure.getMessage());
                    return OperatorCommands.NONE;
                })
                .thenCompose(commands -> timeUntil(commands.maintenanceUntilMillis()));
    }

    /**
     * Returns the time until a wall-clock deadline. It checks the cluster's clock, so that a slow local clock cannot
     * suspend repairs for longer than the operator requested.
     */
    private Promise<Duration> timeUntil(long millis) {
        return millis <= loop.clock().millis()
                ? loop.completed(Duration.ZERO)
                : ClusterClock.checkOnce(metadata, metadata.cluster(), loop)
                        .thenApply(clock -> Duration.ofMillis(millis - clock.latestMillis()));
    }

    private Promise<AuditState> load(BookieId bookie) {
        AuditState cached = states.get(bookie);
        if (cached != null) {
            return loop.completed(cached);
        }
        return store.read(bookie, loop)
                .recover(MalformedMetadataException.class, failure -> {
                    LOG.warn(
                            "the audit state of bookie {} is unreadable and is reset: {}",
                            bookie,
                            failure.getMessage());
                    return AuditState.up(AuditState.FIRST_INCARNATION);
                })
                .thenApply(state -> {
                    states.put(bookie, state);
                    return state;
                });
    }

    /**
     * Stores a bookie's audit state. Does nothing if this bookie is no longer the auditor, because the action that
     * precedes the save may then have stopped halfway.
     */
    private Promise<Void> save(BookieId bookie, AuditState current, AuditState next) {
        if (next.equals(current) || !elected.getAsBoolean()) {
            return loop.completed(null);
        }
        return store.update(bookie, stored -> next, loop)
                .recover(MalformedMetadataException.class, failure -> {
                    LOG.debug("cannot store the audit state of bookie {}: {}", bookie, failure.getMessage());
                    return next;
                })
                .thenAccept(saved -> states.put(bookie, next));
    }
}
