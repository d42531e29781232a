package io.daybook.stream.metadata;

import io.daybook.base.Internal;
import io.daybook.ledger.LedgerId;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.proto.AllowedWriters;
import io.daybook.stream.metadata.proto.StreamRecord;
import io.daybook.stream.metadata.proto.StreamState;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The changes with which a restore adds the segments that a stream received after the backup. Meanwhile the stream is
 * <em>held</em>: it can be read, but no writer or janitor recovers its segments. Such a recovery would use outdated
 * ensembles, and new records would get the offsets of acknowledged ones.
 *
 * @hidden
 */
@Internal
public final class RestoreMutations {
    /**
     * The epochs that a release skips. An owner that wrote nothing leaves no trace on the bookies, so the highest epoch
     * before the restore is unknown. A writer that resolves an append by its epoch must not find that epoch reused.
     */
    private static final long SKIPPED_EPOCHS = 1_000_000;

    private RestoreMutations() {}

    /** Returns a stream's node from a backup without its owner, and held if the stream is active. */
    public static byte[] hold(byte[] node) {
        StreamRecord.Builder stream =
                StreamMetadataFormat.parse(node).toBuilder().clearOwner();
        if (stream.getState() == StreamState.ACTIVE) {
            stream.getConfigBuilder().setWriters(AllowedWriters.NONE_UNTIL_RECONCILED);
        }
        return stream.build().toByteArray();
    }

    /** Returns whether a stream waits for its reconciliation with the bookies. */
    public static boolean isHeld(StreamMetadata stream) {
        return stream.stored().getConfig().getWriters() == AllowedWriters.NONE_UNTIL_RECONCILED;
    }

    /** Adds an open segment after the last segment, which must have ended. */
    public static Mutation append(long seq, LedgerId ledger, long epoch, long nowMillis) {
        return new WhileHeld(
                "append-segment",
                current -> current.references(ledger),
                current -> current.with(next -> {
                    next.nextSeq = Math.max(current.nextSeq(), seq + 1);
                    next.segments.add(
                            SegmentInfo.next(seq, ledger, epoch, nowMillis).opened(current.endOfEnded()));
                }));
    }

    /** Repeats a lost truncation: makes {@code ledger} the only segment, open at {@code offset}. */
    public static Mutation restartAt(long seq, LedgerId ledger, long epoch, long offset, long nowMillis) {
        return new WhileHeld(
                "restart",
                current -> current.references(ledger) && current.endOfEnded() >= offset,
                current -> current.with(next -> {
                    for (SegmentInfo segment : current.segments()) {
                        if (segment.seq() <= seq && !segment.ledger().equals(ledger)) {
                            next.drop(segment, nowMillis, false);
                        }
                    }
                    next.segments.removeIf(segment -> segment.seq() == seq);
                    next.segments.add(
                            0, SegmentInfo.next(seq, ledger, epoch, nowMillis).opened(offset));
                    next.nextSeq = Math.max(current.nextSeq(), seq + 1);
                    next.head = Math.max(current.head(), offset);
                    next.tail = current.tail().at(offset);
                }));
    }

    /** Removes a prepared segment from the stream. Its ledger does not become garbage, so its entries are kept. */
    public static Mutation detach(SegmentInfo prepared) {
        return new WhileHeld(
                "detach-segment",
                current -> !current.segments().contains(prepared),
                current -> current.with(next -> next.segments.remove(prepared)));
    }

    /** Opens the stream to writers, with an epoch and segment numbers above the highest ones on the bookies. */
    public static Mutation release(long highestEpoch, long highestSeq) {
        return new WhileHeld(
                "release-hold",
                current -> !isHeld(current),
                current -> current.with(next -> {
                    next.epoch = Math.max(current.epoch(), highestEpoch) + SKIPPED_EPOCHS;
                    next.nextSeq = Math.max(current.nextSeq(), highestSeq + 1);
                    StreamRecord.Builder stored = current.stored().toBuilder();
                    stored.getConfigBuilder().setWriters(AllowedWriters.ANY);
                    next.stored = stored.build();
                }));
    }

    private record WhileHeld(String name, Predicate<StreamMetadata> effect, UnaryOperator<StreamMetadata> change)
            implements Mutation {
        @Override
        public @Nullable StreamException refusal(StreamMetadata metadata) {
            return isHeld(metadata) || done(metadata)
                    ? null
                    : new StreamException.Invalid("another process has reconciled stream %s; run one restore at a time"
                            .formatted(metadata.name()));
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
}
