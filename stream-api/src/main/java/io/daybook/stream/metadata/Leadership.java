package io.daybook.stream.metadata;

import io.daybook.base.Internal;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.WriterClaim;
import io.daybook.stream.metadata.proto.ExclusiveRecord;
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

    /** Returns the epoch in which the current leader of either kind opened the stream, or {@link #NONE}. */
    public static long current(StreamMetadata stream) {
        return leader(stream, stream.stored().getLeader().getProxied());
    }

    /** Returns whether the stream has an exclusive leader, which may have crashed. */
    public static boolean isExclusive(StreamMetadata stream) {
        return current(stream) != NONE
                && current(stream) == stream.stored().getExclusive().getEpoch();
    }

    /** Returns whether the stream has an exclusive leader that has its own term, and therefore no lease. */
    public static boolean hasTermLeader(StreamMetadata stream) {
        return isExclusive(stream) && stream.stored().getExclusive().getLeaseEpoch() == 0;
    }

    /** Returns the lease epoch of the leader of {@code epoch}; 0 if that is not the latest elected leader. */
    public static long leaseEpoch(StreamMetadata stream, long epoch) {
        ExclusiveRecord exclusive = stream.stored().getExclusive();
        return exclusive.getEpoch() == epoch ? exclusive.getLeaseEpoch() : 0;
    }

    /** Returns the lease epoch of the latest elected leader if it no longer leads, and otherwise 0. */
    public static long endedLeaseEpoch(StreamMetadata stream) {
        return isExclusive(stream) ? 0 : stream.stored().getExclusive().getLeaseEpoch();
    }

    /**
     * Throws FenceRejected if the stream has had a higher term than {@code term}.
     *
     * @param fence the fencing token in the open segment, which the metadata lacks
     */
    public static void checkTerm(StreamMetadata stream, long fence, long term) {
        long highest = Math.max(
                Math.max(fence, stream.tail().fence()),
                stream.stored().getExclusive().getTerm());
        if (term < highest) {
            throw new StreamException.FenceRejected(
                    highest,
                    "cannot lead stream %s in term %d: it has had a leader of term %d; win a new election first"
                            .formatted(stream.name(), term, highest));
        }
    }

    /** Returns the message for a writer that the exclusive leader of {@code epoch} keeps out. */
    public static String exclusion(String stream, long epoch) {
        return "stream %s has leader %d, which excludes other writers until it resigns; write through that leader, become the leader, or take the stream over"
                .formatted(stream, epoch);
    }

    /** Returns the metadata without its leader, if that is exclusive. */
    static StreamMetadata resigned(StreamMetadata stream) {
        return isExclusive(stream)
                ? stream.with(next ->
                        next.stored = next.stored.toBuilder().clearLeader().build())
                : stream;
    }

    /**
     * Ends the exclusive leadership of {@code epoch}, whose writer has stopped without resigning. The epoch is raised so
     * that a proxy that has acquired the stream meanwhile stops refusing other writers.
     */
    public static Mutation resign(long epoch) {
        return new MaintenanceMutation(
                "resign",
                StreamAccess.Operation.UPDATE,
                stream -> !isExclusive(stream)
                        || current(stream) != epoch
                        || stream.state() != StreamMetadata.LifeState.ACTIVE,
                stream -> stream.with(next -> {
                    next.epoch = stream.epoch() + 1;
                    next.owner = null;
                }));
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
            case SHARED -> current(before);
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
        WriterClaim.Exclusive exclusive = claim.exclusive();
        if (exclusive != null) {
            stored.setExclusive(ExclusiveRecord.newBuilder()
                    .setEpoch(epoch)
                    .setTerm(Math.max(
                            exclusive.term(), before.stored().getExclusive().getTerm()))
                    .setLeaseEpoch(exclusive.leaseEpoch()));
        }
        return stored.build();
    }

    /** Returns whether the owner is a proxy of a release that knows leaders. */
    public static boolean isOwnedByProxy(StreamMetadata stream) {
        return stream.owner() != null && stream.stored().getOwner().getYields();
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
        return isOwnedByProxy(stream) && proxiedLeader(stream) == NONE;
    }

    /** Returns how often direct writers have asked the current owner for the stream. */
    public static int releaseRequests(StreamMetadata stream) {
        return stream.stored().getOwner().getReleaseRequests();
    }
}
