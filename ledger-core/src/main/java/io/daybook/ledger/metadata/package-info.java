/**
 * The cluster's metadata about ledgers and bookies, stored in a {@code MetaStore} in BookKeeper's layout and formats.
 *
 * <p>{@link io.daybook.ledger.metadata.MetadataUri} and {@link io.daybook.ledger.metadata.ClusterLayout} locate a
 * cluster. {@link io.daybook.ledger.metadata.LedgerMetadataStore} reads and writes ledger metadata, and
 * {@link io.daybook.ledger.metadata.BookieRegistry} tracks the bookies that are up. Writes go through
 * {@link io.daybook.ledger.metadata.ConditionalWrites}, which determines the outcome of a write whose response was
 * lost. The subpackages hold the metadata for bookie identity, the metadata for repair, and the ZooKeeper client.
 *
 * <p>The classes here do not depend on ZooKeeper and send no requests to bookies. The formats are described in
 * docs/internals/formats/metadata.md.
 */
@NullMarked
package io.daybook.ledger.metadata;

import org.jspecify.annotations.NullMarked;
