package io.daybook.stream.metadata;

import io.daybook.stream.StreamException;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A mutation with its own precondition, unlike {@link MaintenanceMutation}, which consults {@link StreamAccess}. */
public record GuardedMutation(
        String name,
        boolean doneOnlyIfAmbiguous,
        Predicate<StreamMetadata> effect,
        UnaryOperator<StreamMetadata> change,
        Function<StreamMetadata, @Nullable StreamException> precondition)
        implements Mutation {

    @Override
    public @Nullable StreamException refusal(StreamMetadata metadata) {
        return precondition.apply(metadata);
    }

    @Override
    public boolean done(StreamMetadata metadata) {
        return effect.test(metadata);
    }

    @Override
    public StreamMetadata apply(StreamMetadata metadata) {
        return change.apply(metadata);
    }
}
