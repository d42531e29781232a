/** Replaces closed segments with new ledgers, for trimming, merging and key compaction. */
@NullMarked
package io.daybook.stream.rewrite;

import org.jspecify.annotations.NullMarked;
