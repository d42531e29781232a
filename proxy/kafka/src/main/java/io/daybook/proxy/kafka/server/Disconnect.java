package io.daybook.proxy.kafka.server;

import java.util.Locale;

/** The decision to close a connection because of its client's behavior. It is logged without a stack trace. */
final class Disconnect extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** The kinds of cause that the metrics distinguish. */
    enum Reason {
        MALFORMED,
        OVERSIZED,
        UNSUPPORTED,
        UNAUTHENTICATED,
        TIMEOUT,
        OVERLOADED,
        FAILED;

        String tag() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final Reason reason;

    Disconnect(Reason reason, String message) {
        super(message, null, false, false);
        this.reason = reason;
    }

    Reason reason() {
        return reason;
    }
}
