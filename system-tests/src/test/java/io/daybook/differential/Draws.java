package io.daybook.differential;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** The random choices of one seed. */
final class Draws {
    private static final long FIRST_TIMESTAMP = 1_700_000_000_000L;

    private final Random random;
    private final String prefix;

    Draws(long seed) {
        // The first numbers of consecutive seeds would be similar.
        this.random = new Random(new Random(seed).nextLong());
        this.prefix = "s" + seed + "-";
    }

    /** Returns a name for a topic or group that no other seed uses. */
    String name(String suffix) {
        return prefix + suffix;
    }

    /** Returns a number from {@code min} to {@code max}, inclusive. */
    int between(int min, int max) {
        return random.nextInt(min, max + 1);
    }

    boolean oneIn(int cases) {
        return random.nextInt(cases) == 0;
    }

    <T> T of(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Returns up to {@code max} of the choices in random order, at least one if there is any. */
    <T> List<T> some(List<T> choices, int max) {
        List<T> shuffled = new ArrayList<>(choices);
        Collections.shuffle(shuffled, random);
        return shuffled.subList(0, Math.min(between(1, max), shuffled.size()));
    }

    /** Returns a time from a range so narrow that records share timestamps. */
    long timestamp() {
        return FIRST_TIMESTAMP + between(0, 300);
    }

    String codec() {
        return of(List.of("none", "gzip", "snappy", "lz4", "zstd"));
    }

    List<SimpleRecord> records(PartitionModel partition, int count, int valueBytes, boolean keyed) {
        // See ListedDifference.APPEND_TIME.
        boolean nullHeaders = !partition.appendTime;
        boolean compressible = oneIn(2);
        List<SimpleRecord> records = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            byte[] key = keyed ? bytes(between(0, 12)) : null;
            byte[] value = compressible ? new byte[valueBytes] : bytes(valueBytes);
            Header[] headers = new Header[between(0, 2)];
            Arrays.setAll(
                    headers,
                    index ->
                            new RecordHeader(of(List.of("", "a", "é")), oneIn(4) && nullHeaders ? null : bytes(index)));
            records.add(new SimpleRecord(timestamp(), key, oneIn(12) ? null : value, headers));
        }
        return records;
    }

    private byte[] bytes(int count) {
        byte[] bytes = new byte[count];
        random.nextBytes(bytes);
        return bytes;
    }
}
