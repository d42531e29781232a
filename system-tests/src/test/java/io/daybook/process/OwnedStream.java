package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.WriterOptions;
import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;

/**
 * A stream of the numbers 0, 1, 2, … whose owner is a {@code stream append} process that can be killed. Each new owner
 * receives the whole input again, and must skip the records that are already stored.
 */
final class OwnedStream implements AutoCloseable {
    private static final Duration READ_TIMEOUT = Duration.ofMinutes(1);
    // How many records the input may be ahead of the reader.
    private static final int AHEAD = 1_000;

    private final Path errors;
    private final String name;
    private final Daybook daybook;
    private final String metadata;
    private final LogReader reader;
    private final List<Long> outages = new ArrayList<>();
    private DaybookProcess owner;
    private Semaphore inputPermits;
    // The next offset to read, which is also the expected content of that record.
    private long next;
    // When the owner was last killed, in epoch milliseconds.
    private long killed;

    OwnedStream(Path errors, Daybook daybook, String metadata, String name) throws IOException {
        this.name = name;
        this.errors = errors;
        this.daybook = daybook;
        this.metadata = metadata;
        daybook.createIfMissing(name);
        this.reader = daybook.openReader(name);
        this.inputPermits = new Semaphore(AHEAD);
        this.owner = newOwner();
    }

    private DaybookProcess newOwner() throws IOException {
        DaybookProcess process = DaybookProcess.start(
                errors,
                List.of("stream", "append", name, "--producer", "input", "--take-over", "--metadata", metadata));
        Semaphore allowed = new Semaphore(AHEAD);
        long known = next;
        inputPermits = allowed;
        Thread feeder = new Thread(() -> feed(process, known, allowed), "feeder");
        feeder.setDaemon(true);
        feeder.start();
        return process;
    }

    private static void feed(DaybookProcess process, long known, Semaphore allowed) {
        try (BufferedWriter input = process.process().outputWriter()) {
            for (long i = 0; ; i++) {
                if (i >= known && !allowed.tryAcquire()) {
                    input.flush();
                    allowed.acquireUninterruptibly();
                }
                input.write(i + "\n");
            }
        } catch (IOException killed) {
            // Expected when the owner is killed. The reader detects any missing records.
        }
    }

    /** Reads the next {@code records} records, and checks that each is the expected number. */
    void follow(int records) throws IOException {
        for (int i = 0; i < records; i++) {
            next();
        }
    }

    private ReadRecord next() throws IOException {
        ReadRecord record = reader.next(READ_TIMEOUT);
        assertThat(record)
                .as("record %d; the owner says: %s", next, owner.errors())
                .isNotNull();
        check(record, next++);
        inputPermits.release();
        return record;
    }

    private static void check(ReadRecord record, long number) {
        assertThat(record.offset()).isEqualTo(number);
        assertThat(record.text()).isEqualTo(Long.toString(number));
    }

    void killOwner() throws InterruptedException {
        owner.kill();
        killed = System.currentTimeMillis();
    }

    /** Starts a new owner, and reads until a record from that owner arrives. */
    void followNewOwner() throws IOException {
        owner = newOwner();
        long first;
        do {
            first = next().timestamp();
        } while (first <= killed);
        outages.add(first - killed);
    }

    /** Stops the writes, and verifies the whole stream from the beginning. */
    void verify() throws IOException, InterruptedException {
        owner.kill();
        long end;
        try (var writer = daybook.openWriter(name, WriterOptions.takingOver())) {
            // Taking over the stream resolves the appends that the last owner had in flight.
            end = writer.append("end").firstOffset();
        }
        assertThat(end).isGreaterThanOrEqualTo(next);
        try (LogReader again = daybook.openReader(name)) {
            for (long i = 0; i < end; i++) {
                check(again.next(READ_TIMEOUT), i);
            }
            assertThat(again.next(READ_TIMEOUT).text()).isEqualTo("end");
        }
        outages.sort(null);
        System.out.printf(
                "%,d records of a stream; after the death of an owner it took no appends for %d ms by median, %d ms by p99, most of it the start of a JVM%n",
                end, outages.get(outages.size() / 2), outages.get((int) Math.ceil(outages.size() * 0.99) - 1));
    }

    @Override
    public void close() throws InterruptedException {
        owner.kill();
        reader.close();
    }
}
