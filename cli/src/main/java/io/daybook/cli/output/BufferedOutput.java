package io.daybook.cli.output;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** Buffers output lines and writes them in large blocks. Not thread-safe. */
public final class BufferedOutput {
    private static final byte[] LINE_FEED = {'\n'};

    private final OutputStream out;
    private final byte[] buffer = new byte[256 << 10];
    private int used;

    public BufferedOutput(OutputStream out) {
        this.out = out;
    }

    public void line(String text) {
        line(text.getBytes(StandardCharsets.UTF_8));
    }

    public void line(byte[] bytes) {
        bytes(bytes);
        bytes(LINE_FEED);
    }

    public void bytes(byte[] bytes) {
        if (bytes.length > buffer.length - used) {
            flush();
        }
        if (bytes.length > buffer.length) {
            write(bytes, bytes.length);
            return;
        }
        System.arraycopy(bytes, 0, buffer, used, bytes.length);
        used += bytes.length;
    }

    /** Writes the buffered bytes to the underlying stream, and flushes it. */
    public void flush() {
        write(buffer, used);
        used = 0;
    }

    private void write(byte[] bytes, int length) {
        try {
            out.write(bytes, 0, length);
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
