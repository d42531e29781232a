/**
 * Checksums and authentication codes of entries. {@link io.daybook.ledger.digest.EntryDigest} encodes and verifies
 * entries, {@link io.daybook.ledger.digest.EntryHeader} reads their header fields without verification, and
 * {@link io.daybook.ledger.digest.LedgerKeys} derives keys from a password.
 *
 * <p>Bookies store encoded entries unchanged. This package does not depend on loops or connections. The format is
 * described in docs/internals/formats/entry.md.
 */
@NullMarked
package io.daybook.ledger.digest;

import org.jspecify.annotations.NullMarked;
