/**
 * Simulation scenarios for streams and proxies. {@code SimLedgers} replaces the bookies, {@code StreamWorld} provides
 * the processes that write and read, and {@code StreamHistory} checks their results.
 */
@NullMarked
package io.daybook.sim.stream;

import org.jspecify.annotations.NullMarked;
