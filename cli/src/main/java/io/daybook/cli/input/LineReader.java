package io.daybook.cli.input;

import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/** Splits a byte stream into lines, which are returned as bytes without the line feed. Not thread-safe. */
public final class LineReader {
    private final InputStream in;
    private final int lineBytesMax;
    private final byte[] buffer = new byte[64 << 10];
    private final ByteArrayOutputStream currentLine = new ByteArrayOutputStream();

    private int position;
    private int limit;
    private long lines;
    // The number of lines that end with a carriage return.
    private long carriageReturns;
    // Whether the first line starts with a UTF-8 byte-order mark.
    private boolean hasByteOrderMark;
    private boolean ended;

    /** Creates a reader that rejects lines longer than {@code lineBytesMax} bytes. */
    public LineReader(InputStream in, int lineBytesMax) {
        this.in = in;
        this.lineBytesMax = lineBytesMax;
    }

    /**
     * Returns the next line, or null at the end of the input. The last line need not end with a line feed.
     *
     * @throws CommandFailure if the line is too long
     */
    public byte @Nullable [] next() throws IOException {
        currentLine.reset();
        while (true) {
            for (int i = position; i < limit; i++) {
                if (buffer[i] == '\n') {
                    copyUpTo(i);
                    position = i + 1;
                    return line();
                }
            }
            boolean hasPartialLine = position < limit || currentLine.size() > 0;
            copyUpTo(limit);
            position = 0;
            limit = ended ? -1 : in.read(buffer);
            if (limit < 0) {
                limit = 0;
                // Remember the end of input, because a terminal would accept more input after it.
                ended = true;
                if (!hasPartialLine) {
                    return null;
                }
                return line();
            }
        }
    }

    /** Returns the number of the line that {@link #next} returned last, starting at 1. */
    public long lineNumber() {
        return lines;
    }

    /** Returns whether {@link #next} has input to read without blocking. */
    boolean ready() throws IOException {
        return position < limit || in.available() > 0;
    }

    /**
     * Warns on standard error if the lines contain carriage returns or a byte-order mark, which are probably
     * unintended.
     */
    public void printWarning() {
        String warning = warning();
        if (warning != null) {
            System.err.println(warning);
        }
    }

    private @Nullable String warning() {
        if (lines > 0 && carriageReturns == lines) {
            return "the input has Windows line endings, so each record ends with a carriage return; to remove them, pipe the input through 'tr -d \"\\r\"'";
        }
        return hasByteOrderMark
                ? "the input starts with a byte-order mark, which is now part of the first record; to remove it, use 'tail -c +4 FILE'"
                : null;
    }

    private byte[] line() {
        byte[] line = currentLine.toByteArray();
        lines++;
        if (line.length > 0 && line[line.length - 1] == '\r') {
            carriageReturns++;
        }
        hasByteOrderMark |= lines == 1
                && line.length >= 3
                && line[0] == (byte) 0xEF
                && line[1] == (byte) 0xBB
                && line[2] == (byte) 0xBF;
        return line;
    }

    private void copyUpTo(int end) {
        if (currentLine.size() + end - position > lineBytesMax) {
            throw new CommandFailure(
                    ExitCode.REFUSED,
                    "line %d is longer than %d bytes, the maximum size of a record; split it"
                            .formatted(lines + 1, lineBytesMax));
        }
        currentLine.write(buffer, position, end - position);
    }
}
