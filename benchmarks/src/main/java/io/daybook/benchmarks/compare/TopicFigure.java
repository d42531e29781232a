package io.daybook.benchmarks.compare;

import io.daybook.benchmarks.peer.TopicPart;

/** The figures that Kafka's client measures on both Kafka and Daybook, each with Daybook's target. */
public enum TopicFigure {
    SMALL_RATE("100 B, 1 partition", "records/s", 1),
    SMALL_P99("100 B, 1 partition: p99"),
    SMALL_SPREAD_RATE("100 B, 16 partitions", "records/s", 1),
    SMALL_SPREAD_P99("100 B, 16 partitions: p99"),
    LARGE_RATE("1 KiB, 1 partition", "records/s", 1),
    LARGE_P99("1 KiB, 1 partition: p99"),
    LARGE_SPREAD_RATE("1 KiB, 16 partitions", "records/s", 1),
    LARGE_SPREAD_P99("1 KiB, 16 partitions: p99"),
    SINGLE_P50("one record at a time: p50"),
    SINGLE_P99("one record at a time: p99"),
    DELIVERY_P50("from send to poll: p50"),
    DELIVERY_P99("from send to poll: p99"),
    CATCH_UP("catching up", "MB/s", 1),
    CATCH_UP_DISK("catching up: disk read per byte consumed", "B"),
    COLD_CATCH_UP("catching up, cold", "MB/s", 1.2),
    COLD_CATCH_UP_DISK("catching up, cold: disk read per byte consumed", "B"),
    COMMIT_P50("commitSync: p50"),
    COMMIT_RATE("commits, 64 in flight", "commits/s", 1),
    JSON_RATE("JSON with LZ4, 16 partitions", "records/s", 1.3),
    JSON_P99("JSON with LZ4, 16 partitions: p99"),
    REPLAY_RATE("replay of JSON", "records/s", 1.1),
    REPLAY_CPU("replay of JSON: server CPU per record", "ns", 2),
    REPLAY_BYTES("replay of JSON: bytes sent per record", "B", 1.1),
    REPLAY_DISK("replay of JSON: disk read per byte consumed", "B"),
    COLD_REPLAY_RATE("replay of JSON, cold", "records/s", 1),
    COLD_REPLAY_CPU("replay of JSON, cold: server CPU per record", "ns", 2),
    COLD_REPLAY_DISK("replay of JSON, cold: disk read per byte consumed", "B"),
    FOLLOWERS_RATE("100 followers", "deliveries/s", 1),
    FOLLOWERS_P99("100 followers: p99");

    /** The loads of a producer that keeps a fixed number of records in flight. */
    public enum Load {
        SMALL_RECORDS(100, 1, SMALL_RATE, SMALL_P99),
        SMALL_RECORDS_SPREAD(100, 16, SMALL_SPREAD_RATE, SMALL_SPREAD_P99),
        LARGE_RECORDS(1024, 1, LARGE_RATE, LARGE_P99),
        LARGE_RECORDS_SPREAD(1024, 16, LARGE_SPREAD_RATE, LARGE_SPREAD_P99);

        private final int recordBytes;
        private final int partitions;
        private final TopicFigure rate;
        private final TopicFigure p99;

        Load(int recordBytes, int partitions, TopicFigure rate, TopicFigure p99) {
            this.recordBytes = recordBytes;
            this.partitions = partitions;
            this.rate = rate;
            this.p99 = p99;
        }

        public int recordBytes() {
            return recordBytes;
        }

        public int partitions() {
            return partitions;
        }

        public TopicPart part() {
            return recordBytes == SMALL_RECORDS.recordBytes ? TopicPart.SMALL : TopicPart.LARGE;
        }

        public TopicFigure rate() {
            return rate;
        }

        public TopicFigure p99() {
            return p99;
        }
    }

    private static final String LATENCY_UNIT = "ms";

    private final String label;
    private final String unit;
    private final double target;

    /** Creates a latency, whose target is to be no higher than Kafka's. */
    TopicFigure(String label) {
        this(label, LATENCY_UNIT, 1);
    }

    /** Creates a figure that shows the conditions of a measurement. It can be zero, and has no ratio and no target. */
    TopicFigure(String label, String unit) {
        this(label, unit, Double.NaN);
    }

    TopicFigure(String label, String unit, double target) {
        this.label = label;
        this.unit = unit;
        this.target = target;
    }

    public String label() {
        return label;
    }

    public String unit() {
        return unit;
    }

    public boolean hasTarget() {
        return !Double.isNaN(target);
    }

    /** Returns the ratio to Kafka's figure that Daybook aims at. */
    public double target() {
        return target;
    }

    public boolean higherIsBetter() {
        return unit.endsWith("/s");
    }
}
