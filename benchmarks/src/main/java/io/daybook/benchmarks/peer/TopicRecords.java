package io.daybook.benchmarks.peer;

import io.daybook.benchmarks.load.VerificationException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * Generates and verifies the records of a topic. A value is one of many templates, and contains the offset that it must get.
 *
 * <p>Thread safety: immutable.
 */
public final class TopicRecords {
    // No template repeats within a batch, which would help compression.
    private static final int TEMPLATE_BYTES = 4 << 20;
    private static final int JSON_BYTES = 300;
    private static final int OFFSET_START = "{\"id\":\"".length();
    private static final int OFFSET_END = OFFSET_START + 8;
    private static final String ORDER = """
{"id":"00000000","type":"order.%s","customer":"%s","country":"%s","currency":"EUR","amount":%d,\
"item":{"sku":"sku-%d","quantity":%d,"warehouse":"central"},"payment":{"method":"%s","status":"authorized"},\
"source":{"service":"checkout","version":"2.14.0"},"test":false}""";

    private final List<byte[]> values = new ArrayList<>();
    private final List<byte[]> keys = new ArrayList<>();

    private TopicRecords() {}

    /** Returns incompressible records without keys. */
    public static TopicRecords random(int bytes) {
        Random random = new Random(1);
        TopicRecords records = new TopicRecords();
        for (int i = 0; i < TEMPLATE_BYTES / bytes; i++) {
            byte[] value = new byte[bytes];
            random.nextBytes(value);
            records.values.add(value);
        }
        return records;
    }

    /** Returns keyed JSON documents of about 300 bytes. */
    public static TopicRecords json() {
        Random random = new Random(1);
        TopicRecords records = new TopicRecords();
        for (int i = 0; i < TEMPLATE_BYTES / JSON_BYTES; i++) {
            String customer = "customer-" + random.nextInt(1_000_000);
            String order = String.format(
                    Locale.ROOT,
                    ORDER,
                    pick(random, "created", "paid", "shipped", "returned"),
                    customer,
                    pick(random, "DE", "FR", "ES", "IT", "NL", "PT"),
                    random.nextInt(100_000),
                    random.nextInt(100_000),
                    1 + random.nextInt(9),
                    pick(random, "card", "invoice", "transfer"));
            records.keys.add(customer.getBytes(StandardCharsets.UTF_8));
            records.values.add(order.getBytes(StandardCharsets.UTF_8));
        }
        return records;
    }

    private static String pick(Random random, String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    /** Returns a key, which must not be modified, or null. */
    public byte @Nullable [] key(int partition, long offset) {
        return keys.isEmpty() ? null : keys.get(template(partition, offset));
    }

    public byte[] value(int partition, long offset) {
        byte[] value = values.get(template(partition, offset)).clone();
        ByteBuffer.wrap(value).putLong(OFFSET_START, letters(offset));
        return value;
    }

    /** Throws VerificationException unless a record has the content for its position. */
    public void verify(int partition, long offset, @Nullable ByteBuffer key, ByteBuffer value) {
        byte[] template = values.get(template(partition, offset));
        byte[] expectedKey = key(partition, offset);
        int start = value.arrayOffset() + value.position();
        if (value.remaining() != template.length
                || !Arrays.equals(value.array(), start, start + OFFSET_START, template, 0, OFFSET_START)
                || value.getLong(value.position() + OFFSET_START) != letters(offset)
                || !Arrays.equals(
                        value.array(),
                        start + OFFSET_END,
                        start + template.length,
                        template,
                        OFFSET_END,
                        template.length)
                || !Objects.equals(key, expectedKey == null ? null : ByteBuffer.wrap(expectedKey))) {
            throw new VerificationException(
                    "record %d of partition %d differs from the one that was sent".formatted(offset, partition));
        }
    }

    private int template(int partition, long offset) {
        return (int) ((offset + 1009L * partition) % values.size());
    }

    /** Spells the lower half of a number with eight of the letters a to p. */
    private static long letters(long number) {
        long letters = 0;
        for (int i = 0; i < Long.BYTES; i++) {
            letters |= ('a' + ((number >>> (4 * i)) & 15)) << (8 * i);
        }
        return letters;
    }
}
