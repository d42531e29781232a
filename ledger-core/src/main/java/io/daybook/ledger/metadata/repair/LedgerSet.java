package io.daybook.ledger.metadata.repair;

import java.util.BitSet;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;

/**
 * A compact set of ledger ids. It uses about one bit per id when the ids are close together, as they usually are.
 *
 * <p>Thread safety: not thread-safe; an instance belongs to one loop.
 */
public final class LedgerSet {
    // The number of low bits of an id that select its position within a block.
    private static final int BLOCK_BITS = 10;

    private final TreeMap<Long, BitSet> blocks = new TreeMap<>();

    public void add(long ledger) {
        blocks.computeIfAbsent(ledger >>> BLOCK_BITS, block -> new BitSet()).set(bit(ledger));
    }

    public void remove(long ledger) {
        BitSet block = blocks.get(ledger >>> BLOCK_BITS);
        if (block != null) {
            block.clear(bit(ledger));
            if (block.isEmpty()) {
                blocks.remove(ledger >>> BLOCK_BITS);
            }
        }
    }

    public boolean contains(long ledger) {
        BitSet block = blocks.get(ledger >>> BLOCK_BITS);
        return block != null && block.get(bit(ledger));
    }

    /** Returns the smallest id. The set must not be empty. */
    public long first() {
        Map.Entry<Long, BitSet> block = blocks.firstEntry();
        return (block.getKey() << BLOCK_BITS) + block.getValue().nextSetBit(0);
    }

    /** Returns the largest id. The set must not be empty. */
    public long last() {
        Map.Entry<Long, BitSet> block = blocks.lastEntry();
        return (block.getKey() << BLOCK_BITS) + block.getValue().length() - 1;
    }

    public boolean isEmpty() {
        return blocks.isEmpty();
    }

    /** Removes the ids that do not match {@code wanted}. */
    public void retain(LongPredicate wanted) {
        stream().filter(wanted.negate()).forEach(this::remove);
    }

    /** Returns a snapshot of all ids in ascending order. */
    public LongStream stream() {
        return LongStream.of(blocks.entrySet().stream()
                .flatMapToLong(
                        block -> block.getValue().stream().mapToLong(bit -> (block.getKey() << BLOCK_BITS) + bit))
                .toArray());
    }

    private static int bit(long ledger) {
        return (int) (ledger & ((1 << BLOCK_BITS) - 1));
    }
}
