package io.daybook.bookie.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.metadata.repair.CopyRisks;
import io.daybook.ledger.metadata.repair.LedgersByBookie;
import io.daybook.ledger.metadata.repair.RepairMark;
import io.daybook.ledger.metadata.repair.RepairMarks;
import io.daybook.ledger.session.ClientLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether one bookie can be stopped now: whether every ledger stays readable and recoverable without it, and
 * whether writers can continue. It changes nothing and reserves nothing.
 *
 * <p>A registration outlives a crashed bookie by the session timeout, so another bookie counts as available only if it
 * also responds. {@link LedgerStopCheck} examines each ledger.
 *
 * <p>Thread safety: an instance is used once, and is confined to the loop of the {@link RepairAccess}.
 */
public final class StopCheck {
    private static final int PARALLELISM = 64;
    private static final int EXAMPLES_MAX = 5;

    /** No ledger has this id, so a request for it only shows whether a bookie responds. */
    private static final LedgerId PROBE = new LedgerId(Long.MAX_VALUE);

    private final RepairAccess access;
    private final ClientLoop client;
    private final Loop loop;
    private final BookieId bookie;
    private final LongConsumer progress;
    private final RepairMarks marks;

    private final SortedMap<BookieId, String> unavailable = new TreeMap<>();
    private final SortedSet<BookieId> writable = new TreeSet<>();
    private final SortedMap<String, Obstacle> obstacles = new TreeMap<>();
    private long examined;
    private long ledgersOnBookie;
    private int openEnsembleMax;
    private int closedEnsembleMax;

    /** What stopping the bookie would cause. */
    public enum Consequence {
        /** Some entries have no other available copy. */
        UNREADABLE,
        /** An open ledger could not be recovered if its writer failed. */
        UNRECOVERABLE,
        /** A writer would lose its ack quorum, or there are already too few bookies for new ledgers. */
        UNWRITABLE,
        /** The consequences cannot be determined. */
        UNKNOWN
    }

    /**
     * One reason not to stop the bookie.
     *
     * @param consequence what would happen
     * @param cause why it would happen, such as "bookie b2 is down"
     * @param ledgers the number of affected ledgers; 0 if the obstacle is not about particular ledgers
     * @param examples the ids of the first few of them
     */
    public record Obstacle(Consequence consequence, String cause, long ledgers, List<Long> examples) {}

    /**
     * The result of a check.
     *
     * @param ledgers the number of ledgers that have a copy on the bookie
     * @param writableAfter the number of other bookies that are writable and respond
     * @param ensemble the number of writable bookies that new ledgers need, judging by the existing ones
     * @param obstacles the reasons not to stop the bookie
     */
    public record Verdict(long ledgers, int writableAfter, int ensemble, List<Obstacle> obstacles) {
        /** Returns whether the bookie can be stopped. */
        public boolean ok() {
            return obstacles.isEmpty();
        }
    }

    private StopCheck(RepairAccess access, BookieId bookie, LongConsumer progress) {
        this.access = access;
        this.client = access.clientLoop();
        this.loop = client.loop();
        this.bookie = bookie;
        this.progress = progress;
        this.marks = new RepairMarks(access.store(), access.store().cluster());
    }

    /**
     * Runs a check. May be called from any thread. The promise fails if the metadata store is unavailable.
     *
     * @param access the connection to the cluster
     * @param bookie the bookie that is to be stopped
     * @param progress receives the number of ledgers examined so far, on the loop
     */
    public static Promise<Verdict> run(RepairAccess access, BookieId bookie, LongConsumer progress) {
        StopCheck check = new StopCheck(access, bookie, progress);
        return Async.on(check.loop, check::run);
    }

    private Promise<Verdict> run() {
        Membership members = access.registry().members();
        // The risks are read before the marks. The auditor may meanwhile resolve a risk by marking the ledgers, and in
        // the opposite order both reads could miss the problem.
        return probe(members)
                .thenCompose(
                        done -> CopyRisks.read(access.store(), access.store().cluster(), access.registry(), loop))
                .thenCompose(risks ->
                        marks.list(loop).thenCompose(marked -> checkLedgers(members, risks, new TreeSet<>(marked))))
                .thenCompose(done -> access.registry().all(loop))
                .thenApply(known -> verdict(members, known));
    }

