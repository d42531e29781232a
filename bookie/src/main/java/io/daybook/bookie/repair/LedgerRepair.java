package io.daybook.bookie.repair;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.repair.FragmentCopy.Destination;
import io.daybook.bookie.repair.UnreadableEntries.Split;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.RepairHint;
import io.daybook.ledger.metadata.BookieOrderStore;
import io.daybook.ledger.metadata.CasOutcome;
import io.daybook.ledger.metadata.DamagedEntries;
import io.daybook.ledger.metadata.RepairHintStore;
import io.daybook.ledger.metadata.RepairLocks;
import io.daybook.ledger.metadata.RepairMark;
import io.daybook.ledger.metadata.RepairMarks;
import io.daybook.ledger.metadata.RepairReason;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.placement.Choice;
import io.daybook.ledger.recover.RecoveryRun;
import io.daybook.ledger.session.ClientLoop;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs one marked ledger, from taking its lock to giving it back: reads the record, and for each sealed fragment chooses bookies in place of those that are gone,
 * copies, and only then changes the record (R73). A bookie that is there and lacks entries gets them back. Each step can be repeated; who dies in the middle leaves
 * copies that nobody asks for, and the mark. Belongs to its loop.
 */
final class LedgerRepair implements ClientLoop.Handle {
    private static final Logger LOG = LoggerFactory.getLogger(LedgerRepair.class);

    private final LedgerId ledger;
    private final RepairMarks marks;
    private final RepairLocks locks;
    private final RepairHintStore hintStore;
    private final BookieOrderStore orders;
    private final ClientLoop home;
    private final Loop loop;
    private final CopyPace pace;
    private final int overdueVersion;
    private final CopyListener listener;

    private final Set<Long> whole = new TreeSet<>(); // sealed fragments that need nothing more, by first entry
    private final Set<Long> apart = new TreeSet<>(); // those whose copies cannot stand further apart
    private final SortedMap<Long, String> obstacles = new TreeMap<>(); // those that have to wait, and for what
    private final Map<BookieId, LongPredicate> held =
            new TreeMap<>(); // what bookies that may lack entries have; without those that do not know
    private final Set<BookieId> staying = new TreeSet<>(); // that were to be emptied, and are not any more
    private RepairLocks.@Nullable Lock lock;
    private @Nullable RepairMark mark;
    private List<RepairHint> hints = List.of();
    private @Nullable FragmentCopy copying;
    private Set<BookieId> replacing = Set.of(); // bookies whose copies are being made anew
    private SortedMap<BookieId, Long> targets = new TreeMap<>(); // who gets them, and its incarnation before

    /** Told of what was copied. */
    @FunctionalInterface
    interface CopyListener {
        void onCopied(long entries, long bytes);
    }

    /** @param overdueVersion of the record of an unsealed ledger whose writer has had its grace (R72), −1 if none has */
    LedgerRepair(
            LedgerId ledger,
            RepairMarks marks,
            RepairLocks locks,
            BookieOrderStore orders,
            ClientLoop home,
            CopyPace pace,
            int overdueVersion,
            CopyListener listener) {
        this.ledger = ledger;
        this.marks = marks;
        this.locks = locks;
        this.orders = orders;
        this.hintStore = home.metadata().hints();
        this.home = home;
        this.loop = home.loop();
        this.pace = pace;
        this.overdueVersion = overdueVersion;
        this.listener = listener;
    }

    /** Begins; never fails. */
    Promise<RepairOutcome> start() {
        Promise<RepairOutcome> end = loop.promise();
        home.opened(this);
        Futures.whenDone(locks.take(ledger, loop), loop, (taken, failure) -> {
            if (taken == null) {
                home.left(this);
                end.complete(failure == null ? new RepairOutcome.Busy() : blocked(failure));
                return;
            }
            lock = taken;
            Promise<RepairOutcome> work = loop.completed(true).thenCompose(begun -> look());
            Futures.whenDone(work, loop, (outcome, broken) -> {
                home.left(this);
                RepairOutcome known = outcome != null ? outcome : blocked(Objects.requireNonNull(broken));
                Futures.whenDone(locks.release(taken, loop), loop, (released, kept) -> {
                    if (kept != null && !home.closed()) {
                        LOG.warn("ledger={} stays locked until the session ends: {}", ledger, kept.getMessage());
                    }
                    end.complete(known);
                });
            });
        });
        return end;
    }

