/**
 * The ledger reader. {@code QuorumReader} uses {@code TailWatch} to track the LAC and wait for new entries, and
 * {@code RangeReader} to read ranges. Each request goes through {@code ReplicaReader} to a bookie that
 * {@code ReplicaSelector} chooses. Numbers such as (R62) refer to the rules in docs/internals/protocol.md.
 */
@NullMarked
package io.daybook.ledger.read;

import org.jspecify.annotations.NullMarked;
