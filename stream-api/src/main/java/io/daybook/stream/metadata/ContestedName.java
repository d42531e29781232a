package io.daybook.stream.metadata;

import io.daybook.base.Internal;
import io.daybook.base.error.ShellQuoting;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;

/**
 * Marks a restored stream whose name was reused by another stream after the backup. Clients of that other stream would
 * now append to, or read from, the wrong one. A marked stream therefore rejects new writers and readers until an
 * operator renames it, confirms its name, or ends the restore with {@code daybook cluster resume-gc}.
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
     * Returns whether a reader may start at this position only if the name is not contested. A position token is
     * exempt, because it contains the stream's id. The head is not: the reader could save an offset from this stream,
     * resume at it in the other stream of the same name, and so skip records.
     */
    public static boolean needsConfirmation(StartPosition start) {
        return start.token() == null;
    }
}
