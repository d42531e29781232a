/** Reads standard input for {@code stream append} and {@code ledger append}, and tracks the appends in flight. */
@NullMarked
package io.daybook.cli.input;

import org.jspecify.annotations.NullMarked;
