package io.daybook.proxy.kafka.server;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The SASL mechanisms of the port. Each carries a bearer token in the client's first message. */
enum SaslMechanism {
    /** RFC 4616. The password is the token, and the user name is ignored. */
    PLAIN {
        @Override
        @Nullable
        String authorization(byte[] message) {
            String[] parts = new String(message, StandardCharsets.UTF_8).split("\0", -1);
            return parts.length == 3 ? BEARER + parts[2] : null;
        }
    },

    /** RFC 7628. Extensions are ignored. */
    OAUTHBEARER {
        @Override
        @Nullable
        String authorization(byte[] message) {
            String prefix = "auth=" + BEARER;
            return Arrays.stream(new String(message, StandardCharsets.UTF_8).split("\1", -1))
                    .skip(1)
                    .filter(pair -> pair.regionMatches(true, 0, prefix, 0, prefix.length()))
                    .map(pair -> BEARER + pair.substring(prefix.length()))
                    .findFirst()
                    .orElse(null);
        }
    };

    private static final String BEARER = "Bearer ";

    /** Returns the token of a message in the form of an Authorization header, or null if the message is malformed. */
    abstract @Nullable String authorization(byte[] message);
}
