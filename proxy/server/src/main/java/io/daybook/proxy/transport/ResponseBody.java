package io.daybook.proxy.transport;

import com.linecorp.armeria.common.HttpData;
import io.netty.buffer.Unpooled;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Collects the bytes of a response in slices, so that a growing body is never copied. The connection copies one slice at
 * a time to direct memory, and each written slice shows that the client is making progress.
 *
 * <p>Thread safety: not thread-safe.
 */
public final class ResponseBody extends OutputStream {
    private static final int SLICE_BYTES = 64 << 10;
    private static final int SLICE_BYTES_MIN = 64;
    // Only the used bytes are accounted for while the client reads them.
    private static final int UNUSED_BYTES_MAX = 2 << 10;
    private static final byte[] NO_BYTES = {};

    private final long expectedBytes;
    private final List<HttpData> slices = new ArrayList<>(1);
    private byte[] current = NO_BYTES;
    private int used;
    private long size;

    /** @param expectedBytes an estimate of the size, which determines the size of the slices */
    public ResponseBody(long expectedBytes) {
        this.expectedBytes = expectedBytes;
    }

    /** Returns a body that consists of {@code bytes}, without copying them. */
    public static ResponseBody of(byte[] bytes) {
        ResponseBody body = new ResponseBody(0);
        for (int from = 0; from < bytes.length; from += SLICE_BYTES) {
            body.addSlice(bytes, from, Math.min(SLICE_BYTES, bytes.length - from));
        }
        body.size = bytes.length;
        return body;
    }

    @Override
    public void write(int value) {
        makeSpace(1);
        current[used++] = (byte) value;
        size++;
    }

    @Override
    public void write(byte[] bytes) {
        write(bytes, 0, bytes.length);
    }

    @Override
    public void write(byte[] bytes, int offset, int count) {
        for (int done = 0; done < count; ) {
            makeSpace(count - done);
            int length = Math.min(count - done, current.length - used);
            System.arraycopy(bytes, offset + done, current, used, length);
            used += length;
            size += length;
            done += length;
        }
    }

    private void makeSpace(int wanted) {
        if (used == current.length) {
            endSlice();
            long rest = size < expectedBytes ? expectedBytes - size : size;
            current = new byte[(int) Math.min(SLICE_BYTES, Math.max(rest, Math.max(SLICE_BYTES_MIN, wanted)))];
        }
    }

    private void endSlice() {
        if (used > 0) {
            addSlice(current.length - used > UNUSED_BYTES_MAX ? Arrays.copyOf(current, used) : current, 0, used);
        }
        current = NO_BYTES;
        used = 0;
    }

    private void addSlice(byte[] bytes, int from, int length) {
        slices.add(HttpData.wrap(Unpooled.wrappedBuffer(bytes, from, length)));
    }

    /** Returns the number of bytes that have been written. */
    public long size() {
        return size;
    }

    /** Returns the bytes that have been written. They can be sent only once. */
    public List<HttpData> slices() {
        endSlice();
        return slices;
    }
}
