package io.daybook.ledger;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** A ledger's password, which is any sequence of bytes. {@link #toString()} does not reveal it. */
public final class Password {

    /** The empty password. */
    public static final Password EMPTY = new Password(new byte[0]);

    private final byte[] bytes;

    private Password(byte[] bytes) {
        this.bytes = bytes;
    }

    /** Returns a password that holds a copy of {@code bytes}. */
    public static Password of(byte[] bytes) {
        return new Password(bytes.clone());
    }

    /** Returns a password that holds {@code text} encoded as UTF-8. */
    public static Password of(String text) {
        return new Password(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns a copy of the password's bytes. */
    public byte[] bytes() {
        return bytes.clone();
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Password p && java.security.MessageDigest.isEqual(bytes, p.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    @Override
    public String toString() {
        return "***";
    }
}
