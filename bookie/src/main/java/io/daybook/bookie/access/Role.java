package io.daybook.bookie.access;

import java.util.Locale;

/** A permission that the access rules can grant to a client of a bookie. */
public enum Role {
    /** Append to ledgers. */
    WRITE,
    /** Read entries. */
    READ,
    /** Fence a ledger, which stops its writer, and write entries back during ledger recovery. */
    RECOVER,
    /** Write copies of entries that other bookies have lost. */
    REPLICATE,
    /** All of the other roles. */
    ADMIN;

    /** Returns the name of this role in a rules file. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
