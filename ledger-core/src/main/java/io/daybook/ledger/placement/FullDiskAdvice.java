package io.daybook.ledger.placement;

/** The advice in the message of a write that has failed because bookies are read-only. */
public final class FullDiskAdvice {
    private FullDiskAdvice() {}

    /**
     * Returns the advice as a suffix for a message, or the empty string if no bookie is read-only.
     *
     * @param reasons why bookies have failed or were not chosen, in words or as a status code
     */
    public static String suffixFor(String reasons) {
        return reasons.contains("is read-only") || reasons.contains("READ_ONLY")
                ? "; if disks are full ('daybook cluster status'), deleted streams free their space only after 5min to 1h by default, or immediately with 'daybook cluster free-space'"
                : "";
    }
}
