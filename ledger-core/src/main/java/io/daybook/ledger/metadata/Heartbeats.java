package io.daybook.ledger.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.BookieId;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Stores one counter per bookie, which only that bookie increments. The bookie also keeps the value on disk, so a lower
 * value in the metadata store proves that the store was restored from a backup. Transaction ids and node versions
 * cannot prove that: transaction ids grow again after a restore, and a migration resets both. The format is described
 * in docs/formats/metadata.md.
 *
 * <p>Thread safety: may be called from any thread. Promises complete on the given loop, and fail with
 * {@link MetaException} or {@link MalformedMetadataException}.
 */
public final class Heartbeats {
    /** The limit for {@link #awaitNext}. It is longer than the interval between the heartbeats of an idle bookie. */
    private static final Duration WAIT_MAX = Duration.ofSeconds(8);

    /** Longer than the interval between heartbeats, and shorter than any restore of ZooKeeper's files. */
    private static final Duration RECENT = Duration.ofSeconds(15);

    /** The limit for {@link #awaitRecent}. A bookie that cannot reach the store usually loses its registration earlier. */
    private static final Duration RECENT_WAIT_MAX = Duration.ofSeconds(30);

    private static final Duration REGISTRATION_DELAY_MAX = Duration.ofSeconds(2);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final int AWAITED_BOOKIES_MAX = 16;
    private static final String READ_ONLY = "readonly";
    private static final String LINEAGE = "lineage";
    private static final String SEQUENCE = "sequence";
    private static final String HIGHEST_LEDGER = "highest-ledger";

    private final MetaStore store;
    private final ConditionalWrites writes;
    private final String parent;
    private final String registry;

    /**
     * One value of a bookie's counter.
     *
     * @param lineage a random number that distinguishes the bookie from another one that was given the same name
     * @param sequence grows with every heartbeat
     * @param highestLedger the highest ledger id that the bookie has ever stored, or -1
     */
    public record Heartbeat(long lineage, long sequence, long highestLedger) {}

    public Heartbeats(MetaStore store, ClusterLayout layout) {
        this.store = store;
        this.writes = new ConditionalWrites(store);
        this.parent = layout.ownRoot() + "/heartbeats";
        this.registry = layout.root() + "/available";
    }

    /** Reads the last heartbeat linearizably. Completes with null if there is none. */
    public Promise<@Nullable Versioned<Heartbeat>> read(BookieId bookie, Loop loop) {
        String path = path(bookie);
        return store.getLinearizable(path, loop).thenApply(node -> {
            if (node == null) {
                return null;
            }
            Map<String, String> fields = NodeFields.decode(path, node.data());
            Heartbeat heartbeat = new Heartbeat(
                    NodeFields.number(path, fields, LINEAGE),
                    NodeFields.number(path, fields, SEQUENCE),
                    NodeFields.number(path, fields, HIGHEST_LEDGER));
            return new Versioned<>(heartbeat, node.version());
        });
    }

    /**
     * Replaces {@code last} by compare-and-set, or creates the node if {@code last} is null. Completes with null if the
     * node was changed, created or deleted by another process.
     */
    public Promise<@Nullable Versioned<Heartbeat>> write(
            BookieId bookie, Heartbeat next, @Nullable Versioned<Heartbeat> last, Loop loop) {
        byte[] data = NodeFields.encode(
                Map.of(LINEAGE, next.lineage(), SEQUENCE, next.sequence(), HIGHEST_LEDGER, next.highestLedger()));
        Promise<WriteOutcome> write = last != null
                ? writes.cas(path(bookie), data, last.version(), loop)
                : writes.createWithParents(path(bookie), data, loop);
        return write.thenApply(outcome ->
                outcome instanceof WriteOutcome.Applied applied ? new Versioned<>(next, applied.version()) : null);
    }

    /**
     * Waits until each writable bookie that has a heartbeat has written another one. After a restore, a bookie advances
     * the ledger id generator before it writes its next heartbeat. Stops waiting after {@link #WAIT_MAX}, because a
     * bookie may be down.
     */
    Promise<Void> awaitNext(Loop loop) {
        Deadline deadline = Deadline.after(loop.clock(), WAIT_MAX);
        return registered(registry, loop)
                .thenApply(
                        names -> names.stream().map(name -> parent + "/" + name).toList())
                .thenCompose(paths -> Async.forEach(
                        loop,
                        paths,
                        AWAITED_BOOKIES_MAX,
                        path -> store.get(path, loop)
                                .thenCompose(node -> node == null
                                        ? loop.<Void>completed(null)
                                        : awaitChange(path, node.version(), deadline, loop))));
    }

    private Promise<Void> awaitChange(String path, int version, Deadline deadline, Loop loop) {
        return Async.delay(loop, POLL_INTERVAL)
                .thenCompose(waited -> store.get(path, loop))
                .thenCompose(node -> node == null || node.version() > version || deadline.expired(loop.clock())
                        ? loop.<Void>completed(null)
                        : awaitChange(path, version, deadline, loop));
    }

    /**
     * Waits until a majority of the running bookies that have a heartbeat have written a recent one, but at most for {@link #RECENT_WAIT_MAX}.
     * A bookie records a {@link Rollback} before its next heartbeat. One bookie is not enough, because it may have lost its disks.
     *
     * @return a promise of false if no bookie has checked this metadata yet, although some may do so later
     */
    public Promise<Boolean> awaitRecent(Loop loop) {
        Promise<Boolean> checked = loop.promise();
        loop.execute(() -> pollRecent(new TreeMap<>(), Deadline.after(loop.clock(), RECENT_WAIT_MAX), checked, loop));
        return checked;
    }

