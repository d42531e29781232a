package io.daybook.proxy.owned;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.proxy.owned.OwnedStream.State;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.wire.Redirects;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.WriterClaim;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Moves streams between this proxy and others: single streams on request, or all of them when this proxy is drained.
 *
 * <p>Thread safety: all methods may be called from any thread. Operations start and complete on the main loop, and
 * change the ownership of a stream on that stream's loop.
 */
public final class StreamTransfers {
    /**
     * The minimum number of concurrent hand-overs in a drain. A stream accepts no appends during its hand-over, so the
     * number is small to keep each short. It grows with the number of streams, so that a shutdown can finish in time.
     */
    private static final int DRAIN_PARALLELISM_MIN = 8;

    private static final int DRAIN_PARALLELISM_MAX = 64;
    private static final int STREAMS_PER_PARALLEL_DRAIN = 20;

    /** After a cut-off, how long to repeat the offer of a stream that this proxy's writer is still releasing. */
    private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration RELEASE_BACKOFF = Duration.ofMillis(100);

    /** How long an offer waits behind other recoveries before this proxy accepts it without having the stream open. */
    private static final Duration BACKLOG_WAIT_MAX = Duration.ofSeconds(1);

    private final OwnershipContext context;
    private final Placement placement;
    private final Loop loop;
    // Changed only on the main loop. Each table has a copy for its own loop.
    private volatile boolean draining;
    private volatile boolean cutOff;
    private volatile Consumer<Boolean> drainListener = next -> {};
    // Confined to the main loop.
    private final List<Supplier<Promise<Void>>> drainParticipants = new ArrayList<>();
    private boolean drainRequested;
    // Counts the calls of resume(), which also cancel a drain that is being prepared.
    private long resumptions;

    /** A stream, and the table on whose loop it may be accessed. */
    private record Entry(OwnershipTable table, OwnedStream stream) {}

    StreamTransfers(OwnershipContext context) {
        this.context = context;
        this.placement = context.placement();
        this.loop = context.loop();
    }

    /** Becomes the owner of a stream that has none. This is the receiving side of {@link OtherProxies#take}. */
    public Promise<Void> take(String name, boolean handedOver) {
        return run(() -> {
            if (draining) {
                throw Refusals.draining();
            }
            // The id of the stream selects its loop.
            // An offer uses a cached id. If that is outdated, the offer fails and the offering proxy opens the stream.
            CompletableFuture<StreamId> lookup = handedOver
                    ? context.namespace().open(name).thenApply(LogStream::id)
                    : context.namespace().cache().recentId(name);
            return loop.<StreamId>adopt(lookup).thenCompose(id -> {
                Target target = Target.named(name).withId(id.value());
                OwnershipTable table = context.tables().of(target.id());
                return Async.on(table.loop(), () -> take(table, target, handedOver));
            });
        });
    }

    private static Promise<Void> take(OwnershipTable table, Target target, boolean handedOver) {
        OwnedStream existing = table.get(target.name());
        StreamException backoff = table.backoffFailure(target.name(), target.id());
        boolean offered = existing != null && existing.isOffered();
        if (backoff != null || table.closed || table.draining || (offered && !handedOver)) {
            throw backoff != null ? backoff : Refusals.draining();
        }
        OwnedStream stream = existing != null ? existing : table.acquire(target, State.OPENING);
        if (stream.state == State.OWNED) {
            return table.loop().completed(null);
        }
        if (handedOver) {
            stream.claim = WriterClaim.SHARED_FOR_APPENDS;
        }
        Promise<Void> settled = table.loop().promise();
        stream.waiters.add(() -> settled.complete(null));
        // If this proxy was itself offering the stream, that offer started before the hand-over and its outcome is out
        // of date. Try again in that case.
        Promise<Void> taken = settled.thenCompose(
                done -> offered ? take(table, target, true) : onTaken(stream, handedOver, table.loop()));
        if (!handedOver && table.hasBacklog()) {
            // Accept early: after a timeout, the sender would avoid this proxy and compete for all queued streams.
            table.loop().schedule(BACKLOG_WAIT_MAX.toNanos(), () -> taken.complete(null));
        }
        return taken;
    }

    private static Promise<Void> onTaken(OwnedStream stream, boolean handedOver, Loop streamLoop) {
        if (stream.writer == null) {
            return streamLoop.failed(stream.failure == null ? Refusals.draining() : stream.failure);
        }
        if (handedOver) {
            // Open a segment now, so that it is ready when the redirected clients arrive.
            stream.writer.barrier();
        }
        return streamLoop.completed(null);
    }

    /** Becomes the owner of a stream. If another proxy owns it, that proxy is asked to hand it over. */
    public Promise<Void> fetch(String name) {
        return run(() -> take(name, true).recoverWith(StreamException.Owned.class, other -> {
            String owner = other.owner().address();
            return Redirects.isProxy(owner) ? context.proxies().give(owner, name, context.self()) : loop.failed(other);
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
                    if (!placement.others().contains(to)) {
                        throw StreamException.Unavailable.notApplied("no proxy of this cluster is at %s".formatted(to));
                    }
                    return context.tables()
                            .collect(table -> Stream.ofNullable(table.get(name))
                                    .map(stream -> new Entry(table, stream))
                                    .toList());
                })
                .thenCompose(found -> {
                    if (found.isEmpty()) {
                        throw notOwned(name);
                    }
                    Entry entry = found.get(0);
                    return placement.move(
                            name,
                            loop,
                            () -> Async.on(entry.table().loop(), () -> {
                                if (entry.stream().state != State.OWNED) {
                                    throw notOwned(name);
                                }
                                return entry.table().handOver(entry.stream(), List.of(to));
                            }));
                })
                .thenAccept(acceptor -> {
                    if (acceptor.isEmpty()) {
                        throw StreamException.Unavailable.notApplied(
                                "the proxy at %s does not accept streams at the moment".formatted(to));
                    }
                }));
    }

