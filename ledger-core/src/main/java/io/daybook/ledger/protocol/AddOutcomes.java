package io.daybook.ledger.protocol;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The per-entry results of a group add, run-length encoded. Most groups have a single run. A run with a null status is
 * <i>deferred</i>: another response reports its entries. Immutable.
 */
public final class AddOutcomes {
    // The status of each run.
    private final @Nullable Status[] statuses;
    // The exclusive end index of each run.
    private final int[] ends;

    private AddOutcomes(@Nullable Status[] statuses, int[] ends) {
        this.statuses = statuses;
        this.ends = ends;
    }

    /** Returns outcomes in which all {@code count} entries have the same status. */
    public static AddOutcomes all(Status status, int count) {
        return new AddOutcomes(new Status[] {status}, new int[] {count});
    }

    /** Encodes one status per entry, where null means deferred. The array must not be empty. */
    public static AddOutcomes of(@Nullable Status[] each) {
        int runs = 1;
        for (int i = 1; i < each.length; i++) {
            runs += each[i] == each[i - 1] ? 0 : 1;
        }
        @Nullable Status[] statuses = new @Nullable Status[runs];
        int[] ends = new int[runs];
        int run = 0;
        for (int i = 0; i < each.length; i++) {
            run += i > 0 && each[i] != each[i - 1] ? 1 : 0;
            statuses[run] = each[i];
            ends[run] = i + 1;
        }
        return new AddOutcomes(statuses, ends);
    }

    /** Wraps decoded runs, and takes ownership of both arrays. {@code ends} must be increasing. */
    static AddOutcomes ofRuns(@Nullable Status[] statuses, int[] ends) {
        return new AddOutcomes(statuses, ends);
    }

    /** Returns the number of entries in the group, including the deferred ones. */
    public int count() {
        return ends[ends.length - 1];
    }

    /** Returns the number of entries that have a status. */
    public int reported() {
        int reported = 0;
        for (int run = 0; run < ends.length; run++) {
            reported += statuses[run] == null ? 0 : ends[run] - (run == 0 ? 0 : ends[run - 1]);
        }
        return reported;
    }

    public int runs() {
        return ends.length;
    }

    /** Returns the status of a run's entries, or null if the run is deferred. */
    public @Nullable Status status(int run) {
        return statuses[run];
    }

    /** Returns the exclusive end index of a run. The next run starts there, and the first starts at 0. */
    public int end(int run) {
        return ends[run];
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof AddOutcomes that
                && Arrays.equals(statuses, that.statuses)
                && Arrays.equals(ends, that.ends);
    }

    @Override
    public int hashCode() {
        return 31 * Arrays.hashCode(statuses) + Arrays.hashCode(ends);
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder();
        for (int run = 0; run < runs(); run++) {
            text.append(run == 0 ? "" : ", ")
                    .append(statuses[run] == null ? "open" : statuses[run])
                    .append(" to ")
                    .append(ends[run]);
        }
        return text.toString();
    }
}
