package io.daybook.proxy.access;

import io.daybook.namespace.access.Identity;
import org.jspecify.annotations.Nullable;

/**
 * What a caller has proved with a token, a ticket or a certificate.
 *
 * @param keyFingerprint the key that signed the caller's token, which must stay trusted; null for certificates and
 *     other proxies
 * @param ticketStream the only stream that may be read, if the caller has sent a ticket
 */
record Credential(
        Identity identity,
        @Nullable String keyFingerprint,
        @Nullable String ticketStream) {

    boolean hasExpired(long nowMillis) {
        return identity.endsMillis() <= nowMillis;
    }
}
