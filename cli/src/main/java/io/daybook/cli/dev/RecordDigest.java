package io.daybook.cli.dev;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * Computes one SHA-256 digest over a sequence of records. Each record is prefixed with its length, so the digest covers
 * content, order and record boundaries. Not thread-safe.
 */
final class RecordDigest {
    private final MessageDigest sha256;
    private final ByteBuffer length = ByteBuffer.allocate(4);

    private long records;
    private long bytes;

    RecordDigest() {
        try {
            sha256 = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM does not support SHA-256", e);
        }
    }

    void add(byte[] record) {
        sha256.update(length.clear().putInt(record.length).flip());
        sha256.update(record);
        records++;
        bytes += record.length;
    }

    long records() {
        return records;
    }

    long bytes() {
        return bytes;
    }

    /** Returns the digest in hexadecimal. No records may be added afterwards. */
    String finish() {
        return HexFormat.of().formatHex(sha256.digest());
    }
}