    private static RepairOutcome blocked(Throwable failure) {
        return new RepairOutcome.Blocked(String.valueOf(failure.getMessage()));
    }

    /** A bookie that has returned has its copies still. */
    @Override
    public void onMembership() {
        FragmentCopy under = copying;
        if (under != null) {
            replacing.stream()
                    .filter(home.candidates()::registered)
                    .findFirst()
                    .ifPresent(back -> under.cancel(back + " has returned"));
        }
    }

    @Override
    public void onClientClosed() {
        if (copying != null) {
            copying.cancel("the bookie that copies is being stopped");
        }
    }

    // ---- what is to be done

    private Promise<RepairOutcome> look() {
        return marks.read(ledger, loop).thenCompose(found -> {
            if (found == null) {
                return done(new RepairOutcome.Unmarked());
            }
            mark = found;
            whole.clear();
            apart.clear();
            obstacles.clear();
            held.clear();
            staying.clear();
            return hintStore
                    .read(ledger, loop)
                    .thenCompose(noted -> {
                        hints = noted;
                        return findStaying(found.missing().keySet().iterator());
                    })
                    .thenCompose(known -> judgeAnew());
        });
    }

    /** One that takes new entries and has no other orders is not to be emptied any more; just after its start it may not have read them. */
    private Promise<Boolean> findStaying(Iterator<BookieId> marked) {
        while (marked.hasNext()) {
            BookieId bookie = marked.next();
            if (leaving(bookie) && home.candidates().writable().contains(bookie)) {
                return orders.read(bookie, loop).thenCompose(told -> {
                    if (!told.readOnly()) {
                        staying.add(bookie);
                    }
                    return findStaying(marked);
                });
            }
        }
        return loop.completed(true);
    }

    private Promise<RepairOutcome> judgeAnew() {
        return home.metadata().readLinearizable(ledger, loop).thenCompose(this::judge);
    }

    private Promise<RepairOutcome> judge(@Nullable Versioned<LedgerMetadata> now) {
        if (now == null) {
            return settled(); // deleted: there is nothing to repair (R77)
        }
        LedgerMetadata record = now.value();
        for (int i = 0; i < record.fragments().size(); i++) {
            Fragment fragment = record.fragments().get(i);
            if (!sealed(record, i) || obstacles.containsKey(fragment.firstEntry())) {
                continue;
            }
            if (!whole.contains(fragment.firstEntry())) {
                return repair(now, fragment, lastEntry(record, i));
            }
            if (!apart.contains(fragment.firstEntry())) {
                return spread(now, fragment, lastEntry(record, i));
            }
        }
        return record.closed() ? finished() : leaveToWriter(now);
    }

    /** What can be done now is done. */
    private Promise<RepairOutcome> finished() {
        return obstacles.isEmpty()
                ? settled()
                : keepMark(obstacles.values().stream().distinct().collect(Collectors.joining("; ")));
    }

    /** Notes for people {@code why} the mark stays. */
    private Promise<RepairOutcome> keepMark(String why) {
        return marks.explain(Objects.requireNonNull(mark), why, loop)
                .handle((noted, failure) -> new RepairOutcome.Blocked(why));
    }

    /** Leaves {@code fragment} for another time, and goes on with the others. */
    private Promise<RepairOutcome> leave(Versioned<LedgerMetadata> now, Fragment fragment, String why) {
        obstacles.put(fragment.firstEntry(), why);
        return judgeNext(now);
    }

    /** As {@link #judge}, in a task of its own: a ledger may have thousands of fragments that need nothing. */
    private Promise<RepairOutcome> judgeNext(Versioned<LedgerMetadata> now) {
        Promise<Boolean> turn = loop.promise();
        loop.execute(() -> turn.complete(true));
        return turn.thenCompose(come -> judge(now));
    }

    /** A writer has a while to replace a lost bookie (R72); as long as no other is free, it goes on without one, which a takeover would end. */
    private Promise<RepairOutcome> leaveToWriter(Versioned<LedgerMetadata> now) {
        Fragment written = now.value().lastFragment();
        List<Integer> lost = IntStream.range(0, written.bookies().size())
                .filter(slot -> gone(written.bookies().get(slot)))
                .boxed()
                .toList();
        if (lost.isEmpty()) {
            return finished();
        }
        Choice choice = replacements(now.value(), written, lost, new TreeMap<>());
        if (!choice.complete()) {
            return keepMark("no bookie can take its writer's entries: " + choice.explained());
        }
        return now.version() == overdueVersion ? takeOver(now) : done(new RepairOutcome.Written(now.version()));
    }

