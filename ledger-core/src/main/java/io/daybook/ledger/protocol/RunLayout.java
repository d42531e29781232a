package io.daybook.ledger.protocol;

/**
 * Describes the records of a strided read that the bookie has neither parsed nor verified. They are whole runs, as they
 * are stored, so they can begin before the first requested entry and end after the last.
 *
 * @param skipped the number of records before that of the first entry
 * @param journal whether the records have the journal's header instead of that of an entry log
 */
public record RunLayout(int skipped, boolean journal) {}
