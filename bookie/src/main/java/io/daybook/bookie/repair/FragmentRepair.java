package io.daybook.bookie.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.repair.FragmentCopy.Destination;
import io.daybook.bookie.repair.UnreadableEntries.Split;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.CasOutcome;
import io.daybook.ledger.metadata.DamagedEntries;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.repair.RepairLocks;
import io.daybook.ledger.metadata.repair.RepairReason;
import io.daybook.ledger.placement.Choice;
import io.daybook.ledger.session.ClientLoop;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes the steps of a {@link RepairPlan} that copy entries, and records their progress. A new bookie is put into
 * the ledger's metadata only after all its copies are durable (R73).
 *
 * <p>Each step completes with the ledger's latest known metadata, or with null if the ledger was deleted.
 *
 * <p>Thread safety: an instance serves one repair attempt under one lock, and is confined to its loop.
 */
final class FragmentRepair {
    private static final Logger LOG = LoggerFactory.getLogger(FragmentRepair.class);

    private final LedgerRepair.Context context;
    private final ClientLoop client;
    private final Loop loop;
    private final RepairLocks.Lock lock;
    private final LedgerId ledger;
    private final RepairPlan.Request request;
    private final RepairPlan.Bookies bookies;

    /** The first entry ids of the fragments that have all their copies. */
    private final Set<Long> complete = new TreeSet<>();
    /** For each fragment that cannot be completed now, the reason. The key is the fragment's first entry id. */
    private final SortedMap<Long, String> obstacles = new TreeMap<>();

    private final Set<BookieId> suspects = new TreeSet<>();

    private boolean openFragmentChecked;

    /** Caches each bookie's list of the ledger's first {@link #listedEntries} entries. */
    private final Map<BookieId, EntryList> lists = new TreeMap<>();

    private long listedEntries;

    /**
     * The description of one {@link FragmentCopy}.
     *
     * @param replacements the bookies that take over slots after the copy; empty for a refill, which copies missing
     *     entries to the fragment's current bookies
     * @param completes whether the fragment has all its copies afterwards
     * @param optional whether the job only moves existing copies, and is abandoned at the first sign of a problem
     */
    private record Job(
            Fragment fragment,
            long lastEntry,
            SortedMap<Integer, Destination> destinations,
            SortedMap<Integer, BookieId> replacements,
            UnreadableEntries unreadable,
            boolean completes,
            boolean optional) {}

    FragmentRepair(LedgerRepair.Context context, RepairLocks.Lock lock, RepairPlan.Request request) {
        this.context = context;
        this.client = context.client();
        this.loop = client.loop();
        this.lock = lock;
        this.ledger = lock.ledger();
        this.request = request;
        this.bookies = new RegisteredBookies(client);
    }

    RepairPlan.Progress progress() {
        return new RepairPlan.Progress(complete, obstacles, openFragmentChecked, suspects);
    }

    RepairPlan.Bookies bookies() {
        return bookies;
    }

    Promise<@Nullable Versioned<LedgerMetadata>> replace(Versioned<LedgerMetadata> current, RepairPlan.Replace step) {
        UnreadableEntries unreadable = UnreadableEntries.splitting(current.value());
        return execute(
                current, move(step.fragment(), step.lastEntry(), step.replacements(), unreadable, step.completes()));
    }

    Promise<@Nullable Versioned<LedgerMetadata>> spread(Versioned<LedgerMetadata> current, RepairPlan.Spread step) {
        SortedMap<Integer, BookieId> replacement =
                new TreeMap<>(Map.of(step.move().slot(), step.move().to()));
        UnreadableEntries unreadable = UnreadableEntries.allOrNothing(current.value());
        return execute(current, move(step.fragment(), step.lastEntry(), replacement, unreadable, false));
    }

    /**
     * Moves one slot of a healthy fragment to another bookie. The fragment stays unchanged if an entry cannot be
     * copied, if {@code to} stops being writable, or if one of the fragment's bookies goes down.
     */
    Promise<@Nullable Versioned<LedgerMetadata>> relocate(
            Versioned<LedgerMetadata> current, EntrySpan span, int slot, BookieId to) {
        return execute(
                current,
                new Job(
                        span.fragment(),
                        span.end() - 1,
                        new TreeMap<>(Map.of(slot, new Destination(to, entry -> true, true))),
                        new TreeMap<>(Map.of(slot, to)),
                        UnreadableEntries.allOrNothing(current.value()),
                        /* completes= */ false,
                        /* optional= */ true));
    }

