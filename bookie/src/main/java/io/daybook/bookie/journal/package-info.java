/**
 * The journal: the write-ahead log that makes records durable before a bookie acknowledges them.
 *
 * <p>Start with {@link io.daybook.bookie.journal.Journal}. {@code GroupBuffer} and {@code JournalFile} write groups of
 * records, {@code JournalDirectory} preallocates and recycles files, and
 * {@link io.daybook.bookie.journal.JournalReplay} reads the journal at startup.
 *
 * <p>Each journal has one loop that writes records and a second loop that prepares files. Any loop may append. This
 * package does not depend on ledger state or networking. The format is described in docs/internals/formats/journal.md
 * and implemented by {@code JournalFormat}.
 */
@NullMarked
package io.daybook.bookie.journal;

import org.jspecify.annotations.NullMarked;
