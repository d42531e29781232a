package io.daybook.cli.group;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.SystemClock;
import io.daybook.cli.output.Progress;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.FailureCodes;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.summary.GroupLag;
import io.daybook.namespace.summary.GroupOffset;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The current ends of the partitions that groups consume. A partition that cannot be read does not hide the
 * others: its end is unknown, and the command reports the failure and exits with its code. Not thread-safe.
 */
final class PartitionEnds {
    private static final int READS_IN_FLIGHT_MAX = 32;

    /** Fewer partitions show no progress, because a finished bar would stand above every result. */
    private static final int SILENT_PARTITIONS_MAX = 500;

    private final Map<StreamId, StreamInfo> streams = new HashMap<>();
    private int exitCode = ExitCode.OK;

    private PartitionEnds() {}

    /** Reads each partition of the offsets once. Blocks, so it must not be called on the loop. */
    static PartitionEnds read(Namespace namespace, List<GroupOffset> offsets, Loop loop) {
        Map<StreamId, GroupOffset> distinct = new TreeMap<>();
        offsets.forEach(offset -> distinct.put(offset.streamId(), offset));
        List<GroupOffset> partitions = List.copyOf(distinct.values());
        PartitionEnds ends = new PartitionEnds();
        try (Progress progress = partitions.size() > SILENT_PARTITIONS_MAX
                ? new Progress("reading", "partitions", partitions.size(), SystemClock.INSTANCE)
                : null) {
            Async.on(
                            loop,
                            () -> Async.forEach(
                                    loop,
                                    partitions,
                                    READS_IN_FLIGHT_MAX,
                                    partition -> ends.add(namespace, partition, loop)
                                            .thenRun(() -> {
                                                if (progress != null) {
                                                    progress.step(1);
                                                }
                                            })))
                    .join();
        }
        return ends;
    }

    private Promise<Void> add(Namespace namespace, GroupOffset partition, Loop loop) {
        return loop.<StreamInfo>adopt(namespace.find(partition.streamId()).thenCompose(LogStream::describe))
                .thenAccept(info -> streams.put(info.id(), info))
                .recover(StreamException.class, failure -> {
                    System.err.printf(
                            "daybook: cannot read partition %d of topic %s: %s%n",
                            partition.partition(), partition.topic(), failure.getMessage());
                    exitCode = FailureCodes.exitCode(failure);
                    return null;
                });
    }

    /** Returns the offset after the newest record of the offset's partition, or null if it is unknown. */
    @Nullable
    Long end(GroupOffset offset) {
        StreamInfo stream = streams.get(offset.streamId());
        return stream == null ? null : stream.tail();
    }

    /** Returns the sum of the lags of the offsets in records, or null if one of them is unknown. */
    @Nullable
    Long lag(List<GroupOffset> offsets) {
        long sum = 0;
        for (GroupOffset offset : offsets) {
            StreamInfo stream = streams.get(offset.streamId());
            if (stream == null) {
                return null;
            }
            sum += GroupLag.of(offset, stream).records();
        }
        return sum;
    }

    int exitCode() {
        return exitCode;
    }
}
