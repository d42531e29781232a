package io.daybook.relay;

import io.daybook.ledger.LedgerId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Starts and controls a {@link LoadMain} process. */
final class LoadProcess implements AutoCloseable {
    /** Selects one of the two writers. */
    enum Role {
        MEASURED,
        CONTROL
    }

    private final JvmProcess process;
    private final LedgerId ledger;

    private LoadProcess(JvmProcess process) throws IOException {
        this.process = process;
        this.ledger = new LedgerId(Long.parseLong(process.readResponse("ledger")));
    }

    /**
     * Starts the process. The measured writer connects through the relays of {@code cluster}.
     *
     * @param control the relays for the control writer
     * @param entriesMax the maximum number of entries that each writer appends
     */
    static LoadProcess start(Path directory, RelayedCluster cluster, List<BookieRelay> control, int entriesMax)
            throws IOException {
        List<String> arguments = new ArrayList<>(List.of(cluster.uri().toString(), "" + entriesMax));
        arguments.addAll(ClientSession.formatRoutes(cluster.routes()));
        arguments.addAll(ClientSession.formatRoutes(RelayedCluster.routes(control)));
        return new LoadProcess(JvmProcess.start(directory, LoadMain.class, arguments));
    }

    /** Returns the ledger of the measured writer. */
    LedgerId ledger() {
        return ledger;
    }

    /** Marks the start of a new measurement phase. Marks are numbered from 0. */
    void mark() throws IOException {
        process.request("mark");
    }

    /**
     * Briefly pauses the loads and returns the size of the live objects. Only adds to a slow bookie are in flight
     * during the measurement.
     */
    long heapBytes() throws IOException {
        return Long.parseLong(process.request("heap"));
    }

    /** Returns the number of bytes in network buffers. */
    long bufferBytes() throws IOException {
        return Long.parseLong(process.request("buffers"));
    }

    /** Returns a quantile of the append latency, in milliseconds, for the phase that starts at {@code mark}. */
    double millis(Role role, int mark, double quantile) throws IOException {
        return Long.parseLong(process.request("nanos %s %s %s".formatted(role.ordinal(), mark, quantile))) / 1e6;
    }

    /** Stops both loads. The writers stay open. */
    void stop() throws IOException {
        process.request("stop");
    }

    /** Returns the first append failure of each writer, or {@code [null, null]} if no append has failed. */
    String failures() throws IOException {
        return process.request("failures");
    }

    /** Closes the ledger of the measured writer. */
    void seal() throws IOException {
        process.request("close");
    }

    @Override
    public void close() throws IOException, InterruptedException {
        process.close();
    }
}
