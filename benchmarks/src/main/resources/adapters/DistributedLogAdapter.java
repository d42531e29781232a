import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.time.SystemClock;
import io.daybook.benchmarks.load.LoadLog;
import io.daybook.benchmarks.load.Payloads;
import io.daybook.benchmarks.load.RecordSink;
import io.daybook.benchmarks.peer.PeerTarget;
import io.daybook.benchmarks.peer.PeerTask;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.distributedlog.DistributedLogConfiguration;
import org.apache.distributedlog.LogRecord;
import org.apache.distributedlog.api.AsyncLogReader;
import org.apache.distributedlog.api.AsyncLogWriter;
import org.apache.distributedlog.api.DistributedLogManager;
import org.apache.distributedlog.api.namespace.Namespace;
import org.apache.distributedlog.api.namespace.NamespaceBuilder;
import org.apache.distributedlog.impl.metadata.BKDLConfig;
import org.apache.distributedlog.metadata.DLMetadata;

/**
 * Writes streams with DistributedLog's client. The transaction id of a record is its position plus one. The client does
 * not expose the threads of its callbacks, so acknowledgements are passed to one application thread.
 */
public final class DistributedLogAdapter extends PeerTarget {
    private static final int READ_RECORDS_MAX = 1000;
    private static final long READ_TIMEOUT_SECONDS = 60;

    private final Namespace namespace;
    private final Executor application = ThreadLoop.start("db-bench-application", SystemClock.INSTANCE);
    private final AtomicInteger nextStream = new AtomicInteger();

    public DistributedLogAdapter(PeerTask task) throws Exception {
        super(task);
        URI metadata = URI.create(task.address());
        // Each client of a cluster has its own namespace.
        URI uri = URI.create("distributedlog://%s/bench-%d"
                .formatted(metadata.getAuthority(), ProcessHandle.current().pid()));
        DLMetadata.create(new BKDLConfig(metadata.getAuthority(), metadata.getPath()))
                .create(uri);
        DistributedLogConfiguration configuration = new DistributedLogConfiguration();
        configuration.setEnsembleSize(task.replication().ensemble());
        configuration.setWriteQuorumSize(task.replication().writeQuorum());
        configuration.setAckQuorumSize(task.replication().ackQuorum());
        task.settings().forEach(configuration::setProperty);
        namespace = NamespaceBuilder.newBuilder().conf(configuration).uri(uri).build();
    }

    @Override
    public CompletableFuture<LoadLog> create() {
        String name = "stream-" + nextStream.getAndIncrement();
        return inBackground(() -> {
            namespace.createLog(name);
            return new Stream(name, namespace.openLog(name).openAsyncLogWriter().get(), application);
        });
    }

    @Override
    public CompletableFuture<Void> readFrom(String id, long first, int recordBytes, RecordSink sink) {
        return inBackground(() -> {
            try (DistributedLogManager log = namespace.openLog(id)) {
                if (log.getLogRecordCount() == 0) {
                    return null;
                }
                long last = log.getLastTxId();
                AsyncLogReader reader = log.openAsyncLogReader(first + 1).get();
                for (long read = first; read < last; ) {
                    for (LogRecord record : nextRecords(reader)) {
                        read = record.getTransactionId();
                        sink.record(read - 1, ByteBuffer.wrap(record.getPayload()));
                    }
                }
                reader.asyncClose().get();
            }
            return null;
        });
    }

    private static List<? extends LogRecord> nextRecords(AsyncLogReader reader) throws Exception {
        try {
            return reader.readBulk(READ_RECORDS_MAX).get(READ_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (TimeoutException stalled) {
            throw new TimeoutException("DistributedLog's reader delivered no record of %s for %d s; repeat the run"
                    .formatted(reader.getStreamName(), READ_TIMEOUT_SECONDS));
        }
    }

    @Override
    public CompletableFuture<Void> delete(String id) {
        return inBackground(() -> {
            namespace.deleteLog(id);
            return null;
        });
    }

    private record Stream(String id, AsyncLogWriter writer, Executor callbackExecutor) implements PeerLog {
        @Override
        public void append(Payloads payloads, int number, long sequence, long token, AppendCallback callback) {
            writer.write(new LogRecord(sequence + 1, payloads.array(number, sequence)))
                    .whenComplete((position, failure) ->
                            callbackExecutor.execute(() -> callback.onComplete(number, sequence, token, failure)));
        }

        @Override
        public CompletableFuture<Void> close() {
            return writer.asyncClose();
        }
    }
}
