package io.daybook.cli.input;

import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/** Cuts a byte stream into lines, as bytes and without their line feeds. One thread. */
public final class LineReader {
    private final InputStream in;
    private final int lineBytesMax;
    private final byte[] buffer = new byte[64 << 10];
    private final ByteArrayOutputStream begun = new ByteArrayOutputStream();

    private int position;
    private int limit;
    private long lines;
    private long carriageReturns; // lines that end with one
    private boolean marked; // the first line begins as UTF-8 files of Windows do
    private boolean ended;

    /** @param lineBytesMax longest line allowed, in bytes */
    public LineReader(InputStream in, int lineBytesMax) {
        this.in = in;
        this.lineBytesMax = lineBytesMax;
    }

    /** The next line, or null at the end; a last line without a line feed counts. A line over the limit fails the command. */
    public byte @Nullable [] next() throws IOException {
        begun.reset();
        while (true) {
            for (int i = position; i < limit; i++) {
                if (buffer[i] == '\n') {
                    take(i);
                    position = i + 1;
                    return line();
                }
            }
            boolean some = position < limit || begun.size() > 0;
            take(limit);
            position = 0;
            limit = ended ? -1 : in.read(buffer);
            if (limit < 0) {
                limit = 0;
                ended = true; // a terminal would go on after the end
                if (!some) {
                    return null;
                }
                return line();
            }
        }
    }

    /** The number of the line that {@link #next} returned last, starting at 1. */
    public long lineNumber() {
        return lines;
    }

    /** Whether {@link #next} can go on without waiting for input. */
    boolean ready() throws IOException {
        return position < limit || in.available() > 0;
    }

    /** Says on standard error what the lines have kept that their writer may not have meant to be in them. */
    public void printRemark() {
        String remark = remark();
        if (remark != null) {
            System.err.println(remark);
        }
    }

    private @Nullable String remark() {
        if (lines > 0 && carriageReturns == lines) {
            return "each line ended as lines of Windows do, and has kept its carriage return; 'tr -d \"\\r\"' before this command removes them";
        }
        return marked
                ? "the first line has kept the byte-order mark that it begins with; 'tail -c +4 FILE' leaves it out"
                : null;
    }

    private byte[] line() {
        byte[] line = begun.toByteArray();
        lines++;
        if (line.length > 0 && line[line.length - 1] == '\r') {
            carriageReturns++;
        }
        marked |= lines == 1
                && line.length >= 3
                && line[0] == (byte) 0xEF
                && line[1] == (byte) 0xBB
                && line[2] == (byte) 0xBF;
        return line;
    }

    private void take(int end) {
        if (begun.size() + end - position > lineBytesMax) {
            throw new CommandFailure(
                    ExitCode.REFUSED,
                    "line %d is longer than %d bytes, the most one record may have; split it"
                            .formatted(lines + 1, lineBytesMax));
        }
        begun.write(buffer, position, end - position);
    }
}
