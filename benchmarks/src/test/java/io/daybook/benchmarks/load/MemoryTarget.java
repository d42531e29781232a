package io.daybook.benchmarks.load;

import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.time.SystemClock;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A target that keeps logs in memory on its own thread. Tests can tamper with the records that readers receive. */
final class MemoryTarget implements LoadTarget {
    private static final long LATE_DELIVERY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final ThreadLoop loop = ThreadLoop.start("memory", SystemClock.INSTANCE);
    // The logs and their contents are accessed only on the loop.
    private final List<MemoryLog> logs = new ArrayList<>();
    private final List<String> deleted = new ArrayList<>();
    private UnaryOperator<List<byte[]>> tamper = UnaryOperator.identity();
    private volatile boolean withTheNext;

    /** Sets a function that transforms the records of each log before readers receive them. */
    void tamper(UnaryOperator<List<byte[]>> with) {
        tamper = with;
    }

    /**
     * Sets whether a record is held back from tailing readers until the next record is appended, or until a long delay
     * has passed.
     */
    void holdUntilNextAppend(boolean on) {
        withTheNext = on;
    }

    int created() {
        return ask(logs::size);
    }

    int deleted() {
        return ask(deleted::size);
    }

    private <T> T ask(java.util.function.Supplier<T> question) {
        return CompletableFuture.supplyAsync(question, loop).join();
    }

    @Override
    public String logNoun() {
        return "ledger";
    }

    @Override
    public String recordsNoun() {
        return "entries";
    }

    @Override
    public CompletableFuture<LoadLog> create() {
        return CompletableFuture.supplyAsync(
                () -> {
                    MemoryLog log = new MemoryLog(Integer.toString(logs.size()));
                    logs.add(log);
                    return log;
                },
                loop);
    }

    @Override
    public CompletableFuture<@Nullable Void> read(String id, int recordBytes, RecordSink sink) {
        return CompletableFuture.supplyAsync(
                () -> {
                    long position = 0;
                    for (byte[] record : tamper.apply(new ArrayList<>(logs.get(Integer.parseInt(id)).records))) {
                        sink.record(position++, ByteBuffer.wrap(record));
                    }
                    return null;
                },
                loop);
    }

    @Override
    public Subscription follow(String id, RecordSink sink) {
        loop.execute(() -> {
            MemoryLog log = logs.get(Integer.parseInt(id));
            log.follower = sink;
        });
        return new Subscription() {
            private final CompletableFuture<Throwable> failed = new CompletableFuture<>();

            @Override
            public CompletableFuture<Throwable> failed() {
                return failed;
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public CompletableFuture<@Nullable Void> recover(String id) {
        return CompletableFuture.supplyAsync(() -> null, loop);
    }

    @Override
    public CompletableFuture<@Nullable Void> delete(String id) {
        return CompletableFuture.supplyAsync(
                () -> {
                    deleted.add(id);
                    return null;
                },
                loop);
    }

    @Override
    public void close() {
        loop.close();
    }

    private final class MemoryLog implements LoadLog {
        private final String id;
        private final List<byte[]> records = new ArrayList<>();
        private @Nullable RecordSink follower;
        private int delivered;
        private boolean abandoned;

        MemoryLog(String id) {
            this.id = id;
        }

        @Override
        public String id() {
            return id;
        }

        @Override
        public Executor callbackExecutor() {
            return loop;
        }

        @Override
        public void append(Payloads payloads, int number, long sequence, long token, AppendCallback acks) {
            byte[] record = payloads.array(number, sequence);
            loop.execute(() -> {
                if (abandoned) {
                    acks.onComplete(number, -1, token, new IllegalStateException("the writer is gone"));
                    return;
                }
                records.add(record);
                int all = records.size();
                deliver(withTheNext ? all - 1 : all);
                if (withTheNext) {
                    loop.schedule(LATE_DELIVERY_DELAY_NANOS, () -> deliver(all));
                }
                acks.onComplete(number, records.size() - 1, token, null);
            });
        }

        private void deliver(int upTo) {
            for (; follower != null && delivered < upTo; delivered++) {
                follower.record(delivered, ByteBuffer.wrap(records.get(delivered)));
            }
        }

        @Override
        public CompletableFuture<@Nullable Void> close() {
            return CompletableFuture.supplyAsync(() -> null, loop);
        }

        @Override
        public void abandon() {
            abandoned = true;
        }
    }
}