    /** Only what no writer and no recovery can change any more is copied or changed (R70). */
    private static boolean sealed(LedgerMetadata record, int fragment) {
        return record.closed() || fragment < record.fragments().size() - 1;
    }

    /** Of a sealed fragment; that all entries before the next one were confirmed is certain, whatever bookies know (R71). */
    private static long lastEntry(LedgerMetadata record, int fragment) {
        return fragment < record.fragments().size() - 1
                ? record.fragments().get(fragment + 1).firstEntry() - 1
                : record.lastEntry();
    }

    /** Whether {@code bookie} has left the register for so long that its copies count as lost. */
    private boolean gone(BookieId bookie) {
        return !home.candidates().registered(bookie) && marked(bookie, RepairReason.GONE);
    }

    /** Whether an operator wants the copies of {@code bookie} elsewhere; until they are, they are copied from. */
    private boolean leaving(BookieId bookie) {
        Set<RepairReason> reasons = Objects.requireNonNull(mark).missing().get(bookie);
        return reasons != null && reasons.contains(RepairReason.LEAVING) && !staying.contains(bookie);
    }

    /** Stock software gives no reasons, and may give no names: then anything may be meant. */
    private boolean marked(BookieId bookie, RepairReason reason) {
        SortedMap<BookieId, Set<RepairReason>> missing =
                Objects.requireNonNull(mark).missing();
        Set<RepairReason> reasons = missing.get(bookie);
        return reasons == null ? missing.isEmpty() : reasons.isEmpty() || reasons.contains(reason);
    }

    // ---- one fragment

    /** Replaces lost bookies first, since others that only lack entries may be away. */
    private Promise<RepairOutcome> repair(Versioned<LedgerMetadata> now, Fragment fragment, long last) {
        List<Integer> lost = new ArrayList<>();
        List<Integer> doubtful = new ArrayList<>();
        for (int slot = 0; slot < fragment.bookies().size(); slot++) {
            BookieId bookie = fragment.bookies().get(slot);
            if (gone(bookie) || leaving(bookie)) {
                lost.add(slot);
            } else if (marked(bookie, RepairReason.GONE)
                    || marked(bookie, RepairReason.INCOMPLETE)
                    || hinted(fragment, last, slot)) {
                doubtful.add(slot);
            }
        }
        if (!lost.isEmpty()) {
            SortedMap<Integer, BookieId> replacements = new TreeMap<>();
            Choice choice = replacements(now.value(), fragment, lost, replacements);
            if (!replacements.isEmpty()) {
                boolean all = replacements.size() == lost.size() && doubtful.isEmpty();
                return replace(now, fragment, last, replacements, UnreadableEntries.splitting(now.value()), all);
            }
            obstacles.put(fragment.firstEntry(), "no bookie can take the copies: " + choice.explained());
        }
        LedgerMetadata record = now.value();
        long end =
                record.closed() ? record.lastEntry() + 1 : record.lastFragment().firstEntry();
        return ask(fragment, end, doubtful.iterator()).thenCompose(told -> refill(now, fragment, last, doubtful));
    }

    private boolean hinted(Fragment fragment, long last, int slot) {
        return hints.stream().anyMatch(hint -> hint.slot() == slot && hint.concerns(fragment, last));
    }

    /** Asks the bookies of {@code slots} what they have of the ledger; removes those that do not tell. */
    private Promise<Boolean> ask(Fragment fragment, long end, Iterator<Integer> slots) {
        if (!slots.hasNext()) {
            return loop.completed(true);
        }
        BookieId bookie = fragment.bookies().get(slots.next());
        if (held.containsKey(bookie)) {
            return ask(fragment, end, slots);
        }
        return EntryList.ask(home, ledger, bookie, end, false).thenCompose(list -> {
            if (list.silence() == null) {
                held.put(bookie, list::contains);
            } else if (!list.suspect()) { // one that has lost something gets everything
                slots.remove();
                obstacles.put(fragment.firstEntry(), "%s may lack entries: it %s".formatted(bookie, list.silence()));
            }
            return ask(fragment, end, slots);
        });
    }

