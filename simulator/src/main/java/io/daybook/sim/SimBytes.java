package io.daybook.sim;

import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The content of a simulated file. Pages are allocated on the first write; a missing page reads as zeros. */
final class SimBytes {
    private static final int PAGE_BYTES = 4 << 10;
    // Copying this is much faster than ByteBuf.writeZero, which writes eight bytes at a time.
    private static final byte[] ZERO_PAGE = new byte[PAGE_BYTES];

    private byte[] @Nullable [] pages = new byte[4][];
    private long size;

    long size() {
        return size;
    }

    void write(long position, byte[] data, int from, int length) {
        int done = 0;
        while (done < length) {
            long at = position + done;
            int inPage = (int) (at % PAGE_BYTES);
            int n = Math.min(length - done, PAGE_BYTES - inPage);
            System.arraycopy(data, from + done, page((int) (at / PAGE_BYTES)), inPage, n);
            done += n;
        }
        size = Math.max(size, position + length);
    }

    /**
     * Appends {@code length} bytes, starting at {@code position}, to {@code into}. The range must be within
     * {@link #size}.
     */
    void read(long position, int length, ByteBuf into) {
        int done = 0;
        while (done < length) {
            long at = position + done;
            int inPage = (int) (at % PAGE_BYTES);
            int n = Math.min(length - done, PAGE_BYTES - inPage);
            int index = (int) (at / PAGE_BYTES);
            byte[] page = index < pages.length ? pages[index] : null;
            into.writeBytes(page == null ? ZERO_PAGE : page, inPage, n);
            done += n;
        }
    }

    /** Truncates the content, or extends it with zeros. */
    void resize(long newSize) {
        if (newSize < size) {
            int first = (int) (newSize / PAGE_BYTES);
            for (int i = first; i < pages.length; i++) {
                byte[] page = pages[i];
                if (page != null) {
                    if (i == first) {
                        Arrays.fill(page, (int) (newSize % PAGE_BYTES), PAGE_BYTES, (byte) 0);
                    } else {
                        pages[i] = null;
                    }
                }
            }
        }
        size = newSize;
    }

    void flipBit(long position, int bit) {
        page((int) (position / PAGE_BYTES))[(int) (position % PAGE_BYTES)] ^= (byte) (1 << bit);
    }

    SimBytes copy() {
        SimBytes copy = new SimBytes();
        copy.pages = new byte[pages.length][];
        for (int i = 0; i < pages.length; i++) {
            byte[] page = pages[i];
            if (page != null) {
                copy.pages[i] = page.clone();
            }
        }
        copy.size = size;
        return copy;
    }

    byte[] toArray() {
        byte[] all = new byte[Math.toIntExact(size)];
        for (int i = 0; i < pages.length && (long) i * PAGE_BYTES < size; i++) {
            byte[] page = pages[i];
            if (page != null) {
                System.arraycopy(
                        page, 0, all, i * PAGE_BYTES, (int) Math.min(PAGE_BYTES, size - (long) i * PAGE_BYTES));
            }
        }
        return all;
    }

    private byte[] page(int index) {
        if (index >= pages.length) {
            pages = Arrays.copyOf(pages, Math.max(index + 1, pages.length * 2));
        }
        byte[] page = pages[index];
        if (page == null) {
            page = new byte[PAGE_BYTES];
            pages[index] = page;
        }
        return page;
    }
}
