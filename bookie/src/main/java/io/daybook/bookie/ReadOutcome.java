package io.daybook.bookie;

import io.netty.buffer.ByteBuf;

/** The result of reading one entry from an {@link EntryStore}. */
public sealed interface ReadOutcome {

    /** The entry was found and matches the store's checksum. The receiver must release {@code body}. */
    record Found(ByteBuf body) implements ReadOutcome {}

    /**
     * The store definitely does not have the entry: every index and file that was consulted passed its checks (R27).
     */
    record Missing() implements ReadOutcome {}

    /**
     * The entry may exist, but cannot be read. The bookie must report an I/O error, and never that the entry is absent
     * (R27, R29).
     */
    record Damaged(String reason) implements ReadOutcome {}

    Missing MISSING = new Missing();
}
