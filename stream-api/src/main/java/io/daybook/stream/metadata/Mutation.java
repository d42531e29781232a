package io.daybook.stream.metadata;

import io.daybook.base.Internal;
import io.daybook.stream.StreamException;
import org.jspecify.annotations.Nullable;

/**
 * A change of a stream's metadata that is safe to retry, even after a write with an unknown outcome. A mutation
 * consists of three pure functions: a precondition, the change itself, and a test for whether the change has been
 * applied.
 *
 * @hidden
 */
@Internal
public interface Mutation {

    /** Returns the name for error messages, such as "claim". */
    String name();

    /** Returns the failure that prevents this change on {@code metadata}, or null if the change is allowed. */
    @Nullable
    StreamException refusal(StreamMetadata metadata);

    /**
     * Returns whether {@code metadata} already shows the effect of this change, regardless of which process made it.
     */
    boolean done(StreamMetadata metadata);

    /** Returns the changed metadata. */
    StreamMetadata apply(StreamMetadata metadata);

    /** Returns true if {@link #done} may be consulted only after a write of this process had an unknown outcome. */
    default boolean doneOnlyIfAmbiguous() {
        return false;
    }
}
