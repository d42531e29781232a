package io.daybook.benchmarks.load;

import java.nio.ByteBuffer;

/** Receives the records of one log, in order and never concurrently. */
@FunctionalInterface
public interface RecordSink {

    /**
     * Receives one record.
     *
     * @param position the zero-based position of the record in its log
     * @param content the record's bytes, between the buffer's position and limit; valid only during this call
     */
    void record(long position, ByteBuffer content);
}
