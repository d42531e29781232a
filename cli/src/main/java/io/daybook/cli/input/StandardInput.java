package io.daybook.cli.input;

import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Wraps standard input so that a read error fails the command with a clear message.
 *
 * <p>It also rejects input that starts with a UTF-16 or UTF-32 byte-order mark. Such text cannot be split at line-feed
 * bytes, because those also occur inside its characters.
 */
public final class StandardInput extends FilterInputStream {
    private final AtomicLong bytesRead = new AtomicLong();
    private boolean firstReadDone;

    StandardInput(InputStream from) {
        super(from);
    }

    /** Installs this wrapper as {@link System#in}. */
    public static void install() {
        // Without the buffer of System.in, the position in a file corresponds to the bytes that were read.
        System.setIn(new StandardInput(new FileInputStream(FileDescriptor.in)));
    }

    /** Returns the number of bytes that this process can read in all, if its input is a file, and otherwise 0. */
    long fileBytes() {
        // Not closed, because that would close standard input.
        FileChannel channel = new FileInputStream(FileDescriptor.in).getChannel();
        try {
            long size = channel.size();
            return size == 0 ? 0 : bytesRead() + Math.max(0, size - channel.position());
        } catch (IOException notSeekable) {
            return 0;
        }
    }

    long bytesRead() {
        return bytesRead.get();
    }

    @Override
    public int read() {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(byte[] into, int offset, int length) {
        try {
            int count = super.read(into, offset, length);
            if (!firstReadDone && count >= 4 && hasWideByteOrderMark(into, offset)) {
                throw new CommandFailure(
                        ExitCode.REFUSED,
                        "standard input is UTF-16 or UTF-32 text, which cannot be split into lines; convert it first, for example with"
                                + " iconv -f UTF-16 -t UTF-8");
            }
            firstReadDone = true;
            bytesRead.addAndGet(Math.max(0, count));
            return count;
        } catch (IOException e) {
            String reason = String.valueOf(e.getMessage());
            if (reason.toLowerCase(Locale.ROOT).contains("bad file descriptor")) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "standard input is closed; pipe the input to the command, or use </dev/null for empty input",
                        e);
            }
            throw new CommandFailure(ExitCode.FAILED, "cannot read standard input (%s)".formatted(reason), e);
        }
    }

    /**
     * Returns whether the bytes start with a UTF-32 byte-order mark, or with a UTF-16 byte-order mark that is followed
     * by a character below U+0100.
     */
    private static boolean hasWideByteOrderMark(byte[] bytes, int at) {
        int first = ByteBuffer.wrap(bytes, at, 4).getInt();
        return (first & 0xFFFF00FF) == 0xFFFE0000 || (first & 0xFFFFFF00) == 0xFEFF0000 || first == 0x0000FEFF;
    }
}
