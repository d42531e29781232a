package io.daybook.stream.metadata;

import io.daybook.base.Internal;

/**
 * Reads and changes the mark with which a rename or a deletion announces itself. Proxies serve a stream by its name without
 * a lookup only while its ledgers are not fenced, and do not continue in a segment that was listed after the mark.
 * The next claim of the stream ends the mark, so that a command that has crashed does no lasting harm.
 *
 * @hidden
 */
@Internal
public final class NameWithdrawal {
    private NameWithdrawal() {}

    public static boolean isMarked(StreamMetadata stream) {
        return stream.stored().hasNameWithdrawnEpoch() && stream.stored().getNameWithdrawnEpoch() == stream.epoch();
    }

    public static StreamMetadata marked(StreamMetadata stream) {
        return stream.with(next -> next.stored =
                next.stored.toBuilder().setNameWithdrawnEpoch(stream.epoch()).build());
    }

    public static StreamMetadata unmarked(StreamMetadata stream) {
        return stream.with(next ->
                next.stored = next.stored.toBuilder().clearNameWithdrawnEpoch().build());
    }

    /** Returns whether {@code stream} has this name, and no command has begun to take it away. */
    public static boolean keepsName(StreamMetadata stream, String name) {
        return stream.name().equals(name) && stream.state() != StreamMetadata.LifeState.DELETING && !isMarked(stream);
    }

    /** Returns whether the owner is a proxy, which accepts appends by name. */
    public static boolean isOwnedByProxy(StreamMetadata stream) {
        return stream.owner() != null && stream.stored().getOwner().getYields();
    }
}
