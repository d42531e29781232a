package io.daybook.benchmarks.failover;

import io.daybook.benchmarks.child.Child;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** The faults that suspend processes with SIGSTOP. */
final class Suspension {
    // The clients keep running for this long after SIGCONT, because a process that wakes up can disturb them again.
    private static final Duration AFTERMATH = Duration.ofSeconds(2);

    private Suspension() {}

    /** Suspends processes until the clients have resumed without them. */
    static void untilResumed(List<Child> processes, LoadSession session) throws IOException {
        during(session::awaitResumed, processes, session);
    }

    /** Suspends processes for a fixed time. */
    static void lasting(Duration duration, List<Child> processes, LoadSession session) throws IOException {
        during(() -> session.runFor(duration), processes, session);
    }

    private static void during(Runnable wait, List<Child> processes, LoadSession session) throws IOException {
        try {
            for (Child process : processes) {
                process.suspend();
            }
            wait.run();
        } finally {
            for (Child process : processes) {
                process.resume();
            }
        }
        session.runFor(AFTERMATH);
    }
}
