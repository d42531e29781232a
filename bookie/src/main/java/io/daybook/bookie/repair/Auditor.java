package io.daybook.bookie.repair;

import io.daybook.base.config.Durations;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.RepairHint;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.BookieOrderStore;
import io.daybook.ledger.metadata.BookieOrders;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.BookieServiceInfo;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.LedgersByBookie;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.metadata.RegisteredBookie;
import io.daybook.ledger.metadata.RepairHintStore;
import io.daybook.ledger.metadata.RepairMarks;
import io.daybook.ledger.metadata.RepairReason;
import io.daybook.ledger.metadata.RepairSwitch;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.session.ClientLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the ledgers that lack copies and marks them: those of bookies that stay off the register, and those of which writers and readers have left hints. One for each
 * time that a bookie is elected: what it has to know it finds anew. Belongs to its loop.
 *
 * <p>It looks at once when something changes, and once a minute. Each look is a chain of steps, one look at a time.
 */
final class Auditor {
    private static final Logger LOG = LoggerFactory.getLogger(Auditor.class);
    private static final long LOOK_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);
    /** Who repairs may have taken a bookie for registered that was about to go. */
    private static final long MARK_AGAIN_NANOS = TimeUnit.MINUTES.toNanos(10);
    /** New ledgers may have been put on a bookie that was gone already, by clients that did not know. */
    private static final long REFRESH_NANOS = TimeUnit.HOURS.toNanos(1);
    /** Who changes closed ledgers without a mark, as some stock commands do, is found out then. */
    private static final long READ_ALL_NANOS = TimeUnit.DAYS.toNanos(1);
    /** Ledgers whose hints or marks are looked at together: one after the other, a look at many would take minutes. */
    private static final int AT_ONCE = 64;

    private final ClientLoop home;
    private final BookieRegistry registry;
    private final LedgerMetadataStore records;
    private final RepairHintStore hints;
    private final RepairMarks marks;
    private final RepairSwitch power;
    private final BookieOrderStore orders;
    private final RepairConfig config;
    private final Loop loop;
    private final List<MetaStore.Watch> watches;

    private final Map<BookieId, Long> awaySince = new TreeMap<>();
    private final Map<BookieId, Long> marked = new TreeMap<>(); // when the ledgers of bookies that are gone were
    private final Map<BookieId, String> incarnations = new TreeMap<>(); // of bookies that were registered
    private final Set<BookieId> forgetful = new TreeSet<>(); // that came back with less, until their ledgers are marked
    private final LedgersByBookie ledgers;
    private final CopyPatrol patrol;
    private final TombstoneExpiry expiry;
    private boolean read; // ledgers know all records
    private long refreshedNanos;
    private long readAllNanos;
    private int delayVersion = -1;

    private boolean closed;
    private boolean looking;
    private boolean again;
    private boolean troubled;
    private Loop.@Nullable Timer timer;

    Auditor(RepairAccess access, RepairConfig config) {
        this.registry = access.registry();
        this.home = access.home();
        this.records = home.metadata();
        this.hints = records.hints();
        this.marks = new RepairMarks(access.store(), access.store().cluster());
        this.power = new RepairSwitch(access.store(), access.store().cluster());
        this.orders = new BookieOrderStore(access.store(), access.store().cluster());
        this.config = config;
        this.loop = home.loop();
        this.ledgers = new LedgersByBookie(records, loop);
        this.patrol = new CopyPatrol(access, marks);
        this.expiry = new TombstoneExpiry(access);
        this.watches =
                List.of(registry.watch(this::look, loop), hints.watch(this::look, loop), power.watch(this::look, loop));
        look();
    }

    /** The office is another bookie's now, or this one stops. What is under way ends soon. */
    void close() {
        closed = true;
        watches.forEach(MetaStore.Watch::close);
        patrol.close();
        expiry.close();
        if (timer != null) {
            timer.cancel();
        }
    }

    // ---- one look

    private void look() {
        if (closed) {
            return;
        }
        if (looking) {
            again = true;
            return;
        }
        looking = true;
        again = false;
        Promise<Long> steps = power.on(loop).thenCompose(on -> {
            patrol.allow(on);
            return on ? power.delay(config.lostAfter(), loop).thenCompose(this::audit) : never();
        });
        Futures.whenDone(steps, loop, (nextNanos, failure) -> {
            looking = false;
            if (failure != null && !troubled && !closed) {
                LOG.warn("the ledgers cannot be audited, trying again: {}", failure.getMessage());
            }
            troubled = failure != null;
            if (again) {
                look();
            } else if (!closed) {
                lookIn(nextNanos == null ? RETRY_NANOS : nextNanos);
            }
        });
    }

    private void lookIn(long nanos) {
        if (timer != null) {
            timer.cancel();
        }
        timer = loop.schedule(Math.min(nanos, LOOK_NANOS), this::look);
    }

    private Promise<Long> never() {
        return loop.completed(Long.MAX_VALUE);
    }

    /** Completes with when to look again. */
    private Promise<Long> audit(Versioned<Duration> delay) {
        if (delayVersion < 0 && delay.value().toSeconds() != config.lostAfter().toSeconds()) {
            LOG.warn(
                    "a bookie counts as lost after {}, as the metadata of the cluster say, not after {} as configured here",
                    Durations.format(delay.value()),
                    Durations.format(config.lostAfter()));
        }
        boolean ordered = delayVersion >= 0 && delayVersion != delay.version(); // by an operator: look without delay
        return readRecords().thenCompose(known -> {
            Membership members = registry.members();
            if (!members.current()) {
                return never(); // a change of that is told
            }
            List<BookieId> back = marked.keySet().stream()
                    .filter(bookie -> members.find(bookie) != null)
                    .toList();
            noteRegistered(members);
            long lostNanos = ordered ? 0 : delay.value().toNanos();
            List<BookieId> overdue = new ArrayList<>();
            long[] next = {missing(members, lostNanos, overdue)};
            return forEach(back, bookie -> takeBack(bookie, !forgetful.contains(bookie)))
                    .thenCompose(taken -> forEach(away(overdue), bookie -> excuse(bookie, overdue, next)))
                    .thenCompose(taken -> overdue.isEmpty() && forgetful.isEmpty() ? taken() : refresh())
                    .thenCompose(
                            fresh -> forEach(List.copyOf(forgetful), bookie -> mark(bookie, RepairReason.INCOMPLETE)))
                    .thenCompose(done -> forEach(overdue, bookie -> mark(bookie, RepairReason.GONE)))
                    .thenCompose(done -> hints.ledgers(loop))
                    .thenCompose(hinted -> forEach(
                            hinted,
                            AT_ONCE,
                            // what has become of bookies is more urgent, and another look follows at once
                            () -> registry.members().equals(members),
                            this::workOff))
                    .thenApply(done -> {
                        delayVersion = delay.version();
                        return next[0];
                    });
        });
    }

    private Promise<Boolean> taken() {
        return loop.completed(true);
    }

    private Promise<Boolean> readRecords() {
        long now = loop.clock().nanos();
        if (read && now - readAllNanos >= READ_ALL_NANOS) {
            ledgers.forget();
            read = false;
        }
        if (!read) {
            readAllNanos = now;
            return refresh();
        }
        return now - refreshedNanos >= REFRESH_NANOS ? refresh() : taken();
    }

    private Promise<Boolean> refresh() {
        return ledgers.refresh(this::onRecord).thenApply(done -> {
            refreshedNanos = loop.clock().nanos();
            read = true;
            return true;
        });
    }

    private Promise<Boolean> onRecord(LedgerId ledger, LedgerMetadata record) {
        patrol.add(ledger, record);
        return checkSpread(ledger, record);
    }

    /** Marks a ledger whose copies could stand in more zones or racks, if that is wanted. */
    private Promise<Boolean> checkSpread(LedgerId ledger, LedgerMetadata record) {
        Set<BookieId> crowded = new TreeSet<>();
        if (config.spread() && record.closed()) {
            for (Fragment fragment : record.fragments()) {
                CopySpread.Move move = CopySpread.better(record.replication(), fragment, home);
                if (move != null) {
                    crowded.add(fragment.bookies().get(move.slot()));
                }
            }
        }
        if (crowded.isEmpty()) {
            return taken();
        }
        ledgers.unsettle(ledger);
        return marks.add(ledger, crowded, RepairReason.CROWDED, loop.clock().millis(), loop)
                .thenApply(done -> true);
    }

    /** Takes note of who is there, and of who has come back with less than it had: that is what another incarnation says (R2). */
    private void noteRegistered(Membership members) {
        for (Map<BookieId, RegisteredBookie> list : List.of(members.writable(), members.readOnly())) {
            list.forEach((bookie, registered) -> {
                String now = registered.properties().getOrDefault(BookieServiceInfo.INCARNATION, "");
                String before = incarnations.put(bookie, now);
                if (before != null && !before.equals(now)) {
                    forgetful.add(bookie);
                }
            });
        }
    }

    /** Collects the bookies that have been away for {@code lostNanos}; answers when the next one will have been. */
    private long missing(Membership members, long lostNanos, List<BookieId> overdue) {
        Set<BookieId> known = new TreeSet<>(ledgers.bookies());
        known.addAll(incarnations.keySet());
        known.removeIf(bookie -> members.find(bookie) != null);
        awaySince.keySet().retainAll(known);
        long now = loop.clock().nanos();
        long next = Long.MAX_VALUE;
        for (BookieId bookie : known) {
            Long before = marked.get(bookie);
            long left = before == null
                    ? awaySince.computeIfAbsent(bookie, first -> now) + lostNanos - now
                    : before + MARK_AGAIN_NANOS - now;
            if (left <= 0) {
                overdue.add(bookie);
            } else {
                next = Math.min(next, left);
            }
        }
        return next;
    }

    /** Those that count as lost now, or did before and have not returned. */
    private List<BookieId> away(List<BookieId> overdue) {
        Set<BookieId> away = new TreeSet<>(marked.keySet());
        away.addAll(overdue);
        return List.copyOf(away);
    }

    /** A bookie under maintenance is expected back: it does not count as lost before the time that its operator named. */
    private Promise<Boolean> excuse(BookieId bookie, List<BookieId> overdue, long[] next) {
        return orders.read(bookie, loop)
                .exceptionallyCompose(failure -> {
                    if (!(Futures.cause(failure) instanceof MalformedMetadataException)) {
                        return CompletableFuture.failedStage(failure);
                    }
                    LOG.warn("orders to bookie {} are disregarded: {}", bookie, failure.getMessage());
                    return loop.completed(BookieOrders.NONE);
                })
                .thenCompose(ordered -> {
                    long leftMillis = ordered.maintenanceMillis() - loop.clock().millis();
                    if (leftMillis <= 0) {
                        return taken();
                    }
                    overdue.remove(bookie);
                    next[0] = Math.min(next[0], TimeUnit.MILLISECONDS.toNanos(leftMillis));
                    return marked.remove(bookie) == null ? taken() : withdraw(bookie);
                });
    }

    // ---- marks

    private Promise<Boolean> mark(BookieId bookie, RepairReason reason) {
        int[] count = {0, 0};
        return ledgers.of(
                        bookie,
                        (ledger, record) -> {
                            if (reason == RepairReason.GONE && onlyCopies(record)) {
                                count[1]++;
                                return taken();
                            }
                            count[0]++;
                            ledgers.unsettle(ledger);
                            return marks.add(
                                            ledger,
                                            List.of(bookie),
                                            reason,
                                            loop.clock().millis(),
                                            loop)
                                    .thenApply(done -> true);
                        },
                        () -> !closed)
                .thenApply(all -> {
                    boolean first = true;
                    if (reason == RepairReason.GONE) {
                        first = marked.put(bookie, loop.clock().nanos()) == null;
                        if (count[0] + count[1] == 0) {
                            marked.remove(bookie);
                            incarnations.remove(bookie); // nothing needs it: if it returns, it begins anew
                        }
                    } else {
                        forgetful.remove(bookie);
                    }
                    if (first || count[0] > 0) {
                        LOG.warn("bookie {} {}: {} ledgers are marked for repair", bookie, reason.words(), count[0]);
                    }
                    if (first && count[1] > 0) {
                        LOG.error(
                                "{} ledgers with a write quorum of 1 have entries on bookie {} alone; bring it back, or its disks",
                                count[1],
                                bookie);
                    }
                    return all;
                });
    }

    /** Of which there is nothing to copy from: that is told once, not tried for ever (R77). */
    private static boolean onlyCopies(LedgerMetadata record) {
        return record.replication().writeQuorum() == 1 && !(record.closed() && record.lastEntry() < 0);
    }

    /** @param whole whether it has what it had; if that is not known, whoever repairs its ledgers asks it */
    private Promise<Boolean> takeBack(BookieId bookie, boolean whole) {
        marked.remove(bookie);
        if (!whole) {
            return taken();
        }
        LOG.info("bookie {} has returned: its ledgers need no repair", bookie);
        return withdraw(bookie);
    }

    private Promise<Boolean> withdraw(BookieId bookie) {
        return marks.list(loop)
                .thenCompose(all -> forEach(
                        all,
                        AT_ONCE,
                        () -> true,
                        ledger -> marks.withdraw(ledger, bookie, loop).thenApply(done -> true)));
    }

    // ---- hints

    /** Marks a ledger of which it was noted that copies are missing, once its fragment is sealed (R45). */
    private Promise<Boolean> workOff(LedgerId ledger) {
        return hints.read(ledger, loop)
                .thenCompose(noted -> records.read(ledger, loop).thenCompose(found -> {
                    if (found == null) {
                        return hints.remove(ledger, loop).thenApply(removed -> true);
                    }
                    List<RepairHint> moot = new ArrayList<>();
                    Set<BookieId> lacking = new TreeSet<>();
                    noted.forEach(hint -> sort(hint, found.value(), moot, lacking));
                    Promise<?> forgotten = moot.isEmpty() ? taken() : hints.forget(ledger, moot, loop);
                    return forgotten
                            .thenCompose(done -> lacking.isEmpty()
                                    ? loop.<Void>completed(null)
                                    : marks.add(
                                            ledger,
                                            lacking,
                                            RepairReason.INCOMPLETE,
                                            loop.clock().millis(),
                                            loop))
                            .thenApply(done -> true);
                }));
    }

    private void sort(RepairHint hint, LedgerMetadata record, List<RepairHint> moot, Set<BookieId> lacking) {
        List<Fragment> fragments = record.fragments();
        if (!record.closed() && record.lastFragment().firstEntry() == hint.fragment()) {
            return; // it is still written to
        }
        for (int i = 0; i < fragments.size(); i++) {
            long last = i < fragments.size() - 1 ? fragments.get(i + 1).firstEntry() - 1 : record.lastEntry();
            if (hint.concerns(fragments.get(i), last)) {
                if (registry.members().find(hint.bookie()) != null) {
                    lacking.add(hint.bookie());
                }
                return;
            }
        }
        moot.add(hint); // another bookie has got the copies, or the fragment was left out when the ledger was closed
    }

    /** One after the other. */
    private <T> Promise<Boolean> forEach(List<T> all, Function<T, Promise<Boolean>> step) {
        return forEach(all, 1, () -> true, step);
    }

    /** Some at a time, as long as {@code wanted}. */
    private <T> Promise<Boolean> forEach(
            List<T> all, int atOnce, BooleanSupplier wanted, Function<T, Promise<Boolean>> step) {
        Iterator<T> left = all.iterator();
        Promise<Boolean> done = taken();
        for (int i = 0; i < atOnce; i++) {
            Promise<Boolean> series = loop.promise();
            next(left, wanted, step, series);
            done = done.thenCompose(before -> series);
        }
        return done;
    }

    private <T> void next(
            Iterator<T> left, BooleanSupplier wanted, Function<T, Promise<Boolean>> step, Promise<Boolean> done) {
        if (closed || !left.hasNext() || !wanted.getAsBoolean()) {
            done.complete(true);
            return;
        }
        Futures.whenDone(step.apply(left.next()), loop, (stepped, failure) -> {
            if (failure != null) {
                done.completeExceptionally(failure);
            } else {
                next(left, wanted, step, done);
            }
        });
    }
}
