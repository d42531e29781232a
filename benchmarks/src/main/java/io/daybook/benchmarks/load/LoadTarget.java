package io.daybook.benchmarks.load;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The system under test, modelled as a set of append-only logs, such as Daybook's ledgers or streams.
 *
 * <p>Thread safety: methods may be called from any thread, and only {@link #close} blocks. Futures may complete on any
 * thread, and fail with the system's own exceptions.
 */
public interface LoadTarget extends AutoCloseable {

    /** Returns the noun for one log in reports: "ledger" or "stream". */
    String logNoun();

    /** Returns the plural noun for the appended items in reports: "entries" or "records". */
    String recordsNoun();

    /** Returns whether the target discards old records by itself during a {@link SteadyWriteLoad}. */
    default boolean hasRetention() {
        return false;
    }

    /** Creates a new, empty log. */
    CompletableFuture<LoadLog> create();

    /**
     * Reads a closed log from its first record to its last.
     *
     * @param recordBytes the approximate record size, which the target uses to limit the bytes in flight
     */
    CompletableFuture<@Nullable Void> read(String id, int recordBytes, RecordSink sink);

    /**
     * Reads a closed log from position {@code first} to its last record. The default implementation reads the whole log
     * and discards the earlier records.
     */
    default CompletableFuture<@Nullable Void> readFrom(String id, long first, int recordBytes, RecordSink sink) {
        return read(id, recordBytes, (position, content) -> {
            if (position >= first) {
                sink.record(position, content);
            }
        });
    }

    /** Tails a log that is being written, starting at its first record. */
    Subscription follow(String id, RecordSink sink);

    /**
     * Recovers a log whose writer has crashed, as another process would: fences the writer, determines the last record,
     * and closes the log.
     */
    CompletableFuture<@Nullable Void> recover(String id);

    /** Deletes a log and frees its space. */
    CompletableFuture<@Nullable Void> delete(String id);

    @Override
    void close();

    /** A tailing reader, which delivers records to a sink until it is closed. */
    interface Subscription extends AutoCloseable {

        /** Returns a future that completes, with the failure as its value, only if the reader fails. */
        CompletableFuture<Throwable> failed();

        @Override
        void close();
    }
}
