package io.daybook.proxy.token;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.jwk.AsymmetricJWK;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.KeyOperation;
import com.nimbusds.jose.jwk.KeyUse;
import com.nimbusds.jose.jwk.OctetKeyPair;
import com.nimbusds.jose.jwk.OctetSequenceKey;
import com.nimbusds.jose.util.JSONObjectUtils;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyFactory;
import java.security.spec.EdECPrivateKeySpec;
import java.security.spec.NamedParameterSpec;
import java.text.ParseException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The signature keys of a JWK set or of a single JWK (RFC 7517). Other members of a set are skipped, as section 5
 * recommends: providers publish encryption keys and new key types in the same set.
 *
 * @param keys the usable keys
 * @param skipped for each other member, its position and the reason
 */
record JsonWebKeys(List<TokenKey> keys, List<String> skipped) {
    /** The DER bytes before the 32 key bytes of an Ed25519 SubjectPublicKeyInfo (RFC 8410). */
    private static final byte[] ED25519_PREFIX = HexFormat.of().parseHex("302a300506032b6570032100");

    /** Parses a JWK set or a JWK, and throws {@link UnusableKeyException} if {@code json} is neither. */
    static JsonWebKeys parse(String json) {
        List<TokenKey> keys = new ArrayList<>();
        List<String> skipped = new ArrayList<>();
        List<?> members = members(json);
        for (int i = 0; i < members.size(); i++) {
            try {
                keys.add(key(members.get(i)));
            } catch (UnusableKeyException e) {
                skipped.add("key %d: %s".formatted(i + 1, e.getMessage()));
            }
        }
        return new JsonWebKeys(List.copyOf(keys), List.copyOf(skipped));
    }

    private static List<?> members(String json) {
        Map<String, Object> object;
        try {
            object = JSONObjectUtils.parse(json);
        } catch (ParseException malformed) {
            throw new UnusableKeyException("it is not a valid JSON object");
        }
        if (object != null && object.get("keys") instanceof List<?> members) {
            return members;
        }
        if (object != null && object.containsKey("kty")) {
            return List.of(object);
        }
        throw new UnusableKeyException("it is JSON, but neither a JWK set nor a JWK");
    }

    @SuppressWarnings("unchecked") // The names of a JSON object are strings.
    private static TokenKey key(Object member) {
        if (!(member instanceof Map<?, ?> object)) {
            throw new UnusableKeyException("it is not a JSON object");
        }
        try {
            JWK jwk = JWK.parse((Map<String, Object>) object);
            Set<KeyOperation> operations = jwk.getKeyOperations();
            boolean otherUse = jwk.getKeyUse() != null && !jwk.getKeyUse().equals(KeyUse.SIGNATURE);
            boolean otherOperations = operations != null
                    && !operations.contains(KeyOperation.VERIFY)
                    && !(jwk instanceof AsymmetricJWK && jwk.isPrivate() && operations.contains(KeyOperation.SIGN));
            if (otherUse || otherOperations) {
                throw new UnusableKeyException("its use or key_ops do not allow verifying signatures");
            }
            return new TokenKey(
                    material(jwk),
                    jwk.getKeyID(),
                    jwk.getAlgorithm() == null ? null : jwk.getAlgorithm().getName());
        } catch (UnusableKeyException explained) {
            throw explained;
        } catch (ParseException | JOSEException | GeneralSecurityException | RuntimeException malformed) {
            // Drop the cause, because its message may contain key material.
            throw UnusableKeyException.unsupportedType();
        }
    }

    private static Key material(JWK jwk) throws JOSEException, GeneralSecurityException {
        if (jwk instanceof OctetSequenceKey secret) {
            if (KeyEncodings.isPublicKey(secret.toByteArray())) {
                throw new UnusableKeyException("its secret is a public key");
            }
            return TokenKey.hmacKey(secret.toByteArray());
        }
        if (jwk instanceof OctetKeyPair pair) {
            return ed25519(pair);
        }
        AsymmetricJWK pair = (AsymmetricJWK) jwk;
        return jwk.isPrivate() ? pair.toPrivateKey() : pair.toPublicKey();
    }

    private static Key ed25519(OctetKeyPair pair) throws GeneralSecurityException {
        byte[] x = pair.getDecodedX();
        if (!pair.getCurve().equals(Curve.Ed25519) || x.length != 32) {
            throw UnusableKeyException.unsupportedType();
        }
        if (pair.isPrivate()) {
            return KeyFactory.getInstance("Ed25519")
                    .generatePrivate(new EdECPrivateKeySpec(NamedParameterSpec.ED25519, pair.getDecodedD()));
        }
        return KeyEncodings.publicKey(ByteBuffer.allocate(ED25519_PREFIX.length + x.length)
                .put(ED25519_PREFIX)
                .put(x)
                .array());
    }
}