    private void pollRecent(
            Map<String, Integer> firstVersions, Deadline deadline, Promise<Boolean> checked, Loop loop) {
        ages(registry, firstVersions, loop)
                .thenCompose(writable -> writable.isEmpty()
                        ? ages(registry + "/" + READ_ONLY, firstVersions, loop)
                        : loop.completed(writable))
                .onComplete(
                        ages -> {
                            int recent = Collections.frequency(ages, Age.RECENT);
                            int outdated = Collections.frequency(ages, Age.OUTDATED);
                            if (ages.isEmpty()) {
                                store.children(parent, loop)
                                        .onComplete(
                                                all -> checked.complete(all == null || all.isEmpty()),
                                                checked::completeExceptionally);
                            } else if (outdated == 0 || recent > outdated || deadline.expired(loop.clock())) {
                                checked.complete(outdated == 0 || recent > 0);
                            } else {
                                loop.schedule(
                                        POLL_INTERVAL.toNanos(),
                                        () -> pollRecent(firstVersions, deadline, checked, loop));
                            }
                        },
                        checked::completeExceptionally);
    }

    private Promise<List<Age>> ages(String directory, Map<String, Integer> firstVersions, Loop loop) {
        return registered(directory, loop)
                .thenCompose(names ->
                        Async.map(loop, names, AWAITED_BOOKIES_MAX, name -> age(directory, name, firstVersions, loop)));
    }

    /**
     * Finds out whether a running bookie would have noticed a {@link Rollback} to the given time on the store's clock. Such a bookie writes heartbeats, and has either
     * stayed registered since then, or existed then and has never lost data. Waits for the next heartbeats, because the files also contain the registrations of bookies that are down.
     *
     * @param isIntact finds out whether a bookie existed at that time and has never lost data
     */
    public Promise<Boolean> hasWitness(long millis, Function<BookieId, Promise<Boolean>> isIntact, Loop loop) {
        return Async.map(
                        loop,
                        List.of(registry, registry + "/" + READ_ONLY),
                        1,
                        directory -> registered(directory, loop)
                                .thenCompose(names -> Async.map(
                                        loop,
                                        names,
                                        AWAITED_BOOKIES_MAX,
                                        name -> isWitness(directory, new BookieId(name), millis, isIntact, loop))))
                .thenApply(found -> found.stream().anyMatch(each -> each.contains(true)));
    }

    private Promise<Boolean> isWitness(
            String directory, BookieId bookie, long millis, Function<BookieId, Promise<Boolean>> isIntact, Loop loop) {
        return store.get(path(bookie), loop)
                .thenCompose(first -> first == null
                        ? loop.completed(false)
                        : awaitChange(path(bookie), first.version(), Deadline.after(loop.clock(), WAIT_MAX), loop)
                                .thenCompose(waited -> store.get(path(bookie), loop))
                                .thenCompose(next -> next == null || next.version() == first.version()
                                        ? loop.completed(false)
                                        : hasKeptItsState(directory, bookie, millis, isIntact, loop)));
    }

    private Promise<Boolean> hasKeptItsState(
            String directory, BookieId bookie, long millis, Function<BookieId, Promise<Boolean>> isIntact, Loop loop) {
        return store.get(directory + "/" + bookie, loop)
                .thenCompose(registration -> registration != null && registration.createdMillis() <= millis
                        ? loop.completed(true)
                        : isIntact.apply(bookie));
    }

    /** Lists the paths of all heartbeats; the result may be stale. */
    Promise<List<String>> paths(Loop loop) {
        return store.children(parent, loop)
                .thenApply(names -> names == null
                        ? List.of()
                        : names.stream().map(name -> parent + "/" + name).toList());
    }

    private enum Age {
        RECENT,
        OUTDATED,
        NO_HEARTBEAT
    }

    private Promise<Age> age(String directory, String bookie, Map<String, Integer> firstVersions, Loop loop) {
        return store.get(parent + "/" + bookie, loop).thenCompose(node -> {
            if (node == null) {
                return loop.completed(Age.NO_HEARTBEAT);
            }
            // The version shows a new heartbeat even if this clock differs from that of the store.
            if (firstVersions.computeIfAbsent(bookie, first -> node.version()) != node.version()
                    || Math.abs(loop.clock().millis() - node.modifiedMillis()) <= RECENT.toMillis()) {
                return loop.completed(Age.RECENT);
            }
            // A bookie writes a heartbeat before it registers, so a much later registration is that of a BookKeeper
            // bookie with the same id.
            return store.get(directory + "/" + bookie, loop)
                    .thenApply(registration -> registration != null
                                    && registration.createdMillis() - node.modifiedMillis()
                                            > REGISTRATION_DELAY_MAX.toMillis()
                            ? Age.NO_HEARTBEAT
                            : Age.OUTDATED);
        });
    }

    /** Lists the ids of some bookies that are registered in {@code directory}. */
    private Promise<List<String>> registered(String directory, Loop loop) {
        return store.children(directory, loop)
                .thenApply(names -> (names == null ? List.<String>of() : names)
                        .stream()
                                .filter(name -> !name.equals(READ_ONLY))
                                .limit(AWAITED_BOOKIES_MAX)
                                .toList());
    }

    String path(BookieId bookie) {
        return parent + "/" + bookie;
    }
}
