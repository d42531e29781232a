package io.daybook.cli.output;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.OutputStream;
import java.io.PrintStream;
import me.tongfei.progressbar.ProgressBarConsumer;

/**
 * The last line of the terminal, which shows a progress bar. While it is open, it replaces {@link System#out} and
 * {@link System#err}: the bar is erased before other output, such as a log line, and drawn again below that output.
 *
 * <p>Thread-safe. The lock orders the thread that draws the bar and the threads that print.
 */
final class StatusLine implements ProgressBarConsumer {
    private static final String ERASE_LINE = "\r\033[K";

    private final int columns;
    private final boolean keepAtEnd;
    private final PrintStream originalOut = System.out;
    private final PrintStream originalErr = System.err;

    // Guarded by this.
    private String bar = "";
    private boolean drawn;
    private boolean insideOtherLine;

    private StatusLine(int columns, boolean keepAtEnd) {
        this.columns = columns;
        this.keepAtEnd = keepAtEnd;
    }

    /**
     * Takes over the standard streams until {@link #close}.
     *
     * @param keepAtEnd whether the last bar stays on the screen
     */
    static StatusLine open(int columns, boolean keepAtEnd) {
        StatusLine line = new StatusLine(columns, keepAtEnd);
        System.setOut(new PrintStream(line.new OtherOutput(line.originalOut), true, UTF_8));
        System.setErr(new PrintStream(line.new OtherOutput(line.originalErr), true, UTF_8));
        return line;
    }

    /** Leaves the last column free, because some terminals wrap as soon as it is written. */
    @Override
    public int getMaxRenderedLength() {
        return columns - 1;
    }

    @Override
    public synchronized void accept(String rendered) {
        bar = rendered.substring(0, Math.min(rendered.length(), getMaxRenderedLength()));
        draw();
    }

    private void draw() {
        if (!insideOtherLine && !bar.isEmpty()) {
            originalErr.print(ERASE_LINE + bar);
            originalErr.flush();
            drawn = true;
        }
    }

    private void erase() {
        if (drawn) {
            originalErr.print(ERASE_LINE);
            originalErr.flush();
            drawn = false;
        }
    }

    private synchronized void printAbove(PrintStream target, byte[] bytes, int offset, int length) {
        erase();
        target.write(bytes, offset, length);
        target.flush();
        insideOtherLine = bytes[offset + length - 1] != '\n';
        draw();
    }

    @Override
    public synchronized void close() {
        if (keepAtEnd && drawn) {
            originalErr.println();
            drawn = false;
        }
        erase();
        bar = "";
        System.setOut(originalOut);
        System.setErr(originalErr);
    }

    private final class OtherOutput extends OutputStream {
        private final PrintStream target;

        OtherOutput(PrintStream target) {
            this.target = target;
        }

        @Override
        public void write(int b) {
            write(new byte[] {(byte) b}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) {
            if (length > 0) {
                printAbove(target, bytes, offset, length);
            }
        }
    }
}
