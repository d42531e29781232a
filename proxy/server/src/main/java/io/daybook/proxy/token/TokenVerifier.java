package io.daybook.proxy.token;

import static io.daybook.proxy.token.SignedToken.rejected;

import io.daybook.stream.StreamException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * Verifies the signature and the claims of tokens. Error messages never quote the token.
 *
 * @param audience the value that {@code aud} must be or contain
 * @param issuer the value that {@code iss} must be, or empty to accept any
 * @param lifetimeMax the longest accepted time from {@code iat} to {@code exp}
 */
public record TokenVerifier(String audience, String issuer, Duration lifetimeMax) {
    /** How far the issuer's clock may be ahead. There is no tolerance after {@code exp}. */
    private static final long CLOCK_SKEW_MILLIS = 60_000;

    /** The start of the year 10000. Larger values are usually milliseconds, written by mistake. */
    private static final double SECONDS_MAX = 253_402_300_800.0;

    /**
     * A token that has been verified.
     *
     * @param key the key that has signed it
     * @param claims all of its claims, as JSON values
     */
    public record Verified(Token token, TokenKey key, Map<String, Object> claims) {}

    /**
     * Verifies a token.
     *
     * @throws StreamException.Unauthenticated if none of {@code keys} has signed it, or a claim is not acceptable
     */
    public Verified verify(SignedToken signed, List<TokenKey> keys, long nowMillis) {
        TokenKey key = signed.findSigner(keys);
        if (key == null) {
            throw signed.notSignedBy(keys);
        }
        Map<String, Object> claims = signed.claims();
        if (!(claims.get("sub") instanceof String principal)
                || principal.isBlank()
                || principal.length() > Token.PRINCIPAL_LENGTH_MAX) {
            throw rejected(
                    "its subject (sub) must be a string of 1 to %d characters".formatted(Token.PRINCIPAL_LENGTH_MAX));
        }
        if (!issuer.isEmpty() && !issuer.equals(claims.get("iss"))) {
            throw rejected("its issuer (iss) is not " + issuer);
        }
        // An access token of Amazon Cognito has no audience, but names the client that it was issued to.
        boolean cognito = !issuer.isEmpty() && !claims.containsKey("aud") && "access".equals(claims.get("token_use"));
        Object audiences = claims.get(cognito ? "client_id" : "aud");
        if (!(audiences instanceof List<?> list ? list.contains(audience) : audience.equals(audiences))) {
            throw rejected("its audience (aud) does not include " + audience);
        }
        long issued = millis(claims, "iat");
        long expires = millis(claims, "exp");
        long validFrom = claims.get("nbf") == null ? issued : Math.max(issued, millis(claims, "nbf"));
        if (expires <= nowMillis) {
            throw rejected("it has expired (exp is %s)".formatted(Instant.ofEpochMilli(expires)));
        }
        if (validFrom > nowMillis + CLOCK_SKEW_MILLIS) {
            throw rejected("it is not valid yet (nbf or iat is %s)".formatted(Instant.ofEpochMilli(validFrom)));
        }
        if (expires <= validFrom) {
            throw rejected("it expires (exp) before it becomes valid (nbf, iat)");
        }
        // Compare whole seconds, so that rounding cannot reject a token that has exactly the maximum lifetime.
        if ((expires - issued) / 1_000 > lifetimeMax.toSeconds()) {
            throw rejected("its lifetime is longer than proxy.tokens.life-max");
        }
        Object id = claims.get("jti");
        return new Verified(
                new Token(id == null ? "" : id.toString(), principal, audience, issued, expires), key, claims);
    }

    /** Converts a NumericDate, which may have a fraction (RFC 7519, 2). */
    private static long millis(Map<String, Object> claims, String name) {
        Object value = claims.get(name);
        if (value == null) {
            throw rejected("it has no %s claim".formatted(name));
        }
        if (!(value instanceof Number seconds) || !(Math.abs(seconds.doubleValue()) < SECONDS_MAX)) {
            throw rejected("its %s claim is not a time in seconds since the epoch".formatted(name));
        }
        return Math.round(seconds.doubleValue() * 1_000);
    }
}
