package io.daybook.base.seam;

import io.daybook.base.error.Advice;
import io.daybook.base.error.DaybookException;
import org.jspecify.annotations.Nullable;

/** Thrown when an address cannot be bound or a connection cannot be established. */
public final class TransportException extends DaybookException {
    private static final long serialVersionUID = 1;

    public TransportException(String message, @Nullable Throwable cause) {
        super(Advice.RETRY_ELSEWHERE, message, cause);
    }
}
