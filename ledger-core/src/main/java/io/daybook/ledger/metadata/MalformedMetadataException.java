package io.daybook.ledger.metadata;

import io.daybook.base.error.Advice;
import io.daybook.base.error.DaybookException;
import org.jspecify.annotations.Nullable;

/** Thrown when a metadata node, or a local file with a copy of one, cannot be parsed. */
public final class MalformedMetadataException extends DaybookException {
    private static final long serialVersionUID = 1;

    public MalformedMetadataException(String message, @Nullable Throwable cause) {
        super(Advice.GIVE_UP, message, cause);
    }
}
