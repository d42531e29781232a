package io.daybook.proxy.owned;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.proxy.owned.OwnedStream.State;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.util.List;
import java.util.function.Supplier;

/**
 * Moves streams between this proxy and others: single streams on request, or all of them when this proxy is drained.
 *
 * <p>Thread safety: all methods may be called from any thread. The work runs on the loop of {@link OwnedStreams}.
 */
public final class StreamTransfers {
    /**
     * How many streams a drain hands over at a time. A stream accepts no appends during its hand-over, so the number is
     * small to keep each hand-over short.
     */
    private static final int DRAIN_PARALLELISM = 2;

    private final OwnershipTable table;
    private final Placement placement;
    private final OtherProxies proxies;
    private final Loop loop;

    StreamTransfers(OwnershipTable table, Placement placement, OtherProxies proxies, Loop loop) {
        this.table = table;
        this.placement = placement;
        this.proxies = proxies;
        this.loop = loop;
    }

    /** Becomes the owner of a stream that has none. This is the receiving side of {@link OtherProxies#take}. */
    public Promise<Void> take(String name, boolean handedOver) {
        return run(() -> {
            OwnedStream existing = table.get(name);
            StreamException backoff = table.backoffFailure(name, 0);
            boolean offered = existing != null && existing.isOffered();
            if (backoff != null || table.closed || table.draining || (offered && !handedOver)) {
                throw backoff != null ? backoff : Refusals.draining();
            }
            OwnedStream stream = existing != null ? existing : table.acquire(Target.named(name), State.OPENING);
            if (stream.state == State.OWNED) {
                return loop.completed(null);
            }
            Promise<Void> settled = loop.promise();
            stream.waiters.add(() -> settled.complete(null));
            // If this proxy was itself offering the stream, that offer started before the hand-over and its outcome is
            // out of date. Try again in that case.
            return settled.thenCompose(done -> offered ? take(name, true) : onTaken(stream, handedOver));
        });
    }

    private Promise<Void> onTaken(OwnedStream stream, boolean handedOver) {
        if (stream.writer == null) {
            return loop.failed(stream.failure == null ? Refusals.draining() : stream.failure);
        }
        if (handedOver) {
            // Open a segment now, so that it is ready when the redirected clients arrive.
            stream.writer.barrier();
        }
        return loop.completed(null);
    }

    /** Becomes the owner of a stream. If another proxy owns it, that proxy is asked to hand it over. */
    public Promise<Void> fetch(String name) {
        return run(() -> take(name, true).recoverWith(StreamException.Owned.class, other -> {
            String owner = other.owner().address();
            return Redirects.isProxy(owner)
                    ? proxies.give(owner, name, table.state().address())
                    : loop.failed(other);
        }));
    }

    /**
     * Hands a stream to the proxy with the URL {@code to}. Appends wait meanwhile, and are then redirected. Fails with
     * Unavailable if this proxy does not own the stream, or if the other proxy is unknown or declines.
     */
    public Promise<Void> give(String name, String to) {
        return run(() -> placement
                .refresh()
                .thenCompose(refreshed -> {
                    OwnedStream stream = table.get(name);
                    if (!placement.others().contains(to)) {
                        throw unavailable("no proxy of this cluster is at %s".formatted(to));
                    }
                    if (stream == null || stream.state != State.OWNED) {
                        throw unavailable(
                                "this proxy does not own stream %s at the moment; retry shortly".formatted(name));
                    }
                    return table.handOver(stream, List.of(to));
                })
                .thenAccept(acceptor -> {
                    if (acceptor.isEmpty()) {
                        throw unavailable("the proxy at %s does not accept streams at the moment".formatted(to));
                    }
                }));
    }

    /**
     * Hands all streams to other proxies, and declines new ones until {@link #resume}. A stream that no proxy accepts
     * is released. A stream that is being opened is handed over once it is open; the returned promise does not wait for
     * such streams.
     */
    public Promise<Void> drain() {
        return run(() -> {
            table.draining = true;
            return placement
                    .refresh()
                    .thenCompose(refreshed -> Async.forEachWhile(
                            loop, table.owned(), DRAIN_PARALLELISM, () -> table.draining, this::handOverIfOwned));
        });
    }

    private Promise<String> handOverIfOwned(OwnedStream stream) {
        return stream.state == State.OWNED
                ? table.handOver(stream, placement.othersFor(stream.name))
                        .recover(StreamException.Owned.class, other -> "")
                : loop.completed("");
    }

    /** Ends a drain, and accepts streams again. */
    public Promise<Void> resume() {
        return run(() -> {
            table.draining = false;
            return loop.completed(null);
        });
    }

    /** Runs a sequence on the loop, and unwraps its failure. */
    private Promise<Void> run(Supplier<Promise<Void>> sequence) {
        return loop.adopt(Async.on(loop, sequence));
    }

    private static StreamException unavailable(String message) {
        return new StreamException.Unavailable(Outcome.NOT_APPLIED, message, null);
    }
}
