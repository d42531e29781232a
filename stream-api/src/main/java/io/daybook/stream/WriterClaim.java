package io.daybook.stream;

import io.daybook.base.Internal;
import org.jspecify.annotations.Nullable;

/**
 * The role in which a writer acquires its stream. The <em>leader</em> of a stream is the application's writer that
 * excludes all others: a direct writer, or a writer that has taken the stream over through a proxy. A leader is
 * identified by the epoch in which it opened the stream, and lasts through later epochs until a writer replaces it.
 *
 * <p>An <em>exclusive</em> leader is the result of {@code Namespace.lead}. Only another exclusive leader or a takeover
 * replaces it, even after it has crashed. Any other leader is also replaced by the appends of other writers.
 *
 * @param epoch the argument of {@link #resume}, {@link #forClient} or {@link #lead}; otherwise 0
 * @param appendsWaiting whether to open a segment while the stream is being recovered, instead of for the first batch
 * @param exclusive null unless the claim makes an exclusive leader
 * @hidden
 */
@Internal
public record WriterClaim(
        Kind kind,
        long epoch,
        boolean appendsWaiting,
        @Nullable Exclusive exclusive) {
    /** A new writer of an application. */
    public static final WriterClaim NEW = new WriterClaim(Kind.NEW, 0);

    /** The writer of a proxy, which its clients share. */
    public static final WriterClaim SHARED = new WriterClaim(Kind.SHARED, 0);

    /** Like {@link #SHARED}, but opens a segment early, because clients are about to append. */
    public static final WriterClaim SHARED_FOR_APPENDS = new WriterClaim(Kind.SHARED, 0, true, null);

    public WriterClaim(Kind kind, long epoch) {
        this(kind, epoch, false, null);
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

    /** Makes an exclusive leader. Fails with ConditionFailed unless the stream has {@code expectedEpoch}. */
    public static WriterClaim lead(boolean proxied, long expectedEpoch, Exclusive exclusive) {
        return new WriterClaim(proxied ? Kind.FOR_CLIENT : Kind.NEW, expectedEpoch, false, exclusive);
    }

    /** Returns whether the claim requires that the stream still has {@link #epoch}. */
    public boolean expectsEpoch() {
        return kind == Kind.FOR_CLIENT || exclusive != null;
    }

    /**
     * What entitles an exclusive leader to the stream.
     *
     * @param term the application's term; 0 for an elected leader
     * @param leaseEpoch the epoch of an elected leader's lease; 0 for a leader with its own term
     * @hidden
     */
    public record Exclusive(long term, long leaseEpoch) {
        public boolean isElected() {
            return leaseEpoch != 0;
        }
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
