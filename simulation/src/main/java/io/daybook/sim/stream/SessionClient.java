package io.daybook.sim.stream;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.daybook.sim.stream.StreamHistory.Append;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.record.EncodedRecords;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A client that pipelines appends without producer sequences, in one session after another. The appends that follow a
 * failed one must not be stored (SI10), so they are recorded in the {@link StreamHistory} as rejected. Sometimes the
 * client treats the owner as unreachable, and lets another proxy forward its appends.
 */
final class SessionClient {
    private static final int IN_FLIGHT_MAX = 6;
    private static final int RESOLVE_ATTEMPTS_MAX = 50;

    private final SimWorld sim;
    private final SimRandom random;
    private final StreamHistory history;
    private final List<String> proxies;
    private final Function<String, @Nullable OwnedStreams> running;
    private final BiFunction<String, Target, SimSession> connect;
    private final IntSupplier counter;
    private String unreachable = "";
    // The number of appends still to send in the current session.
    private int remaining;
    private int inFlight;
    // True if an append of the current session has an unknown outcome.
    private boolean hasUnknownOutcome;
    private boolean stopped;

    SessionClient(
            SimWorld sim,
            SimRandom random,
            StreamHistory history,
            List<String> proxies,
            Function<String, @Nullable OwnedStreams> running,
            BiFunction<String, Target, SimSession> connect,
            IntSupplier counter) {
        this.sim = sim;
        this.random = random;
        this.history = history;
        this.proxies = proxies;
        this.running = running;
        this.connect = connect;
        this.counter = counter;
    }

    void begin() {
        if (stopped) {
            return;
        }
        remaining = 1 + random.below(20);
        hasUnknownOutcome = false;
        String proxy = proxies.get(random.below(proxies.size()));
        SimSession session = connect.apply(
                proxy, new Target("s", 0, unreachable).presumingAlive().withCaller("sessions"));
        fillWindow(session);
    }

    private void fillWindow(SimSession session) {
        while (remaining > 0 && inFlight < IN_FLIGHT_MAX) {
            remaining--;
            inFlight++;
            send(session);
        }
    }

    private void send(SimSession session) {
        List<String> payloads = new ArrayList<>();
        for (int i = random.below(8); i >= 0; i--) {
            payloads.add(counter.getAsInt() + "-" + "y".repeat(random.below(4_000)));
        }
        Append append = history.append(payloads, sim.now(), null, 0);
        append.sent();
        List<LogRecord> records = payloads.stream().map(LogRecord::of).toList();
        // The expected offset is usually wrong, so that an append is rejected while later ones are in flight.
        AppendOptions options = random.below(20) == 0
                ? AppendOptions.DEFAULT.withExpectedOffset(random.below(300))
                : AppendOptions.DEFAULT;
        session.append(random.flip() ? EncodedRecords.encode(records, Codec.NONE) : records, options)
                .whenComplete(sim.checked((result, failure) -> {
                    inFlight--;
                    if (result != null) {
                        append.acknowledged(sim.now(), result.firstOffset(), 0);
                        fillWindow(session);
                    } else {
                        onFailure(append, Futures.cause(failure));
                    }
                    if (inFlight == 0) {
                        session.close();
                        sim.later(random.magnitude(5_000_000, 1_000_000_000), this::begin);
                    }
                }));
    }

    private void onFailure(Append append, Throwable failure) {
        remaining = 0;
        append.failed(failure instanceof StreamException known && known.outcome() == Outcome.NOT_APPLIED);
        AppendAttempt attempt = failure instanceof StreamException known ? known.attempt() : null;
        if (attempt != null && !hasUnknownOutcome) {
            // Only the first failed append is resolved, because the later ones report the same failure.
            hasUnknownOutcome = true;
            resolve(append, attempt, RESOLVE_ATTEMPTS_MAX);
        }
        StreamOwner owner = failure instanceof StreamException.Owned owned ? owned.owner() : null;
        unreachable = owner != null && random.flip() ? owner.address() : "";
    }

    /**
     * Asks random proxies whether {@code append} was stored. Only the stream's owner can answer, so the request is
     * repeated until it reaches the owner.
     */
    private void resolve(Append append, AppendAttempt attempt, int attemptsLeft) {
        OwnedStreams target = running.apply(proxies.get(random.below(proxies.size())));
        Runnable retry = () -> sim.later(200_000_000, () -> resolve(append, attempt, attemptsLeft - 1));
        if (target == null && attemptsLeft > 0) {
            retry.run();
        } else if (target != null) {
            target.resolve(Target.named("s"), attempt).whenComplete(sim.checked((stored, failure) -> {
                if (stored != null) {
                    append.resolved(stored.isPresent(), attempt.firstOffset());
                } else if (attemptsLeft > 0) {
                    retry.run();
                }
            }));
        }
    }

    /** Starts no further sessions. */
    void end() {
        stopped = true;
    }

    boolean isIdle() {
        return inFlight == 0;
    }
}
