package io.daybook.proxy.access;

import io.daybook.namespace.access.Identity;
import org.jspecify.annotations.Nullable;

/**
 * A verified token, ticket or client certificate.
 *
 * @param identity the authenticated caller
 * @param keyFingerprint the fingerprint of the key that signed the caller's token; the credential is valid only while
 *     that key is trusted. Null for certificates and for other proxies.
 * @param ticketStream for a ticket, the only stream that may be read; otherwise null
 */
record Credential(
        Identity identity,
        @Nullable String keyFingerprint,
        @Nullable String ticketStream) {

    boolean hasExpired(long nowMillis) {
        return identity.endsMillis() <= nowMillis;
    }
}
