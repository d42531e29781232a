package io.daybook.namespace;

import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * Appends bytes as records. One append is in flight at a time while the next is being filled, so a failure leaves no
 * hole even if the writer is not ordered. Not thread-safe.
 */
final class RecordOutputStream extends OutputStream {
    private static final int RECORD_BYTES = 32 << 10;
    private static final int APPEND_RECORDS = 32;

    private final LogWriter writer;
    private final int recordBytes;
    private final int appendRecords;
    private final List<LogRecord> records = new ArrayList<>();
    private byte[] buffer;
    private int length;
    private CompletableFuture<?> inFlight = CompletableFuture.completedFuture(null);
    private boolean closed;

    RecordOutputStream(LogWriter writer, StreamConfig config) {
        this.writer = writer;
        this.recordBytes = (int) Math.min(RECORD_BYTES, config.recordSizeMax().bytes());
        // Half of a batch leaves room for the framing of the records.
        this.appendRecords =
                (int) Math.min(APPEND_RECORDS, config.batchSizeMax().bytes() / 2 / recordBytes);
        this.buffer = new byte[recordBytes];
    }

    @Override
    public void write(int value) throws IOException {
        checkOpen();
        buffer[length++] = (byte) value;
        onWritten();
    }

    @Override
    public void write(byte[] bytes, int offset, int count) throws IOException {
        Objects.checkFromIndexSize(offset, count, bytes.length);
        checkOpen();
        for (int done = 0; done < count; ) {
            int part = Math.min(count - done, recordBytes - length);
            System.arraycopy(bytes, offset + done, buffer, length, part);
            length += part;
            done += part;
            onWritten();
        }
    }

    private void onWritten() throws IOException {
        if (length == recordBytes) {
            endRecord();
            if (records.size() >= appendRecords) {
                send();
            }
        }
    }

    private void endRecord() {
        if (length > 0) {
            records.add(LogRecord.of(length == recordBytes ? buffer : Arrays.copyOf(buffer, length)));
            buffer = new byte[recordBytes];
            length = 0;
        }
    }

    private void send() throws IOException {
        awaitInFlight();
        if (!records.isEmpty()) {
            inFlight = writer.appendAsync(records, writer.fenced().withMayWait(true));
            records.clear();
        }
    }

    private void awaitInFlight() throws IOException {
        try {
            Waiting.await(inFlight);
        } catch (StreamException failure) {
            inFlight = CompletableFuture.failedFuture(failure);
            throw new IOException(failure.getMessage(), failure);
        }
    }

    private void checkOpen() throws IOException {
        if (closed) {
            throw new IOException("the output stream is closed");
        }
        if (inFlight.isCompletedExceptionally()) {
            awaitInFlight();
        }
    }

    @Override
    public void flush() throws IOException {
        checkOpen();
        endRecord();
        send();
        awaitInFlight();
    }

    @Override
    public void close() throws IOException {
        if (!closed) {
            try {
                flush();
            } finally {
                closed = true;
            }
        }
    }
}
