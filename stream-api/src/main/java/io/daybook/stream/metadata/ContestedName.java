package io.daybook.stream.metadata;

import io.daybook.base.Internal;
import io.daybook.base.error.ShellQuoting;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;

/**
 * Reads and changes the mark of a restored stream whose name had passed to another stream after the backup. The clients
 * of that name would append to the wrong stream, and would skip records of the right one. A marked stream therefore
 * rejects new writers and readers until it is renamed, or garbage collection is resumed.
 *
 * @hidden
 */
@Internal
public final class ContestedName {
    private ContestedName() {}

    public static boolean isMarked(StreamMetadata stream) {
        return stream.stored().hasContestedName()
                && stream.stored().getContestedName().equals(stream.name())
                && stream.state() != StreamMetadata.LifeState.DELETING;
    }

    public static StreamMetadata marked(StreamMetadata stream) {
        return stream.with(next -> next.stored = next.stored.toBuilder()
                .setContestedName(stream.name())
                .clearConfirmedName()
                .build());
    }

    public static StreamMetadata unmarked(StreamMetadata stream) {
        return stream.with(next -> next.stored = next.stored.toBuilder()
                .clearContestedName()
                .clearConfirmedName()
                .build());
    }

    /** Returns whether an operator has decided since the last restore that the stream keeps its name. */
    public static boolean isKept(StreamMetadata stream) {
        return stream.stored().getConfirmedName().equals(stream.name());
    }

    public static StreamMetadata kept(StreamMetadata stream) {
        return stream.with(next -> next.stored = next.stored.toBuilder()
                .clearContestedName()
                .setConfirmedName(stream.name())
                .build());
    }

    /** Returns the failure of an operation on a marked stream. */
    static StreamException failure(StreamMetadata stream) {
        String name = TopicMetadata.hasSiblings(stream) ? TopicMetadata.topicName(stream) : stream.name();
        return StreamException.Unavailable.notApplied(
                "stream %1$s was restored from a backup, but its name had passed to another stream since; rename or delete it, or keep the name with 'daybook stream rename %2$s %2$s'"
                        .formatted(stream.name(), ShellQuoting.quote(name)));
    }

    /**
     * Returns whether a position may be meant for another stream of the same name, which is true unless it is a token.
     * Even a reader at the head could save an offset, and later skip the records before that offset in the other
     * stream.
     */
    public static boolean needsConfirmation(StartPosition start) {
        return start.token() == null;
    }
}
