package io.daybook.ledger.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.ledger.LedgerId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Generates ledger ids that have never been used before (R3), from the numbers of sequential nodes.
 *
 * <p>A <em>short</em> id, below 2^31 − 1, is the number of a sequential node in {@code idgen}. When the short ids are
 * exhausted, <em>long</em> ids come from {@code idgen-long}: the number of a {@code HOB-} node gives the high 32 bits,
 * and a sequential node below it gives the low 32 bits. If a response is lost, that id is skipped.
 *
 * <p>A restore from a backup resets the sequence numbers. Bookies that detect the restore call {@link #advancePast}. A
 * generator also calls it if it draws an id that is not higher than one that it has already returned.
 *
 * <p>Thread safety: may be called from any thread. Promises complete on the given loop, and fail with
 * {@link MetaException}.
 */
public final class LedgerIdGenerator {
    private static final Logger LOG = LoggerFactory.getLogger(LedgerIdGenerator.class);
    private static final byte[] EMPTY = {};
    private static final String BLOCK_PREFIX = "HOB-";
    private static final int BLOCKS_KEPT = 3;
    private static final long CHOSEN_BLOCK_MIN = 1 << 30;
    // The number of consecutive lost responses after which the call fails.
    private static final int ATTEMPTS_MAX = 16;
    private static final int SHORT_IDS_PER_CHECK = 100;
    private static final int SKIPPED_BESIDE_LONG_IDS = 1_000;
    private static final int SKIPPED_WITHOUT_LONG_IDS = 100_000;
    private static final int SKIPPED_PER_WRITE = 250;
    private static final int SKIPPED_MAX = 1_000_000;
    // A restore skips one or two blocks.
    private static final int BLOCKS_AHEAD_MAX = 16;

    private final MetaStore store;
    private final ConditionalWrites writes;
    private final ClusterLayout layout;

    private final AtomicLong highestIssued = new AtomicLong(-1);

    private final HeartbeatRequests heartbeats;
    private final ConnectionCheck bookies = new ConnectionCheck();
    private final long firstConnection;
    private volatile long trustedSession;
    private volatile boolean usesLongIds;

    /**
     * The short id that was drawn when this generator last checked for {@code idgen-long} and found none; -1 before the
     * first check.
     */
    private volatile long shortCheckedAt = -1;

    public LedgerIdGenerator(MetaStore store, ClusterLayout layout) {
        this.store = store;
        this.writes = new ConditionalWrites(store);
        this.layout = layout;
        this.heartbeats = new HeartbeatRequests(store, layout);
        this.firstConnection = store.connectionId();
        this.trustedSession = store.sessionId();
    }

    /**
     * Returns whether {@code id} looks as if a generator had issued it at or after {@code next}, and not as if an application had chosen it. The first id of a
     * block does not count, because it may only be the result of {@link #advancePast}.
     */
    public static boolean seemsIssuedLater(long id, LedgerId next) {
        long blocks = (id >> 32) - (next.value() >> 32);
        long low = id & 0xffff_ffffL;
        if (id < next.value() || (low == 0 && id > 0)) {
            return false;
        }
        return blocks == 0 ? id - next.value() <= SKIPPED_MAX : blocks <= BLOCKS_AHEAD_MAX && low <= SKIPPED_MAX;
    }

    /** Generates the next id. */
    public Promise<LedgerId> next(Loop loop) {
        long floor = highestIssued.get();
        return Async.on(loop, () -> drawOnTrustedConnection(loop))
                .thenCompose(id -> id.value() > floor
                        ? loop.completed(id)
                        : advancePast(floor, loop).thenCompose(advanced -> drawUncached(loop)))
                .thenApply(id -> {
                    highestIssued.accumulateAndGet(id.value(), Math::max);
                    return id;
                });
    }

    /**
     * Makes all generators of the cluster, including BookKeeper's, skip {@code highest} and the ids that may have been
     * issued after it. If the layout supports long ids, the generators continue in the next block of 2^32 ids.
     *
     * @param highest the highest id that the caller knows to be used, or -1
     * @return a promise of the lowest id that may be issued from now on
     */
    public Promise<Long> advancePast(long highest, Loop loop) {
        if (!supportsLongIds()) {
            return skipShort(highest, SKIPPED_WITHOUT_LONG_IDS, loop);
        }
        return blockAfter(highest, loop).thenCompose(high -> skipToBlock(high, highest, loop));
    }

    /**
     * An application can choose an id after which few blocks or none are left. Such an id says nothing about the generated
     * ones, so the time in minutes then selects a block that no earlier restore has used.
     */
    private Promise<Long> blockAfter(long highest, Loop loop) {
        long block = Math.max(0, highest) >> 32;
        return block < CHOSEN_BLOCK_MIN
                ? loop.completed(block + 1)
                : store.children(longRoot(), loop)
                        .thenApply(names -> blockNodes(names == null ? List.of() : names).stream()
                                .mapToLong(name -> blockNumber(name) + 1)
                                .reduce(
                                        TimeUnit.MILLISECONDS.toMinutes(
                                                loop.clock().millis()),
                                        Math::max));
    }

    private Promise<Long> skipToBlock(long high, long highest, Loop loop) {
        // A client that checked for idgen-long before it existed continues with short ids, so short ids are skipped as
        // well.
        return writes.ensure(blockPath(high), loop)
                .thenCompose(created -> skipShort(highest, SKIPPED_BESIDE_LONG_IDS, loop))
                .thenApply(skipped -> high << 32);
    }

    /**
     * Draws an id. The metadata may have been restored while this client was disconnected. On a new connection, this method therefore first
     * waits for the heartbeats of the bookies, which advance the generator if they detect a restore.
     */
    private Promise<LedgerId> drawOnTrustedConnection(Loop loop) {
        long connection = store.connectionId();
        Promise<Boolean> trusted = connection == firstConnection
                ? loop.completed(true)
                : bookies.result(connection, () -> awaitBookies(loop), loop);
        return trusted.thenCompose(done -> draw(loop))
                .thenCompose(
                        id -> store.connectionId() == connection ? loop.completed(id) : drawOnTrustedConnection(loop));
    }

    /** Bookies of earlier releases take seconds to respond, so they are awaited only in a new session. */
    private Promise<Boolean> awaitBookies(Loop loop) {
        long session = store.sessionId();
        return heartbeats.awaitAdvance(session != trustedSession, loop).thenApply(done -> {
            trustedSession = session;
            return true;
        });
    }

    private Promise<Long> skipShort(long highest, long margin, Loop loop) {
        return drawSequenceNumber(shortRoot(), ATTEMPTS_MAX, loop).thenCompose(current -> {
            // An id that is far ahead of the counter is a long id, or was chosen by an application.
            long from = highest - current <= SKIPPED_MAX ? highest : current;
            return skipShortTo(Math.min(from + margin, Integer.MAX_VALUE), current, loop);
        });
    }

    /**
     * Advances ZooKeeper's sequence counter to {@code target}. The counter cannot be set, but it counts every child
     * that is created, so this method creates and deletes dummy children.
     */
    private Promise<Long> skipShortTo(long target, long current, Loop loop) {
        if (current < 0 || current >= target) {
            return loop.completed(target);
        }
        List<Op> operations = new ArrayList<>();
        for (long i = 0; i < Math.min(target - current, SKIPPED_PER_WRITE); i++) {
            operations.add(new Op.Create(shortRoot() + "/ID-skipped", EMPTY, Mode.PERSISTENT));
            operations.add(new Op.Delete(shortRoot() + "/ID-skipped", MetaStore.ANY_VERSION));
        }
        return store.multi(operations, loop)
                .thenCompose(skipped -> drawSequenceNumber(shortRoot(), ATTEMPTS_MAX, loop))
                .thenCompose(next -> skipShortTo(target, next, loop));
    }

    private Promise<LedgerId> draw(Loop loop) {
        if (usesLongIds) {
            return nextLong(loop);
        }
        if (!supportsLongIds()) {
            return nextShort(loop);
        }
        long checkedAt = shortCheckedAt;
        if (checkedAt < 0) {
            return drawUncached(loop);
        }
        // Check for idgen-long again every SHORT_IDS_PER_CHECK ids. advancePast() skips more ids than that, so it
        // always causes a new check.
        return nextShort(loop)
                .thenCompose(id -> usesLongIds || id.value() - checkedAt < SHORT_IDS_PER_CHECK
                        ? loop.completed(id)
                        : hasLongIds(loop).thenCompose(found -> found ? nextLong(loop) : recordCheck(id, loop)));
    }

    private Promise<LedgerId> drawUncached(Loop loop) {
        return hasLongIds(loop)
                .thenCompose(
                        found -> found ? nextLong(loop) : nextShort(loop).thenCompose(id -> recordCheck(id, loop)));
    }

    private Promise<Boolean> hasLongIds(Loop loop) {
        return store.get(longRoot(), loop).thenApply(node -> {
            usesLongIds = node != null && supportsLongIds();
            return usesLongIds;
        });
    }

    private Promise<LedgerId> recordCheck(LedgerId id, Loop loop) {
        shortCheckedAt = id.value();
        return loop.completed(id);
    }

    private Promise<LedgerId> nextShort(Loop loop) {
        return drawSequenceNumber(shortRoot(), ATTEMPTS_MAX, loop).thenCompose(number -> {
            if (number >= 0 && number < Integer.MAX_VALUE) {
                return loop.completed(new LedgerId(number));
            }
            if (!supportsLongIds()) {
                throw new MetaException(
                        Kind.REFUSED,
                        "no ledger ids are left below %s: the %s layout ends at 2147483646"
                                .formatted(layout.root(), layout.tree().uriName()));
            }
            return writes.ensure(longRoot(), loop).thenCompose(done -> {
                usesLongIds = true;
                return nextLong(loop);
            });
        });
    }

    private Promise<LedgerId> nextLong(Loop loop) {
        return store.children(longRoot(), loop).thenCompose(names -> {
            List<String> blocks = names == null ? List.of() : blockNodes(names);
            long last = blocks.isEmpty() ? 0 : blockNumber(blocks.getLast());
            // The last node may be named in non-ASCII digits by a client with another locale. Its ids may be in use, so
            // the next block is opened.
            return blocks.contains(BLOCK_PREFIX + LedgerTree.padded(last, 10))
                    ? nextInBlock(last, loop)
                    : openBlock(last + 1, loop).thenCompose(done -> nextInBlock(last + 1, loop));
        });
    }

    private Promise<LedgerId> nextInBlock(long high, Loop loop) {
        return drawSequenceNumber(blockPath(high), ATTEMPTS_MAX, loop).thenCompose(low -> {
            if (low >= 0 && low <= Integer.MAX_VALUE) {
                return loop.completed(new LedgerId(high << 32 | low));
            }
            if (high + 1 > Integer.MAX_VALUE) {
                throw new MetaException(Kind.REFUSED, "all ledger ids below %s are used up".formatted(layout.root()));
            }
            return openBlock(high + 1, loop).thenCompose(done -> nextInBlock(high + 1, loop));
        });
    }

    private Promise<Void> openBlock(long high, Loop loop) {
        return writes.ensure(blockPath(high), loop)
                .thenCompose(done -> store.children(longRoot(), loop))
                .thenAccept(names -> {
                    List<String> blocks = names == null ? List.of() : blockNodes(names);
                    for (String old : blocks.subList(0, Math.max(0, blocks.size() - BLOCKS_KEPT))) {
                        deleteInBackground(longRoot() + "/" + old, loop);
                    }
                });
    }

    /** Creates a sequential node below {@code parent}, deletes it again, and completes with its number. */
    private Promise<Long> drawSequenceNumber(String parent, int attemptsLeft, Loop loop) {
        return store.create(parent + "/ID-", EMPTY, Mode.EPHEMERAL_SEQUENTIAL, loop)
                .thenApply(path -> {
                    deleteInBackground(path, loop);
                    return number(path);
                })
                .recoverWith(MetaException.class, failure -> {
                    if (attemptsLeft > 1 && failure.kind() == Kind.NO_NODE) {
                        return writes.ensure(parent, loop)
                                .thenCompose(done -> drawSequenceNumber(parent, attemptsLeft - 1, loop));
                    }
                    // After a lost response, the number of that attempt is never used.
                    return attemptsLeft > 1 && failure.kind() == Kind.AMBIGUOUS
                            ? drawSequenceNumber(parent, attemptsLeft - 1, loop)
                            : loop.failed(failure);
                });
    }

    private long number(String path) {
        try {
            // The number is negative once the store's 32-bit counter has overflowed.
            return Long.parseLong(path.substring(path.lastIndexOf("/ID-") + 4));
        } catch (NumberFormatException notANumber) {
            throw new MalformedMetadataException(
                    "the name of the sequential node %s does not end in a number".formatted(path), notANumber);
        }
    }

    /** Deletes a node in the background. A node that remains does no harm. */
    private void deleteInBackground(String path, Loop loop) {
        store.delete(path, 0, loop)
                .onComplete(
                        deleted -> {}, failure -> LOG.debug("cannot delete node {}: {}", path, failure.getMessage()));
    }

    private static List<String> blockNodes(List<String> names) {
        return names.stream()
                .filter(name -> name.startsWith(BLOCK_PREFIX)
                        && name.substring(BLOCK_PREFIX.length()).codePoints().allMatch(Character::isDigit)
                        && name.length() == BLOCK_PREFIX.length() + 10)
                .sorted(Comparator.comparingLong(LedgerIdGenerator::blockNumber))
                .toList();
    }

    private static long blockNumber(String name) {
        return Long.parseLong(name.substring(BLOCK_PREFIX.length()));
    }

    private String blockPath(long high) {
        return longRoot() + "/" + BLOCK_PREFIX + LedgerTree.padded(high, 10);
    }

    private String shortRoot() {
        return layout.tree() == LedgerTree.FLAT ? layout.root() : layout.root() + "/idgen";
    }

    private String longRoot() {
        return layout.root() + "/idgen-long";
    }

    private boolean supportsLongIds() {
        return layout.tree() == LedgerTree.HIERARCHICAL || layout.tree() == LedgerTree.LONG_HIERARCHICAL;
    }
}
