package io.daybook.bookie.ledger;

import io.daybook.base.time.Clock;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.StreamEpochs;
import io.daybook.ledger.metadata.Membership;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the highest ownership epoch of the streams whose ledgers were looked up last, and the bookies that have
 * registered last; see {@link StreamEpochs}.
 *
 * <p>Thread safety: guarded by a lock, because all loops look ledgers up.
 */
final class RecentEpochs {
    static final int STREAMS_MAX = 20_000;
    static final int BOOKIES_MAX = 16;

    private record Sighting(long epoch, long nanos) {}

    private final Clock clock;
    // By stream id, oldest first.
    private final Map<Long, Sighting> sightings = new LinkedHashMap<>();
    // When each bookie has registered, oldest first.
    private final Map<BookieId, Long> joinedNanos = new LinkedHashMap<>();
    private @Nullable Membership members;
    // Reported only after the first read of the members, which needs a connection.
    private boolean connected = true;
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
            forgetUntil(oldest.next().nanos());
            oldest.remove();
        }
    }

    synchronized void onMembership(Membership latest) {
        Membership before = members;
        members = latest;
        if (before == null) {
            forgetUntil(clock.nanos());
            changeVersion();
        } else {
            Stream.concat(latest.writable().keySet().stream(), latest.readOnly().keySet().stream())
                    .filter(bookie -> latest.hasRegisteredSince(before, bookie))
                    .forEach(this::onJoined);
        }
    }

    private void onJoined(BookieId bookie) {
        changeVersion();
        joinedNanos.remove(bookie);
        joinedNanos.put(bookie, clock.nanos());
        if (joinedNanos.size() > BOOKIES_MAX) {
            Iterator<Long> oldest = joinedNanos.values().iterator();
            forgetUntil(oldest.next());
            oldest.remove();
        }
    }

    private void forgetUntil(long nanos) {
        if (nanos - completeSinceNanos > 0) {
            completeSinceNanos = nanos;
        }
    }

    synchronized void setConnected(boolean connected) {
        this.connected = connected;
    }

    synchronized void changeVersion() {
        version++;
    }

    synchronized StreamEpochs report(List<Long> streams) {
        long now = clock.nanos();
        Map<String, Duration> joined = new TreeMap<>();
        joinedNanos.forEach((bookie, nanos) -> joined.put(bookie.value(), Duration.ofNanos(now - nanos)));
        return new StreamEpochs(
                Duration.ofNanos(now - completeSinceNanos),
                streams.stream().map(this::epochOf).toList(),
                version,
                members == null ? null : new StreamEpochs.Registry(connected, joined));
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
