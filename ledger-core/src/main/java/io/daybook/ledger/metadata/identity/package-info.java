/**
 * The metadata about a bookie that persists while the bookie is down.
 *
 * <p>{@link io.daybook.ledger.metadata.identity.Cookie} and {@link io.daybook.ledger.metadata.identity.BookieIdentity}
 * bind a bookie id to its directories. {@link io.daybook.ledger.metadata.identity.BookieAddresses} stores its last
 * address, and {@link io.daybook.ledger.metadata.identity.OperatorCommandStore} the commands of operators. The formats
 * are described in docs/internals/formats/metadata.md.
 */
@NullMarked
package io.daybook.ledger.metadata.identity;

import org.jspecify.annotations.NullMarked;
