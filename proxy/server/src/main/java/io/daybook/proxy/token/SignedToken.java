package io.daybook.proxy.token;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jwt.SignedJWT;
import io.daybook.base.config.Secret;
import io.daybook.proxy.wire.TokenFile;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.text.ParseException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A token that is well-formed, but not yet verified. Only {@link TokenVerifier} gives access to its claims. */
public final class SignedToken {
    /**
     * The syntax of a compact JWS. It is checked here because Nimbus skips characters that are not base64url. Without
     * the check, many different strings would be accepted as the same token.
     */
    private static final Pattern COMPACT = Pattern.compile("[\\w-]+={0,2}\\.[\\w-]+={0,2}\\.[\\w-]*={0,2}");

    /** The types of tokens that providers sign with the same keys, but that must not grant access (RFC 8725, 3.11). */
    private static final Set<String> OTHER_TYPES =
            Set.of("logout+jwt", "secevent+jwt", "dpop+jwt", "token-introspection+jwt", "oauth-authz-req+jwt");

    private final SignedJWT jwt;

    private SignedToken(SignedJWT jwt) {
        this.jwt = jwt;
    }

    /**
     * Parses a token in JWS compact serialization.
     *
     * @throws StreamException.Unauthenticated if it is malformed, unsigned, or needs an unsupported extension
     */
    public static SignedToken parse(Secret text) {
        if (text.reveal().length() > TokenFile.TOKEN_LENGTH_MAX) {
            throw rejected("it is longer than %d KiB".formatted(TokenFile.TOKEN_LENGTH_MAX >> 10));
        }
        if (!COMPACT.matcher(text.reveal()).matches()) {
            throw malformed();
        }
        SignedJWT jwt;
        try {
            jwt = SignedJWT.parse(text.reveal());
        } catch (ParseException | RuntimeException e) {
            // Drop the cause, because its message may contain the token.
            throw malformed();
        }
        JWSHeader header = jwt.getHeader();
        if (header.getCriticalParams() != null || !header.isBase64URLEncodePayload()) {
            throw rejected("its header requires an extension (crit) that is not supported");
        }
        String type = header.getType() == null ? "" : header.getType().getType().toLowerCase(Locale.ROOT);
        if (OTHER_TYPES.contains(type.replaceFirst("^application/", ""))) {
            throw rejected("its type (typ) is not that of an access token");
        }
        return new SignedToken(jwt);
    }

    /** Returns the key among {@code keys} that has signed the token, or null. A key without an id matches any kid. */
    public @Nullable TokenKey findSigner(List<TokenKey> keys) {
        String id = jwt.getHeader().getKeyID();
        for (TokenKey key : keys) {
            if ((id == null || key.id() == null || id.equals(key.id())) && key.hasSigned(jwt)) {
                return key;
            }
        }
        return null;
    }

    /**
     * Returns whether the token may have been signed with a key that is newer than {@code keys}. Such a key can have a
     * new id, or reuse an existing one.
     */
    public boolean mayNeedNewerKey(List<TokenKey> keys) {
        return !JWSAlgorithm.Family.HMAC_SHA.contains(jwt.getHeader().getAlgorithm()) && findSigner(keys) == null;
    }

    /** Returns whether one of {@code keys} has the token's key id (kid). */
    public boolean hasKeyIdIn(List<TokenKey> keys) {
        return !keysWithMatchingId(keys).isEmpty();
    }

    /** Returns an exception that explains why none of {@code keys} verifies the token. */
    StreamException notSignedBy(List<TokenKey> keys) {
        JWSAlgorithm algorithm = jwt.getHeader().getAlgorithm();
        List<TokenKey> named = keysWithMatchingId(keys);
        String reason;
        if (named.isEmpty()
                && jwt.getHeader().getKeyID() != null
                && keys.stream().allMatch(key -> key.id() != null)) {
            reason = "its key id (kid) is unknown";
        } else if ((named.isEmpty() ? keys : named).stream().noneMatch(key -> key.allows(algorithm))) {
            reason = "its algorithm (alg) does not suit the key";
        } else {
            reason = "its signature does not match";
        }
        return rejected("no key of this proxy has signed it: " + reason);
    }

    private List<TokenKey> keysWithMatchingId(List<TokenKey> keys) {
        String id = jwt.getHeader().getKeyID();
        return keys.stream().filter(key -> id != null && id.equals(key.id())).toList();
    }

    /** Returns the claims as JSON values. Nimbus's own claims set would drop fractions of seconds. */
    Map<String, Object> claims() {
        Map<String, Object> claims = jwt.getPayload().toJSONObject();
        // Nimbus also parses an array of pairs as an object.
        if (claims == null || !jwt.getPayload().toString().stripLeading().startsWith("{")) {
            throw malformed();
        }
        return claims;
    }

    private static StreamException malformed() {
        return rejected("it is not a signed JWT");
    }

    static StreamException rejected(String reason) {
        return new StreamException.Unauthenticated(
                Outcome.NOT_APPLIED, "the token was rejected: %s; get a new one".formatted(reason));
    }
}
