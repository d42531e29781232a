package io.daybook.bookie.ledger;

import io.daybook.bookie.BookieException;
import io.daybook.ledger.DigestType;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import org.jspecify.annotations.Nullable;

/**
 * The stored form of a ledger's master key. It contains a hash, which is enough to verify a request, and never the key
 * itself (R115). The format is described in docs/internals/formats/entry.md.
 *
 * @param digest the ledger's digest type, or null if it was not available from the metadata
 * @param verifier a hash of the ledger id and the key, which must not be modified
 * @param creationToken the creation token from the ledger's metadata, or 0 if it is unknown
 */
public record KeyRecord(@Nullable DigestType digest, byte[] verifier, long creationToken) {
    private static final byte FORMAT = 1;
    // The value 2 is taken by the tombstone of a deleted ledger.
    private static final byte FORMAT_WITH_TOKEN = 3;
    private static final int VERIFIER_SIZE = 32;
    private static final int SIZE = 2 + VERIFIER_SIZE;
    private static final byte[] PREFIX = "daybook ledger key".getBytes(StandardCharsets.US_ASCII);

    /** Creates a record without a creation token. */
    public KeyRecord(@Nullable DigestType digest, byte[] verifier) {
        this(digest, verifier, 0);
    }

    /** Returns a copy with the given creation token. */
    public KeyRecord withCreationToken(long token) {
        return new KeyRecord(digest, verifier, token);
    }

    /** Creates the record for {@code key}. The key is hashed and not retained. */
    public static KeyRecord of(long ledgerId, byte[] key, @Nullable DigestType digest) {
        return new KeyRecord(digest, hash(ledgerId, key));
    }

    /**
     * Decodes the result of {@link #encoded}.
     *
     * @throws BookieException.Damaged if the bytes are not a valid record
     */
    public static KeyRecord decode(long ledgerId, byte[] bytes) {
        boolean hasToken = bytes.length == SIZE + Long.BYTES && bytes[0] == FORMAT_WITH_TOKEN;
        if (!hasToken && (bytes.length != SIZE || bytes[0] != FORMAT)) {
            throw new BookieException.Damaged(
                    "the key record of ledger %d is malformed (%d bytes); restore this bookie from its peers"
                            .formatted(ledgerId, bytes.length),
                    null);
        }
        byte[] verifier = new byte[VERIFIER_SIZE];
        System.arraycopy(bytes, 2, verifier, 0, VERIFIER_SIZE);
        return new KeyRecord(
                digestOf(ledgerId, bytes[1]),
                verifier,
                hasToken ? ByteBuffer.wrap(bytes).getLong(SIZE) : 0);
    }

    public byte[] encoded() {
        boolean hasToken = creationToken != 0;
        ByteBuffer bytes = ByteBuffer.allocate(hasToken ? SIZE + Long.BYTES : SIZE)
                .put(hasToken ? FORMAT_WITH_TOKEN : FORMAT)
                .put((byte) (digest == null ? 0 : digest.number()))
                .put(verifier);
        return (hasToken ? bytes.putLong(creationToken) : bytes).array();
    }

    /** Returns whether {@code key} is the ledger's master key. The comparison takes constant time. */
    public boolean matches(long ledgerId, byte[] key) {
        return MessageDigest.isEqual(verifier, hash(ledgerId, key));
    }

    private static @Nullable DigestType digestOf(long ledgerId, byte number) {
        if (number == 0) {
            return null;
        }
        for (DigestType type : DigestType.values()) {
            if (type.number() == number) {
                return type;
            }
        }
        throw new BookieException.Damaged(
                "the key record of ledger %d has unknown digest type %d".formatted(ledgerId, number), null);
    }

    private static byte[] hash(long ledgerId, byte[] key) {
        try {
            MessageDigest sha = MessageDigest.getInstance("SHA-256");
            sha.update(PREFIX);
            sha.update(ByteBuffer.allocate(Long.BYTES).putLong(0, ledgerId));
            return sha.digest(key);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof KeyRecord that
                && that.digest == digest
                && that.creationToken == creationToken
                && MessageDigest.isEqual(that.verifier, verifier);
    }

    @Override
    public int hashCode() {
        return ByteBuffer.wrap(verifier).getInt();
    }

    @Override
    public String toString() {
        return "KeyRecord[digest=" + digest + "]";
    }
}
