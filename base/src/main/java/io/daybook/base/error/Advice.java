package io.daybook.base.error;

/** The action that a caller should take after a {@link DaybookException}. */
public enum Advice {
    /** The same call may succeed if it is retried later. */
    RETRY,
    /** The same call may succeed on another server. */
    RETRY_ELSEWHERE,
    /** The reader, writer or other handle is no longer usable. Open a new one. */
    REOPEN,
    /** Retrying will not help. */
    GIVE_UP
}
