package io.daybook.namespace.access;

import com.google.protobuf.ByteString;
import io.daybook.base.Internal;

/**
 * The salted keys with which SCRAM verifies a password (RFC 5802).
 *
 * @param changedMillis when the password was set
 * @hidden
 */
@Internal
public record ScramKeys(
        Hash hash, ByteString salt, int iterations, ByteString storedKey, ByteString serverKey, long changedMillis) {

    /**
     * The hash function of a SCRAM mechanism.
     *
     * @hidden
     */
    public enum Hash {
        SHA_256,
        SHA_512;

        /** Returns the name of the SASL mechanism, such as {@code SCRAM-SHA-256}. */
        public String mechanism() {
            return "SCRAM-" + name().replace('_', '-');
        }
    }

    ScramKeys notBefore(long millis) {
        return new ScramKeys(hash, salt, iterations, storedKey, serverKey, Math.max(changedMillis, millis));
    }

    /** Omits the keys, with which a password could be guessed offline. */
    @Override
    public String toString() {
        return "%s with %d iterations".formatted(hash.mechanism(), iterations);
    }
}
