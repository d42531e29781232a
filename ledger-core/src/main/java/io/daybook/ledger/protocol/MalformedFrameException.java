package io.daybook.ledger.protocol;

import io.daybook.base.error.Advice;
import io.daybook.base.error.DaybookException;

/**
 * A frame could not be decoded, so its connection must be closed without a response. This exception has no stack trace,
 * because a peer can cause many of them.
 */
public final class MalformedFrameException extends DaybookException {
    private static final long serialVersionUID = 1;

    public MalformedFrameException(String message) {
        super(Advice.GIVE_UP, message, null);
    }

    @Override
    // The override accesses no state.
    @SuppressWarnings("UnsynchronizedOverridesSynchronized")
    public Throwable fillInStackTrace() {
        return this;
    }
}
