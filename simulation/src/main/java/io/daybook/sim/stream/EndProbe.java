package io.daybook.sim.stream;

import io.daybook.proxy.ends.End;
import io.daybook.proxy.ends.EndOffsets;
import io.daybook.proxy.ends.EndOffsets.Watermark;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.service.StreamService;
import io.daybook.sim.SimWorld;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Asks one proxy for the ends of streams, as Kafka's Fetch and ListOffsets do. */
public final class EndProbe {
    private final SimWorld world;
    private final StreamService service;
    private final EndOffsets ends;
    private final Map<StreamId, Watermark> watermarks = new TreeMap<>();

    public EndProbe(SimWorld world, StreamService service, EndOffsets ends) {
        this.world = world;
        this.service = service;
        this.ends = ends;
    }

    /**
     * Starts a fetch, and sometimes a lookup. Either may fail, but must not report a lower end.
     *
     * @param acknowledged the offset after the last record that has been acknowledged so far
     */
    public void check(String name, StreamId id, long acknowledged, boolean lookUp, Consumer<String> onViolation) {
        LogStream stream = service.reads().stream(StreamRef.of(name, id));
        Watermark watermark = watermarks.computeIfAbsent(id, first -> ends.acquire(stream));
        CompletableFuture<Long> end = lookUp
                ? ends.orLastKnown(stream, ends.latest(stream).thenApply(End::offset), true, StreamInfo::tail)
                : ends.confirmOwners().thenCompose(confirmed -> {
                    OptionalLong known = watermark.peek(confirmed);
                    return known.isPresent()
                            ? CompletableFuture.completedFuture(known.getAsLong())
                            : watermark.query(confirmed);
                });
        end.whenComplete(world.checked((offset, failure) -> {
            world.checkForBug(failure);
            if (offset != null && offset < acknowledged) {
                onViolation.accept("%s reports the end %d after offset %d was acknowledged"
                        .formatted(lookUp ? "a lookup" : "a fetch", offset, acknowledged - 1));
            }
        }));
    }
}
