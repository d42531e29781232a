package io.daybook.stream.writer;

import io.daybook.base.exec.Promise;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.StreamException;
import io.daybook.stream.WriterCommand;
import io.daybook.stream.metadata.PropertyMutation;
import io.daybook.stream.metadata.StreamMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Executes the truncations and property changes of a writer. The metadata update requires the writer's ownership and, for a leader, its
 * leadership. A fencing token is not in the metadata, so no higher token may be stored while such an update is in flight.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class FencedUpdates {
    private final WriterEnvironment env;
    private final ConditionalTruncation truncation;
    private final long leaderEpoch;

    // The commands that have been accepted and have not finished.
    private int pending;

    // The fencing tokens of the metadata updates in flight.
    private final List<Long> fences = new ArrayList<>(0);

    // Completes when the latest property change has ended. They run one at a time, so that they keep their order.
    private Promise<?> lastPropertyChange;

    FencedUpdates(WriterEnvironment env, ConditionalTruncation truncation, long leaderEpoch) {
        this.leaderEpoch = leaderEpoch;
        this.lastPropertyChange = env.loop().completed(null);
        this.env = env;
        this.truncation = truncation;
    }

    void onAccepted() {
        pending++;
    }

    void onFinished() {
        pending--;
    }

    boolean isIdle() {
        return pending == 0;
    }

    /** Returns whether a batch with this fencing token must wait. */
    boolean delays(long fence) {
        return !fences.isEmpty() && fence > fences.get(0);
    }

    /** Executes a command on the stream, whose committed tail is {@code tail}, and completes with that tail. */
    Promise<Long> run(WriterCommand command, long tail) {
        if (command.offset() > tail) {
            return env.loop()
                    .failed(new StreamException.OffsetBeyondTail(
                            tail,
                            "cannot truncate stream %s to offset %d: the tail is at %d"
                                    .formatted(env.name(), command.offset(), tail)));
        }
        Long fence = command.guard().fence();
        if (fence != AppendOptions.NO_FENCE) {
            fences.add(fence);
        }
        return env.loop()
                .adopt(update(command).thenApply(done -> tail))
                .whenComplete((done, failure) -> fences.remove(fence))
                .recover(StreamException.Unavailable.class, failure -> {
                    // The writer is still open, so reopening it would not help.
                    throw new StreamException.Unavailable(
                            failure.outcome(), String.valueOf(failure.getMessage()), failure, true);
                });
    }

    private CompletableFuture<?> update(WriterCommand command) {
        Function<StreamMetadata, @Nullable StreamException> condition = metadata -> refusal(command.guard(), metadata);
        WriterCommand.Property property = command.property();
        if (property == null) {
            return truncation.truncate(command.offset(), condition);
        }
        Promise<?> changed = lastPropertyChange.thenCompose(
                earlier -> env.metadataStore().change(new PropertyMutation(property, leaderEpoch, condition)));
        lastPropertyChange = changed.handle((done, reportedToCaller) -> true);
        return changed;
    }

    private @Nullable StreamException refusal(AppendOptions guard, StreamMetadata metadata) {
        StreamException lost = env.mutations().ownerRefusal(metadata);
        return lost != null
                ? lost
                : new LeaderGuard(metadata)
                        .refusal(guard.proxied(), metadata.tail().fence());
    }
}
