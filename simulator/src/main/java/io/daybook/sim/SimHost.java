package io.daybook.sim;

import io.daybook.base.seam.Host;

/** The {@link Host} of one simulated process. Exiting kills the process. */
public final class SimHost implements Host {
    private final SimNode node;
    private final SimProcess process;
    private final long bootId;

    SimHost(SimNode node, SimProcess process, long bootId) {
        this.node = node;
        this.process = process;
        this.bootId = bootId;
    }

    @Override
    public long bootId() {
        return bootId;
    }

    @Override
    public void exit(int status, String reason) {
        if (process.alive()) {
            node.exited(status, reason);
        }
    }
}
