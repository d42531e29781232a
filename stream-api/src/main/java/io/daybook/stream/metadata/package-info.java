/**
 * The metadata of a stream, which is one value that changes only by compare-and-set. Its format is described in
 * docs/internals/formats/stream-metadata.md.
 *
 * <p>{@link io.daybook.stream.metadata.StreamMetadata} and {@link io.daybook.stream.metadata.SegmentInfo} are the
 * values. A {@link io.daybook.stream.metadata.Mutation} is a change; {@link io.daybook.stream.metadata.OwnerMutations}
 * and {@link io.daybook.stream.metadata.UpkeepMutations} define all of them.
 * {@link io.daybook.stream.metadata.StreamMetadataHandle} applies mutations, with retries.
 *
 * <p>A namespace implements the interfaces {@link io.daybook.stream.metadata.StreamMetadataStore} and
 * {@link io.daybook.stream.metadata.Ownership}.
 */
@NullMarked
package io.daybook.stream.metadata;

import org.jspecify.annotations.NullMarked;
