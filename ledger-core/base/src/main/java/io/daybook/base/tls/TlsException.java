package io.daybook.base.tls;

import io.daybook.base.error.Advice;
import io.daybook.base.error.DaybookException;
import org.jspecify.annotations.Nullable;

/** Certificates or keys cannot be used; the message names the file and what to do. */
public final class TlsException extends DaybookException {
    private static final long serialVersionUID = 1;

    public TlsException(String message, @Nullable Throwable cause) {
        super(Advice.GIVE_UP, message, cause);
    }
}
