package io.daybook.namespace.retention;

import io.daybook.base.config.DataSize;

/**
 * The resources that one process may use to merge and compact segments.
 *
 * @param rate how much it may read per second
 * @param compactionMemory the size of the map of keys, of which at most an eighth of the heap is used
 */
public record RewriteLimits(DataSize rate, DataSize compactionMemory) {
    public static final RewriteLimits DEFAULT = new RewriteLimits(DataSize.mebibytes(16), DataSize.mebibytes(64));
}
