package io.daybook.base.tls;

import io.daybook.base.error.Advice;
import io.daybook.base.error.DaybookException;
import org.jspecify.annotations.Nullable;

/** Thrown when a certificate or key cannot be used. The message names the file and says what to do. */
public final class TlsException extends DaybookException {
    private static final long serialVersionUID = 1;

    public TlsException(String message, @Nullable Throwable cause) {
        super(Advice.GIVE_UP, message, cause);
    }
}
