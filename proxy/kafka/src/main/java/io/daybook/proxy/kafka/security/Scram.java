package io.daybook.proxy.kafka.security;

import com.google.protobuf.ByteString;
import io.daybook.base.config.Secret;
import io.daybook.namespace.access.ScramKeys;
import io.daybook.namespace.access.ScramKeys.Hash;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.security.sasl.SaslException;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ClientFirstMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFinalMessage;
import org.apache.kafka.common.security.scram.internals.ScramMessages.ServerFirstMessage;

/** Derives the salted keys of passwords, with Kafka's implementation of RFC 5802. */
public final class Scram {
    /** The iterations for a password that is set with the command. Clients compute them for each connection. */
    static final int ITERATIONS = 8_192;

    private Scram() {}

    /** Derives keys with a new salt, which has the form that Kafka's tools give it. */
    public static ScramKeys derive(Hash hash, Secret password, long nowMillis) {
        return of(hash, formatter(hash).generateCredential(password.reveal(), ITERATIONS), nowMillis);
    }

    /** Derives keys from a password that a client has salted. */
    static ScramKeys derive(Hash hash, byte[] salt, byte[] saltedPassword, int iterations, long nowMillis) {
        return of(hash, formatter(hash).generateCredential(salt, saltedPassword, iterations), nowMillis);
    }

    /** Returns whether {@code keys} were derived from a password. This takes milliseconds. */
    static boolean matches(ScramKeys keys, Secret password) {
        ScramFormatter formatter = formatter(keys.hash());
        try {
            // The formatter's own function hashes a long password again in every iteration.
            byte[] salted = SecretKeyFactory.getInstance(
                            "PBKDF2With" + mechanism(keys.hash()).macAlgorithm())
                    .generateSecret(new PBEKeySpec(
                            password.reveal().toCharArray(),
                            keys.salt().toByteArray(),
                            keys.iterations(),
                            keyBytes(keys.hash()) * Byte.SIZE))
                    .getEncoded();
            return MessageDigest.isEqual(
                    formatter.storedKey(formatter.clientKey(salted)),
                    keys.storedKey().toByteArray());
        } catch (GeneralSecurityException e) {
            throw unavailable(keys.hash(), e);
        }
    }

    /**
     * Verifies the proof in the last message of an exchange, and returns the server's response.
     *
     * @throws SaslException if the proof is wrong
     */
    static byte[] verify(
            ScramKeys keys, ClientFirstMessage first, ServerFirstMessage challenge, ClientFinalMessage last)
            throws SaslException {
        ScramFormatter formatter = formatter(keys.hash());
        byte[] storedKey = keys.storedKey().toByteArray();
        try {
            byte[] signature = formatter.clientSignature(storedKey, first, challenge, last);
            if (!MessageDigest.isEqual(formatter.storedKey(signature, last.proof()), storedKey)) {
                throw new SaslException("the proof is wrong");
            }
            byte[] proof = formatter.serverSignature(keys.serverKey().toByteArray(), first, challenge, last);
            return new ServerFinalMessage(null, proof).toBytes();
        } catch (GeneralSecurityException e) {
            throw unavailable(keys.hash(), e);
        }
    }

    /** Returns the HMAC-SHA-512 of a text. */
    static byte[] hmac(Secret key, String text) {
        try {
            return formatter(Hash.SHA_512).hmac(ScramFormatter.toBytes(key.reveal()), ScramFormatter.toBytes(text));
        } catch (GeneralSecurityException e) {
            throw unavailable(Hash.SHA_512, e);
        }
    }

    static ScramMechanism mechanism(Hash hash) {
        return ScramMechanism.forMechanismName(hash.mechanism());
    }

    /** Returns the length of a key or a salted password. */
    static int keyBytes(Hash hash) {
        return switch (hash) {
            case SHA_256 -> 32;
            case SHA_512 -> 64;
        };
    }

    static ScramCredential credential(ScramKeys keys) {
        return new ScramCredential(
                keys.salt().toByteArray(),
                keys.storedKey().toByteArray(),
                keys.serverKey().toByteArray(),
                keys.iterations());
    }

    private static ScramKeys of(Hash hash, ScramCredential credential, long nowMillis) {
        return new ScramKeys(
                hash,
                ByteString.copyFrom(credential.salt()),
                credential.iterations(),
                ByteString.copyFrom(credential.storedKey()),
                ByteString.copyFrom(credential.serverKey()),
                nowMillis);
    }

    private static ScramFormatter formatter(Hash hash) {
        try {
            return new ScramFormatter(mechanism(hash));
        } catch (GeneralSecurityException e) {
            throw unavailable(hash, e);
        }
    }

    static IllegalStateException unavailable(Hash hash, GeneralSecurityException cause) {
        return new IllegalStateException("this JDK cannot compute " + hash.mechanism(), cause);
    }
}
