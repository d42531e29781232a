package io.daybook.bookie.repair;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.metadata.DamagedEntries;
import io.daybook.ledger.metadata.repair.LedgersByBookie;
import io.daybook.ledger.placement.Topology;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which copies move to which bookies. It does no I/O, and the result depends only on the bookies and on the
 * metadata of the ledgers.
 *
 * <p>The caller numbers the ledgers, and passes them to {@link #visit} repeatedly, until {@link #endPass} returns false.
 * The plan keeps no metadata, only one reference per ledger to a shared list of moves. The passes are:
 *
 * <ol>
 *   <li>{@code COUNT} adds up the bytes of closed ledgers on each bookie. Disk usage is not used, because it falls only
 *       long after a move.
 *   <li>{@code TO_SHARE} moves copies from bookies above their share to bookies below it. One source after another
 *       gives up consecutive ledgers, so that whole entry logs become garbage.
 *   <li>{@code PAIRWISE} makes any move that brings two bookies closer together. It handles large ledgers, and shares
 *       that placement makes unreachable. It is repeated until it finds no move, so a second plan is empty. Each move
 *       lowers the sum of bytes² / weight over all bookies, so moves cannot form a cycle.
 * </ol>
 *
 * <p>Not thread-safe.
 */
final class RebalancePlan {
    /** Two bookies are balanced if they differ by at most this fraction of the average. */
    private static final double TOLERANCE = 0.05;

    /** Limits the load on the metadata store, because each pass reads the ledgers again. */
    private static final int MAX_PASSES = 20;

    private enum Pass {
        COUNT,
        TO_SHARE,
        PAIRWISE
    }

    private final SortedMap<BookieId, Load> loads = new TreeMap<>();
    private final Topology topology;
    private final BitSet movable = new BitSet();
    private final List<List<CopyMove>> moves;
    private final Map<List<CopyMove>, List<CopyMove>> sharedLists = new LinkedHashMap<>();

    private Pass pass = Pass.COUNT;
    private int passes;
    private boolean movedInPass;

    /** The bytes per unit of weight that each bookie has in a perfect balance. */
    private double average;

    private int ledgersToMove;
    private long bytesToMove;
    private int open;
    private int unhealthy;

    /** The data of one bookie, including the moves so far. */
    private static final class Load {
        final BookieId bookie;
        final int weight;
        long capacityLeft;
        long bytesBefore;
        long bytes;

        Load(BookieId bookie, int weight, long capacity) {
            this.bookie = bookie;
            this.weight = Math.max(1, weight);
            // An unlimited capacity must not overflow when a move is withdrawn.
            this.capacityLeft = weight == 0 ? 0 : Math.min(capacity, Long.MAX_VALUE / 2);
        }

        double level() {
            return levelWith(0);
        }

        double levelWith(double moreBytes) {
            return (bytes + moreBytes) / weight;
        }
    }

    /**
     * Starts a plan.
     *
     * @param capacities the number of bytes that each registered bookie may receive; 0 if it must not be a target
     * @param ledgers the number of ledgers
     */
    RebalancePlan(Map<BookieId, Long> capacities, Topology topology, int ledgers) {
        capacities.forEach((bookie, capacity) ->
                loads.put(bookie, new Load(bookie, topology.labels(bookie).weight(1), capacity)));
        this.topology = topology;
        this.moves = new ArrayList<>(Collections.nCopies(ledgers, List.of()));
    }

    /** Returns whether the current pass needs to visit the ledger with this number. */
    boolean needs(int ledger) {
        return pass == Pass.COUNT || (movable.get(ledger) && isUnbalanced());
    }

    /**
     * Processes one ledger in the current pass.
     *
     * @param metadata the stored metadata, without the planned moves
     * @param marked whether the ledger is marked for repair
     */
    void visit(int ledger, LedgerMetadata metadata, boolean marked) {
        if (pass == Pass.COUNT) {
            count(ledger, metadata, marked);
        } else if (movable.get(ledger)) {
            planMoves(ledger, metadata);
        }
    }

    /** Ends a pass, and returns whether another one is needed. */
    boolean endPass() {
        if (pass == Pass.COUNT) {
            long bytes = loads.values().stream().mapToLong(load -> load.bytes).sum();
            long weights =
                    loads.values().stream().mapToLong(load -> load.weight).sum();
            average = (double) bytes / Math.max(1, weights);
        }
        boolean exhausted = pass == Pass.PAIRWISE && !movedInPass;
        pass = pass == Pass.COUNT ? Pass.TO_SHARE : Pass.PAIRWISE;
        movedInPass = false;
        passes++;
        return !exhausted && passes < MAX_PASSES && isUnbalanced();
    }

    /** Returns the moves of a ledger, in the order in which they must be made. */
    List<CopyMove> moves(int ledger) {
        return moves.get(ledger);
    }

    Rebalance.Summary summary() {
        return new Rebalance.Summary(
                ledgersToMove,
                bytesToMove,
                open,
                unhealthy,
                isEven(),
                loads.values().stream()
                        .map(load -> new Rebalance.BookieBytes(load.bookie, load.bytesBefore, load.bytes))
                        .toList());
    }

    private void count(int ledger, LedgerMetadata metadata, boolean marked) {
        if (!metadata.closed()) {
            open++;
            return;
        }
        List<Load> holders = holders(metadata);
        for (Load load : holders) {
            load.bytesBefore += CopyMove.bytesOn(load.bookie, metadata);
            load.bytes = load.bytesBefore;
        }
        boolean allUp = metadata.fragments().stream()
                .allMatch(fragment -> loads.keySet().containsAll(fragment.bookies()));
        if (marked || !allUp || !DamagedEntries.of(metadata).isEmpty()) {
            unhealthy++;
        } else {
            movable.set(ledger);
        }
    }

    private void planMoves(int ledger, LedgerMetadata stored) {
        List<CopyMove> planned = moves.get(ledger);
        LedgerMetadata metadata = stored;
        for (CopyMove move : planned) {
            metadata = move.applyTo(metadata);
        }
        for (CopyMove move = nextMove(metadata); move != null; move = nextMove(metadata)) {
            metadata = move.applyTo(metadata);
            account(stored, planned, -1);
            planned = withMove(planned, move, stored, metadata);
            account(stored, planned, 1);
            movedInPass = true;
        }
        moves.set(ledger, sharedLists.computeIfAbsent(List.copyOf(planned), list -> list));
    }

    /** Adds the moves of one ledger to the loads and totals, or subtracts them if {@code sign} is -1. */
    private void account(LedgerMetadata stored, List<CopyMove> planned, int sign) {
        LedgerMetadata metadata = stored;
        for (CopyMove move : planned) {
            long bytes = sign * CopyMove.bytesOn(move.from(), metadata);
            Objects.requireNonNull(loads.get(move.from())).bytes -= bytes;
            Load target = Objects.requireNonNull(loads.get(move.to()));
            target.bytes += bytes;
            target.capacityLeft -= sign * CopyMove.diskBytesOn(move.from(), metadata);
            bytesToMove += bytes;
            metadata = move.applyTo(metadata);
        }
        ledgersToMove += planned.isEmpty() ? 0 : sign;
    }

    /** Adds a move. If it takes an already moved copy further or back, the two are combined where placement permits. */
    private List<CopyMove> withMove(
            List<CopyMove> planned, CopyMove move, LedgerMetadata stored, LedgerMetadata result) {
        for (CopyMove earlier : planned) {
            if (earlier.to().equals(move.from())) {
                List<CopyMove> combined = new ArrayList<>(planned);
                combined.set(planned.indexOf(earlier), new CopyMove(earlier.from(), move.to()));
                combined.removeIf(each -> each.from().equals(each.to()));
                if (leadsTo(result, stored, combined)) {
                    return combined;
                }
            }
        }
        return Stream.concat(planned.stream(), Stream.of(move)).toList();
    }

    private boolean leadsTo(LedgerMetadata result, LedgerMetadata stored, List<CopyMove> planned) {
        LedgerMetadata metadata = stored;
        for (CopyMove move : planned) {
            if (!LedgersByBookie.listsBookie(metadata, move.from()) || !move.keepsPlacement(metadata, topology)) {
                return false;
            }
            metadata = move.applyTo(metadata);
        }
        return metadata.fragments().equals(result.fragments());
    }

    private @Nullable CopyMove nextMove(LedgerMetadata metadata) {
        List<Load> sources = holders(metadata);
        if (pass == Pass.PAIRWISE) {
            sources.sort(Comparator.comparingDouble(Load::level).reversed());
        }
        for (Load source : sources) {
            long bytes = CopyMove.bytesOn(source.bookie, metadata);
            long diskBytes = CopyMove.diskBytesOn(source.bookie, metadata);
            Optional<CopyMove> move = loads.values().stream()
                    .filter(target -> diskBytes <= target.capacityLeft && improvesBalance(source, target, bytes))
                    .sorted(Comparator.comparingDouble(Load::level))
                    .map(target -> new CopyMove(source.bookie, target.bookie))
                    .filter(candidate -> candidate.keepsPlacement(metadata, topology))
                    .findFirst();
            if (move.isPresent()) {
                return move.get();
            }
        }
        return null;
    }

    private boolean improvesBalance(Load source, Load target, long bytes) {
        if (bytes <= 0 || source.level() - target.level() <= TOLERANCE * average) {
            return false;
        }
        return pass == Pass.TO_SHARE
                ? source.levelWith((double) -bytes) >= average && target.levelWith((double) bytes) <= average
                : source.levelWith(-bytes / 2.0) > target.levelWith(bytes / 2.0);
    }

    /** Returns whether some bookie has notably more data than one that can receive copies. */
    private boolean isUnbalanced() {
        double fullest = 0;
        double emptiestTarget = Double.POSITIVE_INFINITY;
        for (Load load : loads.values()) {
            fullest = Math.max(fullest, load.level());
            if (load.capacityLeft > 0) {
                emptiestTarget = Math.min(emptiestTarget, load.level());
            }
        }
        return fullest - emptiestTarget > TOLERANCE * average;
    }

    private boolean isEven() {
        DoubleSummaryStatistics levels =
                loads.values().stream().mapToDouble(Load::level).summaryStatistics();
        return levels.getMax() - levels.getMin() <= TOLERANCE * average;
    }

    /** Returns the registered bookies that the ledger lists, sorted by id. */
    private List<Load> holders(LedgerMetadata metadata) {
        SortedSet<BookieId> listed = new TreeSet<>();
        metadata.fragments().forEach(fragment -> listed.addAll(fragment.bookies()));
        List<Load> holders = new ArrayList<>();
        for (BookieId bookie : listed) {
            Load load = loads.get(bookie);
            if (load != null) {
                holders.add(load);
            }
        }
        return holders;
    }
}
