package io.daybook.sim.cluster;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.service.Appended;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.service.StreamService;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.daybook.sim.cluster.TrackedStream.Acknowledgement;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * An idempotent producer that appends to whichever stream has a certain name, one record at a time, through any proxy.
 * It starts from sequence 0 in each new stream. Requests name the stream by id or only by name, and some are delivered
 * a second time much later.
 */
final class Importer {
    private static final Caller CALLER = Caller.unrestricted("importer");
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration BACKOFF = Duration.ofMillis(500);

    private final SimCluster cluster;
    private final SimWorld world;
    private final SimRandom random;
    private final Catalog catalog;
    private final String name;
    private final String producer;
    private final long pauseNanosMax;

    /**
     * The time of the first attempt, for each sequence number whose outcome is unknown. Such an attempt may have
     * reached any stream.
     */
    private final SortedMap<Long, Long> undecidedSince = new TreeMap<>();

    private int remaining;
    private int attempt;
    private boolean stopped;
    private @Nullable Throwable lastFailure;

    /** @param pauseMax the maximum pause between an acknowledgement and the next record, at least a millisecond */
    Importer(SimCluster cluster, Catalog catalog, String name, String producer, Duration pauseMax) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.random = world.random("importer " + producer);
        this.catalog = catalog;
        this.name = name;
        this.producer = producer;
        this.pauseNanosMax = pauseMax.toNanos();
    }

    /** Appends {@code records} more records. */
    void append(int records) {
        boolean idle = isIdle();
        remaining += records;
        if (idle) {
            sendLater(0);
        }
    }

    boolean isIdle() {
        return remaining == 0;
    }

    /** Stops sending, and ignores all further responses. */
    void stop() {
        stopped = true;
    }

    private void sendLater(long delayNanos) {
        int current = ++attempt;
        world.later(delayNanos, () -> {
            if (current == attempt) {
                send(anyProxy());
            }
        });
    }

    private ClusterProxy anyProxy() {
        return cluster.proxies().get(random.below(cluster.proxies().size()));
    }

    private void send(ClusterProxy proxy) {
        TrackedStream stream = catalog.find(name);
        if (stream == null || stopped) {
            // The response to an earlier attempt must no longer count.
            attempt++;
            remaining = 0;
            return;
        }
        StreamService service = proxy.service();
        sendLater((service == null ? BACKOFF : TIMEOUT).toNanos());
        if (service == null) {
            return;
        }
        int current = attempt;
        long sequence = stream.nextSequence(producer);
        long sentNanos = undecidedSince.getOrDefault(sequence, world.now());
        boolean firstAttempt = undecidedSince.putIfAbsent(sequence, sentNanos) == null;
        boolean byId = random.flip();
        BooleanSupplier certain = byId ? () -> true : catalog.unchanged(name);
        StreamRef target = byId ? StreamRef.of(name, stream.handle().id()) : StreamRef.named(name);
        if (byId && random.below(10) == 0) {
            world.later(random.magnitude(1_000_000, 60_000_000_000L), () -> duplicate(target, stream, sequence));
        }
        request(service, target, stream, sequence).whenComplete(world.checked((result, failure) -> {
            if (current != attempt || stopped) {
                return;
            }
            if (result == null || !certain.getAsBoolean()) {
                retry(failure == null ? null : Futures.cause(failure), certain.getAsBoolean());
                return;
            }
            if (firstAttempt) {
                undecidedSince.remove(sequence);
            }
            stream.add(new Acknowledgement(
                    producer, sequence, result.firstOffset(), sentNanos, world.now(), result.duplicate()));
            attempt++;
            if (--remaining > 0) {
                sendLater(random.magnitude(1_000_000, pauseNanosMax));
            }
        }));
    }

    private CompletableFuture<AppendResult> request(
            StreamService service, StreamRef target, TrackedStream stream, long sequence) {
        return service.writes()
                .append(
                        CALLER,
                        target,
                        List.of(stream.record(producer, sequence)),
                        AppendOptions.DEFAULT.withProducer(
                                new ProducerSequence(ProducerSequence.idOf(producer), 0, sequence)))
                .thenApply(Appended::result);
    }

    /** Delivers a request again. Its sender no longer waits for the response. */
    private void duplicate(StreamRef target, TrackedStream stream, long sequence) {
        StreamService service = anyProxy().service();
        if (service != null && !stopped) {
            request(service, target, stream, sequence).whenComplete((result, failure) -> world.checkForBug(failure));
        }
    }

    private void retry(@Nullable Throwable failure, boolean streamIsCertain) {
        lastFailure = failure;
        if (streamIsCertain
                && (failure instanceof StreamException.SequenceGap
                        || failure instanceof StreamException.UnknownProducer)) {
            Invariant.PRODUCER_KEPT.report(
                    world, "stream %s forgot producer %s: %s".formatted(name, producer, failure));
        }
        sendLater(BACKOFF.toNanos());
    }

    @Override
    public String toString() {
        return "producer %s of stream %s, whose last failure was %s".formatted(producer, name, lastFailure);
    }
}
