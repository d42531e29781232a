package io.daybook.stream.metadata;

import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.StreamAccess.Operation;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A mutation that needs no ownership. {@link StreamAccess} decides whether its operation is refused or skipped. */
class MaintenanceMutation implements Mutation {
    private final String name;
    private final Operation operation;
    private final Predicate<StreamMetadata> effect;
    private final UnaryOperator<StreamMetadata> change;

    MaintenanceMutation(
            String name, Operation operation, Predicate<StreamMetadata> effect, UnaryOperator<StreamMetadata> change) {
        this.name = name;
        this.operation = operation;
        this.effect = effect;
        this.change = change;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public @Nullable StreamException refusal(StreamMetadata metadata) {
        return StreamAccess.refusal(metadata, operation);
    }

    @Override
    public boolean done(StreamMetadata metadata) {
        return StreamAccess.isSkipped(metadata, operation) || effect.test(metadata);
    }

    @Override
    public StreamMetadata apply(StreamMetadata metadata) {
        return change.apply(metadata);
    }
}
