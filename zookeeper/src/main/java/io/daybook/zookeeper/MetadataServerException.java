package io.daybook.zookeeper;

import io.daybook.base.error.Advice;
import io.daybook.base.error.DaybookException;
import org.jspecify.annotations.Nullable;

/** A failure of a ZooKeeper server. The message gives the reason and the remedy. */
public abstract sealed class MetadataServerException extends DaybookException {
    private static final long serialVersionUID = 1;

    private MetadataServerException(Advice advice, String message, @Nullable Throwable cause) {
        super(advice, message, cause);
    }

    /** The server refuses to start, or to join its ensemble. */
    public static final class Refused extends MetadataServerException {
        private static final long serialVersionUID = 1;

        Refused(String message) {
            this(message, null);
        }

        Refused(String message, @Nullable Throwable cause) {
            super(Advice.GIVE_UP, message, cause);
        }
    }

    /** The server has stopped unexpectedly, for example because its disk has failed. */
    public static final class Stopped extends MetadataServerException {
        private static final long serialVersionUID = 1;

        Stopped(String message, @Nullable Throwable cause) {
            super(Advice.RETRY_ELSEWHERE, message, cause);
        }
    }
}
