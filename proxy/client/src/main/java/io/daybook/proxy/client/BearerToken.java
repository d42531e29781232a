package io.daybook.proxy.client;

import io.daybook.base.config.Secret;
import io.daybook.base.time.Clock;
import io.daybook.proxy.wire.TokenFile;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.grpc.Metadata;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The token that a client sends with each call. Thread-safe. */
final class BearerToken {
    private static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    private final @Nullable Path path;
    private final @Nullable TokenFile file;

    /** Reads the token from {@code path}. If {@code path} is null, calls carry no token. */
    BearerToken(@Nullable Path path, Clock clock) {
        this.path = path;
        this.file = path == null ? null : new TokenFile(path, clock);
    }

    boolean isConfigured() {
        return file != null;
    }

    /**
     * Returns the current token, or the empty string if there is none. If the file is unreadable, the next gRPC call
     * reports the failure.
     */
    String currentOrEmpty() {
        try {
            return current();
        } catch (StreamException.Unauthenticated unreadable) {
            return "";
        }
    }

    private String current() {
        Secret token = file == null ? null : file.get();
        return token == null ? "" : token.reveal();
    }

    /** Adds the current token to {@code headers}. Throws Unauthenticated if the file holds no usable token. */
    void addTo(Metadata headers) {
        String token = current();
        // Reject other characters here, because gRPC would drop the header and log its value, which is a secret.
        if (!token.chars().allMatch(c -> c >= ' ' && c <= '~')) {
            throw new StreamException.Unauthenticated(
                    Outcome.NOT_APPLIED, "%s must hold one token on one line, in ASCII".formatted(path));
        }
        if (!token.isEmpty()) {
            headers.put(AUTHORIZATION, "Bearer " + token);
        }
    }
}
