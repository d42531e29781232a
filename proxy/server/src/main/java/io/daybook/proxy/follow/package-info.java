/**
 * The readers of a proxy. {@link io.daybook.proxy.follow.SharedTails} lets the followers of a stream share one reader.
 *
 * <p>The package also runs in the simulator, so it uses only the clock and timers of its loops.
 */
@NullMarked
package io.daybook.proxy.follow;

import org.jspecify.annotations.NullMarked;
