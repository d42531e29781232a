package io.daybook.proxy.token;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.jca.JCAContext;
import com.nimbusds.jose.util.Base64URL;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.util.List;
import java.util.Set;

/** Adapts the JDK's Ed25519 to Nimbus, whose own implementation needs Google Tink. Thread-safe. */
final class Ed25519Signatures implements JWSSigner, JWSVerifier {
    /** The names of the algorithm in RFC 8037 and RFC 9864. */
    static final List<JWSAlgorithm> ALGORITHMS = List.of(JWSAlgorithm.EdDSA, JWSAlgorithm.Ed25519);

    private final Key key;
    private final JCAContext context = new JCAContext();

    /** Creates a signer from a private key, or a verifier from a public key. */
    Ed25519Signatures(Key key) {
        this.key = key;
    }

    @Override
    public Base64URL sign(JWSHeader header, byte[] input) throws JOSEException {
        try {
            Signature signer = Signature.getInstance("Ed25519");
            signer.initSign((PrivateKey) key);
            signer.update(input);
            return Base64URL.encode(signer.sign());
        } catch (GeneralSecurityException e) {
            throw new JOSEException("cannot create an Ed25519 signature", e);
        }
    }

    @Override
    public boolean verify(JWSHeader header, byte[] input, Base64URL signature) throws JOSEException {
        byte[] bytes = signature.decode();
        try {
            Signature verifier = Signature.getInstance("Ed25519");
            verifier.initVerify((PublicKey) key);
            verifier.update(input);
            // Some JDKs accept a signature with trailing bytes.
            return bytes.length == 64 && verifier.verify(bytes);
        } catch (GeneralSecurityException e) {
            throw new JOSEException("cannot verify an Ed25519 signature", e);
        }
    }

    @Override
    public Set<JWSAlgorithm> supportedJWSAlgorithms() {
        return Set.copyOf(ALGORITHMS);
    }

    @Override
    public JCAContext getJCAContext() {
        return context;
    }
}
