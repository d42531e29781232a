package io.daybook.stream;

import io.daybook.base.Internal;

/**
 * The role in which a writer acquires its stream. The <em>leader</em> of a stream is the application's writer that
 * excludes all others: a direct writer, or a writer that has taken the stream over through a proxy. A leader is
 * identified by the epoch in which it opened the stream, and lasts through later epochs until a writer replaces it.
 *
 * @param epoch the argument of {@link #resume} or {@link #forClient}; otherwise 0
 * @param appendsWaiting whether to open a segment while the stream is being recovered, instead of for the first batch
 * @hidden
 */
@Internal
public record WriterClaim(Kind kind, long epoch, boolean appendsWaiting) {
    /** A new writer of an application. */
    public static final WriterClaim NEW = new WriterClaim(Kind.NEW, 0);

    /** The writer of a proxy, which its clients share. */
    public static final WriterClaim SHARED = new WriterClaim(Kind.SHARED, 0);

    /** Like {@link #SHARED}, but opens a segment early, because clients are about to append. */
    public static final WriterClaim SHARED_FOR_APPENDS = new WriterClaim(Kind.SHARED, 0, true);

    public WriterClaim(Kind kind, long epoch) {
        this(kind, epoch, false);
    }

    /** Reopens the writer that was first opened in {@code epoch}. Fails with OwnershipLost if it was replaced. */
    public static WriterClaim resume(long epoch) {
        return new WriterClaim(Kind.RESUME, epoch);
    }

    /**
     * Opens the writer of a proxy, and makes one of its clients the leader. Fails with ConditionFailed unless the
     * stream has {@code expectedEpoch}, so that a delayed duplicate of the request replaces no later leader.
     */
    public static WriterClaim forClient(long expectedEpoch) {
        return new WriterClaim(Kind.FOR_CLIENT, expectedEpoch);
    }

    /** Returns whether the writer belongs to a proxy. */
    public boolean isProxy() {
        return kind == Kind.SHARED || kind == Kind.FOR_CLIENT;
    }

    /** @hidden */
    public enum Kind {
        NEW,
        RESUME,
        SHARED,
        FOR_CLIENT
    }
}
