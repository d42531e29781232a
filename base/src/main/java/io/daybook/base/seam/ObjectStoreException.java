package io.daybook.base.seam;

import io.daybook.base.Internal;
import io.daybook.base.error.Advice;
import io.daybook.base.error.DaybookException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when a request to an {@link ObjectStore} has failed. The message has the store's response, but no credentials.
 *
 * @hidden
 */
@Internal
public final class ObjectStoreException extends DaybookException {
    private static final long serialVersionUID = 1;

    private final Kind kind;

    public ObjectStoreException(Kind kind, String message, @Nullable Throwable cause) {
        super(kind == Kind.DENIED || kind == Kind.UNAVAILABLE ? Advice.RETRY : Advice.GIVE_UP, message, cause);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }

    /**
     * The reason for the failure.
     *
     * @hidden
     */
    public enum Kind {
        /** The store has confirmed that the key does not exist. */
        ABSENT,
        /** The credentials are missing or wrong, or do not permit the request. */
        DENIED,
        /** The store is unreachable, too slow or full, or the bucket or directory does not exist. */
        UNAVAILABLE,
        /** This process lacks the module for the store. */
        UNSUPPORTED
    }
}
