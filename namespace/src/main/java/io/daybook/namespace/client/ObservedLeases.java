package io.daybook.namespace.client;

import io.daybook.namespace.StreamName;
import io.daybook.stream.StreamId;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The leases for which a {@link CursorMove} or an {@link Election} has waited most recently. A retry continues the wait of the earlier
 * requests; otherwise a client whose timeout is shorter than the lease would never see it expire.
 *
 * <p>Thread safety: synchronized, because the loops of all streams share the size limit.
 */
final class ObservedLeases {
    private static final int CURSORS_MAX = 10_000;

    private record Key(StreamId stream, StreamName cursor) {}

    private final Map<Key, LeaseExpiry> leases = new LinkedHashMap<>(16, 0.75f, true);

    synchronized LeaseExpiry of(StreamId stream, StreamName cursor, Supplier<LeaseExpiry> create) {
        LeaseExpiry lease = leases.computeIfAbsent(new Key(stream, cursor), absent -> create.get());
        if (leases.size() > CURSORS_MAX) {
            leases.remove(leases.keySet().iterator().next());
        }
        return lease;
    }
}
