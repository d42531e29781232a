package io.daybook.cli.output;

import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * An unbuffered standard output that always uses UTF-8, regardless of the locale.
 *
 * <p>The default {@link System#out} ignores write errors. This stream fails the command instead: silently if the reader
 * has closed the pipe, and with a message otherwise.
 */
public final class StandardOutput extends OutputStream {
    private final OutputStream to;

    public StandardOutput(OutputStream to) {
        this.to = to;
    }

    /** Installs this stream as {@link System#out}. */
    public static void install() {
        System.setOut(new PrintStream(
                new StandardOutput(new FileOutputStream(FileDescriptor.out)), true, StandardCharsets.UTF_8));
    }

    @Override
    public void write(int b) {
        write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        try {
            to.write(bytes, offset, length);
        } catch (IOException e) {
            throw failure(e);
        }
    }

    private static CommandFailure failure(IOException e) {
        String reason = String.valueOf(e.getMessage());
        if (reason.toLowerCase(Locale.ROOT).contains("broken pipe")) {
            return CommandFailure.quiet(ExitCode.OUTPUT_CLOSED, "the reader of standard output has closed the pipe");
        }
        return new CommandFailure(ExitCode.FAILED, "cannot write to standard output (%s)".formatted(reason), e);
    }
}
