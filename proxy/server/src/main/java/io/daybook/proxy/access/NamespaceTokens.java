package io.daybook.proxy.access;

import io.daybook.base.config.Secret;
import io.daybook.namespace.access.Identity;
import io.daybook.proxy.token.SignedToken;
import io.daybook.proxy.token.Token;
import io.daybook.proxy.token.TokenKey;
import io.daybook.proxy.token.TokenVerifier;
import io.daybook.proxy.token.TokenVerifier.Verified;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Issues and verifies the tokens that proxies sign with their namespace's key: the tokens with which proxies
 * authenticate to each other, and {@link Ticket}s. Tickets use a derived key, so that one kind cannot be used as the
 * other. Thread-safe.
 */
final class NamespaceTokens {
    private static final Duration PROXY_TOKEN_LIFETIME = Duration.ofMinutes(5);
    private static final TokenVerifier PROXY_TOKENS = new TokenVerifier("daybook-proxies", "", PROXY_TOKEN_LIFETIME);
    private static final TokenVerifier TICKETS = new TokenVerifier("daybook-tickets", "", Duration.ofDays(2));
    private static final String STREAM_CLAIM = "stream";
    private static final String KEY_CLAIM = "key";
    private static final String CERTIFICATE_SUBJECT_CLAIM = "dn";

    /**
     * The claim that holds the issue time of the credential with which the ticket was requested. When a principal is
     * revoked, this time decides whether the revocation covers the ticket.
     */
    private static final String CREDENTIAL_ISSUED_CLAIM = "since";

    private record ProxyToken(Secret text, long renewAtMillis) {}

    private final TokenKey proxyKey;
    private final TokenKey ticketKey;
    private volatile @Nullable ProxyToken proxyToken;

    NamespaceTokens(byte[] secret) {
        this.proxyKey = TokenKey.secret(secret);
        this.ticketKey = TokenKey.derive(secret, TICKETS.audience());
    }

    /** Returns this proxy's token, which is renewed after half of its lifetime. */
    Secret proxyToken(long nowMillis) {
        ProxyToken current = proxyToken;
        if (current == null || current.renewAtMillis() <= nowMillis) {
            long lifetime = PROXY_TOKEN_LIFETIME.toMillis();
            Token token = new Token("", "proxy", PROXY_TOKENS.audience(), nowMillis, nowMillis + lifetime);
            current = new ProxyToken(token.signed(proxyKey), nowMillis + lifetime / 2);
            proxyToken = current;
        }
        return current.text();
    }

    /** Verifies the token of another proxy. Returns null if the token was not signed with the namespace's key. */
    @Nullable
    Credential verifyProxyToken(SignedToken signed, long nowMillis) {
        if (signed.findSigner(List.of(proxyKey)) == null) {
            return null;
        }
        Token token = PROXY_TOKENS.verify(signed, List.of(proxyKey), nowMillis).token();
        return new Credential(
                new Identity(token.principal(), token.id(), token.issuedMillis(), token.expiresMillis(), true),
                null,
                null);
    }

    Ticket issueTicket(Credential caller, String stream, Duration lifetime, long nowMillis) {
        Identity identity = caller.identity();
        long expires = Math.min(identity.endsMillis(), nowMillis + lifetime.toMillis()) / 1_000 * 1_000;
        if (expires <= nowMillis) {
            throw new StreamException.Unauthenticated(Outcome.NOT_APPLIED, "the token has expired; get a new one");
        }
        Map<String, Object> claims = new LinkedHashMap<>();
        claims.put(STREAM_CLAIM, stream);
        claims.put(CREDENTIAL_ISSUED_CLAIM, identity.issuedMillis());
        if (caller.keyFingerprint() != null) {
            claims.put(KEY_CLAIM, caller.keyFingerprint());
        }
        if (!identity.subject().isEmpty()) {
            claims.put(CERTIFICATE_SUBJECT_CLAIM, identity.subject());
        }
        Token token = new Token(identity.token(), identity.principal(), TICKETS.audience(), nowMillis, expires);
        return new Ticket(token.signed(ticketKey, claims), expires);
    }

    Credential verifyTicket(Secret text, long nowMillis) {
        Verified verified;
        try {
            verified = TICKETS.verify(SignedToken.parse(text), List.of(ticketKey), nowMillis);
        } catch (StreamException.Unauthenticated rejected) {
            throw invalidTicket();
        }
        Map<String, Object> claims = verified.claims();
        if (!(claims.get(STREAM_CLAIM) instanceof String stream)
                || !(claims.get(CREDENTIAL_ISSUED_CLAIM) instanceof Long issued)) {
            throw invalidTicket();
        }
        Token token = verified.token();
        return new Credential(
                new Identity(
                        token.principal(),
                        token.id(),
                        issued,
                        token.expiresMillis(),
                        false,
                        claims.get(CERTIFICATE_SUBJECT_CLAIM) instanceof String subject ? subject : "",
                        0),
                claims.get(KEY_CLAIM) instanceof String fingerprint ? fingerprint : null,
                stream);
    }

    private static StreamException invalidTicket() {
        return new StreamException.Unauthenticated(
                Outcome.NOT_APPLIED,
                "the ticket has expired or is invalid; get a new one with POST /v1/streams/NAME:ticket");
    }
}
