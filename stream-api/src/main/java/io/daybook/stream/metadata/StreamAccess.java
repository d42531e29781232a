package io.daybook.stream.metadata;

import static io.daybook.stream.metadata.StreamAccess.Condition.CONTESTED;
import static io.daybook.stream.metadata.StreamAccess.Condition.DELETING;
import static io.daybook.stream.metadata.StreamAccess.Condition.HELD;
import static io.daybook.stream.metadata.StreamAccess.Condition.SEALED;
import static io.daybook.stream.metadata.StreamAccess.Condition.UNSUPPORTED;

import io.daybook.base.Internal;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.metadata.StreamMetadata.LifeState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The admission table, which says what may be done with a stream in each of its conditions. An active stream is in none
 * of them, and admits everything. All methods are pure.
 *
 * @hidden
 */
@Internal
public final class StreamAccess {

    /** A stream can be in several conditions, such as both sealed and contested. */
    enum Condition {
        SEALED,
        DELETING,
        /** It was restored from a backup, and may lack segments until the restore has reconciled it with the bookies. */
        HELD,
        /** See {@link ContestedName}. */
        CONTESTED,
        /** A later release has restricted its writers in a way that this one does not implement. */
        UNSUPPORTED;

        private boolean appliesTo(StreamMetadata stream) {
            return switch (this) {
                case SEALED -> stream.state() == LifeState.SEALED;
                case DELETING -> stream.state() == LifeState.DELETING;
                case HELD -> RestoreMutations.isHeld(stream);
                case CONTESTED -> ContestedName.isMarked(stream);
                case UNSUPPORTED -> !StreamMetadataFormat.writable(stream) && !RestoreMutations.isHeld(stream);
            };
        }
    }

    /**
     * The rows of the table. Each lists the conditions that refuse the operation, of which the first that applies is
     * reported, and then those in which the operation does nothing, because its process will plan it again.
     */
    public enum Operation {
        OPEN_WRITER(List.of(CONTESTED, SEALED, DELETING, HELD, UNSUPPORTED), List.of()),

        /** The write of a new epoch. A claim treats a held stream as one that another claim has won, and starts again. */
        CLAIM(List.of(SEALED, DELETING), List.of()),

        /**
         * A request that may be meant for another stream of the same name, such as a read from an offset or a
         * truncation. The reconciliation of a held stream may still find that its name is contested.
         */
        USE_BY_NAME(List.of(CONTESTED, HELD), List.of()),

        /** A new reader that has the stream's id from a position token, or a cursor that is acquired again. */
        USE_BY_ID(List.of(CONTESTED), List.of()),

        /** A query of the tail, or the resolution of a position. */
        READ(List.of(DELETING), List.of()),

        /** The open segment of a held stream may have ended after the backup, and its successors would be discarded. */
        FORCE_CLOSE(List.of(CONTESTED, HELD, DELETING), List.of()),

        /** A change that is valid whichever segments a reconciliation finds. */
        UPDATE(List.of(DELETING), List.of()),

        /** Background work that depends on the list of segments, such as retention, compaction and archiving. */
        MAINTAIN(List.of(DELETING), List.of(HELD)),

        /** Recovers the segments of a writer that is gone, or starts a replacement. Both need the writer's features. */
        WRITE_SEGMENTS(List.of(DELETING), List.of(HELD, UNSUPPORTED)),

        /** The bookkeeping of garbage, which continues until a deleted stream is purged. */
        TRACK_GARBAGE(List.of(), List.of());

        @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
        private final List<Condition> refusedIn;

        @SuppressWarnings("ImmutableEnumChecker")
        private final List<Condition> skippedIn;

        Operation(List<Condition> refusedIn, List<Condition> skippedIn) {
            this.refusedIn = refusedIn;
            this.skippedIn = skippedIn;
        }
    }

    private StreamAccess() {}

    /** Returns the failure of an operation on {@code stream}, or null if it is not refused. */
    public static @Nullable StreamException refusal(StreamMetadata stream, Operation operation) {
        Condition condition = firstThatApplies(operation.refusedIn, stream);
        return condition == null ? null : failure(stream, operation, condition);
    }

    /** Throws the {@link #refusal}, if there is one. */
    public static void check(StreamMetadata stream, Operation operation) {
        StreamException refusal = refusal(stream, operation);
        if (refusal != null) {
            throw refusal;
        }
    }

    /** Returns whether an operation must do nothing for now, and succeed. */
    public static boolean isSkipped(StreamMetadata stream, Operation operation) {
        return firstThatApplies(operation.skippedIn, stream) != null;
    }

    /** Returns whether an operation is neither refused nor skipped. */
    public static boolean permits(StreamMetadata stream, Operation operation) {
        return firstThatApplies(operation.refusedIn, stream) == null && !isSkipped(stream, operation);
    }

    private static @Nullable Condition firstThatApplies(List<Condition> conditions, StreamMetadata stream) {
        for (Condition condition : conditions) {
            if (condition.appliesTo(stream)) {
                return condition;
            }
        }
        return null;
    }

    private static StreamException failure(StreamMetadata stream, Operation operation, Condition condition) {
        return switch (condition) {
            case SEALED ->
                new StreamException.SealedStream(
                        "stream %s is sealed at offset %d".formatted(stream.name(), stream.sealedOffset()));
            case DELETING ->
                new StreamException.Deleted(Outcome.NOT_APPLIED, "stream %s has been deleted".formatted(stream.name()));
            case HELD ->
                StreamException.Unavailable.notApplied(
                        "stream %s was restored from a backup%s".formatted(stream.name(), adviceIfHeld(operation)));
            case CONTESTED -> ContestedName.failure(stream);
            case UNSUPPORTED ->
                new StreamException.Unsupported(
                        "stream %s requires a writer feature that this version does not support; upgrade the client"
                                .formatted(stream.name()),
                        null);
        };
    }

    private static String adviceIfHeld(Operation operation) {
        return switch (operation) {
            case OPEN_WRITER ->
                ", and rejects writers until 'daybook cluster restore' has reconciled it with the bookies";
            case FORCE_CLOSE -> "; finish 'daybook cluster restore' before you close a segment";
            default ->
                ", and its name may have passed to another stream since; retry after 'daybook cluster restore' has reconciled it";
        };
    }
}
