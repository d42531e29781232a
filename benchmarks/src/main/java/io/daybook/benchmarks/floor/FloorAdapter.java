package io.daybook.benchmarks.floor;

import io.daybook.benchmarks.load.LoadLog;
import io.daybook.benchmarks.load.Payloads;
import io.daybook.benchmarks.load.RecordSink;
import io.daybook.benchmarks.peer.PeerTarget;
import io.daybook.benchmarks.peer.PeerTask;
import java.io.IOException;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Runs the write workload on the floor. All logs share one {@link FloorWriter}; a log is only a number in its frames. */
public final class FloorAdapter extends PeerTarget {
    private final FloorWriter writer;
    private final AtomicInteger nextLog = new AtomicInteger();

    /**
     * Connects to the servers.
     *
     * @param task a task whose address lists the servers' ports on the loopback address, separated by commas
     * @throws IOException if a server is unreachable
     */
    public FloorAdapter(PeerTask task) throws IOException {
        super(task);
        writer = FloorWriter.connect(
                Arrays.stream(task.address().split(",", -1))
                        .map(Integer::valueOf)
                        .toList(),
                task.replication().ackQuorum());
    }

    @Override
    public boolean hasRetention() {
        return true;
    }

    @Override
    public CompletableFuture<LoadLog> create() {
        return CompletableFuture.completedFuture(new FloorLog(Integer.toString(nextLog.getAndIncrement()), writer));
    }

    @Override
    public CompletableFuture<@Nullable Void> readFrom(String id, long first, int recordBytes, RecordSink sink) {
        throw new UnsupportedOperationException("cannot read from the floor: it overwrites its records");
    }

    private record FloorLog(String id, FloorWriter writer) implements PeerLog {
        @Override
        public Executor callbackExecutor() {
            return writer;
        }

        @Override
        public void append(Payloads payloads, int number, long sequence, long token, AppendCallback callback) {
            writer.append(payloads, number, sequence, token, callback);
        }

        @Override
        public CompletableFuture<@Nullable Void> close() {
            return CompletableFuture.completedFuture(null);
        }
    }
}
