package io.daybook.proxy.token;

import com.nimbusds.jwt.JWTClaimsSet;
import io.daybook.base.config.Secret;
import io.daybook.base.error.Check;
import java.util.Map;

/**
 * The claims of a token that a proxy uses.
 *
 * @param id the {@code jti} claim, by which a single token is revoked; empty if there is none
 * @param principal the {@code sub} claim
 * @param audience the {@code aud} claim
 * @param issuedMillis the {@code iat} claim, in milliseconds since the epoch
 * @param expiresMillis the {@code exp} claim, in milliseconds since the epoch
 */
public record Token(String id, String principal, String audience, long issuedMillis, long expiresMillis) {
    static final int PRINCIPAL_LENGTH_MAX = 256;

    public Token {
        Check.argument(!principal.isBlank(), "a token needs a principal");
        Check.argument(
                principal.length() <= PRINCIPAL_LENGTH_MAX,
                "a principal has at most %s characters",
                PRINCIPAL_LENGTH_MAX);
        Check.argument(expiresMillis > issuedMillis, "the lifetime of a token must be positive");
    }

    /**
     * Signs the token. Its times are rounded down to seconds.
     *
     * @throws IllegalArgumentException if {@code key} is a public key
     */
    public Secret signed(TokenKey key) {
        return signed(key, Map.of());
    }

    /**
     * Signs the token with additional claims, such as {@code iss}. Its times are rounded down to seconds.
     *
     * @throws IllegalArgumentException if {@code key} is a public key
     */
    public Secret signed(TokenKey key, Map<String, ?> additionalClaims) {
        JWTClaimsSet.Builder claims = new JWTClaimsSet.Builder()
                .jwtID(id)
                .subject(principal)
                .audience(audience)
                .claim("iat", issuedMillis / 1_000)
                .claim("exp", expiresMillis / 1_000);
        additionalClaims.forEach(claims::claim);
        return key.sign(claims.build());
    }
}
