package io.daybook.stream.metadata;

import io.daybook.stream.StreamException;
import io.daybook.stream.WriterCommand;
import io.daybook.stream.metadata.proto.PropertyWrite;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A leader's change of one property.
 *
 * @param leaderEpoch the epoch in which the leader opened the stream
 * @param condition returns the failure for metadata in which the writer is no longer the leader, or null
 */
public record PropertyMutation(
        WriterCommand.Property property,
        long leaderEpoch,
        Function<StreamMetadata, @Nullable StreamException> condition)
        implements Mutation {

    @Override
    public String name() {
        return "set-property";
    }

    @Override
    public @Nullable StreamException refusal(StreamMetadata metadata) {
        StreamException replaced = condition.apply(metadata);
        if (replaced != null) {
            return replaced;
        }
        // A slow proxy can deliver a request after the client has retried it elsewhere, and has sent the next change.
        long last = lastSequence(metadata);
        if (property.sequence() != 0 && property.sequence() < last) {
            return new StreamException.ConditionFailed(
                    last,
                    "cannot set property '%s' of stream %s: change %d is older than change %d of this leader; send it with a higher sequence number"
                            .formatted(property.key(), metadata.name(), property.sequence(), last));
        }
        try {
            apply(metadata);
            return null;
        } catch (IllegalArgumentException malformed) {
            return new StreamException.Invalid(
                    "cannot set a property of stream %s: %s".formatted(metadata.name(), malformed.getMessage()));
        }
    }

    private long lastSequence(StreamMetadata metadata) {
        PropertyWrite last = metadata.stored().getLastPropertyWrite();
        return last.getLeaderEpoch() == leaderEpoch ? last.getSequence() : 0;
    }

    @Override
    public boolean done(StreamMetadata metadata) {
        return Objects.equals(metadata.config().properties().get(property.key()), property.value())
                && metadata.stored().getLastPropertyWrite().getLeaderEpoch() == leaderEpoch
                && lastSequence(metadata) >= property.sequence();
    }

    @Override
    public boolean doneOnlyIfAmbiguous() {
        return true;
    }

    @Override
    public StreamMetadata apply(StreamMetadata metadata) {
        return metadata.with(next -> {
            next.config = metadata.config().withProperty(property.key(), property.value());
            next.stored = next.stored.toBuilder()
                    .setLastPropertyWrite(PropertyWrite.newBuilder()
                            .setLeaderEpoch(leaderEpoch)
                            .setSequence(Math.max(lastSequence(metadata), property.sequence())))
                    .build();
        });
    }
}
