package io.daybook.cli.backup;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.LedgerRanges;
import io.daybook.ledger.metadata.RestoreReport;
import io.daybook.ledger.metadata.RestoreReport.Reason;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.Versioned;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;

/** Waits for the reports in which the bookies list the ledgers that the restored metadata does not account for. */
final class BookieReports {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** How long to wait for bookies that have joined after the backup, once all known bookies have reported. */
    private static final Duration SETTLE_TIME = Duration.ofSeconds(10);

    /** The number of consecutive ids without a ledger after which the search beyond a truncated report ends. */
    private static final int SEARCH_STEP = 10_000;

    private final RepairAccess access;
    private final RestoreReports store;
    private final Loop loop;
    private final SortedSet<BookieId> known = new TreeSet<>();
    private final SortedSet<BookieId> running = new TreeSet<>();
    private final SortedMap<BookieId, RestoreReport> complete = new TreeMap<>();

    BookieReports(RepairAccess access) {
        this.access = access;
        this.store = new RestoreReports(access.store(), access.store().cluster());
        this.loop = access.clientLoop().loop();
    }

    /**
     * Waits until all bookies of the cluster and the {@code expected} ones are running and have reported, or until
     * {@code wait} has passed. Returns a probe that treats the other bookies as doubts.
     *
     * @param justLoaded whether the bookies have only just begun to reconnect
     */
    BookieProbe await(Collection<BookieId> expected, Duration wait, boolean justLoaded) {
        known.addAll(expected);
        Deadline deadline = Deadline.after(loop.clock(), wait);
        List<BookieId> announced = List.of();
        List<BookieId> awaited = refresh();
        Deadline settled = Deadline.after(loop.clock(), justLoaded && !known.isEmpty() ? SETTLE_TIME : Duration.ZERO);
        while (!(awaited.isEmpty() && settled.expired(loop.clock())) && !deadline.expired(loop.clock())) {
            if (!awaited.isEmpty()) {
                settled = Deadline.after(loop.clock(), justLoaded ? SETTLE_TIME : Duration.ZERO);
            }
            if (!awaited.isEmpty() && !awaited.equals(announced)) {
                System.err.println("waiting for the reports of the bookies " + awaited);
                announced = awaited;
            }
            Async.on(loop, () -> Async.delay(loop, POLL_INTERVAL)).join();
            awaited = refresh();
        }
        System.err.printf(
                "%d of %d bookies have reported: %s%n",
                known.size() - awaited.size(),
                known.size(),
                known.stream().filter(this::ready).toList());
        BookieProbe probe = new BookieProbe(access.clientLoop(), known, running);
        awaited.forEach(bookie -> probe.doubtAll(
                "bookie %s %s".formatted(bookie, running.contains(bookie) ? "has not reported" : "is not running")));
        return probe;
    }

    /** Reads the bookies and their reports again, and returns the bookies that are not ready. */
    private List<BookieId> refresh() {
        known.addAll(access.registry().all(loop).join());
        complete.clear();
        for (Versioned<RestoreReport> each :
                Objects.requireNonNullElse(store.list(loop).join(), List.<Versioned<RestoreReport>>of())) {
            known.add(each.value().bookie());
            if (each.value().complete()) {
                complete.put(each.value().bookie(), each.value());
            }
        }
        running.clear();
        known.stream()
                .filter(bookie -> access.registry().members().find(bookie) != null)
                .forEach(running::add);
        return known.stream().filter(bookie -> !ready(bookie)).toList();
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

    /** Returns the ledgers without metadata, and possibly others. Searches a bookie whose report is truncated. */
    SortedSet<Long> missing(BookieProbe probe) {
        SortedSet<Long> ids = listed(Reason.MISSING);
        for (RestoreReport report : complete.values()) {
            LedgerRanges ranges = report.ledgers().get(Reason.MISSING);
            if (ranges != null && running.contains(report.bookie())) {
                search(probe, report.bookie(), ranges, ids);
            }
        }
        return ids;
    }

    private static void search(BookieProbe probe, BookieId bookie, LedgerRanges ranges, SortedSet<Long> into) {
        SortedSet<Long> listed = ranges.listed();
        long unlisted = ranges.count() - listed.size();
        if (unlisted == 0) {
            return;
        }
        List<LedgerId> stored;
        long from = listed.last() + 1;
        do {
            stored = probe.stored(
                    bookie,
                    LongStream.range(from, from + SEARCH_STEP)
                            .mapToObj(LedgerId::new)
                            .toList());
            stored.forEach(ledger -> into.add(ledger.value()));
            unlisted -= stored.size();
            from += SEARCH_STEP;
        } while (!stored.isEmpty());
        if (unlisted > 0) {
            probe.doubtAll("bookie %s has %d more unknown ledgers than its report lists".formatted(bookie, unlisted));
        }
    }

    /** Removes the {@code restored} ledgers from the reports, which the bookies themselves renew only once per hour. */
    void remove(Set<Long> restored) {
        for (RestoreReport report : complete.values()) {
            SortedMap<Reason, LedgerRanges> remaining = new TreeMap<>();
            report.ledgers().forEach((reason, ranges) -> {
                SortedSet<Long> ids = ranges.listed();
                if (ids.size() < ranges.count() || !ids.removeAll(restored)) {
                    remaining.put(reason, ranges);
                } else if (!ids.isEmpty()) {
                    remaining.put(reason, LedgerRanges.of(ids));
                }
            });
            if (!remaining.equals(report.ledgers())) {
                store.publish(new RestoreReport(report.bookie(), true, remaining), loop)
                        .join();
            }
        }
    }
}
