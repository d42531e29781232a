package io.daybook.backup.reconcile;

import io.daybook.backup.Reporter;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.LedgerRanges;
import io.daybook.ledger.metadata.RestoreReport;
import io.daybook.ledger.metadata.RestoreReport.Reason;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.identity.BookieIdentity;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Waits for the reports in which the bookies list the ledgers that the restored metadata does not account for. */
final class BookieReports {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** How long to wait for bookies that have joined after the backup, once all known bookies have reported. */
    private static final Duration SETTLE_TIME = Duration.ofSeconds(10);

    /** The number of consecutive ids without a ledger after which the search beyond a truncated report ends. */
    private static final int SEARCH_STEP = 10_000;

    private static final int PARALLELISM = 16;

    private final RepairAccess access;
    private final Reporter reporter;
    private final RestoreReports store;
    private final Loop loop;
    private final SortedSet<BookieId> known = new TreeSet<>();
    private final SortedSet<BookieId> running = new TreeSet<>();
    private final SortedMap<BookieId, RestoreReport> complete = new TreeMap<>();

    BookieReports(RepairAccess access, Reporter reporter) {
        this.access = access;
        this.reporter = reporter;
        this.store = new RestoreReports(access.store(), access.store().cluster());
        this.loop = access.clientLoop().loop();
    }

    /**
     * Waits until all bookies of the cluster and the expected ones are running and have reported, or until the wait has
     * passed. Completes with a probe that treats the other bookies as doubts.
     */
    Promise<BookieProbe> await(RestoreOptions options) {
        known.addAll(options.joined());
        Promise<List<BookieId>> ended = loop.promise();
        poll(options, Deadline.after(loop.clock(), options.waitMax()), null, List.of(), ended);
        return ended.thenApply(awaited -> {
            reporter.message("%d of %d bookies have reported: %s"
                    .formatted(
                            known.size() - awaited.size(),
                            known.size(),
                            known.stream().filter(this::ready).toList()));
            BookieProbe probe = new BookieProbe(access.clientLoop(), known, running);
            awaited.forEach(
                    bookie -> probe.doubtAll(bookie, running.contains(bookie) ? "has not reported" : "is not running"));
            return probe;
        });
    }

    /** @param settling when the wait for unknown bookies ends, or null if the last poll missed a known bookie */
    private void poll(
            RestoreOptions options,
            Deadline deadline,
            @Nullable Deadline settling,
            List<BookieId> announced,
            Promise<List<BookieId>> ended) {
        refresh(options)
                .onComplete(
                        awaited -> {
                            Deadline settled = !awaited.isEmpty()
                                    ? null
                                    : settling != null
                                            ? settling
                                            : Deadline.after(
                                                    loop.clock(),
                                                    options.justLoaded() && !known.isEmpty()
                                                            ? SETTLE_TIME
                                                            : Duration.ZERO);
                            if (deadline.expired(loop.clock()) || (settled != null && settled.expired(loop.clock()))) {
                                ended.complete(awaited);
                                return;
                            }
                            if (!awaited.isEmpty() && !awaited.equals(announced)) {
                                reporter.message("waiting for the reports of the bookies " + awaited);
                            }
                            loop.schedule(
                                    POLL_INTERVAL.toNanos(), () -> poll(options, deadline, settled, awaited, ended));
                        },
                        ended::completeExceptionally);
    }

    /** Reads the bookies and their reports again, and completes with the bookies that are not ready. */
    private Promise<List<BookieId>> refresh(RestoreOptions options) {
        return access.registry()
                .all(loop)
                .thenAccept(known::addAll)
                .thenCompose(done -> store.list(loop))
                .thenApply(reports -> {
                    complete.clear();
                    for (Versioned<RestoreReport> each :
                            Objects.requireNonNullElse(reports, List.<Versioned<RestoreReport>>of())) {
                        known.add(each.value().bookie());
                        if (each.value().complete()) {
                            complete.put(each.value().bookie(), each.value());
                        }
                    }
                    running.clear();
                    known.stream()
                            .filter(bookie -> access.registry().members().find(bookie) != null)
                            .forEach(running::add);
                    for (BookieId bookie : options.decommissioned()) {
                        if (!known.contains(bookie)) {
                            throw new StreamException.Invalid(
                                    "bookie %s is named as decommissioned, but the backup has only the bookies %s"
                                            .formatted(bookie, known));
                        }
                    }
                    known.removeIf(bookie -> options.decommissioned().contains(bookie) && !running.contains(bookie));
                    return known.stream().filter(bookie -> !ready(bookie)).toList();
                });
    }

