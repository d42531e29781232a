package io.daybook.ledger.placement;

import io.daybook.base.seam.Entropy;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Weighted random sampling without replacement. Items with weight 0 are drawn last, in random order. Each draw consumes
 * one random number and scans the remaining items once, whatever the weights are.
 */
final class WeightedDraw<T> {
    private final Entropy entropy;
    // Must return 0 or more, and the same value on every call for an item.
    private final ToLongFunction<T> weights;
    private final List<T> remaining;
    private long total;

    WeightedDraw(List<T> items, ToLongFunction<T> weights, Entropy entropy) {
        this.entropy = entropy;
        this.weights = weights;
        this.remaining = new ArrayList<>(items);
        for (T item : items) {
            total += weights.applyAsLong(item);
        }
    }

    boolean isEmpty() {
        return remaining.isEmpty();
    }

    /** Removes and returns one of the remaining items, of which there must be at least one. */
    T draw() {
        boolean weighed = total > 0;
        long at = Long.remainderUnsigned(entropy.nextLong() >>> 1, weighed ? total : remaining.size());
        int index = 0;
        for (; index < remaining.size() - 1; index++) {
            at -= weighed ? weights.applyAsLong(remaining.get(index)) : 1;
            if (at < 0) {
                break;
            }
        }
        T drawn = remaining.get(index);
        total -= weights.applyAsLong(drawn);
        int last = remaining.size() - 1;
        // The order of the remaining items does not matter.
        remaining.set(index, remaining.get(last));
        remaining.remove(last);
        return drawn;
    }

    /** Draws all remaining items, and returns them in the order drawn. */
    List<T> drawAll() {
        List<T> order = new ArrayList<>(remaining.size());
        while (!remaining.isEmpty()) {
            order.add(draw());
        }
        return order;
    }
}