    /** Gives the bookies of {@code slots} what they lack. */
    private Promise<RepairOutcome> refill(
            Versioned<LedgerMetadata> now, Fragment fragment, long last, List<Integer> slots) {
        SortedMap<Integer, Destination> destinations = new TreeMap<>();
        for (int slot : slots) {
            BookieId bookie = fragment.bookies().get(slot);
            LongPredicate has = held.get(bookie);
            destinations.put(
                    slot,
                    has == null
                            ? new Destination(bookie, entry -> true, false)
                            : new Destination(bookie, has.negate(), true));
        }
        return copy(now, fragment, last, destinations, new TreeMap<>(), UnreadableEntries.skipping(now.value()), true);
    }

    /** @param all whether the fragment is whole then */
    private Promise<RepairOutcome> replace(
            Versioned<LedgerMetadata> now,
            Fragment fragment,
            long last,
            SortedMap<Integer, BookieId> replacements,
            UnreadableEntries unreadable,
            boolean all) {
        SortedMap<Integer, Destination> destinations = new TreeMap<>();
        replacements.forEach((slot, bookie) -> destinations.put(slot, new Destination(bookie, entry -> true, true)));
        return copy(now, fragment, last, destinations, replacements, unreadable, all);
    }

    /** Moves copies that stand too close to others, one slot after the other, as long as that helps. */
    private Promise<RepairOutcome> spread(Versioned<LedgerMetadata> now, Fragment fragment, long last) {
        boolean crowded = Objects.requireNonNull(mark).missing().values().stream()
                .anyMatch(reasons -> reasons.contains(RepairReason.CROWDED));
        CopySpread.Move move = crowded ? CopySpread.better(now.value().replication(), fragment, home) : null;
        if (move == null) {
            apart.add(fragment.firstEntry());
            return judgeNext(now);
        }
        return replace(
                now,
                fragment,
                last,
                new TreeMap<>(Map.of(move.slot(), move.to())),
                UnreadableEntries.refusing(now.value()),
                false);
    }

    private Promise<RepairOutcome> copy(
            Versioned<LedgerMetadata> now,
            Fragment fragment,
            long last,
            SortedMap<Integer, Destination> destinations,
            SortedMap<Integer, BookieId> replacements,
            UnreadableEntries unreadable,
            boolean all) {
        replacing = new TreeSet<>();
        replacements.keySet().stream()
                .map(fragment.bookies()::get)
                .filter(this::gone)
                .forEach(replacing::add);
        return locks.incarnations(replacements.values(), loop).thenCompose(known -> {
            targets = known;
            FragmentCopy copy = new FragmentCopy(
                    ledger, now.value(), fragment, last, destinations, this::gone, unreadable, home, pace);
            return run(copy, copied -> onCopied(now, fragment, last, replacements, all, copied));
        });
    }

    /** Bookies neither deliver nor take entries of a deleted ledger: that is no loss and no fault of theirs, and {@code next} does not hear of it. */
    private Promise<RepairOutcome> run(FragmentCopy copy, Function<FragmentCopy.Result, Promise<RepairOutcome>> next) {
        copying = copy;
        return copy.start().thenCompose(copied -> {
            copying = null;
            listener.onCopied(copied.entries(), copied.bytes());
            return copied.complete() || home.closed()
                    ? next.apply(copied)
                    : home.metadata()
                            .readLinearizable(ledger, loop)
                            .thenCompose(found -> found == null ? settled() : next.apply(copied));
        });
    }

    private Promise<RepairOutcome> onCopied(
            Versioned<LedgerMetadata> now,
            Fragment fragment,
            long last,
            SortedMap<Integer, BookieId> replacements,
            boolean all,
            FragmentCopy.Result copied) {
        if (!copied.lost().isEmpty()) {
            LOG.error(
                    "ledger={} entries that were confirmed are on none of their bookies any more: {}",
                    ledger,
                    copied.lost());
        }
        if (copied.obstacle() == null) {
            Split split = copied.unreadable().split(fragment, last, replacements);
            return commit(now, fragment, split, replacements, copied, all);
        }
        if (copied.refusing() != null) {
            home.quarantine().admit(copied.refusing(), copied.obstacle());
        }
        if (home.closed()) {
            return done(new RepairOutcome.Blocked(copied.obstacle()));
        }
        return replacing.stream().anyMatch(home.candidates()::registered)
                ? judgeAnew() // a bookie has returned
                : leave(now, fragment, copied.obstacle());
    }

