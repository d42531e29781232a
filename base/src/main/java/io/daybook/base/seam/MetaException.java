package io.daybook.base.seam;

import io.daybook.base.Internal;
import io.daybook.base.error.Advice;
import io.daybook.base.error.DaybookException;
import org.jspecify.annotations.Nullable;

/** Thrown when a metadata operation has failed, or when its outcome is unknown. */
public final class MetaException extends DaybookException {
    private static final long serialVersionUID = 1;

    private final Kind kind;

    public MetaException(Kind kind, String message) {
        this(kind, message, null);
    }

    public MetaException(Kind kind, String message, @Nullable Throwable cause) {
        super(kind.advice, message, cause);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }

    /** The reason for the failure. */
    public enum Kind {
        /** The node does not exist, or the parent of a node to create does not. Nothing was written. */
        NO_NODE(Advice.GIVE_UP),
        /** The node already exists. Nothing was written. */
        NODE_EXISTS(Advice.GIVE_UP),
        /** The node's version differs from the expected one. Nothing was written. */
        BAD_VERSION(Advice.RETRY),
        /** The node has children. Nothing was written. */
        NOT_EMPTY(Advice.GIVE_UP),
        /** The response was lost, so the write may or may not have been applied. */
        AMBIGUOUS(Advice.RETRY),
        /** No server could be reached. Nothing was written. */
        UNAVAILABLE(Advice.RETRY),
        /** The request was not permitted or was malformed. Nothing was written. */
        REFUSED(Advice.GIVE_UP);

        private final Advice advice;

        Kind(Advice advice) {
            this.advice = advice;
        }

        /**
         * Returns whether {@code failure} is a {@link MetaException} of this kind.
         *
         * @hidden
         */
        @Internal
        public boolean matches(Throwable failure) {
            return failure instanceof MetaException meta && meta.kind == this;
        }
    }
}
