package io.daybook.proxy.ends;

import io.daybook.proxy.ends.EndState.Freshness;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamOwner;
import java.util.function.Predicate;

/** Which process knows the end of a stream, according to the stream's {@link StreamInfo}. All methods are pure. */
enum EndState {
    /** The metadata contains the end, because no record can be appended until the metadata changes. */
    NO_OPEN_SEGMENT,

    /** The owner is a client without a proxy, which cannot be asked. The bookies' tail is used, and can lag. */
    DIRECT_WRITER,

    /** This proxy's writer knows the end, unless it is opening or closing. */
    OWNED_HERE,

    /** Another running proxy is the owner. It is asked even without an open segment, as it may start one any time. */
    OWNED_BY_PROXY,

    /** The owning proxy has failed. Acquiring the stream recovers its open segment. */
    OWNER_GONE,

    /** A writer has stopped and left a segment open. Recovery must not claim the stream: the writer may return. */
    ABANDONED;

    /** How far a description can be trusted, from least to most. */
    enum Freshness {
        /** The metadata store has reported a change since the description was read. */
        CHANGED,

        /** Notifications have been lost since, so an {@link OwnerCheck} says nothing about it. */
        UNCOVERED,

        /** The {@link OwnerCheck} rules out a missed writer, but not other missed changes, such as a truncation. */
        COVERED,

        CURRENT
    }

    /** The next step in finding the end, if this proxy's own writer does not know the end. */
    enum Step {
        USE_DESCRIPTION,
        ASK_OWNER,

        /** Describe the stream again, but keep the old description if the metadata store is slow. */
        RECHECK,

        DESCRIBE
    }

    /** @param self the instance id of this proxy */
    static EndState of(StreamInfo info, String self, Predicate<StreamOwner> isRunning) {
        StreamOwner owner = info.owner();
        if (info.sealed() || owner == null) {
            return hasEnded(info) ? NO_OPEN_SEGMENT : ABANDONED;
        }
        if (!Redirects.isProxy(owner.address())) {
            return hasEnded(info) ? NO_OPEN_SEGMENT : DIRECT_WRITER;
        }
        if (owner.instanceId().equals(self)) {
            return hasEnded(info) ? NO_OPEN_SEGMENT : OWNED_HERE;
        }
        if (isRunning.test(owner)) {
            return OWNED_BY_PROXY;
        }
        return hasEnded(info) ? NO_OPEN_SEGMENT : OWNER_GONE;
    }

    /** Returns whether no record can be appended without a change of the stream's metadata. */
    static boolean hasEnded(StreamInfo info) {
        return info.sealed() || info.segments().stream().allMatch(segment -> segment.endOffset() >= 0);
    }

    /** Returns whether no proxy can know of later records than the description. */
    boolean isConclusive() {
        return this == NO_OPEN_SEGMENT || this == DIRECT_WRITER;
    }

    /** @param recheckOverdue whether a {@link Step#RECHECK} is waiting for the metadata store */
    Step next(Freshness freshness, boolean recheckOverdue) {
        return switch (freshness) {
            case CURRENT -> isConclusive() ? Step.USE_DESCRIPTION : Step.ASK_OWNER;
            case COVERED -> !isConclusive() ? Step.DESCRIBE : recheckOverdue ? Step.USE_DESCRIPTION : Step.RECHECK;
            // A direct writer can continue in a new segment of the same epoch, which the bookies do not report.
            case UNCOVERED -> this == NO_OPEN_SEGMENT ? Step.RECHECK : Step.DESCRIBE;
            case CHANGED -> Step.DESCRIBE;
        };
    }
}
