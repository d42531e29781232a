package io.daybook.process;

import io.daybook.base.exec.Awaiting;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.namespace.Namespace;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * A program with 1,000 readers of a compressible backlog and 1,000 writers that append as fast as they may. It prints "busy"
 * when all have made progress. After a line on standard input it waits for further progress, verifies what was
 * acknowledged, and prints "done". The arguments are the address and a prefix for stream names.
 */
final class ManyClientsLoad {
    private static final int CLIENTS = 1_000;
    private static final int BACKLOG_RECORDS = 200_000;
    private static final LogRecord BACKLOG_RECORD = LogRecord.of("a compressible line of a log ".repeat(30));

    private final ExecutorService application = Executors.newSingleThreadExecutor();
    private final AtomicLongArray progress = new AtomicLongArray(2 * CLIENTS);
    private volatile boolean stopping;

    private ManyClientsLoad() {}

    public static void main(String[] args) throws IOException {
        try (Daybook daybook = Daybook.connect(args[0])) {
            try {
                new ManyClientsLoad().run(daybook, args[1]);
            } catch (RuntimeException | Error e) {
                // Closing the connection would fail the readers, and hide this exception.
                fail(e);
            }
        }
        System.out.println("done");
    }

    private void run(Daybook daybook, String prefix) throws IOException {
        daybook.create(prefix);
        try (LogWriter writer = daybook.openWriter(prefix, WriterOptions.ORDERED)) {
            for (int i = 0; i < BACKLOG_RECORDS; i += 1_000) {
                writer.appendAsync(Collections.nCopies(1_000, BACKLOG_RECORD), AppendOptions.DEFAULT);
            }
            writer.flush();
        }
        Namespace namespace = daybook.namespace();
        List<StreamWriter> writers = IntStream.range(0, CLIENTS)
                .mapToObj(i -> namespace
                        .create(prefix + "-" + i)
                        .thenCompose(stream -> stream.openWriter(WriterOptions.DEFAULT)))
                .toList()
                .stream()
                .map(CompletableFuture::join)
                .toList();
        for (int i = 0; i < CLIENTS; i++) {
            int index = CLIENTS + i;
            later(namespace.openReader(prefix), reader -> read(reader, index));
        }
        for (int i = 0; i < CLIENTS; i++) {
            write(writers.get(i), i);
        }
        awaitProgress();
        System.out.println("busy");
        System.in.read();
        awaitProgress();

        stopping = true;
        writers.stream().map(StreamWriter::flush).toList().forEach(CompletableFuture::join);
        application.shutdown();
        writers.stream().map(StreamWriter::close).toList().forEach(CompletableFuture::join);
        for (int i = 0; i < CLIENTS; i++) {
            if (writers.get(i).committedTail() != progress.get(i)) {
                fail(new AssertionError(
                        "stream %d has %d records".formatted(i, writers.get(i).committedTail())));
            }
        }
    }

    private void write(StreamWriter writer, int index) {
        CompletableFuture<Void> space = writer.writable();
        for (int i = 0; i < 100 && !stopping && space.isDone(); i++, space = writer.writable()) {
            writer.append(LogRecord.of("short")).whenComplete((stored, failure) -> {
                if (failure != null) {
                    fail(failure);
                }
                progress.incrementAndGet(index);
            });
        }
        later(space, done -> write(writer, index));
    }

    private void read(StreamReader reader, int index) {
        later(reader.next(), records -> {
            for (ReadRecord record : records) {
                if (record.offset() != progress.getAndIncrement(index)) {
                    fail(new AssertionError("reader %d got offset %d".formatted(index, record.offset())));
                }
            }
            read(reader, index);
        });
    }

    private <T> void later(CompletableFuture<T> future, Consumer<T> next) {
        future.whenCompleteAsync(
                (value, failure) -> {
                    if (stopping) {
                        return;
                    }
                    if (failure != null) {
                        fail(failure);
                    }
                    next.accept(value);
                },
                application);
    }

    /** Waits until every writer has had another acknowledgement, and every reader has more records or all of them. */
    private void awaitProgress() {
        long[] before =
                IntStream.range(0, progress.length()).mapToLong(progress::get).toArray();
        for (int i = 0; i < before.length; i++) {
            int index = i;
            Awaiting.until(
                    "client %d has progressed".formatted(i),
                    () -> progress.get(index) > before[index]
                            || (index >= CLIENTS && before[index] == BACKLOG_RECORDS));
        }
    }

    private static void fail(Throwable failure) {
        failure.printStackTrace();
        Runtime.getRuntime().halt(1);
    }
}
