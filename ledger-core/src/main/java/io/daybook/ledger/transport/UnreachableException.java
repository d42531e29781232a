package io.daybook.ledger.transport;

import io.daybook.base.error.Advice;
import io.daybook.base.error.DaybookException;
import org.jspecify.annotations.Nullable;

/**
 * A request got no response, because the bookie is not registered, the connection could not be opened or was lost, or
 * the request timed out.
 */
public final class UnreachableException extends DaybookException {
    private static final long serialVersionUID = 1;

    private final boolean sent;
    private final boolean possiblyOversized;

    /**
     * Creates the exception.
     *
     * @param sent whether the request may have reached the bookie
     */
    public UnreachableException(boolean sent, String message, @Nullable Throwable cause) {
        this(sent, false, message, cause);
    }

    /**
     * Creates the exception.
     *
     * @param sent whether the request may have reached the bookie
     * @param possiblyOversized see {@link #possiblyOversized()}
     */
    public UnreachableException(boolean sent, boolean possiblyOversized, String message, @Nullable Throwable cause) {
        super(Advice.RETRY_ELSEWHERE, message, cause);
        this.sent = sent;
        this.possiblyOversized = possiblyOversized;
    }

    /**
     * Returns whether the request may have exceeded the bookie's frame size limit: the connection was lost, the bookie
     * advertises no limit, and this was the largest request in flight. A bookie or network failure is an equally likely
     * cause.
     */
    public boolean possiblyOversized() {
        return possiblyOversized;
    }

    /** Returns false if the request was definitely not sent. */
    public boolean sent() {
        return sent;
    }
}
