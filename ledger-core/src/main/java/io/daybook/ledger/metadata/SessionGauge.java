package io.daybook.ledger.metadata;

import io.daybook.base.exec.Loop;
import io.daybook.base.metrics.Gauge;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Session;

/** Exports whether a server is connected to the metadata store. */
public final class SessionGauge {
    private SessionGauge() {}

    /**
     * Registers the gauge, which follows the session until the store is closed.
     *
     * @param store a store that is connected now
     * @param metrics the metrics of the server
     * @param loop updates the gauge
     */
    public static void register(MetaStore store, Metrics metrics, Loop loop) {
        Gauge connected = metrics.gauge("daybook.metadata.connected");
        connected.set(1);
        store.watchSession(
                state -> connected.set(state == Session.CONNECTED || state == Session.RENEWED ? 1 : 0), loop);
    }
}
