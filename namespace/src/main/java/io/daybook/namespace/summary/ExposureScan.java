package io.daybook.namespace.summary;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.stream.ArchiveStatus;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds up the <em>exposure</em> of a namespace during one {@link StreamScan}: the age and size of the records of
 * archived streams that are not in the archive yet. It reads one record for each segment that becomes the oldest
 * uncopied one.
 *
 * <p>Thread safety: confined to the scan's loop.
 */
final class ExposureScan {
    private static final Logger LOG = LoggerFactory.getLogger(ExposureScan.class);

    /** The oldest record of a stream that is not in the archive. */
    record Oldest(long offset, long millis) {}

    /**
     * @param ageMillis the highest age in any stream
     * @param bytes the size of the uncopied segments, including the open ones
     * @param exceeded the number of streams that are beyond their maximum exposure
     */
    record Result(long ageMillis, long bytes, long exceeded, Map<StreamId, Oldest> oldest) {
        static final Result NONE = new Result(0, 0, 0, Map.of());
    }

    private final Result previous;
    private final Loop loop;
    private final Map<StreamId, Oldest> oldest = new LinkedHashMap<>();
    private long ageMillis;
    private long bytes;
    private long exceeded;

    ExposureScan(Result previous, Loop loop) {
        this.previous = previous;
        this.loop = loop;
    }

    /** A record that cannot be read counts from now, so that a stream whose bookies are down still raises the alert. */
    Promise<Void> add(LogStream stream, StreamSummary summary) {
        StreamInfo info = summary.info();
        ArchiveStatus status = info.archive();
        if (status == null || !info.config().archive().enabled() || info.tail() <= status.copiedOffset()) {
            return loop.completed(null);
        }
        long offset = status.copiedOffset();
        bytes += Math.max(0, summary.bytes() - status.copiedBytes());
        Oldest known = previous.oldest().get(info.id());
        Promise<OptionalLong> millis = known != null && known.offset() == offset
                ? loop.completed(OptionalLong.of(known.millis()))
                : loop.<OptionalLong>adopt(StreamSummary.readTimestamp(stream, offset))
                        .recover(StreamException.class, failure -> {
                            LOG.debug(
                                    "cannot read offset {} of stream {}: {}", offset, info.id(), failure.getMessage());
                            return OptionalLong.empty();
                        });
        return millis.thenAccept(
                found -> add(info, new Oldest(offset, found.orElse(loop.clock().millis()))));
    }

    private void add(StreamInfo info, Oldest record) {
        oldest.put(info.id(), record);
        long age = loop.clock().millis() - record.millis();
        ageMillis = Math.max(ageMillis, age);
        Duration limit = info.config().archive().exposureMax();
        exceeded += limit != null && age > limit.toMillis() ? 1 : 0;
    }

    Result result() {
        return new Result(ageMillis, bytes, exceeded, oldest);
    }
}
