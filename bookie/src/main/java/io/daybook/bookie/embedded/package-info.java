/**
 * Runs a whole cluster inside one JVM, for tests, {@code daybook dev} and {@code daybook demo}.
 * {@link io.daybook.bookie.embedded.EmbeddedBookies} starts the bookies and an
 * {@link io.daybook.bookie.embedded.EmbeddedZooKeeper}.
 *
 * <p>The methods of this package block. Only tests and tools use it; the bookie itself does not depend on it.
 */
@NullMarked
package io.daybook.bookie.embedded;

import org.jspecify.annotations.NullMarked;
