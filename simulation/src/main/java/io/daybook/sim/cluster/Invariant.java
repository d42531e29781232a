package io.daybook.sim.cluster;

import io.daybook.sim.SimWorld;

/** The invariants of the {@code cluster} scenario. docs/internals/testing.md lists the same codes. */
enum Invariant {
    /** An acknowledged record is stored once, at its offset, in the stream that the request addressed. */
    RECORD_STORED("H1"),
    /** A stream or its oldest records are deleted only when retention or a command permits it. */
    DELETION_PERMITTED("H2"),
    /** A timestamp is close to the true time of its append. */
    TIMESTAMP_TRUE("H3"),
    /** A stream remembers its producers. */
    PRODUCER_KEPT("H4"),
    /** Once faults end, all records are readable, all streams writable, and drains end. */
    PROGRESS("H5"),
    /** Once faults end, every entry is on all bookies of its write set. */
    COPIES_RESTORED("H6"),
    /** Once faults end, expired, truncated and deleted data is removed from the bookies. */
    SPACE_FREED("H7"),
    /** After a restore, no ledger id is reused, and bookies keep the ledgers that the restored metadata lacks. */
    RESTORE_SAFE("H8"),
    /**
     * A restore fails while an ack quorum of bookies is down or has lost data, and otherwise reports only truncated
     * offsets as lost.
     */
    LOSS_REPORTED("H9"),

    /** A request by name reaches the stream that has the name, and a read includes all segments that have ended. */
    NAME_CURRENT("H10"),
    /** The end that a fetch or a lookup reports includes every earlier acknowledgement. */
    END_INCLUDES_ACKNOWLEDGED("H11"),
    /** The archive alone yields a correct prefix of each stream. */
    ARCHIVE_COMPLETE("A3"),
    /** Once faults end, everything that is due is copied, evicted and deleted. */
    ARCHIVE_PROGRESS("A6"),

    /** After a restore from the archive, every record that was in a listed copy is readable at its offset. */
    COPIES_RESTORABLE("B1"),
    /** A restore from the archive uses no offset for two records, and a planned move skips none. */
    OFFSETS_UNIQUE("B2"),
    /** A restored cursor is not beyond the archived records. */
    CONSUMERS_MISS_NOTHING("B3"),
    /** A rehearsal changes no object. */
    REHEARSAL_READS("B4");

    private final String code;

    Invariant(String code) {
        this.code = code;
    }

    /** Returns the error that reports a violation. */
    AssertionError violation(String detail) {
        return new AssertionError(code + " is broken: " + detail);
    }

    /** Ends the run because of a violation. Unlike an exception, this also works inside a callback. */
    void report(SimWorld world, String detail) {
        world.fail("an invariant is broken", violation(detail));
    }
}
