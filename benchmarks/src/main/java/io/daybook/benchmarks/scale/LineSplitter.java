package io.daybook.benchmarks.scale;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;

/** Splits the chunks of a response into lines, so that no response has to be kept in memory. Not thread-safe. */
final class LineSplitter {
    private final Consumer<String> lines;
    private StringBuilder partial = new StringBuilder();

    LineSplitter(Consumer<String> lines) {
        this.lines = lines;
    }

    /** Borrows {@code chunk}, and passes on each line that it completes, without the line feed. */
    void add(ByteBuf chunk) {
        String text = chunk.toString(StandardCharsets.ISO_8859_1);
        int from = 0;
        for (int end = text.indexOf('\n'); end >= 0; end = text.indexOf('\n', from)) {
            String line = partial.append(text.substring(from, end)).toString();
            // A new builder frees the memory of a long line.
            partial = new StringBuilder();
            from = end + 1;
            lines.accept(line);
        }
        partial.append(text.substring(from));
    }

    /** Passes on the last line if it has no line feed. */
    void finish() {
        if (!partial.isEmpty()) {
            lines.accept(partial.toString());
        }
    }
}
