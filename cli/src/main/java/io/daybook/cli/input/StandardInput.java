package io.daybook.cli.input;

import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Locale;

/**
 * Where records come from: bytes as they are.
 *
 * <p>What cannot be read ends the command with the reason. So does text that is marked as UTF-16 or UTF-32: it has line feeds inside its characters.
 */
public final class StandardInput extends FilterInputStream {
    private boolean begun;

    StandardInput(InputStream from) {
        super(from);
    }

    /** Makes this the {@link System#in} of the process. */
    public static void install() {
        System.setIn(new StandardInput(System.in));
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
            if (!begun && count >= 4 && wide(into, offset)) {
                throw new CommandFailure(
                        ExitCode.REFUSED,
                        "standard input is UTF-16 or UTF-32 text, which cannot be cut into lines of bytes; convert it first, for example with"
                                + " iconv -f UTF-16 -t UTF-8");
            }
            begun = true;
            return count;
        } catch (IOException e) {
            String reason = String.valueOf(e.getMessage());
            if (reason.toLowerCase(Locale.ROOT).contains("bad file descriptor")) {
                throw new CommandFailure(
                        ExitCode.USAGE, "standard input is closed; give the lines there, or </dev/null for none", e);
            }
            throw new CommandFailure(ExitCode.FAILED, "cannot read standard input (%s)".formatted(reason), e);
        }
    }

    /** Whether a byte-order mark and a character of ASCII, or the mark of UTF-32, stand there. */
    private static boolean wide(byte[] bytes, int at) {
        int first = ByteBuffer.wrap(bytes, at, 4).getInt();
        return (first & 0xFFFF00FF) == 0xFFFE0000 || (first & 0xFFFFFF00) == 0xFEFF0000 || first == 0x0000FEFF;
    }
}
