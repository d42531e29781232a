package io.daybook.ledger.digest;

import io.daybook.ledger.DigestType;
import io.daybook.ledger.Password;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * An incremental digest computation: the caller feeds bytes, and then writes or verifies the digest. Not thread-safe.
 */
interface DigestAlgorithm {

    /** Feeds the remaining bytes of {@code buffer}. */
    void feed(ByteBuffer buffer);

    /** Feeds a range of an array. */
    void feed(byte[] bytes, int from, int length);

    /** Writes the digest of the fed bytes at {@code index} of {@code into}, and resets the computation. */
    void finishInto(ByteBuf into, int index);

    /**
     * Returns whether the digest of the fed bytes equals the one at {@code index} of {@code stored}, and resets the
     * computation. Borrows the buffer.
     */
    boolean finishMatches(ByteBuf stored, int index);

    /** Creates the algorithm for {@code type}. */
    static DigestAlgorithm of(DigestType type, Password password) {
        return switch (type) {
            case CRC32 -> new Crc(new CRC32(), 8);
            case CRC32C -> new Crc(new CRC32C(), 4);
            case HMAC -> new Hmac(password);
            case DUMMY -> new None();
        };
    }

    /** A 32-bit CRC, which is stored in four bytes or zero-extended to eight. */
    final class Crc implements DigestAlgorithm {
        private final Checksum checksum;
        private final int size;

        Crc(Checksum checksum, int size) {
            this.checksum = checksum;
            this.size = size;
        }

        @Override
        public void feed(ByteBuffer buffer) {
            checksum.update(buffer);
        }

        @Override
        public void feed(byte[] bytes, int from, int length) {
            checksum.update(bytes, from, length);
        }

        @Override
        public void finishInto(ByteBuf into, int index) {
            long value = finish();
            if (size == 4) {
                into.setInt(index, (int) value);
            } else {
                into.setLong(index, value);
            }
        }

        @Override
        public boolean finishMatches(ByteBuf stored, int index) {
            long value = finish();
            return size == 4 ? stored.getInt(index) == (int) value : stored.getLong(index) == value;
        }

        private long finish() {
            long value = checksum.getValue();
            checksum.reset();
            return value;
        }
    }

    /** HMAC-SHA1 with a key that is derived from the password. */
    final class Hmac implements DigestAlgorithm {
        private final Mac mac;

        Hmac(Password password) {
            try {
                mac = Mac.getInstance("HmacSHA1");
                mac.init(new SecretKeySpec(LedgerKeys.macKey(password), "HmacSHA1"));
            } catch (GeneralSecurityException impossible) {
                throw new IllegalStateException("this JVM lacks the mandatory algorithm HmacSHA1", impossible);
            }
        }

        @Override
        public void feed(ByteBuffer buffer) {
            mac.update(buffer);
        }

        @Override
        public void feed(byte[] bytes, int from, int length) {
            mac.update(bytes, from, length);
        }

        @Override
        public void finishInto(ByteBuf into, int index) {
            into.setBytes(index, mac.doFinal());
        }

        @Override
        public boolean finishMatches(ByteBuf stored, int index) {
            byte[] found = new byte[DigestType.HMAC.size()];
            stored.getBytes(index, found);
            return MessageDigest.isEqual(mac.doFinal(), found);
        }
    }

    /** The empty digest, which matches everything. */
    final class None implements DigestAlgorithm {
        @Override
        public void feed(ByteBuffer buffer) {}

        @Override
        public void feed(byte[] bytes, int from, int length) {}

        @Override
        public void finishInto(ByteBuf into, int index) {}

        @Override
        public boolean finishMatches(ByteBuf stored, int index) {
            return true;
        }
    }
}
