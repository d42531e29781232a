package io.daybook.stream;

import java.util.OptionalLong;

/**
 * The transaction ids at both ends of a stream.
 *
 * @param first the txid of the oldest record that can be read; empty if the stream has no records
 * @param last the txid of the newest record, even if that record has been truncated; empty if the stream has never had a
 *     record. The next record must not have a smaller txid.
 */
public record TxidRange(OptionalLong first, OptionalLong last) {}