    /** Chooses for all lost slots, or if there are too few bookies for the first that one can be found for. */
    private Choice replacements(
            LedgerMetadata record, Fragment fragment, List<Integer> lost, SortedMap<Integer, BookieId> chosen) {
        Choice all = home.replacements(record.replication(), fragment.bookies(), lost);
        if (all.complete()) {
            for (int i = 0; i < lost.size(); i++) {
                chosen.put(lost.get(i), all.bookies().get(i));
            }
            return all;
        }
        for (int slot : lost) {
            Choice one = home.replacements(record.replication(), fragment.bookies(), List.of(slot));
            if (one.complete()) {
                chosen.put(slot, one.bookies().get(0));
                return one;
            }
        }
        return all;
    }

    // ---- the record

    /**
     * Puts the new bookies into the record once they have everything; one write, which fails if the lock is lost (R73, R74). What nobody has any more is noted
     * as damage, and the ledger keeps its end; what cannot be read now keeps its bookies (R75).
     */
    private Promise<RepairOutcome> commit(
            Versioned<LedgerMetadata> now,
            Fragment fragment,
            Split split,
            SortedMap<Integer, BookieId> replacements,
            FragmentCopy.Result copied,
            boolean all) {
        LedgerMetadata next = DamagedEntries.note(
                replaced(now.value(), fragment, split.pieces()), copied.lost().lastByFirst());
        if (next == now.value()) {
            onSplit(split, copied.unreadable(), true);
            return judgeNext(now);
        }
        return locks.compareAndSet(Objects.requireNonNull(lock), next, now.version(), targets, loop)
                .thenCompose(outcome -> {
                    if (outcome instanceof CasOutcome.Applied applied) {
                        held.keySet().removeAll(replacements.values()); // they have more now
                        LOG.info(
                                "ledger={} entry={} copies of {} are on {} now",
                                ledger,
                                fragment.firstEntry(),
                                replacements.keySet().stream()
                                        .map(fragment.bookies()::get)
                                        .toList(),
                                replacements.values());
                        onSplit(split, copied.unreadable(), all);
                        return judge(applied.written());
                    }
                    if (outcome instanceof CasOutcome.Conflict conflict) {
                        return conflict.current().value().fragments().contains(fragment)
                                ? commit(
                                        conflict.current(),
                                        fragment,
                                        split,
                                        replacements,
                                        copied,
                                        all) // something else changed
                                : judge(conflict.current());
                    }
                    return judge(null);
                });
    }

    /** @param all whether nothing else is to be done for the pieces that do not wait */
    private void onSplit(Split split, UnreadableEntries unreadable, boolean all) {
        for (Fragment piece : split.pieces()) {
            if (split.waiting().contains(piece)) {
                obstacles.put(piece.firstEntry(), unreadable.words());
            } else if (all) {
                whole.add(piece.firstEntry());
            }
        }
    }

    /** {@code record} with {@code pieces} in place of a sealed fragment; the very same if that changes nothing. */
    private static LedgerMetadata replaced(LedgerMetadata record, Fragment fragment, List<Fragment> pieces) {
        if (pieces.equals(List.of(fragment))) {
            return record;
        }
        return record.withFragments(record.fragments().stream()
                .flatMap(each -> each.equals(fragment) ? pieces.stream() : Stream.of(each))
                .toList());
    }

    // ---- the ends

    /** Its writer has not replaced the lost bookie: the ledger is sealed in its place, and repaired like others. */
    private Promise<RepairOutcome> takeOver(Versioned<LedgerMetadata> now) {
        LOG.info("ledger={} is taken over: its writer has not replaced a bookie that is gone", ledger);
        return RecoveryRun.start(ledger, now, now.value().password(), home)
                .thenCompose(recovered -> judge(recovered.record()));
    }

    /** Takes back the mark, and the hints that were worked off. */
    private Promise<RepairOutcome> settled() {
        List<RepairHint> handled =
                hints.stream().filter(hint -> whole.contains(hint.fragment())).toList();
        return (handled.isEmpty() ? loop.<Void>completed(null) : hintStore.forget(ledger, handled, loop))
                .thenCompose(forgotten -> marks.done(Objects.requireNonNull(mark), loop))
                .thenCompose(removed -> removed ? done(new RepairOutcome.Done()) : look());
    }

    private Promise<RepairOutcome> done(RepairOutcome outcome) {
        return loop.completed(outcome);
    }
}
