package io.daybook.base.seam;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** The tests that every {@link Host} must pass. */
public abstract class HostContract {

    /** Returns the host of the current process. */
    protected abstract Host host();

    /** Restarts the process, after which {@link #host} returns the host of the new process. */
    protected abstract void restart();

    /** Returns the status with which the last process exited, or -1 if it did not call exit. */
    protected abstract int exitStatus();

    @Test
    void keepsItsBootIdWhileItRuns() {
        assertThat(host().bootId()).isEqualTo(host().bootId());
    }

    @Test
    void hasAnotherBootIdAfterARestart() {
        long before = host().bootId();

        restart();

        assertThat(host().bootId()).isNotEqualTo(before);
    }

    @Test
    void exitEndsTheProcessWithItsStatus() {
        host().exit(3, "a test of what is done when going on would be unsafe");

        assertThat(exitStatus()).isEqualTo(3);
    }
}
