/**
 * Finds the end of a stream: an offset after every record that was acknowledged before a request. The entry point is
 * {@link io.daybook.proxy.ends.EndOffsets}.
 *
 * <p>The package also runs in the simulator, so it uses only the clock and timers of its loops.
 */
@NullMarked
package io.daybook.proxy.ends;

import org.jspecify.annotations.NullMarked;
