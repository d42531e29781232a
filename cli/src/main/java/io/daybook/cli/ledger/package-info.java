/** The {@code daybook ledger} commands, and the lookup of the stream that a ledger belongs to. */
@NullMarked
package io.daybook.cli.ledger;

import org.jspecify.annotations.NullMarked;
