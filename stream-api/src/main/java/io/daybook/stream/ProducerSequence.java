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
 * @param perRecord whether each record takes a number, instead of each append; see {@link #ofRecords}
 * @see AppendOptions#withProducer
 */
public record ProducerSequence(long producer, int epoch, long sequence, boolean perRecord) {
    // The numbers of records may wrap to 0 after this value.
    private static final long WRAPPED_MAX = Integer.MAX_VALUE;

    public ProducerSequence {
        if (epoch < 0 || sequence < 0) {
            throw new IllegalArgumentException(
                    "the epoch and sequence number of a producer must not be negative, but are %d and %d"
                            .formatted(epoch, sequence));
        }
    }

    /**
     * Creates the sequence number of an append that takes one number, however many records it has.
     *
     * @param producer the id of the producer
     * @param epoch the incarnation of the producer
     * @param sequence the number of the append
     * @throws IllegalArgumentException if {@code epoch} or {@code sequence} is negative
     */
    public ProducerSequence(long producer, int epoch, long sequence) {
        this(producer, epoch, sequence, false);
    }

    /**
     * Returns the sequence number of an append whose n records take n numbers, as the batches of a Kafka producer do.
     * An append that repeats only some of its numbers fails with {@link StreamException.SequenceGap}. Only a direct
     * writer accepts such an append.
     *
     * @param producer the id of the producer
     * @param epoch the incarnation of the producer
     * @param first the number of the first record. Only its low 31 bits are significant, so it may wrap to 0.
     * @return the sequence number
     * @throws IllegalArgumentException if {@code epoch} or {@code first} is negative
     */
    public static ProducerSequence ofRecords(long producer, int epoch, long first) {
        return new ProducerSequence(producer, epoch, first, true);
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

    /** Returns the sequence number for the producer's next append, or for its next record if records are numbered. */
    public ProducerSequence next() {
        return next(1);
    }

    /**
     * Returns the sequence number for the producer's next append.
     *
     * @param records the number of records in this append
     * @return the next sequence number
     */
    public ProducerSequence next(int records) {
        return new ProducerSequence(producer, epoch, sequence + (perRecord ? records : 1), perRecord);
    }

    /**
     * Restores the high bits of a record number that may have wrapped. The number of an append never wraps, and is
     * returned unchanged.
     *
     * @param expected the number that comes next
     * @return the non-negative number that has the same low 31 bits and is nearest to {@code expected}
     */
    public ProducerSequence nearest(long expected) {
        if (!perRecord) {
            return this;
        }
        long ahead = (sequence - expected) & WRAPPED_MAX;
        long behind = WRAPPED_MAX + 1 - ahead;
        long widened = behind < ahead && behind <= expected ? expected - behind : expected + ahead;
        return widened == sequence ? this : ofRecords(producer, epoch, widened);
    }
}
