package io.daybook.bookie.ledger;

import io.daybook.base.time.Clock;
import io.daybook.ledger.StreamEpochs;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the highest ownership epoch of the streams whose ledgers were looked up last; see {@link StreamEpochs}.
 *
 * <p>Thread safety: guarded by a lock, because all loops look ledgers up.
 */
final class RecentEpochs {
    static final int STREAMS_MAX = 20_000;

    private record Sighting(long epoch, long nanos) {}

    private final Clock clock;
    // By stream id, oldest first.
    private final Map<Long, Sighting> sightings = new LinkedHashMap<>();
    private long completeSinceNanos;
    private long version;

    RecentEpochs(Clock clock) {
        this.clock = clock;
        this.completeSinceNanos = clock.nanos();
        // A restart must not repeat a version.
        this.version = TimeUnit.MILLISECONDS.toNanos(clock.millis()) + 1;
    }

    /** Notes the custom metadata of a ledger, which need not belong to a stream. */
    synchronized void note(Map<String, byte[]> custom) {
        Long stream = toLong(custom.get(StreamEpochs.STREAM_KEY));
        Long epoch = toLong(custom.get(StreamEpochs.EPOCH_KEY));
        if (stream == null || epoch == null) {
            return;
        }
        changeVersion();
        if (epoch <= epochOf(stream)) {
            return;
        }
        sightings.remove(stream);
        sightings.put(stream, new Sighting(epoch, clock.nanos()));
        if (sightings.size() > STREAMS_MAX) {
            Iterator<Sighting> oldest = sightings.values().iterator();
            completeSinceNanos = oldest.next().nanos();
            oldest.remove();
        }
    }

    synchronized void changeVersion() {
        version++;
    }

    synchronized StreamEpochs report(List<Long> streams) {
        return new StreamEpochs(
                Duration.ofNanos(clock.nanos() - completeSinceNanos),
                streams.stream().map(this::epochOf).toList(),
                version);
    }

    private long epochOf(long stream) {
        Sighting last = sightings.get(stream);
        return last == null ? StreamEpochs.NONE : last.epoch();
    }

    private static @Nullable Long toLong(byte @Nullable [] value) {
        return value == null || value.length != Long.BYTES
                ? null
                : ByteBuffer.wrap(value).getLong();
    }
}
