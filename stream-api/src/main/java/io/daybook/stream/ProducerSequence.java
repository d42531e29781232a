package io.daybook.stream;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * The producer id and sequence number that make an append idempotent. A stream stores each sequence number of a
 * producer at most once, also across owners. If the outcome of an append is unknown, the producer can therefore send it
 * again with the same number.
 *
 * @param producer the id of the producer; {@link #idOf} derives one from a name
 * @param epoch the incarnation of the producer. An append with a higher epoch fences all lower epochs, and starts again
 *     at sequence number 0.
 * @param sequence 0 for the first append of an epoch, and one more for each following append. A rejected append does
 *     not use up its number.
 * @see AppendOptions#withProducer
 */
public record ProducerSequence(long producer, int epoch, long sequence) {

    public ProducerSequence {
        if (epoch < 0 || sequence < 0) {
            throw new IllegalArgumentException(
                    "the epoch and sequence number of a producer must not be negative, but are %d and %d"
                            .formatted(epoch, sequence));
        }
    }

    /**
     * Derives a producer id from a name. The id is the first eight bytes of the SHA-256 hash of the name's UTF-8
     * encoding, read in big-endian order, so it is the same in every process.
     *
     * @param name the name of the producer
     * @return the producer id
     */
    public static long idOf(String name) {
        try {
            byte[] hash = MessageDigest.getInstance("SHA-256").digest(name.getBytes(StandardCharsets.UTF_8));
            return ByteBuffer.wrap(hash).getLong();
        } catch (NoSuchAlgorithmException impossible) {
            // Every Java platform must provide SHA-256.
            throw new IllegalStateException(impossible);
        }
    }

    /** Returns the sequence number for the producer's next append. */
    public ProducerSequence next() {
        return new ProducerSequence(producer, epoch, sequence + 1);
    }
}
