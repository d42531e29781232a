package io.daybook.proxy.console;

import io.daybook.base.time.Clock;
import io.daybook.namespace.summary.ConsumerLag;
import io.daybook.namespace.summary.CursorLag;
import io.daybook.namespace.summary.GroupLag;
import io.daybook.namespace.summary.GroupOffset;
import io.daybook.namespace.summary.StreamSummary;
import io.daybook.proxy.console.ConsoleResponses.ConsumerRow;
import io.daybook.proxy.console.ConsoleResponses.PartitionRow;
import io.daybook.proxy.console.ConsoleResponses.StreamRow;
import io.daybook.proxy.console.ConsoleResponses.StreamSample;
import io.daybook.proxy.console.ConsoleResponses.StreamStatus;
import io.daybook.stream.AcceptedLosses;
import io.daybook.stream.Retention;
import io.daybook.stream.StreamInfo;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The latest state and the history of the stream that has a given name. Confined to the loop of its tracker. */
final class TrackedStream {
    /** Shorter windows would make the displayed rate of a stream with batched appends jump. */
    private static final Duration CURRENT_RATE_WINDOW = Duration.ofSeconds(5);

    private static final Duration SAMPLED_RATE_WINDOW = Duration.ofSeconds(1);

    private final String name;
    private final Clock clock;

    // Requests and scans both update the current rate. Only scans update the sampled rate, so that consecutive samples
    // account for every record.
    private AppendRate currentRate = new AppendRate(CURRENT_RATE_WINDOW);
    private AppendRate sampledRate = new AppendRate(SAMPLED_RATE_WINDOW);
    private LastHour<StreamSample> history = new LastHour<>();
    private @Nullable StreamStatus status;
    private List<ConsumerRow> consumers = List.of();
    private @Nullable String problem;
    private StreamInfo.@Nullable TopicPartition topic;
    private long head;
    private long tail;
    private AcceptedLosses losses = AcceptedLosses.NONE;
    private long readNanos;

    /** A time at which the namespace was listed, on both clocks. */
    record ListingTime(long millis, long nanos) {}

    TrackedStream(String name, Clock clock) {
        this.name = name;
        this.clock = clock;
    }

    String name() {
        return name;
    }

    /**
     * Stores the result of a read.
     *
     * @param lastScan when the last complete scan began, or null before the first one has completed
     */
    void update(StreamSummary summary, @Nullable ListingTime lastScan) {
        StreamInfo info = summary.info();
        if (status == null || !status.id().equals(info.id().toString())) {
            restart(info, lastScan);
        }
        Retention retention = info.config().retention();
        consumers = summary.consumers().stream()
                .map(consumer -> row(name, consumer))
                .toList();
        status = new StreamStatus(
                clock.millis(),
                info.id().toString(),
                info.sealed(),
                info.recordCount(),
                summary.bytes(),
                info.config().replication().toString(),
                retention.ageMax().toMillis(),
                retention.sizeMax().bytes(),
                consumers.size(),
                summary.lagMax());
        problem = null;
        topic = info.topic();
        head = info.head();
        tail = info.tail();
        losses = info.acceptedLosses();
        readNanos = clock.nanos();
        currentRate.observe(readNanos, tail, losses);
    }

    /** Forgets any earlier stream of this name. The first records of a new stream count towards its rate. */
    private void restart(StreamInfo info, @Nullable ListingTime lastScan) {
        currentRate = new AppendRate(CURRENT_RATE_WINDOW);
        sampledRate = new AppendRate(SAMPLED_RATE_WINDOW);
        history = new LastHour<>();
        if (lastScan != null && info.createdMillis() >= lastScan.millis()) {
            sampledRate.observe(lastScan.nanos(), info.config().initialOffset());
        }
    }

    static ConsumerRow row(String stream, ConsumerLag consumer) {
        return consumer instanceof GroupLag group ? groupRow(stream, group) : cursorRow(stream, (CursorLag) consumer);
    }

    private static ConsumerRow groupRow(String stream, GroupLag group) {
        GroupOffset position = group.position();
        int members = position.group().members();
        return new ConsumerRow(
                stream,
                group.name(),
                "GROUP",
                members > 0 ? "ACTIVE" : "EMPTY",
                null,
                members,
                position.isCommitted() ? Long.toString(position.offset()) : null,
                group.records(),
                group.truncated(),
                position.committedMillis(),
                null,
                null,
                position.isCommitted() ? 0 : 1);
    }

    private static ConsumerRow cursorRow(String stream, CursorLag cursor) {
        return new ConsumerRow(
                stream,
                cursor.name(),
                "CURSOR",
                cursor.state().name(),
                cursor.holder().isEmpty() ? null : cursor.holder(),
                null,
                Long.toString(cursor.offset()),
                cursor.records(),
                cursor.truncated(),
                cursor.updatedMillis(),
                null,
                null,
                null);
    }

    /** Records that a read failed. The previous status is kept. */
    void fail(String reason) {
        problem = reason;
    }

    /** Adds the result of the last read to the history, unless that read failed. */
    void sample() {
        if (status != null && problem == null) {
            sampledRate.observe(readNanos, tail, losses);
            history.add(
                    readNanos, new StreamSample(status.time(), sampledRate.perSecond(), status.bytes(), status.lag()));
        }
    }

    /** Returns whether the stream was read successfully within {@code age}. */
    boolean isNewerThan(Duration age) {
        return status != null && problem == null && clock.nanos() - readNanos < age.toNanos();
    }

    StreamRow row() {
        return new StreamRow(name, status, problem == null ? currentRate.perSecond() : null, problem, null);
    }

    /** Returns the stream as a partition of its topic, with the offset of the given Kafka consumer group. */
    PartitionRow partitionRow(int index, @Nullable String group) {
        return new PartitionRow(
                index,
                row(),
                status == null ? null : Long.toString(head),
                status == null ? null : Long.toString(tail),
                consumers.stream()
                        .filter(consumer ->
                                consumer.members() != null && consumer.name().equals(group))
                        .findFirst()
                        .orElse(null));
    }

    /** Returns the number of partitions if the stream is known to be partition 0 of a topic, and otherwise 1. */
    int partitionCount() {
        return topic == null || topic.partition() > 0 ? 1 : topic.partitionCount();
    }

    /** Returns whether a read has shown that the stream belongs to a topic with several partitions. */
    boolean isPartition() {
        return topic != null;
    }

    /** Returns the time of the last successful read in milliseconds since the epoch, or -1. */
    long readMillis() {
        return status == null ? -1 : status.time();
    }

    /** Returns the append rate between the last two samples, or null if it is unknown. */
    @Nullable
    Double sampledRate() {
        return problem == null ? sampledRate.perSecond() : null;
    }

    List<ConsumerRow> consumers() {
        return consumers;
    }

    List<StreamSample> history() {
        return history.samples();
    }
}
