package io.daybook.benchmarks.floor;

import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.time.SystemClock;
import io.daybook.benchmarks.load.LoadLog;
import io.daybook.benchmarks.load.Payloads;
import io.daybook.benchmarks.load.RecordSink;
import io.daybook.benchmarks.peer.PeerTarget;
import io.daybook.benchmarks.peer.PeerTask;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Runs the catch-up workload on the read floor, which has one log and one reader at a time. Writing is not measured, so
 * the client writes the file of the {@link FloorReadServer} itself.
 */
public final class FloorReadAdapter extends PeerTarget {
    private static final int WRITE_BUFFER_BYTES = 1 << 20;

    private final ThreadLoop writer = ThreadLoop.start("db-bench-floor", SystemClock.INSTANCE);
    private final FloorFrames frames = new FloorFrames();
    private final Path backlog;
    private final int port;

    /**
     * Creates the client.
     *
     * @param task a task with a backlog, whose address is the port of the origin or the relay on the loopback address
     */
    public FloorReadAdapter(PeerTask task) {
        super(task);
        backlog = FloorReadServer.backlog(Objects.requireNonNull(task.backlog()).directory());
        port = Integer.parseInt(task.address());
    }

    @Override
    public CompletableFuture<LoadLog> create() {
        return inBackground(() -> new BacklogFile(
                FileChannel.open(backlog, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE), writer));
    }

    @Override
    public CompletableFuture<@Nullable Void> readFrom(String id, long first, int recordBytes, RecordSink sink) {
        if (first != 0) {
            throw new UnsupportedOperationException(
                    "cannot read the floor from record %d: it has no index".formatted(first));
        }
        return inBackground(() -> {
                    try (SocketChannel server = SocketChannel.open(FloorReadServer.loopback(port))) {
                        frames.receive(server, sink, null);
                        return true;
                    }
                })
                .thenApply(done -> null);
    }

    @Override
    public void close() {
        writer.close();
    }

    /** The file that is being written. Its state belongs to the callback executor. */
    private static final class BacklogFile implements PeerLog {
        private final FileChannel file;
        private final DataOutputStream buffered;
        private final Executor writer;

        BacklogFile(FileChannel file, Executor writer) {
            this.file = file;
            this.buffered =
                    new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(file), WRITE_BUFFER_BYTES));
            this.writer = writer;
        }

        @Override
        public String id() {
            return "0";
        }

        @Override
        public Executor callbackExecutor() {
            return writer;
        }

        @Override
        public void append(Payloads payloads, int number, long sequence, long token, AppendCallback callback) {
            writer.execute(() -> {
                try {
                    FloorFrames.write(payloads.array(number, sequence), buffered);
                    callback.onComplete(number, sequence, token, null);
                } catch (IOException failure) {
                    callback.onComplete(number, sequence, token, failure);
                }
            });
        }

        @Override
        public CompletableFuture<@Nullable Void> close() {
            CompletableFuture<@Nullable Void> closed = new CompletableFuture<>();
            writer.execute(() -> {
                try (file) {
                    buffered.flush();
                    file.force(false);
                    closed.complete(null);
                } catch (IOException failure) {
                    closed.completeExceptionally(failure);
                }
            });
            return closed;
        }
    }
}
