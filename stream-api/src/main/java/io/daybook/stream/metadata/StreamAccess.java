package io.daybook.stream.metadata;

import static io.daybook.stream.metadata.StreamAccess.Condition.CONTESTED;
import static io.daybook.stream.metadata.StreamAccess.Condition.DELETING;
import static io.daybook.stream.metadata.StreamAccess.Condition.HELD;
import static io.daybook.stream.metadata.StreamAccess.Condition.MOVING;
import static io.daybook.stream.metadata.StreamAccess.Condition.REHEARSAL;
import static io.daybook.stream.metadata.StreamAccess.Condition.SEALED;
import static io.daybook.stream.metadata.StreamAccess.Condition.UNSUPPORTED;

import io.daybook.base.Internal;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.metadata.StreamMetadata.LifeState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether an operation is allowed, refused or skipped, given the conditions that a stream is in, such as sealed
 * or being deleted. An active stream is in no condition, and allows every operation. All methods are pure.
 *
 * @hidden
 */
@Internal
public final class StreamAccess {

    /** A stream can be in several conditions, such as both sealed and contested. */
    enum Condition {
        SEALED,
        DELETING,
        /** Restored from a backup, and may lack segments until the restore has reconciled it with the bookies. */
        HELD,
        /** Restored from a backup after which another stream had taken its name; see {@link ContestedName}. */
        CONTESTED,
        /** Blocked for a planned move to another cluster; see {@link AppendBlocks}. */
        MOVING,
        /** Restored from the archive of another cluster, only to be read. */
        REHEARSAL,
        /** A later release has marked the stream as requiring a writer feature that this release lacks. */
        UNSUPPORTED;

        private boolean appliesTo(StreamMetadata stream) {
            return switch (this) {
                case SEALED -> stream.state() == LifeState.SEALED;
                case DELETING -> stream.state() == LifeState.DELETING;
                case HELD -> RestoreMutations.isHeld(stream);
                case CONTESTED -> ContestedName.isMarked(stream);
                case MOVING -> AppendBlocks.isMoving(stream);
                case REHEARSAL -> AppendBlocks.isRehearsal(stream);
                case UNSUPPORTED -> !StreamMetadataFormat.writable(stream) && !RestoreMutations.isHeld(stream);
            };
        }
    }

    /**
     * Each operation has two lists of conditions. The first list refuses the operation, and its first match is
     * reported. The second list makes the operation a no-op, because the caller will plan the work again later.
     */
    public enum Operation {
        OPEN_WRITER(List.of(CONTESTED, SEALED, DELETING, HELD, MOVING, REHEARSAL, UNSUPPORTED), List.of()),

        /** The write of a new ownership epoch. On a held stream, the claim itself fails as if it had lost a race. */
        CLAIM(List.of(SEALED, DELETING, MOVING, REHEARSAL), List.of()),

        /**
         * A request, such as a read from an offset or a truncation, that may be meant for another stream of the same
         * name. A held stream refuses it too, because the restore may still find that the name is contested.
         */
        USE_BY_NAME(List.of(CONTESTED, HELD), List.of()),

        /** A new reader that has the stream's id from a position token, or a cursor that is acquired again. */
        USE_BY_ID(List.of(CONTESTED), List.of()),

        /** A query of the tail, or the resolution of a position. */
        READ(List.of(DELETING), List.of()),

        /** Refused while held: the open segment may have ended after the backup, and later segments would be lost. */
        FORCE_CLOSE(List.of(CONTESTED, HELD, DELETING), List.of()),

        /** A change that is safe even on a held stream, because it stays valid whichever segments the restore finds. */
        UPDATE(List.of(DELETING), List.of()),

        /** Background work that depends on the list of segments, such as retention, compaction and archiving. */
        MAINTAIN(List.of(DELETING), List.of(HELD, REHEARSAL)),

        /** Recovers the segments of a writer that is gone, or starts a rewrite. Both need the writer features. */
        WRITE_SEGMENTS(List.of(DELETING), List.of(HELD, REHEARSAL, UNSUPPORTED)),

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

    /** Returns whether the operation must succeed without doing anything for now. */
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
            case MOVING ->
                StreamException.Unavailable.notApplied(
                        "stream %s rejects appends, because it is moving to another cluster; connect to that cluster, or end the move with 'daybook archive run --cancel-final'"
                                .formatted(stream.name()));
            case REHEARSAL ->
                new StreamException.Denied(
                        Outcome.NOT_APPLIED,
                        "stream %s rejects appends, because it was restored from an archive with --read-only; append to the original cluster"
                                .formatted(stream.name()));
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
