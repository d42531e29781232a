package io.daybook.stream;

import io.daybook.base.Internal;
import org.jspecify.annotations.Nullable;

/**
 * The options of one append. Start from {@link #DEFAULT} and use the {@code with…} methods.
 *
 * @param expectedOffset see {@link #withExpectedOffset}
 * @param mayWait see {@link #withMayWait}
 * @param fence see {@link #withFence}
 * @param producer see {@link #withProducer}
 * @param proxied internal; set by the client of a proxy
 */
public record AppendOptions(
        long expectedOffset,
        boolean mayWait,
        long fence,
        @Nullable ProducerSequence producer,
        @Internal ProxiedRequest proxied) {

    /** The {@link #expectedOffset} of an append that may be stored at any offset. */
    public static final long ANY_OFFSET = -1;

    /** The {@link #fence} of an append that has no fencing token. */
    public static final long NO_FENCE = -1;

    /** Options without an expected offset, a fencing token or a producer. */
    public static final AppendOptions DEFAULT = new AppendOptions(ANY_OFFSET, false, NO_FENCE, null);

    /** @hidden */
    @Internal
    public AppendOptions {
        if (expectedOffset < ANY_OFFSET) {
            throw new IllegalArgumentException("the expected offset must not be negative, but is " + expectedOffset);
        }
        if (fence < NO_FENCE) {
            throw new IllegalArgumentException("the fencing token must not be negative, but is " + fence);
        }
    }

    /**
     * Creates options. Prefer {@link #DEFAULT} and the {@code with…} methods.
     *
     * @param expectedOffset see {@link #withExpectedOffset}
     * @param mayWait see {@link #withMayWait}
     * @param fence see {@link #withFence}
     * @param producer see {@link #withProducer}
     */
    public AppendOptions(long expectedOffset, boolean mayWait, long fence, @Nullable ProducerSequence producer) {
        this(expectedOffset, mayWait, fence, producer, ProxiedRequest.NONE);
    }

    /**
     * Creates options without a fencing token or a producer.
     *
     * @param expectedOffset see {@link #withExpectedOffset}
     * @param mayWait see {@link #withMayWait}
     * @deprecated use {@link #DEFAULT} with {@link #withExpectedOffset} and {@link #withMayWait}
     */
    @Deprecated
    public AppendOptions(long expectedOffset, boolean mayWait) {
        this(expectedOffset, mayWait, NO_FENCE, null);
    }

    /**
     * Makes the append conditional (compare-and-set). The append fails with {@link StreamException.ConditionFailed}
     * unless its first record gets the given offset.
     *
     * @param next the expected offset, or {@link #ANY_OFFSET} for no condition
     * @return a copy of these options with that value
     * @throws IllegalArgumentException if {@code next} is less than {@link #ANY_OFFSET}
     */
    public AppendOptions withExpectedOffset(long next) {
        return new AppendOptions(next, mayWait, fence, producer, proxied);
    }

    /**
     * Sets what happens if the writer's queue is full. This option never blocks the caller.
     *
     * @param next true to let the append wait in a second queue, behind earlier appends; false to fail it with
     *     {@link StreamException.Throttled}
     * @return a copy of these options with that value
     */
    public AppendOptions withMayWait(boolean next) {
        return new AppendOptions(expectedOffset, next, fence, producer, proxied);
    }

    /**
     * Sets the fencing token of the append, such as the term of an elected leader. The append fails with
     * {@link StreamException.FenceRejected} if the stream has a larger token.
     *
     * @param next the token, or {@link #NO_FENCE}
     * @return a copy of these options with that value
     * @throws IllegalArgumentException if {@code next} is less than {@link #NO_FENCE}
     * @see StreamWriter#fence
     */
    public AppendOptions withFence(long next) {
        return new AppendOptions(expectedOffset, mayWait, next, producer, proxied);
    }

    /**
     * Makes the append idempotent: the stream stores each sequence number of a producer at most once.
     *
     * @param next the producer and the sequence number of this append, or null for none
     * @return a copy of these options with that value
     */
    public AppendOptions withProducer(@Nullable ProducerSequence next) {
        return new AppendOptions(expectedOffset, mayWait, fence, next, proxied);
    }

    /** @hidden */
    @Internal
    public AppendOptions withProxied(ProxiedRequest next) {
        return new AppendOptions(expectedOffset, mayWait, fence, producer, next);
    }
}
