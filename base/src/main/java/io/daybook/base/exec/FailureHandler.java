package io.daybook.base.exec;

import io.daybook.base.Internal;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles an uncaught exception from a task or thread. Such an exception indicates a bug, so the affected component
 * must stop.
 *
 * @hidden
 */
@Internal
@FunctionalInterface
public interface FailureHandler {

    /**
     * Called once, on the failed thread, which then does no more work.
     *
     * @param name the name of the loop or thread
     */
    void onFailure(String name, Throwable failure);

    /** Returns a handler that only logs the failure as an error. The failed loop stops regardless. */
    static FailureHandler logging() {
        return LoggedFailure.INSTANCE;
    }

    /**
     * The default handler. It is a separate type because a logger field in the interface would be public.
     *
     * @hidden
     */
    enum LoggedFailure implements FailureHandler {
        INSTANCE;

        private static final Logger LOG = LoggerFactory.getLogger(FailureHandler.class);

        @Override
        public void onFailure(String name, Throwable failure) {
            LOG.error("{} stopped because of an unhandled failure; restart the component", name, failure);
        }
    }
}