    private Promise<Void> probe(Membership members) {
        SortedSet<BookieId> others = new TreeSet<>(members.writable().keySet());
        others.addAll(members.readOnly().keySet());
        others.remove(bookie);
        return Async.forEach(
                loop,
                others,
                PARALLELISM,
                other -> EntryList.probe(client, PROBE, other, 0).thenAccept(list -> {
                    String problem = list.problem();
                    if (problem != null) {
                        unavailable.put(other, problem);
                    } else if (!members.readOnly().containsKey(other)) {
                        writable.add(other);
                    }
                }));
    }

    private Promise<Void> checkLedgers(Membership members, CopyRisks risks, SortedSet<LedgerId> marked) {
        LedgerStopCheck.Others others = new LedgerStopCheck.Others(
                members, unavailable, writable, risks.of(CopyRisks.Kind.WIPED), risks.of(CopyRisks.Kind.SUSPECT));
        LedgersByBookie all = new LedgersByBookie(client.metadata(), loop);
        return all.refresh((ledger, metadata) -> {
                    progress.accept(++examined);
                    noteEnsemble(metadata);
                    if (!LedgersByBookie.listsBookie(metadata, bookie)) {
                        return loop.completed(null);
                    }
                    ledgersOnBookie++;
                    Promise<@Nullable RepairMark> mark =
                            marked.contains(ledger) ? marks.read(ledger, loop) : loop.completed(null);
                    return mark.thenCompose(
                                    found -> new LedgerStopCheck(client, bookie, others, ledger, metadata, found).run())
                            .thenAccept(
                                    found -> found.forEach((consequence, cause) -> add(consequence, cause, ledger)));
                })
                .thenRun(() -> {
                    if (all.hasUnreadable()) {
                        add(Consequence.UNKNOWN, "the metadata of some ledgers is malformed", null);
                    }
                });
    }

    private void noteEnsemble(LedgerMetadata metadata) {
        int ensemble = metadata.replication().ensemble();
        if (metadata.closed()) {
            closedEnsembleMax = Math.max(closedEnsembleMax, ensemble);
        } else {
            openEnsembleMax = Math.max(openEnsembleMax, ensemble);
        }
    }

    private void add(Consequence consequence, String cause, @Nullable LedgerId ledger) {
        String key = consequence.ordinal() + cause;
        Obstacle before = obstacles.getOrDefault(key, new Obstacle(consequence, cause, 0, List.of()));
        List<Long> examples = new ArrayList<>(before.examples());
        if (ledger != null && examples.size() < EXAMPLES_MAX) {
            examples.add(ledger.value());
        }
        obstacles.put(key, new Obstacle(consequence, cause, before.ledgers() + (ledger == null ? 0 : 1), examples));
    }

    /**
     * A cluster with exactly as many bookies as an ensemble must be able to restart them, so the stopped bookie alone
     * may prevent new ledgers. If another bookie is missing too, this stop would prolong an outage.
     */
    private Verdict verdict(Membership members, List<BookieId> known) {
        if (!members.current()) {
            add(Consequence.UNKNOWN, "the list of registered bookies is not current", null);
        }
        int used = openEnsembleMax > 0 ? openEnsembleMax : closedEnsembleMax;
        int ensemble = used > 0 ? used : Replication.DEFAULT.ensemble();
        SortedMap<BookieId, String> missing = new TreeMap<>(unavailable);
        known.stream().filter(id -> members.find(id) == null).forEach(id -> missing.put(id, LedgerStopCheck.DOWN));
        members.readOnly().keySet().forEach(id -> missing.putIfAbsent(id, LedgerStopCheck.READ_ONLY));
        if (LedgerStopCheck.isWritable(members, bookie) && writable.size() + 1 < ensemble && !missing.isEmpty()) {
            add(Consequence.UNWRITABLE, LedgerStopCheck.describe(missing), null);
        }
        return new Verdict(ledgersOnBookie, writable.size(), ensemble, List.copyOf(obstacles.values()));
    }
}
