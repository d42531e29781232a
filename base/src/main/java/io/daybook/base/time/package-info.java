/**
 * Clocks and deadlines. All code reads the time through {@link io.daybook.base.time.Clock}, and expresses time limits
 * as a {@link io.daybook.base.time.Deadline}.
 *
 * <p>The safety of the ledger protocol does not depend on any clock (R4).
 */
@NullMarked
package io.daybook.base.time;

import org.jspecify.annotations.NullMarked;
