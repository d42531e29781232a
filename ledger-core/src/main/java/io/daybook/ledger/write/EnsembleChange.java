package io.daybook.ledger.write;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.placement.Choice;
import io.daybook.ledger.session.Ensemble;
import io.daybook.ledger.session.SlotBits;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Tracks the failed slots of an ensemble and plans their replacement (R46). A writer commits the planned ensemble to
 * metadata before using it. A recovery uses it immediately, and publishes it only when it closes the ledger (R52).
 *
 * <p>A slot stays failed until its bookie is replaced or returns. This class performs no I/O and is not thread-safe.
 */
public final class EnsembleChange {
    /**
     * If not all failed slots can be replaced, only subsets of the first {@value} failed slots are tried. The other
     * slots wait for the next ensemble change.
     */
    private static final int SUBSET_SLOTS_MAX = 8;

    private final Ensemble ensemble;
    // The failure reason of each failed slot.
    private final String[] reasons;

    @SlotBits
    private long failed;

    // The failed slots whose bookies were only too slow.
    @SlotBits
    private long lagging;

    public EnsembleChange(Ensemble ensemble) {
        this.ensemble = ensemble;
        this.reasons = new String[ensemble.size()];
    }

    /** Marks the bookie in {@code slot} as failed. Returns false if it was already marked. */
    public boolean fail(int slot, String why) {
        if ((failed & 1L << slot) != 0) {
            return false;
        }
        failed |= 1L << slot;
        reasons[slot] = why;
        return true;
    }

    /** Records that the bookie in {@code slot} fails only because it is too slow, and could still store entries. */
    void markLagging(int slot) {
        lagging |= 1L << slot;
    }

    /** Returns the failed slots whose bookies were only too slow, as a bit mask. */
    long lagging() {
        return lagging;
    }

    public boolean failed(int slot) {
        return (failed & 1L << slot) != 0;
    }

    boolean anyFailed() {
        return failed != 0;
    }

    /** Returns the failed slots as a bit mask. */
    public long failed() {
        return failed;
    }

    /** Returns the failed slots in ascending order. */
    List<Integer> failedSlots() {
        List<Integer> slots = new ArrayList<>();
        for (int slot = 0; slot < ensemble.size(); slot++) {
            if (failed(slot)) {
                slots.add(slot);
            }
        }
        return slots;
    }

    /**
     * Plans the replacement of the failed slots (R46). Replaces all of them if possible, and otherwise the largest
     * subset that leaves every write set with an ack quorum. If no such subset can be replaced, the verdict says
     * whether the writer can continue.
     *
     * @param picker chooses replacements; it may be called for several subsets
     */
    public Plan plan(Picker picker) {
        List<Integer> slots = failedSlots();
        Choice all = picker.pick(ensemble.members(), slots);
        if (all.complete()) {
            return new Plan(Verdict.CHANGE, replaced(slots, all), all);
        }
        int candidates = Math.min(slots.size(), SUBSET_SLOTS_MAX);
        if (candidates < slots.size()) {
            // Not every slot can be tried, so those that an ack quorum needs come first.
            long needed = ensemble.writeSetsWithoutAckQuorum(failed);
            slots.sort(Comparator.comparing(slot -> (needed & 1L << slot) == 0));
        }
        for (int size = Math.min(slots.size() - 1, candidates); size > 0; size--) {
            for (int mask = 1; mask < 1 << candidates; mask++) {
                if (Integer.bitCount(mask) != size) {
                    continue;
                }
                List<Integer> subset = subsetOf(slots, mask);
                if (ensemble.keepsAckQuorum(failed & ~bits(subset))) {
                    Choice choice = picker.pick(ensemble.members(), subset);
                    if (choice.complete()) {
                        return new Plan(Verdict.CHANGE, replaced(subset, choice), all);
                    }
                }
            }
        }
        Verdict verdict = ensemble.keepsAckQuorum(failed) ? Verdict.DEGRADED : Verdict.TOO_FEW;
        return new Plan(verdict, ensemble.members(), all);
    }

