package io.daybook.sim.stream;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.owned.Appends;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A simulated append session with a proxy. Messages are delayed but stay in order, the first failure ends the session,
 * and a killed proxy never responds to the requests that it had received.
 */
final class SimSession implements Appends {
    // How long the caller waits before it considers a proxy dead.
    private static final long TIMEOUT_NANOS = 7_000_000_000L;

    private final SimWorld sim;
    private final SimRandom random;
    private final Supplier<@Nullable OwnedStreams> proxy;
    private final Target target;
    private final int hops;
    private final ArrayDeque<CompletableFuture<AppendResult>> responses = new ArrayDeque<>();
    private @Nullable OwnedStreams connectedProxy;
    // The proxy's end of the session.
    private @Nullable Appends appends;
    private @Nullable StreamException ended;
    // The arrival time of the last request at the proxy.
    private long lastRequestNanos;
    private long lastResponseNanos;

    /**
     * Creates a session.
     *
     * @param proxy returns the proxy at the target address, or null while none runs there
     */
    SimSession(SimWorld sim, SimRandom random, Supplier<@Nullable OwnedStreams> proxy, Target target, int hops) {
        this.sim = sim;
        this.random = random;
        this.proxy = proxy;
        this.target = target;
        this.hops = hops;
    }

    private long delay(long lastNanos) {
        return Math.max(lastNanos + 1, sim.now() + random.magnitude(100_000, 50_000_000));
    }

    @Override
    public CompletableFuture<AppendResult> append(List<LogRecord> records, AppendOptions options) {
        CompletableFuture<AppendResult> response = new CompletableFuture<>();
        if (ended != null) {
            response.completeExceptionally(ended);
            return response;
        }
        responses.add(response);
        lastRequestNanos = delay(lastRequestNanos);
        sim.later(lastRequestNanos - sim.now(), () -> arrive(records, options));
        watchForTimeout(response);
        return response;
    }

    /**
     * Checks periodically that the proxy is still alive until {@code response} completes, and fails the session if it
     * is not.
     */
    private void watchForTimeout(CompletableFuture<AppendResult> response) {
        sim.later(TIMEOUT_NANOS, () -> {
            if (response.isDone()) {
                return;
            }
            if (connectedProxy == null || proxy.get() != connectedProxy) {
                end(new StreamException.Unavailable(Outcome.UNKNOWN, "the proxy stopped responding", null));
            } else {
                watchForTimeout(response);
            }
        });
    }

    private void arrive(List<LogRecord> records, AppendOptions options) {
        OwnedStreams present = proxy.get();
        if (appends == null && ended == null) {
            if (present == null) {
                end(new StreamException.Unavailable(
                        Outcome.NOT_APPLIED, "no proxy is listening at that address", null));
                return;
            }
            connectedProxy = present;
            appends = present.openSession(target, hops);
        }
        if (appends == null || present != connectedProxy) {
            // A restarted proxy does not know this session.
            return;
        }
        appends.append(records, options).whenComplete(sim.checked((result, failure) -> {
            lastResponseNanos = delay(lastResponseNanos);
            sim.later(lastResponseNanos - sim.now(), () -> onResponse(result, failure));
        }));
    }

    private void onResponse(@Nullable AppendResult result, @Nullable Throwable failure) {
        if (ended != null) {
            return;
        }
        if (result != null) {
            responses.remove().complete(result);
        } else if (failure != null && Futures.cause(failure) instanceof StreamException known) {
            end(known);
        }
    }

    private void end(StreamException failure) {
        if (ended == null) {
            ended = failure;
            List<CompletableFuture<AppendResult>> pending = List.copyOf(responses);
            responses.clear();
            pending.forEach(response -> response.completeExceptionally(failure));
        }
    }

    @Override
    public void close() {
        lastRequestNanos = delay(lastRequestNanos);
        sim.later(lastRequestNanos - sim.now(), () -> {
            Appends last = appends;
            if (last != null && proxy.get() == connectedProxy) {
                last.close();
            }
        });
    }
}
