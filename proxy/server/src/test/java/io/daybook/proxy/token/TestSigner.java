package io.daybook.proxy.token;

import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.RSAKey;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.util.Arrays;
import java.util.Base64;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Signs tokens as an identity provider would, with the JDK alone. JSON is written with single quotes. */
public record TestSigner(KeyPair pair) {
    public static final TestSigner RSA = generate("RSA");

    /** Generates a key: RSA, Ed25519, or the name of an elliptic curve such as secp256r1. */
    public static TestSigner generate(String kind) {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance(kind.startsWith("secp") ? "EC" : kind);
            if (kind.startsWith("secp")) {
                generator.initialize(new ECGenParameterSpec(kind));
            } else if (kind.equals("RSA")) {
                generator.initialize(2_048);
            }
            return new TestSigner(generator.generateKeyPair());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns a token; {@code moreHeader} is empty or starts with a comma. */
    public String sign(String algorithm, String moreHeader, String claims) {
        String input = part("{'alg':'" + algorithm + "'" + moreHeader + "}") + "." + part(claims);
        String bits = algorithm.substring(2);
        try {
            Signature signature = Signature.getInstance(
                    switch (algorithm.substring(0, 2)) {
                        case "RS" -> "SHA" + bits + "withRSA";
                        case "PS" -> "RSASSA-PSS";
                        case "ES" -> "SHA" + bits + "withECDSAinP1363Format";
                        default -> "Ed25519";
                    });
            if (algorithm.startsWith("PS")) {
                String hash = "SHA-" + bits;
                signature.setParameter(
                        new PSSParameterSpec(hash, "MGF1", new MGF1ParameterSpec(hash), Integer.parseInt(bits) / 8, 1));
            }
            signature.initSign(pair.getPrivate());
            signature.update(input.getBytes(StandardCharsets.US_ASCII));
            return input + "." + base64Url(signature.sign());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns a token with an HMAC-SHA256 signature, whatever {@code header} says. */
    public static String hmac(byte[] secret, String header, String claims) {
        String input = part(header) + "." + part(claims);
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(secret, "HmacSHA256"));
            return input + "." + base64Url(mac.doFinal(input.getBytes(StandardCharsets.US_ASCII)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns the public key as a JWK; {@code more} is empty or starts with a comma. */
    public String jwk(String more) {
        String json;
        if (pair.getPublic() instanceof RSAPublicKey rsa) {
            json = new RSAKey.Builder(rsa).build().toJSONString();
        } else if (pair.getPublic() instanceof ECPublicKey ec) {
            json = new ECKey.Builder(Curve.forECParameterSpec(ec.getParams()), ec)
                    .build()
                    .toJSONString();
        } else {
            json = "{'kty':'OKP','crv':'Ed25519','x':'%s'}".formatted(base64Url(Arrays.copyOfRange(der(), 12, 44)));
        }
        return json(json.substring(0, json.length() - 1) + more + "}");
    }

    public static String jwkSet(String... members) {
        return json("{'keys':[" + String.join(",", members) + "]}");
    }

    /** Returns the public key as a SubjectPublicKeyInfo. */
    public byte[] der() {
        return pair.getPublic().getEncoded();
    }

    public static String pem(String type, byte[] der) {
        return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
                .formatted(type, Base64.getMimeEncoder().encodeToString(der), type);
    }

    /** Writes a new file that only its owner can read. */
    public static Path write(Path directory, String content) throws IOException {
        return Files.writeString(Files.createTempFile(directory, "key", ""), content, StandardCharsets.ISO_8859_1);
    }

    public static String json(String singleQuoted) {
        return singleQuoted.replace('\'', '"');
    }

    static String part(String json) {
        return base64Url(json(json).getBytes(StandardCharsets.UTF_8));
    }

    public static String base64Url(byte[] bytes) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }
}
