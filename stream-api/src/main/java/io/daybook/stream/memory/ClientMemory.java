package io.daybook.stream.memory;

import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The memory budget that all writers and readers of one client share. It counts estimates of the real use, which
 * include objects, futures and decompressed records.
 *
 * <p>An account may hold about as much as remains free. A single account can therefore use half of the budget, n busy
 * accounts converge on equal shares, and idle ones cost nothing. Readers count against writers only up to half of the
 * budget, and the reverse, so that neither kind can starve the other.
 *
 * <p>Thread safety: thread-safe.
 */
public final class ClientMemory {
    private static final int HEAP_DIVISOR = 4;

    // The objects of a record and of a header, with the headers of their arrays.
    private static final int RECORD_OVERHEAD_BYTES = 128;
    private static final int HEADER_OVERHEAD_BYTES = 96;

    private final long bytesMax;
    private final AtomicLong writerBytes = new AtomicLong();
    private final AtomicLong readerBytes = new AtomicLong();

    // The writers that wait for space although they hold nothing, so that no result of their own will wake them.
    private final Queue<WriterAccount> starved = new ConcurrentLinkedQueue<>();

    public ClientMemory(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    /** Creates a budget of a quarter of the maximum heap size. */
    public static ClientMemory ofHeap() {
        return new ClientMemory(Runtime.getRuntime().maxMemory() / HEAP_DIVISOR);
    }

    /** Returns the heap that a decoded record uses. */
    public static long heapBytes(LogRecord record) {
        return heapBytes(record.contentBytes(), record.headers().size());
    }

    /** Returns the heap that decoded records use. */
    public static long heapBytes(List<ReadRecord> records) {
        long total = 0;
        for (int i = 0; i < records.size(); i++) {
            total += heapBytes(records.get(i).content());
        }
        return total;
    }

    /** Returns the heap that a decoded record of this size uses. */
    public static long heapBytes(long contentBytes, int headers) {
        return contentBytes + RECORD_OVERHEAD_BYTES + (long) HEADER_OVERHEAD_BYTES * headers;
    }

    public WriterAccount newWriter() {
        return new WriterAccount(this);
    }

    public ReaderAccount newReader() {
        return new ReaderAccount(this);
    }

    public long bytesMax() {
        return bytesMax;
    }

    /** Returns the total of all accounts. */
    public long usedBytes() {
        return writerBytes.get() + readerBytes.get();
    }

    long freeForWriters() {
        return bytesMax - writerBytes.get() - Math.min(readerBytes.get(), bytesMax / 2);
    }

    long freeForReaders() {
        return bytesMax - readerBytes.get() - Math.min(writerBytes.get(), bytesMax / 2);
    }

    void addWriterBytes(long delta) {
        add(writerBytes, delta);
    }

    void addReaderBytes(long delta) {
        add(readerBytes, delta);
    }

    private void add(AtomicLong total, long delta) {
        total.addAndGet(delta);
        if (delta < 0) {
            wakeStarved();
        }
    }

    void awaitSpace(WriterAccount writer) {
        starved.add(writer);
        wakeStarved();
    }

    private void wakeStarved() {
        while (!starved.isEmpty() && freeForWriters() > 0) {
            WriterAccount next = starved.poll();
            if (next != null) {
                next.wake();
            }
        }
    }
}
