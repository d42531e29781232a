package io.daybook.proxy.wire;

import io.daybook.base.config.Secret;
import io.daybook.base.config.TextEncodings;
import io.daybook.base.error.FileReason;
import io.daybook.base.time.Clock;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Supplies a bearer token from a file that another process renews. The file is read on demand, at most once per second.
 * Thread-safe.
 */
public final class TokenFile implements Supplier<@Nullable Secret> {
    /** The maximum length of a token. Tokens that list many groups have tens of kilobytes. */
    public static final int TOKEN_LENGTH_MAX = 48 << 10;

    private static final long REREAD_INTERVAL_NANOS = 1_000_000_000;

    private final Path file;
    private final Clock clock;
    private volatile @Nullable CachedToken cached;

    private record CachedToken(Secret token, long nanos) {}

    public TokenFile(Path file, Clock clock) {
        this.file = file;
        this.clock = clock;
    }

    /**
     * Returns the current token.
     *
     * @throws StreamException.Unauthenticated if the file cannot be read or does not contain a token
     */
    @Override
    public Secret get() {
        CachedToken previous = cached;
        long now = clock.nanos();
        if (previous != null && now - previous.nanos() < REREAD_INTERVAL_NANOS) {
            return previous.token();
        }
        String text = read();
        if (text.isEmpty() && previous == null) {
            throw unusable("the file is empty");
        }
        if (text.length() > TOKEN_LENGTH_MAX || !text.chars().allMatch(c -> c > ' ' && c < 0x7f)) {
            throw unusable("it must contain at most %d KiB of printable ASCII without spaces"
                    .formatted(TOKEN_LENGTH_MAX >> 10));
        }
        // If the file is written by a shell redirection, it is empty until the new token has been issued. Keep using
        // the previous token meanwhile.
        Secret token = text.isEmpty() && previous != null ? previous.token() : Secret.of(text);
        cached = new CachedToken(token, now);
        return token;
    }

    private String read() {
        try (InputStream in = Files.newInputStream(file)) {
            // In UTF-32, a character has four bytes.
            byte[] content = TextEncodings.toUtf8(in.readNBytes(8 * TOKEN_LENGTH_MAX));
            return new String(content, StandardCharsets.ISO_8859_1).strip();
        } catch (IOException e) {
            throw unusable(FileReason.of(e));
        }
    }

    private StreamException unusable(String reason) {
        return new StreamException.Unauthenticated(
                Outcome.NOT_APPLIED, "the token cannot be read from %s: %s".formatted(file, reason));
    }
}
