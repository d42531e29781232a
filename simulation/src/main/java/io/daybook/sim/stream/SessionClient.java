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
 * Appends without numbers, several at a time, in one session after the other. What is behind a failure must not be in the stream (SI10): it is told to {@link StreamHistory} as refused. Sometimes the client
 * cannot reach the owner, and has another proxy hand on what it sends.
 */
final class SessionClient {
    private static final int UNDER_WAY_MAX = 6;
    private static final int QUESTIONS_MAX = 50;

    private final SimWorld sim;
    private final SimRandom random;
    private final StreamHistory history;
    private final List<String> proxies;
    private final Function<String, @Nullable OwnedStreams> running;
    private final BiFunction<String, Target, SimSession> connect;
    private final IntSupplier counter;
    private String unreachable = "";
    private int left; // of this session
    private int underWay;
    private boolean doubtful; // an append of this session may be in
    private boolean over;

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
        if (over) {
            return;
        }
        left = 1 + random.below(20);
        doubtful = false;
        String proxy = proxies.get(random.below(proxies.size()));
        SimSession session = connect.apply(
                proxy, new Target("s", 0, unreachable).presumingAlive().withCaller("sessions"));
        more(session);
    }

    private void more(SimSession session) {
        while (left > 0 && underWay < UNDER_WAY_MAX) {
            left--;
            underWay++;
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
        // an offset that is sometimes wrong, so that one is refused with others behind it
        AppendOptions options = random.below(20) == 0
                ? AppendOptions.DEFAULT.withExpectedOffset(random.below(300))
                : AppendOptions.DEFAULT;
        session.append(random.flip() ? EncodedRecords.encode(records, Codec.NONE) : records, options)
                .whenComplete((result, failure) -> {
                    underWay--;
                    if (result != null) {
                        append.acknowledged(sim.now(), result.firstOffset(), 0);
                        more(session);
                    } else {
                        refused(append, Futures.cause(failure));
                    }
                    if (underWay == 0) {
                        session.close();
                        sim.later(random.magnitude(5_000_000, 1_000_000_000), this::begin);
                    }
                });
    }

    private void refused(Append append, Throwable failure) {
        left = 0;
        append.failed(failure instanceof StreamException known && known.outcome() == Outcome.NOT_APPLIED);
        AppendAttempt attempt = failure instanceof StreamException known ? known.attempt() : null;
        if (attempt != null && !doubtful) { // the failure is that of the first; those behind it have no other
            doubtful = true;
            resolve(append, attempt, QUESTIONS_MAX);
        }
        StreamOwner owner = failure instanceof StreamException.Owned owned ? owned.owner() : null;
        unreachable = owner != null && random.flip() ? owner.address() : "";
    }

    /** Asks one proxy after the other whether {@code append} is in, as the owner alone can tell. */
    private void resolve(Append append, AppendAttempt attempt, int questions) {
        OwnedStreams asked = running.apply(proxies.get(random.below(proxies.size())));
        Runnable again = () -> sim.later(200_000_000, () -> resolve(append, attempt, questions - 1));
        if (asked == null && questions > 0) {
            again.run();
        } else if (asked != null) {
            asked.resolve(Target.named("s"), attempt).whenComplete((stored, failure) -> {
                if (stored != null) {
                    append.resolved(stored.isPresent(), attempt.firstOffset());
                } else if (questions > 0) {
                    again.run();
                }
            });
        }
    }

    /** Begins no more sessions. */
    void end() {
        over = true;
    }

    boolean isIdle() {
        return underWay == 0;
    }
}
