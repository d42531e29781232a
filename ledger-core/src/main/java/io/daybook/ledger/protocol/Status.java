package io.daybook.ledger.protocol;

/** The status of a response, with its code in each protocol version. */
public enum Status {
    OK(0, 0),
    NO_SUCH_LEDGER(402, 1),
    NO_SUCH_ENTRY(403, 2),
    BAD_REQUEST(404, 100),
    IO_ERROR(501, 101),
    UNAUTHORIZED(502, 102),
    BAD_VERSION(503, 103),
    FENCED(504, 104),
    READ_ONLY(505, 105),
    BUSY(506, 106),
    /**
     * The bookie may have lost data of the ledger. Version 2 peers receive IO_ERROR instead, because Apache
     * BookKeeper's v2 clients cannot decode code 107.
     */
    UNKNOWN_STATE(507, 101);

    private final int v3;
    private final int v2;

    Status(int v3, int v2) {
        this.v3 = v3;
        this.v2 = v2;
    }

    /** Returns the {@code StatusCode} number in v3. */
    public int v3() {
        return v3;
    }

    /** Returns the return code in v2. */
    public int v2() {
        return v2;
    }

    /**
     * Returns the status for a v3 code. An unrecognized code maps to {@link #UNKNOWN_STATE}, so it never counts as
     * success or absence (R93).
     */
    public static Status ofV3(int number) {
        for (Status status : values()) {
            if (status.v3 == number) {
                return status;
            }
        }
        return UNKNOWN_STATE;
    }

    /** Returns the status for a v2 code. An unrecognized code maps to {@link #UNKNOWN_STATE} (R93). */
    public static Status ofV2(int rc) {
        for (Status status : values()) {
            if (status.v2 == rc) {
                return status;
            }
        }
        return UNKNOWN_STATE;
    }

    /** Returns whether this status says that the bookie definitely lacks the entry (R47). */
    public boolean isDefinitelyAbsent() {
        return this == NO_SUCH_ENTRY || this == NO_SUCH_LEDGER;
    }
}
