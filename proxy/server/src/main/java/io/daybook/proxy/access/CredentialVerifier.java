package io.daybook.proxy.access;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Expiry;
import io.daybook.base.config.Secret;
import io.daybook.base.time.Clock;
import io.daybook.namespace.access.Identity;
import io.daybook.proxy.token.SignedToken;
import io.daybook.proxy.token.Token;
import io.daybook.proxy.token.TokenKey;
import io.daybook.proxy.token.TokenVerifier;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Turns the value of an Authorization header into a {@link Credential}. Thread-safe.
 *
 * <p>Verifying a signature costs more than an append, so verified tokens are cached until they expire. A cached token
 * is used only while its key is trusted. Adding or removing other keys does not invalidate it.
 */
final class CredentialVerifier {
    private static final int CACHE_BYTES_MAX = 8 << 20;
    private static final int ENTRY_OVERHEAD_BYTES = 512;

    private final TrustedKeys keys;
    private final NamespaceTokens namespaceTokens;
    private final TokenVerifier verifier;
    private final Clock clock;
    private final Cache<Secret, Credential> verified;

    CredentialVerifier(AccessConfig config, TrustedKeys keys, NamespaceTokens namespaceTokens, Clock clock) {
        this.keys = keys;
        this.namespaceTokens = namespaceTokens;
        this.verifier = new TokenVerifier(config.audience(), config.issuer(), config.lifeMax());
        this.clock = clock;
        this.verified = Caffeine.newBuilder()
                .maximumWeight(CACHE_BYTES_MAX)
                .<Secret, Credential>weigher(
                        (token, credential) -> token.reveal().length() + ENTRY_OVERHEAD_BYTES)
                .expireAfter(Expiry.<Secret, Credential>creating((token, credential) ->
                        Duration.ofMillis(Math.max(0, credential.identity().endsMillis() - clock.millis()))))
                .ticker(clock::nanos)
                .executor(Runnable::run)
                .build();
    }

    /**
     * Verifies a bearer token or a ticket. Revocations are not checked here.
     *
     * @throws StreamException.Unauthenticated if there is no valid credential
     * @throws StreamException.Unavailable if the signing key is unknown and the identity provider is unreachable
     */
    Credential verify(@Nullable String authorization) {
        Secret token = parameter(authorization, "Bearer");
        if (token != null) {
            Credential credential = cached(token);
            if (credential == null) {
                credential = verify(SignedToken.parse(token));
                verified.put(token, credential);
            }
            return credential;
        }
        Secret ticket = parameter(authorization, Ticket.SCHEME);
        if (parameter(authorization, "Basic") != null) {
            throw new StreamException.Unauthenticated(
                    Outcome.NOT_APPLIED,
                    "authentication is required, and only the Kafka port accepts passwords; send 'Authorization: Bearer TOKEN', or a client certificate");
        }
        if (ticket == null) {
            throw new StreamException.Unauthenticated(
                    Outcome.NOT_APPLIED,
                    "authentication is required; send 'Authorization: Bearer TOKEN', or, in Daybook's own clients, set client.proxy.token-file");
        }
        Credential credential = namespaceTokens.verifyTicket(ticket, clock.millis());
        if (!hasTrustedKey(credential)) {
            throw keys.isProviderFailing() ? keysUnavailable() : keyRemoved();
        }
        return credential;
    }

    /** Returns whether the credential may depend on a key that the provider has published since the last download. */
    boolean needsNewerKeys(@Nullable String authorization) {
        try {
            Secret token = parameter(authorization, "Bearer");
            if (token != null) {
                return cached(token) == null && SignedToken.parse(token).mayNeedNewerKey(keys.keys());
            }
            Secret ticket = parameter(authorization, Ticket.SCHEME);
            return ticket != null && !hasTrustedKey(namespaceTokens.verifyTicket(ticket, clock.millis()));
        } catch (StreamException.Unauthenticated reportedByVerify) {
            return false;
        }
    }

    boolean hasTrustedKey(Credential credential) {
        return credential.keyFingerprint() == null || keys.contains(credential.keyFingerprint());
    }

    private @Nullable Credential cached(Secret token) {
        Credential credential = verified.getIfPresent(token);
        // Check the expiry again: the cache expires entries by elapsed time, but the wall clock can jump.
        if (credential != null && (credential.hasExpired(clock.millis()) || !hasTrustedKey(credential))) {
            verified.invalidate(token);
            return null;
        }
        return credential;
    }

    private Credential verify(SignedToken signed) {
        long now = clock.millis();
        Credential proxy = namespaceTokens.verifyProxyToken(signed, now);
        if (proxy != null) {
            return proxy;
        }
        // Read the provider's status before the keys. Otherwise a download could complete between the two reads, and a
        // valid token would be checked against the old keys and rejected with a non-retriable error.
        boolean incomplete = keys.isProviderFailing();
        List<TokenKey> trusted = keys.keys();
        if (incomplete && !signed.hasKeyIdIn(trusted) && signed.mayNeedNewerKey(trusted)) {
            throw keysUnavailable();
        }
        TokenVerifier.Verified result = verifier.verify(signed, trusted, now);
        Token token = result.token();
        return new Credential(
                new Identity(token.principal(), token.id(), token.issuedMillis(), token.expiresMillis(), false),
                result.key().fingerprint(),
                null);
    }

    /** Returns what follows {@code scheme}, which is case-insensitive (RFC 9110, 11.1), or null for another scheme. */
    private static @Nullable Secret parameter(@Nullable String authorization, String scheme) {
        return authorization != null
                        && authorization.regionMatches(true, 0, scheme, 0, scheme.length())
                        && authorization.startsWith(" ", scheme.length())
                ? Secret.of(authorization.substring(scheme.length() + 1).strip())
                : null;
    }

    private static StreamException keyRemoved() {
        return new StreamException.Unauthenticated(
                Outcome.NOT_APPLIED, "the key that signed the token is no longer trusted; get a new token");
    }

    private static StreamException keysUnavailable() {
        return StreamException.Unavailable.notApplied(
                "cannot verify the token: its key is unknown, and this proxy cannot load the keys of the identity"
                        + " provider, as its log explains; retry later");
    }
}
