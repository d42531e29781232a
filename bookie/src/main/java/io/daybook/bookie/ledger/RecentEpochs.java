package io.daybook.bookie.ledger;

import io.daybook.base.time.Clock;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.StreamEpochs;
import io.daybook.ledger.metadata.Membership;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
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
    static final int BOOKIES_MAX = 10_000;

    private record Sighting(long epoch, long nanos) {}

    private record Join(BookieId bookie, long nanos) {}

    private final Clock clock;
    // By stream id, oldest first.
    private final Map<Long, Sighting> sightings = new LinkedHashMap<>();
    // The last registration of each bookie, newest first.
    private final Deque<Join> joins = new ArrayDeque<>();
    private @Nullable Membership members;
    // Reported only after the first read of the members, which needs a connection.
    private boolean connected = true;
    private @Nullable Duration sessionTimeout;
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
        joins.removeIf(join -> join.bookie().equals(bookie));
        joins.addFirst(new Join(bookie, clock.nanos()));
        if (joins.size() > BOOKIES_MAX) {
            forgetUntil(joins.removeLast().nanos());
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

    synchronized void setSessionTimeout(Duration granted) {
        sessionTimeout = granted;
    }

    synchronized void changeVersion() {
        version++;
    }

    /** Omits the bookies that have joined before {@code joinedWithin}, and reports only the period after them. */
    synchronized StreamEpochs report(List<Long> streams, Duration joinedWithin) {
        long now = clock.nanos();
        long periodNanos = now - completeSinceNanos;
        Map<String, Duration> joined = new TreeMap<>();
        for (Join join : joins) {
            Duration age = Duration.ofNanos(now - join.nanos());
            if (age.compareTo(joinedWithin) > 0) {
                // A client can still have been unaware of this bookie for a while after it has joined.
                periodNanos = Math.min(
                        periodNanos,
                        Math.max(0, age.minus(StreamEpochs.Survey.REGISTRY_LAG).toNanos()));
                break;
            }
            joined.put(join.bookie().value(), age);
        }
        return new StreamEpochs(
                Duration.ofNanos(periodNanos),
                streams.stream().map(this::epochOf).toList(),
                version,
                members == null ? null : new StreamEpochs.Registry(connected, joined, sessionTimeout));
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
