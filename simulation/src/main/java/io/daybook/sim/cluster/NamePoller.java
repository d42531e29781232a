package io.daybook.sim.cluster;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.Page;
import io.daybook.proxy.service.PageQuery;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.service.StreamService;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.daybook.sim.stream.EndProbe;
import io.daybook.stream.Gap;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.proto.StreamRecord;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Polls streams by name through the proxies, to check their caches. A read must never return a stream that had the name
 * earlier, or a tail before the end of an ended segment.
 */
final class NamePoller {
    private static final Caller CALLER = Caller.unrestricted("poller");
    private static final PageQuery NEWEST =
            new PageQuery(StartPosition.last(1), ReaderOptions.skipping(Gap.Reason.REMOVED), 1, Duration.ZERO, 0);

    private final SimCluster cluster;
    private final SimWorld world;
    private final SimRandom random;
    private final Catalog catalog;
    // A fetch recovers the stream of a failed owner. Some runs do not fetch, so that appends or the janitor must.
    private final boolean checksEnds;

    NamePoller(SimCluster cluster, Catalog catalog) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.random = world.random("poller");
        this.catalog = catalog;
        this.checksEnds = random.flip();
    }

    /** Sometimes delays the watch notifications of a proxy, so that its cache misses the next change of a stream. */
    void maybeDelayWatches() {
        SimNode proxy =
                cluster.proxies().get(random.below(cluster.proxies().size())).node();
        if (random.flip() && proxy.alive()) {
            proxy.metaStore().stall(Duration.ofMillis(random.between(100, 3_000)));
        }
    }

    /** Starts one read through each proxy. */
    void poll(String name) {
        TrackedStream expected = catalog.find(name);
        StreamRecord stored = expected == null ? null : cluster.stored(expected);
        long ended = stored == null ? 0 : stored.getTail().getNextOffset();
        BooleanSupplier certain = catalog.unchanged(name);
        for (ClusterProxy proxy : cluster.proxies()) {
            StreamService service = proxy.service();
            if (service == null) {
                continue;
            }
            Reservation memory = service.memory().responses().newReservation();
            service.reads()
                    .read(CALLER, StreamRef.named(name), NEWEST, new ResponseMemory(memory, record -> 0))
                    .whenComplete(world.checked((page, failure) -> {
                        memory.close();
                        String problem =
                                problem(expected, ended, page, failure == null ? null : Futures.cause(failure));
                        if (problem != null && certain.getAsBoolean()) {
                            Invariant.NAME_CURRENT.report(
                                    world, "a read of '%s' through %s %s".formatted(name, proxy.address(), problem));
                        }
                    }));
            EndProbe probe = checksEnds ? proxy.endProbe() : null;
            if (probe != null && expected != null) {
                probe.check(
                        name, expected.handle().id(), expected.acknowledgedTail(), random.below(5) == 0, problem -> {
                            if (certain.getAsBoolean()) {
                                Invariant.END_INCLUDES_ACKNOWLEDGED.report(
                                        world, "for '%s' at %s, %s".formatted(name, proxy.address(), problem));
                            }
                        });
            }
        }
    }

    private static @Nullable String problem(
            @Nullable TrackedStream expected, long ended, @Nullable Page page, @Nullable Throwable failure) {
        if (page == null) {
            boolean missing = failure instanceof StreamException.NotFound || failure instanceof StreamException.Deleted;
            return missing && expected != null ? "has not found " + expected : null;
        }
        if (expected == null || !expected.handle().id().equals(page.stream())) {
            return "has returned stream %s instead of %s".formatted(page.stream(), expected);
        }
        return page.tail() < ended
                ? "has the tail %d, but a segment has ended at %d".formatted(page.tail(), ended)
                : null;
    }
}
