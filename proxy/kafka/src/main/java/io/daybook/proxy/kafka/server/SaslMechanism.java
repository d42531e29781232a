package io.daybook.proxy.kafka.server;

import io.daybook.base.config.Secret;
import io.daybook.namespace.access.ScramKeys.Hash;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The SASL mechanisms of the port, and the formats of those that have a single message. */
enum SaslMechanism {
    /** RFC 4616. The password is a token, with which the user name is ignored, or the password of a user. */
    PLAIN(null),
    /** RFC 7628. Extensions are ignored. */
    OAUTHBEARER(null),
    SCRAM_SHA_256(Hash.SHA_256),
    SCRAM_SHA_512(Hash.SHA_512);

    static final List<String> NAMES =
            Arrays.stream(values()).map(SaslMechanism::toString).toList();

    private static final String TOKEN_PREFIX = "auth=Bearer ";

    /** The fields of a message. {@code actingAs} is the authorization identity, which is usually empty. */
    record Login(String actingAs, String user, Secret secret) {}

    private final @Nullable Hash hash;

    SaslMechanism(@Nullable Hash hash) {
        this.hash = hash;
    }

    /** Returns the mechanism with a name, or null if it is not supported. */
    static @Nullable SaslMechanism named(String name) {
        int index = NAMES.indexOf(name);
        return index < 0 ? null : values()[index];
    }

    /** Returns the hash function of a SCRAM mechanism, or null for another mechanism. */
    @Nullable
    Hash hash() {
        return hash;
    }

    /** Parses the message of PLAIN or OAUTHBEARER. Returns null if it is malformed. */
    @Nullable
    Login parse(byte[] message) {
        String text = new String(message, StandardCharsets.UTF_8);
        if (this == PLAIN) {
            String[] parts = text.split("\0", 4);
            return parts.length == 3 ? new Login(parts[0], parts[1], Secret.of(parts[2])) : null;
        }
        return Arrays.stream(text.split("\1", -1))
                .skip(1)
                .filter(pair -> pair.regionMatches(true, 0, TOKEN_PREFIX, 0, TOKEN_PREFIX.length()))
                .map(pair -> new Login("", "", Secret.of(pair.substring(TOKEN_PREFIX.length()))))
                .findFirst()
                .orElse(null);
    }

    @Override
    public String toString() {
        return name().replace('_', '-');
    }
}
