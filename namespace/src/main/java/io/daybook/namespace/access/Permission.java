package io.daybook.namespace.access;

import java.util.Locale;

/** An operation on a stream that an access rule can permit. */
public enum Permission {
    APPEND,
    READ,
    /** Deleting the oldest records, either by truncation or by changing the retention. */
    TRUNCATE,
    /** Creating the stream, or changing its configuration. */
    CREATE,
    DELETE,
    /** Controlling who writes: moving the stream to another proxy, sealing it, or force-closing a segment. */
    OWN,
    /** Listing and describing the stream. Every other permission implies this one. */
    DESCRIBE,
    /** Acquiring, listing and deleting the stream's cursors. */
    CURSOR;

    /** Returns the lower-case name that is used in commands and in stored rules. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }
}
