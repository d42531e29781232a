/**
 * The ledger API. A ledger is an append-only sequence of entries that has a single writer and is replicated over
 * bookies.
 *
 * <p>Connect with {@code io.daybook.ledger.client.LedgerClients.connect}. The resulting
 * {@link io.daybook.ledger.LedgerClient} creates a {@link io.daybook.ledger.LedgerWriter} or opens a
 * {@link io.daybook.ledger.LedgerReader}. Failures are subclasses of {@link io.daybook.ledger.LedgerException}. See
 * docs/develop/ledgers.md for a guide, and docs/internals/protocol.md for the protocol's rules.
 */
@NullMarked
package io.daybook.ledger;

import org.jspecify.annotations.NullMarked;
