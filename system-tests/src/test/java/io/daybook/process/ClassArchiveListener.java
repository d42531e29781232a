package io.daybook.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestPlan;

/** Creates the {@link ClassArchive} before the first test, so that this work does not count towards its timeout. */
public final class ClassArchiveListener implements TestExecutionListener {
    @Override
    public void testPlanExecutionStarted(TestPlan plan) {
        try {
            ClassArchive.java();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
