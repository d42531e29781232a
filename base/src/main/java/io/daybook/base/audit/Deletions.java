package io.daybook.base.audit;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The log of deleted user data. It has its own logger name, so that it can be enabled without other INFO messages. */
public final class Deletions {
    /** Receives one INFO message for each deletion, which says what was deleted and why. */
    public static final Logger LOG = LoggerFactory.getLogger("io.daybook.deletions");

    private Deletions() {}
}
