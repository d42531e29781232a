/**
 * The bookie, Daybook's storage server, which stores the entries of ledgers and serves them to clients.
 *
 * <p>This package has the interfaces, values and exceptions that all components of the bookie share. The components are
 * in subpackages, which depend on this package and never the reverse. A bookie knows only ledgers, not streams.
 */
@NullMarked
package io.daybook.bookie;

import org.jspecify.annotations.NullMarked;
