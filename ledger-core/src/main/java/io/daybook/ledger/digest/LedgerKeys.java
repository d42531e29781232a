package io.daybook.ledger.digest;

import io.daybook.ledger.Password;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** Derives the master key and the HMAC key from a ledger's password. */
public final class LedgerKeys {

    /** The size of a key in bytes. */
    public static final int SIZE = 20;

    private LedgerKeys() {}

    /** Returns the master key, which a bookie checks before it accepts an add or a fence. */
    public static byte[] masterKey(Password password) {
        return derive("ledger", password);
    }

    /** Returns the key for HMAC digests, which is never sent to a bookie. */
    public static byte[] macKey(Password password) {
        return derive("mac", password);
    }

    private static byte[] derive(String purpose, Password password) {
        try {
            MessageDigest sha = MessageDigest.getInstance("SHA-1");
            sha.update(purpose.getBytes(StandardCharsets.US_ASCII));
            return sha.digest(password.bytes());
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException("this JVM lacks the mandatory algorithm SHA-1", impossible);
        }
    }
}
