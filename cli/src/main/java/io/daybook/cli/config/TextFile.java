package io.daybook.cli.config;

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
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads a small text file as editors save it: in UTF-8, or in the UTF-16 or UTF-32 that its first bytes show. First its {@link #bytes}, then their {@link #text}. */
final class TextFile {
    private static final int FILE_BYTES_MAX = 1 << 20;

    private TextFile() {}

    /** What is in {@code file}, which may be a pipe; fails the command if that is too much for a text or cannot be read. */
    static byte[] bytes(Path file) {
        byte[] bytes;
        try (InputStream in = Files.newInputStream(file)) { // a pipe has no size
            bytes = in.readNBytes(FILE_BYTES_MAX + 1);
        } catch (IOException e) {
            throw new CommandFailure(
                    ExitCode.USAGE, "cannot read %s (%s); check its permissions".formatted(file, FileReason.of(e)), e);
        }
        if (bytes.length > FILE_BYTES_MAX) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "%s is larger than 1 MiB, which is no configuration file; name another".formatted(file));
        }
        return bytes;
    }

    /** The text that {@code bytes} of {@code file} are, without a byte-order mark. What cannot be text fails the command, with the line and the cause. */
    static String text(Path file, byte[] bytes) {
        Charset charset = charset(bytes);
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
                            .formatted(file, lines(text), in.get() & 0xFF, charset));
        }
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (Character.isISOControl(c) && "\t\n\r\u0085".indexOf(c) < 0) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "%s:%d: %s has no place in a text; remove it"
                                .formatted(file, lines(text.substring(0, i)), WrittenValue.name(c)));
            }
        }
        return text;
    }

    /** By the byte-order mark; without one by the zeros that UTF-16 and UTF-32 put beside a first character of ASCII. */
    private static Charset charset(byte[] bytes) {
        int first = 0;
        for (int i = 0; i < 4; i++) {
            first = first << 8 | (i < bytes.length ? bytes[i] & 0xFF : 0xFF);
        }
        if (first == 0x0000FEFF || first >>> 8 == 0) {
            return Charset.forName("UTF-32BE");
        }
        if (first == 0xFFFE0000 || (first & 0x00FFFFFF) == 0) {
            return Charset.forName("UTF-32LE");
        }
        if (first >>> 16 == 0xFEFF || (first & 0xFF00FF00) == 0) {
            return StandardCharsets.UTF_16BE;
        }
        if (first >>> 16 == 0xFFFE || (first & 0x00FF00FF) == 0) {
            return StandardCharsets.UTF_16LE;
        }
        return StandardCharsets.UTF_8;
    }

    /** On which line, from 1, the end of {@code text} is. */
    private static long lines(String text) {
        return 1 + text.chars().filter(c -> c == '\n').count();
    }
}