    private static Job move(
            Fragment fragment,
            long lastEntry,
            SortedMap<Integer, BookieId> replacements,
            UnreadableEntries unreadable,
            boolean completes) {
        SortedMap<Integer, Destination> destinations = new TreeMap<>();
        replacements.forEach((slot, bookie) -> destinations.put(slot, new Destination(bookie, entry -> true, true)));
        return new Job(fragment, lastEntry, destinations, replacements, unreadable, completes, /* optional= */ false);
    }

    Promise<@Nullable Versioned<LedgerMetadata>> refill(Versioned<LedgerMetadata> current, RepairPlan.Refill step) {
        LedgerMetadata metadata = current.value();
        Fragment fragment = step.fragment();
        if (step.obstacle() != null) {
            obstacles.put(fragment.firstEntry(), step.obstacle());
        }
        LongPredicate exists = DamagedEntries.lostIn(metadata).negate();
        SortedMap<Integer, Destination> destinations = new TreeMap<>();
        return Async.forEach(loop, step.slots(), 1, slot -> {
                    BookieId bookie = fragment.bookies().get(slot);
                    return list(metadata, bookie).thenAccept(list -> {
                        if (isUnreliable(bookie, list)) {
                            destinations.put(slot, new Destination(bookie, exists, false));
                        } else if (list.problem() == null) {
                            destinations.put(slot, new Destination(bookie, entry -> !list.contains(entry), true));
                        } else {
                            obstacles.put(fragment.firstEntry(), mayLackEntries(bookie, list));
                        }
                    });
                })
                .thenCompose(listed -> execute(
                        current,
                        new Job(
                                fragment,
                                step.lastEntry(),
                                destinations,
                                new TreeMap<>(),
                                UnreadableEntries.skipping(metadata),
                                true,
                                /* optional= */ false)));
    }

    /**
     * Copies entries of the open fragment to those of its bookies that have lost data. The metadata does not change. An
     * entry that no bookie has is not reported as lost, because it may never have been acknowledged.
     *
     * @param refilledUpTo the last entry that an earlier attempt has copied
     */
    Promise<@Nullable Versioned<LedgerMetadata>> refillOpen(
            Versioned<LedgerMetadata> current, RepairPlan.RefillOpen step, long refilledUpTo, long lastEntry) {
        LedgerMetadata metadata = current.value();
        Fragment fragment = step.fragment();
        openFragmentChecked = true;
        SortedMap<Integer, Destination> destinations = new TreeMap<>();
        return Async.forEach(loop, step.slots(), 1, slot -> {
                    BookieId bookie = fragment.bookies().get(slot);
                    return list(metadata, bookie).thenAccept(list -> {
                        if (isUnreliable(bookie, list)) {
                            destinations.put(slot, new Destination(bookie, entry -> entry > refilledUpTo, false));
                        } else if (list.problem() != null) {
                            obstacles.put(fragment.firstEntry(), mayLackEntries(bookie, list));
                        }
                        if (list.suspect()) {
                            suspects.add(bookie);
                        }
                    });
                })
                .thenCompose(listed -> copy(
                        metadata,
                        new Job(
                                fragment,
                                lastEntry,
                                destinations,
                                new TreeMap<>(),
                                UnreadableEntries.skipping(metadata),
                                false,
                                /* optional= */ false)))
                .thenCompose(result -> {
                    if (result.obstacle() != null) {
                        obstacles.put(fragment.firstEntry(), result.obstacle());
                    }
                    // The writer may have sealed the fragment meanwhile. The next attempt handles that.
                    return loop.<@Nullable Versioned<LedgerMetadata>>completed(current);
                });
    }

    /**
     * Called after the ledger was closed. Clears the obstacle of the formerly open fragment, so that it is now repaired
     * as a sealed fragment.
     */
    void onClosed(Fragment wasOpen) {
        obstacles.remove(wasOpen.firstEntry());
    }

    /**
     * Returns whether the bookie's entry list cannot be trusted to show which entries are readable. Every entry is then
     * copied to the bookie.
     */
    private boolean isUnreliable(BookieId bookie, EntryList list) {
        return list.suspect()
                || (list.problem() == null && RepairPlan.hasReason(request, bookie, RepairReason.DAMAGED));
    }

