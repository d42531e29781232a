/** The programs of the ledger guide, docs/develop/ledgers.md. */
@NullMarked
package io.daybook.tutorials.ledger;

import org.jspecify.annotations.NullMarked;
