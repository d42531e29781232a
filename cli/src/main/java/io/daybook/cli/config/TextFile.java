package io.daybook.cli.config;

import io.daybook.base.config.TextEncodings;
import io.daybook.base.config.WrittenValue;
import io.daybook.base.error.FileReason;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CoderResult;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Reads a small text file in UTF-8, or in UTF-16 or UTF-32 if its first bytes indicate that. Call {@link #bytes} to
 * read the file, and then {@link #text} to decode it.
 */
final class TextFile {
    private static final int FILE_BYTES_MAX = 1 << 20;

    private TextFile() {}

    /** Reads {@code file}, which may be a pipe. Fails the command if it is unreadable or larger than 1 MiB. */
    static byte[] bytes(Path file) {
        byte[] bytes;
        try (InputStream in = Files.newInputStream(file)) {
            // The size of a pipe is not known in advance, so read one byte beyond the limit.
            bytes = in.readNBytes(FILE_BYTES_MAX + 1);
        } catch (IOException e) {
            throw new CommandFailure(
                    ExitCode.USAGE, "cannot read %s (%s); check its permissions".formatted(file, FileReason.of(e)), e);
        }
        if (bytes.length > FILE_BYTES_MAX) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "%s is larger than 1 MiB, so it cannot be a configuration file; check the path".formatted(file));
        }
        return bytes;
    }

    /**
     * Decodes the content of {@code file}, and removes a byte-order mark. Invalid bytes and control characters fail the
     * command with their line number.
     */
    static String text(Path file, byte[] bytes) {
        Charset charset = TextEncodings.detect(bytes);
        ByteBuffer in = ByteBuffer.wrap(bytes);
        CharBuffer out = CharBuffer.allocate(bytes.length);
        CoderResult result = charset.newDecoder().decode(in, out, true);
        out.flip();
        String text = out.length() > 0 && out.charAt(0) == '\ufeff'
                ? out.subSequence(1, out.length()).toString()
                : out.toString();
        if (result.isError()) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "%s:%d: the byte 0x%02X is not %s; save the file as UTF-8"
                            .formatted(file, lastLineNumber(text), in.get() & 0xFF, charset));
        }
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (Character.isISOControl(c) && "\t\n\r\u0085".indexOf(c) < 0) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "%s:%d: %s is not allowed in a text file; remove it"
                                .formatted(file, lastLineNumber(text.substring(0, i)), WrittenValue.name(c)));
            }
        }
        return text;
    }

    /** Returns the number of the line on which {@code text} ends, starting at 1. */
    private static long lastLineNumber(String text) {
        return 1 + text.chars().filter(c -> c == '\n').count();
    }
}