    private static String mayLackEntries(BookieId bookie, EntryList list) {
        return "%s may lack entries: it %s".formatted(bookie, list.problem());
    }

    private Promise<EntryList> list(LedgerMetadata metadata, BookieId bookie) {
        long sealedEntries = EntrySpan.sealedEntries(metadata);
        if (sealedEntries != listedEntries) {
            lists.clear();
            listedEntries = sealedEntries;
        }
        EntryList known = lists.get(bookie);
        if (known != null) {
            return loop.completed(known);
        }
        return EntryList.ofSealed(client, ledger, metadata, bookie).thenApply(list -> {
            lists.put(bookie, list);
            return list;
        });
    }

    /**
     * Copies the entries, and then updates the metadata. The incarnations of the new bookies are read first, so that
     * the update fails if one of them loses data in between.
     */
    private Promise<@Nullable Versioned<LedgerMetadata>> execute(Versioned<LedgerMetadata> current, Job job) {
        List<BookieId> lost = lostBookies(job);
        return context.locks()
                .incarnations(job.replacements().values(), loop)
                .thenCompose(targets -> copy(current.value(), job).thenCompose(result -> {
                    if (result.complete()) {
                        return commit(current, job, result, targets);
                    }
                    if (client.closed()) {
                        return loop.<@Nullable Versioned<LedgerMetadata>>completed(current);
                    }
                    // The copy also fails if the ledger was deleted, which must not be reported as a loss.
                    return client.metadata().readLinearizable(ledger, loop).thenCompose(latest -> {
                        if (latest != null && !result.lost().isEmpty()) {
                            LOG.error("ledger={} confirmed entries are lost on all bookies: {}", ledger, result.lost());
                            context.onLoss().run();
                        }
                        String obstacle = result.obstacle() == null && job.optional()
                                ? "no bookie has the entries " + result.lost()
                                : result.obstacle();
                        if (latest != null && obstacle == null) {
                            return commit(current, job, result, targets);
                        }
                        if (latest != null && obstacle != null) {
                            onObstacle(job, lost, obstacle, result.refusing());
                        }
                        return loop.<@Nullable Versioned<LedgerMetadata>>completed(latest);
                    });
                }));
    }

    private void onObstacle(Job job, List<BookieId> lost, String obstacle, @Nullable BookieId refusing) {
        if (refusing != null) {
            client.quarantine().add(refusing, obstacle);
        }
        // If a lost bookie has returned, the obstacle is obsolete and the fragment is planned again.
        if (lost.stream().noneMatch(bookies::registered)) {
            obstacles.put(job.fragment().firstEntry(), obstacle);
        }
    }

    /** Returns the lost bookies that the job replaces. */
    private List<BookieId> lostBookies(Job job) {
        return job.replacements().keySet().stream()
                .map(job.fragment().bookies()::get)
                .filter(this::isLost)
                .toList();
    }

    private boolean isLost(BookieId bookie) {
        return RepairPlan.isLost(request, bookies, bookie);
    }

    private Promise<FragmentCopy.Result> copy(LedgerMetadata metadata, Job job) {
        FragmentCopy copy = new FragmentCopy(
                ledger,
                metadata,
                job.fragment(),
                job.lastEntry(),
                job.destinations(),
                this::isLost,
                job.unreadable(),
                client,
                context.throttle());
        ClientLoop.Handle cancellation = job.optional()
                ? new OptionalCancellation(copy, job, client)
                : new Cancellation(copy, lostBookies(job), bookies);
        client.register(cancellation);
        return copy.start().thenApply(result -> {
            client.unregister(cancellation);
            context.onCopied().accept(result.entries(), result.bytes());
            return result;
        });
    }

    /**
     * Puts the new bookies into the metadata with one compare-and-set, which fails if the lock is lost (R74). Entries
     * that no bookie has are recorded as lost. Entries that cannot be read now keep their old ensemble (R75).
     */
    private Promise<@Nullable Versioned<LedgerMetadata>> commit(
            Versioned<LedgerMetadata> current, Job job, FragmentCopy.Result result, SortedMap<BookieId, Long> targets) {
        Fragment fragment = job.fragment();
        Split split = job.unreadable().split(fragment, job.lastEntry(), job.replacements());
        LedgerMetadata next = DamagedEntries.withLostEntries(
                withPieces(current.value(), fragment, split.pieces()),
                result.lost().lastByFirst());
        if (next == current.value()) {
            recordProgress(split, job.unreadable(), true);
            return loop.<@Nullable Versioned<LedgerMetadata>>completed(current);
        }
        return context.locks()
                .compareAndSet(lock, next, current.version(), targets, loop)
                .thenCompose(outcome -> {
                    Versioned<LedgerMetadata> latest = null;
                    if (outcome instanceof CasOutcome.Applied applied) {
                        onCommitted(job, split);
                        latest = applied.written();
                    } else if (outcome instanceof CasOutcome.Conflict conflict) {
                        latest = conflict.current();
                        if (hasSameEntries(latest.value(), job)) {
                            return commit(latest, job, result, targets);
                        }
                    }
                    return loop.<@Nullable Versioned<LedgerMetadata>>completed(latest);
                });
    }