    /**
     * Hands all streams to other proxies, and declines new streams until {@link #resume}. A stream that is idle, or
     * that no proxy accepts, is released. A stream that is being opened is handed over once it is open; the returned
     * promise does not wait for such streams.
     */
    public Promise<Void> drain() {
        return run(() -> {
            long before = resumptions;
            return placement.move(null, loop, () -> resumptions == before ? handOverAll() : loop.completed(null));
        });
    }

    private Promise<Void> handOverAll() {
        drainRequested = true;
        updateDraining();
        Promise<Void> participants = notifyParticipants();
        return placement
                .refresh()
                .thenCompose(refreshed -> context.tables()
                        .collect(table -> table.owned().stream()
                                .map(stream -> new Entry(table, stream))
                                .toList()))
                .thenCompose(owned -> Async.forEachWhile(
                        loop, owned, parallelism(owned.size()), () -> draining, this::handOverIfOwned))
                .thenCompose(handedOver -> participants);
    }

    /** Sets the work that precedes drains and other voluntary hand-overs. */
    public void prepareMovesWith(MovePreparation preparation) {
        placement.prepareMovesWith(preparation);
    }

    /** Runs the {@link MovePreparation} for a move of all streams that lasts until exit. Completes on any thread. */
    public CompletableFuture<Void> prepareStop() {
        return placement.prepareMove(null, new CompletableFuture<Void>());
    }

    /** Returns how many streams are moved at a time, of {@code count} in all. */
    static int parallelism(int count) {
        return Math.max(DRAIN_PARALLELISM_MIN, Math.min(DRAIN_PARALLELISM_MAX, count / STREAMS_PER_PARALLEL_DRAIN));
    }

    private Promise<Void> handOverIfOwned(Entry entry) {
        OwnershipTable table = entry.table();
        return Async.on(table.loop(), () -> table.giveUp(entry.stream(), placement.othersFor(entry.stream().name)));
    }

    /**
     * Starts or ends a <em>cut-off</em>: a drain because this proxy cannot reach the bookies. It needs no bookies, and
     * is independent of {@link #drain} and {@link #resume}.
     */
    Promise<Void> setCutOff(boolean next) {
        return run(() -> {
            cutOff = next;
            updateDraining();
            Promise<List<String>> active = context.tables().collect(table -> next ? table.activeNames() : List.of());
            context.namespace().setCutOff(next);
            Promise<Void> participants = notifyParticipants();
            return active.thenCompose(names -> Async.forEach(
                            loop,
                            names,
                            parallelism(names.size()),
                            name -> offerOnceReleased(name, Deadline.after(loop.clock(), RELEASE_TIMEOUT))))
                    .thenCompose(offered -> participants);
        });
    }

    /** Offers a stream to other proxies, because readers may not see its last records until it has been recovered. */
    private Promise<String> offerOnceReleased(String name, Deadline deadline) {
        return placement
                .offer(name, placement.othersFor(name), true, loop)
                .recoverWith(StreamException.Owned.class, other -> {
                    String owner = other.owner().address();
                    return cutOff && owner.equals(context.self()) && !deadline.expired(loop.clock())
                            ? Async.delay(loop, RELEASE_BACKOFF)
                                    .thenCompose(waited -> offerOnceReleased(name, deadline))
                            : loop.completed(owner);
                });
    }

    /** Returns whether this proxy drains because it cannot reach the bookies. It then serves no reads either. */
    public boolean isCutOff() {
        return cutOff;
    }

    private void updateDraining() {
        boolean next = drainRequested || cutOff;
        draining = next;
        context.tables().forEach(table -> table.draining = next);
        drainListener.accept(next);
    }

    /** Returns the URL of this proxy. */
    public String url() {
        return context.self();
    }

    /** Rereads the list of proxies to which streams can be offered, without waiting for the watch to fire. */
    public void refreshProxies() {
        placement.refresh();
    }

    /** Returns whether a drain has started and has not been ended with {@link #resume}, or this proxy is cut off. */
    public boolean isDraining() {
        return draining;
    }

    /** Sets the listener that is called on the main loop with true when a drain starts, and with false when it ends. */
    public void onDrainChange(Consumer<Boolean> listener) {
        drainListener = listener;
    }

    /**
     * Adds a component that must react to drains, such as one that owns streams itself. Call it on the main loop.
     *
     * @param participant called on the main loop after {@link #isDraining} may have changed; a drain waits for the
     *     returned promise
     */
    public void addDrainParticipant(Supplier<Promise<Void>> participant) {
        drainParticipants.add(participant);
    }

    private Promise<Void> notifyParticipants() {
        return drainParticipants.isEmpty()
                ? loop.completed(null)
                : Async.forEach(loop, List.copyOf(drainParticipants), Integer.MAX_VALUE, Supplier::get);
    }

    /** Ends a drain, and accepts streams again unless this proxy is cut off. */
    public Promise<Void> resume() {
        return run(() -> {
            drainRequested = false;
            resumptions++;
            updateDraining();
            return notifyParticipants();
        });
    }

    /** Runs asynchronous steps on the main loop, and unwraps their failure. */
    private Promise<Void> run(Supplier<Promise<Void>> sequence) {
        return loop.adopt(Async.on(loop, sequence));
    }

    private static StreamException notOwned(String name) {
        return StreamException.Unavailable.notApplied(
                "this proxy does not own stream %s at the moment; retry shortly".formatted(name));
    }
}
