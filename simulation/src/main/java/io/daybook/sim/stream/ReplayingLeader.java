package io.daybook.sim.stream;

import io.daybook.namespace.Namespace;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.daybook.stream.Gap;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * One replica of a state machine whose state is the list of its commands. To lead, it takes the log over, replays it, and
 * then sends one request at a time. After any failure it steps down.
 */
final class ReplayingLeader {
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

    private final String name;
    private final SimWorld sim;
    private final SimRandom random;
    private final Namespace namespace;
    private final String stream;
    private final LeaderHistory history;

    // The offset of the first record that this replica has not applied.
    private long applied;

    private int commands;
    private boolean busy;
    private boolean resigning;
    private int acknowledged;

    ReplayingLeader(String name, SimWorld sim, Namespace namespace, String stream, LeaderHistory history) {
        this.name = name;
        this.sim = sim;
        this.random = sim.random(name);
        this.namespace = namespace;
        this.stream = stream;
        this.history = history;
    }

    String name() {
        return name;
    }

    Namespace namespace() {
        return namespace;
    }

    /** Returns whether this replica leads, or is trying to. */
    boolean isBusy() {
        return busy;
    }

    int acknowledged() {
        return acknowledged;
    }

    void resign() {
        resigning = true;
    }

    void lead(Supplier<CompletableFuture<LeaderLog>> takeover) {
        if (busy) {
            return;
        }
        busy = true;
        resigning = false;
        onResult(
                takeover.get(),
                log -> {
                    int term = history.onTakeover();
                    onResult(replay(log.tail()), replayed -> next(log, term), () -> stepDown(log));
                },
                () -> busy = false);
    }

    /** A truncated prefix stands for a snapshot that the replica has loaded. */
    private CompletableFuture<?> replay(long tail) {
        return namespace
                .openReader(stream, StartPosition.offset(applied), ReaderOptions.skipping(Gap.Reason.TRUNCATED))
                .thenCompose(reader -> replay(reader, tail).whenComplete((done, failure) -> reader.close()));
    }

    private CompletableFuture<Boolean> replay(StreamReader reader, long tail) {
        if (reader.offset() >= tail) {
            applied = tail;
            return CompletableFuture.completedFuture(true);
        }
        return reader.next(100, 1 << 20, READ_TIMEOUT).thenCompose(records -> {
            if (records.isEmpty() && records.gaps().isEmpty()) {
                throw new StreamException.ReadStalled("offset %d is not delivered".formatted(reader.offset()), null);
            }
            records.forEach(record -> history.onRead(record.offset(), record.text()));
            return replay(reader, tail);
        });
    }

    private void next(LeaderLog log, int term) {
        if (resigning) {
            stepDown(log);
            return;
        }
        Runnable later = () -> sim.later(random.magnitude(10_000_000, 30_000_000_000L), () -> next(log, term));
        long seenTail = history.acknowledgedTail();
        int choice = random.below(10);
        if (choice <= 1) {
            CompletableFuture<?> request = choice == 0 ? log.barrier() : log.truncate(random.below((int) applied + 1));
            onResult(
                    request,
                    done -> {
                        history.onConfirmed(name, applied, seenTail);
                        later.run();
                    },
                    () -> stepDown(log));
            return;
        }
        String command = name + "-" + term + "-" + commands++;
        onResult(
                log.append(command),
                result -> {
                    history.onAcknowledged(name, command, result.firstOffset(), applied);
                    applied++;
                    acknowledged++;
                    later.run();
                },
                () -> stepDown(log));
    }

    private void stepDown(LeaderLog log) {
        onResult(log.close(), closed -> busy = false, () -> busy = false);
    }

    private <T> void onResult(CompletableFuture<T> request, Consumer<T> onSuccess, Runnable onFailure) {
        request.whenComplete(sim.checked(
                (result, failure) -> sim.later(0, failure == null ? () -> onSuccess.accept(result) : onFailure)));
    }
}
