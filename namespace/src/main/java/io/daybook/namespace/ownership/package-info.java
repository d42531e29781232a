/**
 * Tracks which processes are alive. {@link io.daybook.namespace.ownership.Instances} registers each process with an
 * ephemeral node, whose format is described in docs/internals/formats/stream-metadata.md.
 *
 * <p>The registry only decides whether a process should try to take over a stream. Safety never depends on it.
 */
@NullMarked
package io.daybook.namespace.ownership;

import org.jspecify.annotations.NullMarked;
