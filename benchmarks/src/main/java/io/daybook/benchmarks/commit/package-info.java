/** Measures cursor commits against bare ZooKeeper writes, for {@code daybook bench commit}. */
@NullMarked
package io.daybook.benchmarks.commit;

import org.jspecify.annotations.NullMarked;
