package io.daybook.stream.metadata;

import io.daybook.base.Internal;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.WriterClaim;
import io.daybook.stream.metadata.proto.LeaderRecord;
import io.daybook.stream.metadata.proto.OwnerRecord;
import io.daybook.stream.metadata.proto.StreamRecord;

/**
 * Reads and changes the leader in a stream's metadata; see {@link WriterClaim}. The record counts only while it names
 * the stream's current epoch. Whatever raises the epoch without renewing the record therefore replaces the leader: a
 * force-close, a restore, or a writer of a release without leaders.
 *
 * @hidden
 */
@Internal
public final class Leadership {
    /** The result of {@link #proxiedLeader} if there is none. */
    public static final long NONE = 0;

    private Leadership() {}

    /** Returns the epoch in which a proxy's client became the leader, or {@link #NONE}. */
    public static long proxiedLeader(StreamMetadata stream) {
        return leader(stream, true);
    }

    /** Returns whether the leader is the direct writer that opened the stream in {@code firstEpoch}. */
    public static boolean hasDirectLeader(StreamMetadata stream, long firstEpoch) {
        return firstEpoch != NONE && leader(stream, false) == firstEpoch;
    }

    /** Returns whether the direct writer of {@code epoch} is still the leader, although it may have lost the ownership. */
    static boolean isStillLeader(StreamMetadata stream, long epoch) {
        long leader = leader(stream, false);
        return leader != NONE && leader <= epoch;
    }

    private static long leader(StreamMetadata stream, boolean proxied) {
        LeaderRecord leader = stream.stored().getLeader();
        return leader.getLastEpoch() == stream.epoch() && leader.getProxied() == proxied
                ? leader.getFirstEpoch()
                : NONE;
    }

    /** Returns the stored form of {@code before} with the leader after a claim of the next epoch. */
    static StreamRecord claimed(StreamMetadata before, WriterClaim claim, StreamOwner owner) {
        long epoch = before.epoch() + 1;
        long firstEpoch = switch (claim.kind()) {
            case NEW, FOR_CLIENT -> epoch;
            case RESUME -> claim.epoch();
            case SHARED -> leader(before, before.stored().getLeader().getProxied());
        };
        StreamRecord.Builder stored = before.stored().toBuilder()
                .clearLeader()
                .setOwner(OwnerRecord.newBuilder()
                        .setInstanceId(owner.instanceId())
                        .setYields(claim.isProxy()));
        if (firstEpoch != NONE) {
            stored.getLeaderBuilder()
                    .setFirstEpoch(firstEpoch)
                    .setLastEpoch(epoch)
                    .setProxied(
                            claim.kind() == WriterClaim.Kind.SHARED
                                    ? before.stored().getLeader().getProxied()
                                    : claim.isProxy());
        }
        return stored.build();
    }

    /** Returns whether a proxy owns the stream, but has not appended to it since its direct leader has lost it. */
    public static boolean hasAbsentLeader(StreamMetadata stream) {
        return stream.stored().getOwner().getYields() && leader(stream, false) != NONE;
    }

    /** Returns the failure of a takeover that expects another epoch than the stream has. */
    public static StreamException staleTakeover(String stream, long epoch, long expected) {
        return new StreamException.ConditionFailed(
                epoch,
                "stream %s is at epoch %d, not %d; send the takeover again with that epoch"
                        .formatted(stream, epoch, expected));
    }

    /** Returns whether the owner is a proxy that releases the stream on request. It keeps the stream of a leader. */
    public static boolean ownerYields(StreamMetadata stream) {
        return stream.owner() != null && stream.stored().getOwner().getYields() && proxiedLeader(stream) == NONE;
    }

    /** Returns how often direct writers have asked the current owner for the stream. */
    public static int releaseRequests(StreamMetadata stream) {
        return stream.stored().getOwner().getReleaseRequests();
    }
}
