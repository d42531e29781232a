/**
 * Offline tools that inspect and salvage the files of a stopped bookie.
 *
 * <p>Start at {@link io.daybook.bookie.tools.StoppedBookie}. The tools never modify the files that they read, and print
 * nothing; the {@code daybook bookie} commands present their results. All methods block.
 */
@NullMarked
package io.daybook.bookie.tools;

import org.jspecify.annotations.NullMarked;
