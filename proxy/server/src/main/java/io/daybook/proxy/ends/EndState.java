package io.daybook.proxy.ends;

import io.daybook.proxy.ends.EndState.Freshness;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamOwner;
import java.util.function.Predicate;

/** Which process knows the end of a stream, according to a description of that stream. All methods are pure. */
enum EndState {
    /** No record can be appended without a change of the metadata, which therefore has the end. */
    NO_OPEN_SEGMENT,

    /** A writer without a proxy cannot be asked. The bookies' tail applies, which can lag. */
    DIRECT_WRITER,

    /** This proxy's writer knows the end, unless it is opening or closing. */
    OWNED_HERE,

    /** The owner is asked, even if it has no segment yet, because it can start one at any time. */
    OWNED_BY_PROXY,

    /** The owning proxy has failed. Acquiring the stream recovers its open segment. */
    OWNER_GONE,

    /**
     * A writer has given up and left a segment open. It is recovered without a claim, because that writer may return.
     */
    ABANDONED;

    /** How far a description can be trusted, from least to most. */
    enum Freshness {
        /** A change has been reported since. */
        CHANGED,

        /** Notifications have been lost since, so an {@link OwnerCheck} says nothing about it. */
        UNCOVERED,

        /** No writer has been missed, but another change may have been, such as a truncation. */
        COVERED,

        CURRENT
    }

    /** The next step towards the end, if this proxy's writer does not know it. */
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