    /** Finds the running bookies that may have lost data since they had the given incarnations. */
    Promise<List<BookieId>> changedBookies(Map<BookieId, Long> incarnations) {
        List<BookieId> changed = new ArrayList<>();
        return Async.forEach(
                        loop,
                        List.copyOf(running),
                        PARALLELISM,
                        bookie -> access.store()
                                .getLinearizable(
                                        BookieIdentity.path(access.store().cluster(), bookie), loop)
                                .thenAccept(node -> {
                                    if (node != null
                                            && BookieIdentity.decode(node.data())
                                                            .incarnation()
                                                    > incarnations.getOrDefault(bookie, 1L)) {
                                        changed.add(bookie);
                                    }
                                }))
                .thenApply(done -> changed);
    }

    private boolean ready(BookieId bookie) {
        return running.contains(bookie) && complete.containsKey(bookie);
    }

    /** Returns the ledgers that any bookie has listed for {@code reason}. A long list lacks its highest ids. */
    SortedSet<Long> listed(Reason reason) {
        SortedSet<Long> ids = new TreeSet<>();
        for (RestoreReport report : complete.values()) {
            LedgerRanges ranges = report.ledgers().get(reason);
            if (ranges != null) {
                ids.addAll(ranges.listed());
            }
        }
        return ids;
    }

    /** Finds the ledgers without metadata, and possibly others. Searches a bookie whose report is truncated. */
    Promise<SortedSet<Long>> missing(BookieProbe probe) {
        SortedSet<Long> ids = listed(Reason.MISSING);
        return Async.forEach(loop, List.copyOf(complete.values()), 1, report -> {
                    LedgerRanges ranges = report.ledgers().get(Reason.MISSING);
                    long unlisted = ranges == null
                            ? 0
                            : ranges.count() - ranges.listed().size();
                    return ranges == null || unlisted == 0 || !running.contains(report.bookie())
                            ? loop.completed(null)
                            : search(probe, report.bookie(), ranges.listed().last() + 1, unlisted, ids);
                })
                .thenApply(done -> ids);
    }

    private Promise<Void> search(BookieProbe probe, BookieId bookie, long from, long unlisted, SortedSet<Long> into) {
        return probe.stored(
                        bookie,
                        LongStream.range(from, from + SEARCH_STEP)
                                .mapToObj(LedgerId::new)
                                .toList())
                .thenCompose(stored -> {
                    stored.forEach(ledger -> into.add(ledger.value()));
                    if (!stored.isEmpty()) {
                        return search(probe, bookie, from + SEARCH_STEP, unlisted - stored.size(), into);
                    }
                    if (unlisted > 0) {
                        probe.doubtAll(bookie, "has %d more unknown ledgers than its report lists".formatted(unlisted));
                    }
                    return loop.completed(null);
                });
    }

    /** Removes the {@code restored} ledgers from the reports, which the bookies themselves renew only once per hour. */
    Promise<Void> remove(Set<Long> restored) {
        return Async.forEach(loop, List.copyOf(complete.values()), 1, report -> {
            SortedMap<Reason, LedgerRanges> remaining = new TreeMap<>();
            report.ledgers().forEach((reason, ranges) -> {
                SortedSet<Long> ids = ranges.listed();
                if (ids.size() < ranges.count() || !ids.removeAll(restored)) {
                    remaining.put(reason, ranges);
                } else if (!ids.isEmpty()) {
                    remaining.put(reason, LedgerRanges.of(ids));
                }
            });
            return remaining.equals(report.ledgers())
                    ? loop.completed(null)
                    : store.publish(new RestoreReport(report.bookie(), true, remaining), loop);
        });
    }
}
