package io.daybook.process;

import java.util.ArrayDeque;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Closes the resources of a test in the reverse order of their creation. */
final class TestResources implements AfterEachCallback {
    private final ArrayDeque<AutoCloseable> open = new ArrayDeque<>();

    /** Returns {@code resource}, which is closed after the test. */
    <T extends AutoCloseable> T own(T resource) {
        open.push(resource);
        return resource;
    }

    @Override
    public void afterEach(ExtensionContext context) throws Exception {
        closeRemaining();
    }

    // A failure to close one resource must not leave the processes of the others running.
    private void closeRemaining() throws Exception {
        if (!open.isEmpty()) {
            try (AutoCloseable _ = this::closeRemaining) {
                open.pop().close();
            }
        }
    }
}
