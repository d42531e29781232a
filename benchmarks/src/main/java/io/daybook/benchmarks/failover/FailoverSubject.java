package io.daybook.benchmarks.failover;

import java.io.IOException;
import java.util.List;
import java.util.Map;

/** A running cluster and its clients. For each fault, the methods from {@link #prepare} to {@link #takeovers} are called in order. */
interface FailoverSubject {
    /** Returns the logs of each kind of client. */
    Map<String, List<CheckedLog>> logs();

    /** Creates the streams and topics. */
    void create(LoadSession session);

    /** Repairs the previous fault, starts and warms up the clients, and returns a description of the chosen victim. */
    String prepare(LoadSession session) throws IOException;

    /** Returns whether the victim serves readers. They leave a server that is slow for a moment. */
    boolean victimHasReaders();

    /** Injects a fault. The clients may still be paused when this method returns. */
    void inject(FailoverFault fault, LoadSession session) throws IOException;

    /** Returns what has changed since {@link #prepare}. */
    FailoverReport.Takeovers takeovers() throws IOException;

    /** Verifies all stored records and committed offsets. */
    void readBack(LoadSession session);
}
