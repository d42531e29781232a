package io.daybook.migrate.copy;

import io.daybook.base.error.Check;
import io.daybook.migrate.source.Dlsn;

/** The same point in a log and in its stream: the records from {@code dlsn} on are stored from {@code offset} on. */
record CopyMark(long offset, Dlsn dlsn) {

    /** Parses the result of {@link #toString}, or throws {@link IllegalArgumentException}. */
    static CopyMark parse(String text) {
        int separator = text.indexOf('@');
        Check.argument(separator > 0, "'%s' is not OFFSET@DLSN", text);
        return new CopyMark(Long.parseLong(text.substring(0, separator)), Dlsn.parse(text.substring(separator + 1)));
    }

    CopyMark max(CopyMark other) {
        return dlsn.isBefore(other.dlsn) ? other : this;
    }

    @Override
    public String toString() {
        return offset + "@" + dlsn;
    }
}
