package io.daybook.benchmarks.floor;

import io.daybook.benchmarks.load.RecordSink;
import io.daybook.benchmarks.load.VerificationException;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Writes, receives and verifies the frames of the read floor, which are the same in the file and on the socket. A frame
 * has the length of its record (4 bytes), the record's CRC32C (4), and the record. Not thread-safe.
 */
final class FloorFrames {
    static final int HEADER_BYTES = 8;
    private static final int RECORD_BYTES_MAX = 1 << 20;
    // The bytes of one read are still in the processor's cache when they are verified.
    private static final int READ_BYTES_MAX = 256 << 10;

    private final ByteBuffer received = ByteBuffer.allocateDirect(HEADER_BYTES + RECORD_BYTES_MAX + READ_BYTES_MAX);
    private final ByteBuffer view = received.duplicate();
    private final CRC32C checksum = new CRC32C();

    static void write(byte[] record, DataOutputStream file) throws IOException {
        CRC32C checksum = new CRC32C();
        checksum.update(record);
        file.writeInt(record.length);
        file.writeInt((int) checksum.getValue());
        file.write(record);
    }

    /**
     * Receives frames until {@code source} ends, and passes their records to {@code sink}.
     *
     * @param forward receives the frames after they have been verified, unless it is null
     * @throws VerificationException if a frame is damaged or incomplete
     */
    void receive(ReadableByteChannel source, RecordSink sink, @Nullable WritableByteChannel forward)
            throws IOException {
        received.clear();
        long position = 0;
        while (source.read(received.limit(received.position() + READ_BYTES_MAX)) >= 0) {
            int end = 0;
            for (int length = frameLength(0, position); length > 0; length = frameLength(end, position)) {
                checksum.reset();
                checksum.update(view.limit(end + length).position(end + HEADER_BYTES));
                if ((int) checksum.getValue() != received.getInt(end + Integer.BYTES)) {
                    throw new VerificationException("record %d does not match its checksum".formatted(position));
                }
                sink.record(position++, view.position(end + HEADER_BYTES));
                end += length;
            }
            if (end > 0) {
                view.limit(end).position(0);
                while (forward != null && view.hasRemaining()) {
                    forward.write(view);
                }
                received.flip().position(end).compact();
            }
        }
        if (received.position() > 0) {
            throw new VerificationException("record %d is incomplete".formatted(position));
        }
    }

    /** Returns the length of the frame at {@code offset}, or 0 if it has not arrived completely. */
    private int frameLength(int offset, long position) {
        int available = received.position() - offset;
        if (available < HEADER_BYTES) {
            return 0;
        }
        int recordBytes = received.getInt(offset);
        if (recordBytes < 0 || recordBytes > RECORD_BYTES_MAX) {
            throw new VerificationException("record %d has the invalid length %d".formatted(position, recordBytes));
        }
        return HEADER_BYTES + recordBytes <= available ? HEADER_BYTES + recordBytes : 0;
    }
}
