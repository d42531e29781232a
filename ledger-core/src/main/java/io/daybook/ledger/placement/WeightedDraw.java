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
    private final List<T> left;
    private long total;

    WeightedDraw(List<T> items, ToLongFunction<T> weights, Entropy entropy) {
        this.entropy = entropy;
        this.weights = weights;
        this.left = new ArrayList<>(items);
        for (T item : items) {
            total += weights.applyAsLong(item);
        }
    }

    boolean isEmpty() {
        return left.isEmpty();
    }

    /** Removes and returns one of the remaining items, of which there must be at least one. */
    T draw() {
        boolean weighed = total > 0;
        long at = Long.remainderUnsigned(entropy.nextLong() >>> 1, weighed ? total : left.size());
        int index = 0;
        for (; index < left.size() - 1; index++) {
            at -= weighed ? weights.applyAsLong(left.get(index)) : 1;
            if (at < 0) {
                break;
            }
        }
        T drawn = left.get(index);
        total -= weights.applyAsLong(drawn);
        int last = left.size() - 1;
        // The order of the remaining items does not matter.
        left.set(index, left.get(last));
        left.remove(last);
        return drawn;
    }

    /** Draws all remaining items, and returns them in the order drawn. */
    List<T> drawAll() {
        List<T> order = new ArrayList<>(left.size());
        while (!left.isEmpty()) {
            order.add(draw());
        }
        return order;
    }
}
