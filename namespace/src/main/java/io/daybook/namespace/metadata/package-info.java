/**
 * Stores the names, metadata and cursors of streams in a {@code MetaStore}, in the layout described in
 * docs/internals/formats/stream-metadata.md.
 *
 * <p>{@link io.daybook.namespace.metadata.NamespaceLayout} defines the paths,
 * {@link io.daybook.namespace.metadata.StreamNodes} reads and writes stream metadata, and
 * {@link io.daybook.namespace.metadata.StreamDirectory} creates, finds, renames and deletes streams.
 * {@link io.daybook.namespace.metadata.ClusterBinding} ties a namespace to its cluster. No class in this package starts
 * a thread.
 */
@NullMarked
package io.daybook.namespace.metadata;

import org.jspecify.annotations.NullMarked;
