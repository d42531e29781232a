/**
 * The entry point of the ledger API, {@link io.daybook.ledger.client.LedgerClients}, with its settings and the code
 * that assembles a client.
 *
 * <p>The client writes ledgers with {@code ledger.write}, reads them with {@code ledger.read} and recovers them with
 * {@code ledger.recover}. Their shared code is in {@code ledger.session}.
 */
@NullMarked
package io.daybook.ledger.client;

import org.jspecify.annotations.NullMarked;
