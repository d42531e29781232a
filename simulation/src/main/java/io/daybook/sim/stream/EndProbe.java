package io.daybook.sim.stream;

import io.daybook.proxy.ends.End;
import io.daybook.proxy.ends.EndOffsets;
import io.daybook.proxy.ends.Watermark;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.service.StreamService;
import io.daybook.sim.SimWorld;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamId;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Asks one proxy for the ends of streams, as Kafka's Fetch and ListOffsets do. */
public final class EndProbe {
    private final SimWorld world;
    private final StreamService service;
    private final EndOffsets ends;
    private final Map<StreamId, Watermark> watermarks = new TreeMap<>();

    public EndProbe(SimWorld world, StreamService service) {
        this.world = world;
        this.service = service;
        this.ends = service.ends();
        ends.startWatching();
    }

    /**
     * Requests the end of a stream as ListOffsets does if {@code lookUp} is set, and otherwise as Fetch does. The
     * request may fail, but must not report an end below {@code acknowledged}, unless a direct writer owns the stream.
     *
     * @param acknowledged the offset after the last record that has been acknowledged so far
     */
    public void check(String name, StreamId id, long acknowledged, boolean lookUp, Consumer<String> onViolation) {
        LogStream stream = service.reads().stream(StreamRef.of(name, id));
        Watermark watermark = watermarks.computeIfAbsent(id, first -> ends.acquire(stream));
        CompletableFuture<End> result = lookUp
                ? ends.orLastKnown(stream, ends.latest(stream), true, info -> new End(info.tail(), true))
                : ends.confirmOwners().thenCompose(confirmed -> {
                    End known = watermark.peek(confirmed);
                    return known != null ? CompletableFuture.completedFuture(known) : watermark.query(confirmed);
                });
        result.whenComplete(world.checked((end, failure) -> {
            world.checkForBug(failure);
            if (end != null && end.certain() && end.offset() < acknowledged) {
                onViolation.accept("%s reports the end %d after offset %d was acknowledged"
                        .formatted(lookUp ? "a lookup" : "a fetch", end.offset(), acknowledged - 1));
            }
        }));
    }
}
