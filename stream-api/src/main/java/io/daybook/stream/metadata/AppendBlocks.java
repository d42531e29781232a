package io.daybook.stream.metadata;

import io.daybook.base.Internal;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.metadata.proto.AllowedWriters;
import io.daybook.stream.metadata.proto.AppendBlock;
import io.daybook.stream.metadata.proto.StreamRecord;

/**
 * Blocks all appends to a stream for a planned move to another cluster, or because the stream is a rehearsal of a
 * restore. During a move, the stream's {@code info} in the archive gets a <em>final mark</em> once it has all records.
 *
 * @hidden
 */
@Internal
public final class AppendBlocks {
    private AppendBlocks() {}

    public static boolean isMoving(StreamMetadata stream) {
        return stream.stored().hasAppendBlock() && !isRehearsal(stream);
    }

    public static boolean isRehearsal(StreamMetadata stream) {
        return stream.stored().getAppendBlock().getRehearsal();
    }

    /** Returns the mark for the stream's {@code info}, or an empty string unless the archive has the whole stream. */
    public static String finalMark(StreamMetadata stream) {
        return isMoving(stream)
                        && stream.unended().isEmpty()
                        && ArchiveState.archivedOffset(stream) >= stream.endOfEnded()
                ? stream.stored().getAppendBlock().getFinalMark()
                : "";
    }

    /**
     * Blocks a stream, and ends the epoch of its owner. That owner can append to its open segment until the segment is
     * recovered.
     */
    public static Mutation block(String finalMark) {
        AppendBlock block = AppendBlock.newBuilder().setFinalMark(finalMark).build();
        return new MaintenanceMutation(
                "block-appends",
                Operation.MAINTAIN,
                current ->
                        isMoving(current) && current.stored().getAppendBlock().equals(block),
                current -> current.with(next -> {
                    next.epoch = current.epoch() + 1;
                    next.owner = null;
                    next.stored = withWriters(next.stored.toBuilder().setAppendBlock(block));
                }));
    }

    /** Removes the mark of a blocked stream, which stays blocked. */
    public static Mutation unmark() {
        return new MaintenanceMutation(
                "unmark-final",
                Operation.MAINTAIN,
                current -> current.stored().getAppendBlock().getFinalMark().isEmpty(),
                current -> current.with(next -> next.stored = next.stored.toBuilder()
                        .setAppendBlock(AppendBlock.getDefaultInstance())
                        .build()));
    }

    /** Admits writers again, unless a new move has marked the block. The archive must no longer have the mark. */
    public static Mutation unblock() {
        return new MaintenanceMutation(
                "unblock-appends",
                Operation.MAINTAIN,
                current -> !isMoving(current)
                        || !current.stored().getAppendBlock().getFinalMark().isEmpty(),
                current -> current.with(next ->
                        next.stored = withWriters(next.stored.toBuilder().clearAppendBlock())));
    }

    /** Sets the allowed writers of a stream that is not held, so that earlier releases also respect a block. */
    static StreamRecord withWriters(StreamRecord.Builder stream) {
        stream.getConfigBuilder()
                .setWriters(stream.hasAppendBlock() ? AllowedWriters.NONE_WHILE_BLOCKED : AllowedWriters.ANY);
        return stream.build();
    }
}