    /** A restore or another repair can move the end of a fragment. The copies then do not match it, and are planned again. */
    private static boolean hasSameEntries(LedgerMetadata metadata, Job job) {
        return EntrySpan.sealed(metadata).stream()
                .anyMatch(span -> span.fragment().equals(job.fragment()) && span.end() == job.lastEntry() + 1);
    }

    private void onCommitted(Job job, Split split) {
        job.replacements().forEach((slot, bookie) -> {
            lists.remove(bookie);
            LOG.info(
                    "ledger={} entry={} the copies of bookie {} are now on bookie {}",
                    ledger,
                    job.fragment().firstEntry(),
                    job.fragment().bookies().get(slot),
                    bookie);
        });
        recordProgress(split, job.unreadable(), job.completes());
    }

    private void recordProgress(Split split, UnreadableEntries unreadable, boolean completes) {
        for (Fragment piece : split.pieces()) {
            if (split.waiting().contains(piece)) {
                obstacles.put(piece.firstEntry(), unreadable.describe());
            } else if (completes) {
                complete.add(piece.firstEntry());
            }
        }
    }

    /** Returns the metadata with {@code pieces} in place of {@code fragment}; the same object if nothing changes. */
    private static LedgerMetadata withPieces(LedgerMetadata metadata, Fragment fragment, List<Fragment> pieces) {
        if (pieces.equals(List.of(fragment))) {
            return metadata;
        }
        return metadata.withFragments(metadata.fragments().stream()
                .flatMap(each -> each.equals(fragment) ? pieces.stream() : Stream.of(each))
                .toList());
    }

    /** Cancels a copy when this bookie stops, or when a lost bookie returns and may still have its copies. */
    private record Cancellation(FragmentCopy copy, List<BookieId> lost, RepairPlan.Bookies bookies)
            implements ClientLoop.Handle {
        @Override
        public void onMembership() {
            lost.stream()
                    .filter(bookies::registered)
                    .findFirst()
                    .ifPresent(bookie -> copy.cancel(bookie + " has returned"));
        }

        @Override
        public void onClientClosed() {
            copy.cancel("the bookie that runs the repair is stopping");
        }
    }

    /**
     * Cancels an optional copy when a destination becomes read-only, because it would still accept the copies although
     * its disk may be full. Also cancels it when a source goes down, so that the lock does not delay a repair.
     */
    private record OptionalCancellation(FragmentCopy copy, Job job, ClientLoop client) implements ClientLoop.Handle {
        @Override
        public void onMembership() {
            for (BookieId bookie : job.replacements().values()) {
                if (!client.candidates().writable().contains(bookie)) {
                    copy.cancel("bookie %s is not writable".formatted(bookie));
                }
            }
            for (BookieId bookie : job.fragment().bookies()) {
                if (!client.candidates().registered(bookie)) {
                    copy.cancel("bookie %s is down".formatted(bookie));
                }
            }
        }

        @Override
        public void onClientClosed() {
            copy.cancel("the client is closing");
        }
    }

    private record RegisteredBookies(ClientLoop client) implements RepairPlan.Bookies {
        @Override
        public boolean registered(BookieId bookie) {
            return client.candidates().registered(bookie);
        }

        @Override
        public boolean readOnly(BookieId bookie) {
            return client.candidates().readOnly().contains(bookie);
        }

        @Override
        public Choice replacements(Replication replication, List<BookieId> ensemble, List<Integer> slots) {
            return client.replacements(replication, ensemble, slots);
        }

        @Override
        public CopySpread.@Nullable Move betterSpread(Replication replication, Fragment fragment) {
            return CopySpread.findImprovement(replication, fragment, client);
        }
    }
}