    /** Returns {@code plan}, unless it has too few bookies and {@code lastResort} finds enough (R46j). */
    public Plan orLastResort(Plan plan, Picker lastResort) {
        if (plan.verdict() != Verdict.TOO_FEW) {
            return plan;
        }
        Plan other = plan(lastResort);
        return other.verdict() == Verdict.CHANGE ? other : plan;
    }

    private static List<Integer> subsetOf(List<Integer> slots, int chosen) {
        List<Integer> subset = new ArrayList<>();
        for (int i = 0; i < SUBSET_SLOTS_MAX; i++) {
            if ((chosen & 1 << i) != 0) {
                subset.add(slots.get(i));
            }
        }
        Collections.sort(subset);
        return subset;
    }

    private static long bits(List<Integer> slots) {
        long bits = 0;
        for (int slot : slots) {
            bits |= 1L << slot;
        }
        return bits;
    }

    private List<BookieId> replaced(List<Integer> slots, Choice choice) {
        List<BookieId> next = new ArrayList<>(ensemble.members());
        for (int i = 0; i < slots.size(); i++) {
            next.set(slots.get(i), choice.bookies().get(i));
        }
        return List.copyOf(next);
    }

    /** Installs a new ensemble and marks the replaced slots as healthy. Returns them as a bit mask. */
    public long install(List<BookieId> next) {
        long replaced = ensemble.install(next);
        failed &= ~replaced;
        lagging &= ~replaced;
        return replaced;
    }

    /** Returns the bookies that have not failed, in the order of their slots. */
    public List<BookieId> healthy() {
        return IntStream.range(0, ensemble.size())
                .filter(slot -> !failed(slot))
                .mapToObj(ensemble::member)
                .toList();
    }

    /** Moves the bookies, with their failures, to their slots in {@code next}. Returns the changed slots. */
    public long reorder(List<BookieId> next) {
        List<Integer> order = next.stream().map(ensemble.members()::indexOf).toList();
        String[] reasonsBefore = reasons.clone();
        Arrays.setAll(reasons, slot -> reasonsBefore[order.get(slot)]);
        failed = reordered(failed, order);
        lagging = reordered(lagging, order);
        return ensemble.install(next);
    }

    private static long reordered(long slots, List<Integer> order) {
        long moved = 0;
        for (int slot = 0; slot < order.size(); slot++) {
            moved |= (slots >>> order.get(slot) & 1) << slot;
        }
        return moved;
    }

    /** Returns a bit mask of the failed slots whose bookies have returned. */
    long returnedSlots(Predicate<BookieId> hasReturned) {
        long returnedSlots = 0;
        for (int slot : failedSlots()) {
            returnedSlots |= hasReturned.test(ensemble.member(slot)) ? 1L << slot : 0;
        }
        return returnedSlots;
    }

    /** Gives the failed slots in a bit mask back to their bookies, with new generations. */
    void restore(long slots) {
        ensemble.renew(slots);
        failed &= ~slots;
        lagging &= ~slots;
    }

    /** Describes the bookies of all failed slots and their failure reasons, for messages. */
    public String describe() {
        return describe(failed);
    }

    /** Describes the bookies of the failed slots in a bit mask and their failure reasons, for messages. */
    String describe(long subset) {
        StringBuilder text = new StringBuilder();
        for (int slot : failedSlots()) {
            if ((subset & 1L << slot) == 0) {
                continue;
            }
            text.append(text.isEmpty() ? "" : ", ")
                    .append(ensemble.member(slot))
                    .append(" (")
                    .append(reasons[slot])
                    .append(')');
        }
        return text.toString();
    }

    /** The result of planning. */
    public enum Verdict {
        /** Continue with the ensemble in {@link Plan#members}. */
        CHANGE,
        /** No replacement is available, but every write set still has an ack quorum. Continue, and retry later. */
        DEGRADED,
        /** At least one write set no longer has an ack quorum. */
        TOO_FEW
    }

    /** Chooses replacement bookies for {@code slots} of {@code members}, in the order of the slots. */
    public interface Picker {
        Choice pick(List<BookieId> members, List<Integer> slots);
    }

    /**
     * A planned ensemble change.
     *
     * @param members the ensemble to continue with
     * @param replacements the result of choosing replacements for all failed slots, for messages
     */
    public record Plan(Verdict verdict, List<BookieId> members, Choice replacements) {}
}
