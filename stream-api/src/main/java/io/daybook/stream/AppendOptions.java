package io.daybook.stream;

import org.jspecify.annotations.Nullable;

/**
 * Conditions on one append request.
 *
 * @param expectedOffset the offset its first record must get, else it is refused with ConditionFailed; {@link #ANY_OFFSET} for none
 * @param mayWait with full queues, true waits for room behind earlier waiters, false is refused with Throttled
 * @param fence refused with FenceRejected if the stream has seen a larger one; see {@link StreamWriter#fence}. {@link #NO_FENCE} for none
 * @param producer under which number it is stored at most once, or null
 */
public record AppendOptions(
        long expectedOffset,
        boolean mayWait,
        long fence,
        @Nullable ProducerSequence producer) {

    /** No condition on the offset. */
    public static final long ANY_OFFSET = -1;

    /** No condition on the fence. */
    public static final long NO_FENCE = -1;

    /** No condition; refused when queues are full. */
    public static final AppendOptions DEFAULT = new AppendOptions(ANY_OFFSET, false, NO_FENCE, null);

    public AppendOptions {
        if (expectedOffset < ANY_OFFSET) {
            throw new IllegalArgumentException("an expected offset is 0 or more, not " + expectedOffset);
        }
        if (fence < NO_FENCE) {
            throw new IllegalArgumentException("a fence is 0 or more, not " + fence);
        }
    }

    /**
     * Creates options without a fence or a producer.
     *
     * @deprecated use {@link #DEFAULT} with {@link #withExpectedOffset} and {@link #withMayWait}
     */
    @Deprecated
    public AppendOptions(long expectedOffset, boolean mayWait) {
        this(expectedOffset, mayWait, NO_FENCE, null);
    }

    public AppendOptions withExpectedOffset(long next) {
        return new AppendOptions(next, mayWait, fence, producer);
    }

    public AppendOptions withMayWait(boolean next) {
        return new AppendOptions(expectedOffset, next, fence, producer);
    }

    public AppendOptions withFence(long next) {
        return new AppendOptions(expectedOffset, mayWait, next, producer);
    }

    public AppendOptions withProducer(@Nullable ProducerSequence next) {
        return new AppendOptions(expectedOffset, mayWait, fence, next);
    }
}
