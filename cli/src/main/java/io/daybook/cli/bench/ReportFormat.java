package io.daybook.cli.bench;

import io.daybook.base.error.FileReason;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * The format of a file that a benchmark command writes. A command replaces only a file of the same format, so that a
 * forgotten file name does not destroy the file that follows the option.
 */
enum ReportFormat {
    SVG,
    HTML;

    private static final int HEAD_BYTES = 1024;
    // A byte order mark, an XML declaration and comments may precede the document type or the root element.
    private static final String PROLOG = "\\x{FEFF}?(?>\\s+|<\\?.*?\\?>|<!--.*?-->)*";

    /** Fails with a usage error if writing {@code file} would destroy content that is not in this format. */
    void checkReplaceable(Path file) {
        // Reading from a pipe or a terminal would block, and writing to one destroys nothing.
        if (!Files.isRegularFile(file)) {
            return;
        }
        String element = name().toLowerCase(Locale.ROOT);
        String head;
        try (InputStream in = Files.newInputStream(file)) {
            head = new String(in.readNBytes(HEAD_BYTES), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--%s %s exists and cannot be read (%s); choose another file"
                            .formatted(element, file, FileReason.of(e)),
                    e);
        }
        Pattern start = Pattern.compile(
                PROLOG + "<(!DOCTYPE\\s+)?" + element + "\\b", Pattern.CASE_INSENSITIVE | Pattern.DOTALL);
        if (!head.isEmpty() && !start.matcher(head).lookingAt()) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "--%s %s would overwrite a file that is not %s; put the name of the file to write after --%s"
                            .formatted(element, file, this, element));
        }
    }
}
