package io.daybook.admin.cluster;

/**
 * The progress of a task for which only the remaining amount of work is known. The highest remaining amount that was
 * observed serves as the total.
 *
 * @param left the remaining amount
 * @param most the highest remaining amount since the task was first observed
 * @param mostAt when {@code most} was observed, in epoch milliseconds
 */
record WorkProgress(long left, long most, long mostAt) {
    static final WorkProgress NONE = new WorkProgress(0, 0, 0);

    /** Returns the progress after a new observation. */
    WorkProgress update(long remaining, long nowMillis) {
        boolean restart = remaining == 0 || remaining > most || left == 0;
        return restart ? new WorkProgress(remaining, remaining, nowMillis) : new WorkProgress(remaining, most, mostAt);
    }
}
