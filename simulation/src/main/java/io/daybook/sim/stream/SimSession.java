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

/** A session with a proxy as the wire has it: messages keep their order and are late, the first failure ends it, and what a killed proxy had is never answered. */
final class SimSession implements Appends {
    private static final long SILENCE_NANOS = 7_000_000_000L; // until a caller gives a proxy up

    private final SimWorld sim;
    private final SimRandom random;
    private final Supplier<@Nullable OwnedStreams> proxy;
    private final Target target;
    private final int hops;
    private final ArrayDeque<CompletableFuture<AppendResult>> answers = new ArrayDeque<>();
    private @Nullable OwnedStreams asked;
    private @Nullable Appends appends; // at the proxy
    private @Nullable StreamException ended;
    private long thereNanos; // when the last message arrives there
    private long backNanos;

    /** @param proxy the one at an address, or null while none runs there */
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
        CompletableFuture<AppendResult> answer = new CompletableFuture<>();
        if (ended != null) {
            answer.completeExceptionally(ended);
            return answer;
        }
        answers.add(answer);
        thereNanos = delay(thereNanos);
        sim.later(thereNanos - sim.now(), () -> arrive(records, options));
        listen(answer);
        return answer;
    }

    /** Until there is an answer, or nobody who could give it. */
    private void listen(CompletableFuture<AppendResult> answer) {
        sim.later(SILENCE_NANOS, () -> {
            if (answer.isDone()) {
                return;
            }
            if (asked == null || proxy.get() != asked) {
                end(new StreamException.Unavailable(Outcome.UNKNOWN, "the proxy has fallen silent", null));
            } else {
                listen(answer);
            }
        });
    }

    private void arrive(List<LogRecord> records, AppendOptions options) {
        OwnedStreams present = proxy.get();
        if (appends == null && ended == null) {
            if (present == null) {
                end(new StreamException.Unavailable(Outcome.NOT_APPLIED, "nobody listens there", null));
                return;
            }
            asked = present;
            appends = present.openSession(target, hops);
        }
        if (appends == null || present != asked) {
            return; // a later life knows nothing of this session
        }
        appends.append(records, options).whenComplete((result, failure) -> {
            backNanos = delay(backNanos);
            sim.later(backNanos - sim.now(), () -> answered(result, failure));
        });
    }

    private void answered(@Nullable AppendResult result, @Nullable Throwable failure) {
        if (ended != null) {
            return;
        }
        if (result != null) {
            answers.remove().complete(result);
        } else if (failure != null && Futures.cause(failure) instanceof StreamException known) {
            end(known);
        }
    }

    private void end(StreamException failure) {
        if (ended == null) {
            ended = failure;
            List<CompletableFuture<AppendResult>> left = List.copyOf(answers);
            answers.clear();
            left.forEach(answer -> answer.completeExceptionally(failure));
        }
    }

    @Override
    public void close() {
        thereNanos = delay(thereNanos);
        sim.later(thereNanos - sim.now(), () -> {
            Appends last = appends;
            if (last != null && proxy.get() == asked) {
                last.close();
            }
        });
    }
}
