package io.daybook.benchmarks.scale;

import io.daybook.base.exec.FailureHandler;
import io.daybook.base.exec.Threads;
import io.daybook.base.seam.HostPort;
import io.daybook.base.time.Clock;
import io.daybook.benchmarks.load.ProgressMonitor;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Runs all HTTP clients of one part on a single event loop, so that the load generator leaves the processors to the
 * servers.
 *
 * <p>Thread safety: one thread calls the methods, which block. The functions that it passes run on the loop.
 */
final class ClientFleet implements AutoCloseable {
    private static final int BULK_CLIENTS = 64;

    private final EventLoopGroup group = new MultiThreadIoEventLoopGroup(
            1, Threads.factory("db-bench-clients", FailureHandler.logging()), NioIoHandler.newFactory());
    private final EventLoop loop = group.next();
    private final List<HostPort> proxies;
    private final Clock clock;
    private final ProgressMonitor progress;
    private final List<ClientConnection> connections = new ArrayList<>();

    ClientFleet(List<HostPort> proxies, Clock clock, ProgressMonitor progress) {
        this.proxies = proxies;
        this.clock = clock;
        this.progress = progress;
    }

    /** Returns a new client of the proxy with the given number, modulo the number of proxies. */
    ClientConnection client(int number) {
        ClientConnection client = new ClientConnection(loop, proxies.get(number % proxies.size()));
        connections.add(client);
        return client;
    }

    /** Returns how often the proxies have refused a request of any client. No request may be in flight. */
    long refusals() {
        return connections.stream().mapToLong(ClientConnection::refusals).sum();
    }

    /** Applies {@code action} to all streams, with a bounded number of temporary clients of both proxies. */
    void forEach(
            String task,
            List<VerifiedStream> streams,
            BiFunction<VerifiedStream, ClientConnection, CompletableFuture<?>> action) {
        List<ClientConnection> clients = IntStream.range(0, Math.min(BULK_CLIENTS, streams.size()))
                .mapToObj(this::client)
                .toList();
        runLanes(task, "streams", streams.size(), (lane, item) -> action.apply(streams.get(item), clients.get(lane)));
        loop.execute(() -> clients.forEach(ClientConnection::close));
    }

    /** Applies {@code action} to the numbers below {@code count}, with a bounded number in flight. */
    void forEachNumber(String task, String unit, int count, IntFunction<CompletableFuture<?>> action) {
        runLanes(task, unit, count, (lane, item) -> action.apply(item));
    }

    private interface LaneAction {
        CompletableFuture<?> start(int lane, int item);
    }

    private void runLanes(String task, String unit, int count, LaneAction action) {
        progress.begin(task, unit, count);
        Lanes lanes = new Lanes(count, action);
        progress.await(all(Math.min(BULK_CLIENTS, count), lanes::start), lanes.completed::get);
    }

    /** Hands the items of a bulk operation to lanes, each of which works on one item at a time. */
    private final class Lanes {
        private final int count;
        private final LaneAction action;
        private final AtomicLong completed = new AtomicLong();
        private int started;

        Lanes(int count, LaneAction action) {
            this.count = count;
            this.action = action;
        }

        CompletableFuture<?> start(int lane) {
            CompletableFuture<Boolean> done = new CompletableFuture<>();
            next(lane, done);
            return done;
        }

        private void next(int lane, CompletableFuture<Boolean> done) {
            if (started == count) {
                done.complete(true);
                return;
            }
            // The stage is asynchronous, so that actions which complete immediately do not grow the stack.
            CompletableFuture<?> unused = action.start(lane, started++)
                    .whenCompleteAsync(
                            (result, failure) -> {
                                if (failure != null) {
                                    done.completeExceptionally(failure);
                                } else {
                                    completed.incrementAndGet();
                                    next(lane, done);
                                }
                            },
                            loop);
        }
    }

    /** Runs the clients concurrently for {@code duration}, with their first operations spread over their interval. */
    void run(String task, List<PacedClient> clients, Duration duration) {
        progress.begin(task, "s", duration.toSeconds());
        long start = clock.nanos();
        progress.await(start(clients, duration), () -> secondsSince(start, duration));
    }

    /** Starts what {@link #run} does, without waiting and without showing progress. */
    CompletableFuture<?> start(List<PacedClient> clients, Duration duration) {
        return all(
                clients.size(), i -> clients.get(i).run(clock, this::schedule, (double) i / clients.size(), duration));
    }

    /** Returns a fleet for the same proxies that has a loop of its own. */
    ClientFleet separate() {
        return new ClientFleet(proxies, clock, progress);
    }

    /** Sends nothing for {@code duration}. */
    void pause(String task, Duration duration) {
        progress.begin(task, "s", duration.toSeconds());
        long start = clock.nanos();
        progress.waitFor(clock, duration.toNanos(), new CompletableFuture<>(), () -> secondsSince(start, duration));
    }

    private long secondsSince(long startNanos, Duration max) {
        return Math.min(max.toSeconds(), TimeUnit.NANOSECONDS.toSeconds(clock.nanos() - startNanos));
    }

    /** Runs a task on the loop after a delay. It may be called on the loop. */
    void schedule(long delayNanos, Runnable task) {
        Future<?> unused = loop.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
    }

    /** Starts {@code count} operations on the loop. The result fails as soon as one of them fails. */
    private CompletableFuture<?> all(int count, IntFunction<CompletableFuture<?>> operation) {
        CompletableFuture<Boolean> failed = new CompletableFuture<>();
        CompletableFuture<?> completed = CompletableFuture.supplyAsync(
                        () -> IntStream.range(0, count)
                                .mapToObj(i -> operation.apply(i).whenComplete((result, failure) -> {
                                    if (failure != null) {
                                        failed.completeExceptionally(failure);
                                    }
                                }))
                                .toArray(CompletableFuture<?>[]::new),
                        loop)
                .thenCompose(CompletableFuture::allOf);
        return CompletableFuture.anyOf(completed, failed);
    }

    @Override
    public void close() {
        loop.execute(() -> connections.forEach(ClientConnection::close));
        Future<?> unused = group.shutdownGracefully(0, 5, TimeUnit.SECONDS).awaitUninterruptibly();
    }
}
