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
import java.util.Set;
import org.jspecify.annotations.Nullable;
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

    /**
     * The oldest record of a stream that is not in the archive.
     *
     * @param exact false if the record is unreadable, and {@code millis} is only when a scan first noticed it
     * @param bytes the size of the stream's uncopied segments
     * @param limit the stream's maximum exposure
     */
    record Oldest(
            String stream,
            long offset,
            long millis,
            boolean exact,
            long bytes,
            @Nullable Duration limit) {}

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

    Promise<Void> add(LogStream stream, StreamSummary summary) {
        StreamInfo info = summary.info();
        ArchiveStatus status = info.archive();
        if (status == null || !info.config().archive().enabled() || info.tail() <= status.copiedOffset()) {
            return loop.completed(null);
        }
        long offset = status.copiedOffset();
        Oldest earlier = previous.oldest().get(info.id());
        Oldest known = earlier != null && earlier.offset() == offset ? earlier : null;
        long estimate = known == null ? loop.clock().millis() : known.millis();
        Promise<OptionalLong> millis = known != null && known.exact()
                ? loop.completed(OptionalLong.of(known.millis()))
                : readTimestamp(stream, offset);
        return millis.thenAccept(found -> add(
                info.id(),
                new Oldest(
                        stream.name(),
                        offset,
                        found.orElse(estimate),
                        found.isPresent(),
                        Math.max(0, summary.bytes() - status.copiedBytes()),
                        info.config().archive().exposureMax())));
    }

    private Promise<OptionalLong> readTimestamp(LogStream stream, long offset) {
        return loop.<OptionalLong>adopt(StreamSummary.readTimestamp(stream, offset))
                .recover(StreamException.class, failure -> {
                    LOG.debug("cannot read offset {} of stream {}: {}", offset, stream.name(), failure.getMessage());
                    return OptionalLong.empty();
                });
    }

    /** Counts streams that could not be described as before, so that the alert outlasts an outage of their bookies. */
    void keep(Set<String> failed) {
        previous.oldest().forEach((id, record) -> {
            if (failed.contains(record.stream()) && !oldest.containsKey(id)) {
                add(id, record);
            }
        });
    }

    private void add(StreamId stream, Oldest record) {
        oldest.put(stream, record);
        long age = loop.clock().millis() - record.millis();
        ageMillis = Math.max(ageMillis, age);
        bytes += record.bytes();
        exceeded += record.limit() != null && age > record.limit().toMillis() ? 1 : 0;
    }

    Result result() {
        return new Result(ageMillis, bytes, exceeded, oldest);
    }
}
