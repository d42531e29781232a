package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * The operations on one key, each of whose writes has a unique value. {@link #check} decides whether they are
 * linearizable, with the zones of Gibbons and Korach. Thread-safe.
 */
final class RegisterHistory {
    /** A write and the reads of its value. */
    private static final class Value {
        long writeStart;
        long earliestEnd = Long.MAX_VALUE;
        long latestStart;
        boolean refused;
        int reads;
        int overwrites;
    }

    private final Map<String, Value> values = new HashMap<>();
    private long clock;

    RegisterHistory() {
        // The key starts with the empty value.
        values.put("", new Value());
        value("").earliestEnd = 0;
    }

    /** Returns the time at which an operation starts. */
    synchronized long start() {
        return ++clock;
    }

    /** Starts a write, whose outcome is unknown until it is reported. */
    synchronized long startWrite(String value) {
        Value written = new Value();
        written.writeStart = start();
        written.latestStart = written.writeStart;
        values.put(value, written);
        return written.writeStart;
    }

    synchronized void onWritten(long start, String value, String previous) {
        onRead(start, previous);
        value(previous).overwrites++;
        value(value).earliestEnd = Math.min(value(value).earliestEnd, ++clock);
    }

    synchronized void onRefused(String value) {
        value(value).refused = true;
    }

    synchronized void onRead(long start, String value) {
        Value read = value(value);
        read.reads++;
        read.latestStart = Math.max(read.latestStart, start);
        read.earliestEnd = Math.min(read.earliestEnd, ++clock);
    }

    private Value value(String value) {
        return Objects.requireNonNull(values.get(value), () -> "no client has written " + value);
    }

    synchronized void check() {
        // A value must be the current one from the first end to the last start of its operations.
        TreeMap<Long, String> zones = new TreeMap<>();
        values.forEach((name, value) -> {
            assertThat(value.refused && value.reads > 0)
                    .as("%s was refused, but read", name)
                    .isFalse();
            assertThat(value.overwrites).as("the writes that replaced %s", name).isLessThanOrEqualTo(1);
            if (value.earliestEnd < value.latestStart) {
                zones.put(value.earliestEnd, name);
            }
        });
        values.forEach((name, value) -> {
            Map.Entry<Long, String> before = zones.lowerEntry(Math.min(value.earliestEnd, value.latestStart));
            if (before != null) {
                assertThat(value(before.getValue()).latestStart)
                        .as("'%s' was still read after '%s' had replaced it", before.getValue(), name)
                        .isLessThan(value.earliestEnd);
            }
        });
    }
}
