package io.daybook.proxy.wire;

import io.daybook.base.config.Secret;
import io.daybook.base.error.FileReason;
import io.daybook.base.time.Clock;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The token in a file, which somebody replaces before it ends: looked at once a second while it is used. Safe from any thread. */
public final class TokenFile implements Supplier<@Nullable Secret> {
    private static final long LOOK_NANOS = 1_000_000_000;

    private final Path file;
    private final Clock clock;
    private volatile @Nullable Read last;

    private record Read(Secret token, long nanos) {}

    public TokenFile(Path file, Clock clock) {
        this.file = file;
        this.clock = clock;
    }

    /** Fails with Unauthenticated, which names the file, if it cannot be read. */
    @Override
    public Secret get() {
        Read known = last;
        long now = clock.nanos();
        if (known != null && now - known.nanos() < LOOK_NANOS) {
            return known.token();
        }
        try {
            Secret token = Secret.of(Files.readString(file).strip());
            last = new Read(token, now);
            return token;
        } catch (IOException e) {
            throw new StreamException.Unauthenticated(
                    Outcome.NOT_APPLIED, "the token cannot be read from %s: %s".formatted(file, FileReason.of(e)));
        }
    }
}
