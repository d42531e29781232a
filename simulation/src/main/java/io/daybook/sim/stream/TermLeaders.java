package io.daybook.sim.stream;

import io.daybook.namespace.Namespace;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.daybook.stream.LeaderOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Leaders with their own terms, on a stream of their own. Most candidates have a new term, and the others have one that
 * was issued earlier and not used. Each leader appends, and stores a counter as a property.
 */
final class TermLeaders {
    static final String STREAM = "terms";

    private final SimWorld sim;
    private final SimRandom random;
    private final LeaderHistory history = new LeaderHistory();
    private final List<Long> unusedTerms = new ArrayList<>();
    private long lastIssuedTerm;

    // The highest term that a candidate has used.
    private long highestTerm;
    private long storedCounter;
    private boolean stopped;

    TermLeaders(SimWorld sim) {
        this.sim = sim;
        this.random = sim.random("terms");
    }

    void campaign(Namespace namespace) {
        if (random.flip()) {
            unusedTerms.add(++lastIssuedTerm);
        }
        long term = !unusedTerms.isEmpty() && random.flip() ? unusedTerms.remove(0) : ++lastIssuedTerm;
        highestTerm = Math.max(highestTerm, term);
        namespace.lead(STREAM, LeaderOptions.ofTerm(term)).whenComplete(sim.checked((writer, refused) -> {
            if (writer != null) {
                writer.closed()
                        .whenComplete(sim.checked((closed, failure) -> StreamHistory.require(
                                term < highestTerm || !(failure instanceof StreamException.OwnershipLost),
                                "L7",
                                "the leader of the highest term, %d, was replaced: %s",
                                term,
                                failure)));
                next(writer, term, writer.committedTail(), 1);
            }
        }));
    }

    private void next(StreamWriter writer, long term, long tail, int step) {
        if (stopped) {
            writer.close();
            return;
        }
        String command = term + "-" + step;
        long counter = term * 1_000_000 + step;
        boolean appends = random.flip();
        // An append blocks while the writer reopens the stream, and the simulator has only one thread.
        CompletableFuture<?> request = appends
                ? writer.writable()
                        .thenCompose(space -> writer.append(LogRecord.of(command)))
                        .whenComplete(sim.checked((stored, failure) -> {
                            if (stored != null) {
                                history.onAcknowledged("term " + term, command, stored.firstOffset(), tail);
                            }
                        }))
                : writer.setProperty("counter", Long.toString(counter))
                        .thenRun(() -> storedCounter = Math.max(storedCounter, counter));
        request.whenComplete(sim.checked((done, failure) -> {
            if (failure == null) {
                sim.later(
                        random.magnitude(100_000_000, 20_000_000_000L),
                        () -> next(writer, term, appends ? tail + 1 : tail, step + 1));
            } else {
                writer.close();
            }
        }));
    }

    /** Checks that no acknowledged change of the property has been undone. */
    void checkProperty(Namespace verifier) {
        long acknowledged = storedCounter;
        verifier.describe(STREAM).whenComplete(sim.checked((info, failure) -> {
            if (info != null) {
                long found = Long.parseLong(info.config().properties().getOrDefault("counter", "0"));
                StreamHistory.require(
                        found >= acknowledged, "L8", "the property went back from %d to %d", acknowledged, found);
            }
        }));
    }

    void stop() {
        stopped = true;
    }
}
